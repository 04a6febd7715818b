package io.sinkron.service;

import io.sinkron.Answer;
import io.sinkron.CallOptions;
import io.sinkron.SinkronException;
import io.sinkron.UnavailableException;
import io.sinkron.lock.LockSession;
import io.sinkron.lock.SessionExpiredException;
import io.sinkron.machine.lock.LockAnswer;
import io.sinkron.machine.queue.QueueRequest;
import io.sinkron.machine.queue.QueueTable;
import io.sinkron.node.Call;
import io.sinkron.queue.ConsumerOptions;
import io.sinkron.queue.MessageHandler;
import io.sinkron.queue.QueueConsumer;
import io.sinkron.runtime.Platform;
import io.sinkron.runtime.Platform.Signal;
import io.sinkron.service.LineCalls.CacheCall;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueAnswer.Acked;
import io.sinkron.spi.QueueAnswer.Extended;
import io.sinkron.spi.QueueAnswer.Received;
import io.sinkron.spi.QueueAnswer.Returned;
import io.sinkron.spi.QueueOp;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The subscriptions of a node. Thread-safe. */
public final class QueueConsumers {
    private final Calls calls;
    private final Locks locks;
    private final Set<ConsumerLoop<?>> open = new CopyOnWriteArraySet<>();

    /** Sessions whose end is reported to the consumers. Once for each, so that a session doesn't keep closed consumers in memory. */
    private final Set<KeptSession> watched = ConcurrentHashMap.newKeySet();

    /** @param locks has the node's own session, for consumers that aren't bound to another one */
    public QueueConsumers(Calls calls, Locks locks) {
        this.calls = calls;
        this.locks = locks;
    }

    <T> QueueConsumer start(
            String queue,
            Function<QueueAnswer.Delivery, ReceivedMessage<T>> conversion,
            MessageHandler<T> handler,
            ConsumerOptions options) {
        Supplier<CompletableFuture<KeptSession>> sessions =
                options.session().map(this::bound).orElse(locks::own);
        ConsumerLoop<T> consumer = new ConsumerLoop<>(
                calls, queue, conversion, handler, options, () -> sessions.get().thenApply(this::watch), open::remove);
        open.add(consumer);
        consumer.start();
        return consumer;
    }

    private Supplier<CompletableFuture<KeptSession>> bound(LockSession session) {
        if (!(session instanceof KeptSession kept)) {
            throw new IllegalArgumentException("session must be one that openSession returned");
        }
        if (!kept.isValid()) {
            throw new SessionExpiredException(new LockAnswer.SessionExpired(kept.id()));
        }
        CompletableFuture<KeptSession> opened = CompletableFuture.completedFuture(kept);
        return () -> opened;
    }

    private KeptSession watch(KeptSession session) {
        if (watched.add(session)) {
            session.over().whenComplete((closed, lost) -> {
                watched.remove(session);
                open.forEach(consumer -> consumer.sessionOver(session));
            });
        }
        return session;
    }

    /** The node stops: closes all subscriptions within this time. */
    public void close(Duration patience) {
        long end = calls.platform().nanos() + patience.toNanos();
        open.forEach(consumer -> consumer.close(
                Duration.ofNanos(Math.max(0, end - calls.platform().nanos()))));
    }

    /**
     * A running subscription. It receives messages ahead of the handlers, up to a bound, keeps them invisible to others, and acknowledges handled messages in batches: while one
     * acknowledgement is under way, the next ones gather. Handlers run on the subscription's own threads only; everything else runs on the library's threads and never waits.
     */
    static final class ConsumerLoop<T> implements QueueConsumer {
        private static final Logger LOG = LoggerFactory.getLogger(ConsumerLoop.class);

        /**
         * How long a message stays invisible once its extensions stop. The session of a node that died ends before that, so
         * the message comes back sooner, and hasn't failed.
         */
        private static final Duration VISIBILITY = Duration.ofSeconds(60);

        private static final Duration RECEIVE_WAIT = Duration.ofSeconds(20);
        private static final long FIRST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
        private static final int MOST_DOUBLINGS = 6;
        /** How much of a handler's exception a dead letter's header keeps. */
        private static final int REASON_CHARACTERS = 250;

        private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(10);

        private final Calls calls;
        private final Platform platform;
        private final String queue;
        private final Function<QueueAnswer.Delivery, ReceivedMessage<T>> conversion;
        private final MessageHandler<T> handler;
        private final ConsumerOptions options;
        private final Supplier<CompletableFuture<KeptSession>> sessions;
        private final Consumer<ConsumerLoop<?>> onClose;
        private final ClassLoader classLoader = Thread.currentThread().getContextClassLoader();

        /** Received and not settled yet, by receipt. */
        private final Map<String, Held<T>> held = new LinkedHashMap<>();

        /** The messages among them whose handler has not started. */
        private final Deque<ReceivedMessage<T>> waiting = new ArrayDeque<>();

        /** Receipts of handled messages for the next acknowledgement. */
        private List<String> handled = new ArrayList<>();

        private final Set<Thread> threads = new LinkedHashSet<>();
        private final Signal change = new Signal();
        private int idleThreads;
        private int startedThreads;
        private CompletableFuture<Received> receiving;
        private boolean isPausing;

        /** The session of the held messages; null while there is none. */
        private KeptSession session;

        private int failures;
        private boolean isAcknowledging;
        private int returning;
        private boolean isClosed;

        /** Whether handlers were interrupted because closing timed out or the session is over. Their failures then don't count against their messages. */
        private boolean isInterrupted;

        /** A message of this consumer, and until when it surely is. */
        private static final class Held<T> {
            private final ReceivedMessage<T> message;
            private long untilNanos;

            Held(ReceivedMessage<T> message, long untilNanos) {
                this.message = message;
                this.untilNanos = untilNanos;
            }
        }

        /**
         * @param conversion makes deliveries for the handler
         * @param sessions returns the session in which messages are received now; {@link #sessionOver} reports its end
         * @param onClose called when the subscription is closed
         */
        ConsumerLoop(
                Calls calls,
                String queue,
                Function<QueueAnswer.Delivery, ReceivedMessage<T>> conversion,
                MessageHandler<T> handler,
                ConsumerOptions options,
                Supplier<CompletableFuture<KeptSession>> sessions,
                Consumer<ConsumerLoop<?>> onClose) {
            this.calls = calls;
            this.platform = calls.platform();
            this.queue = queue;
            this.conversion = conversion;
            this.handler = handler;
            this.options = options;
            this.sessions = sessions;
            this.onClose = onClose;
        }

        void start() {
            platform.after(VISIBILITY.toNanos() / 3, this::extend);
            receive();
        }

        private <A extends Answer> CompletableFuture<A> ask(
                QueueRequest request, Duration wait, Class<A> type, Consumer<A> giveBack) {
            return calls.inside(
                    CallOptions.DEFAULT,
                    wait,
                    (id, deadline) -> new Call.Queue(id, deadline, queue, request),
                    answer -> Refusals.expect(answer, type),
                    giveBack);
        }

        private <A extends Answer> CompletableFuture<A> ask(QueueOp operation, Class<A> type) {
            return ask(new QueueRequest.Operate(operation), Duration.ZERO, type, ignored -> {});
        }

        // Receiving

        /** Requests more messages, unless a request is in progress or half of the places are taken. */
        private void receive() {
            CompletableFuture<Received> asked;
            synchronized (this) {
                int places = options.concurrency() + options.prefetch();
                int free = places - held.size();
                boolean isWorthwhile = free > 0 && (waiting.isEmpty() || 2 * free >= places);
                if (isClosed || isPausing || receiving != null || !isWorthwhile) {
                    return;
                }
                asked = session == null ? null : dequeue(free);
                receiving = asked;
                isPausing = session == null;
            }
            if (asked == null) {
                sessions.get().whenComplete(this::enter);
                return;
            }
            asked.whenComplete((received, error) -> {
                if (error == null) {
                    received(received.deliveries());
                } else {
                    pause(CacheCall.cause(error));
                }
            });
        }

        private CompletableFuture<Received> dequeue(int max) {
            return ask(
                    new QueueRequest.Dequeue(max, RECEIVE_WAIT.toMillis(), VISIBILITY.toMillis(), session.id()),
                    RECEIVE_WAIT,
                    Received.class,
                    unwanted -> returnUnhandled(unwanted.deliveries().stream()
                            .map(QueueAnswer.Delivery::receipt)
                            .toList()));
        }

        private void received(List<QueueAnswer.Delivery> deliveries) {
            boolean isLate;
            synchronized (this) {
                receiving = null;
                failures = 0;
                isLate = isClosed;
                if (!isLate) {
                    long until = surelyUntil(platform.nanos());
                    for (QueueAnswer.Delivery delivery : deliveries) {
                        ReceivedMessage<T> message = conversion.apply(delivery);
                        held.put(message.receipt(), new Held<>(message, until));
                        waiting.add(message);
                    }
                    startThreads();
                    change.wakeAll();
                }
            }
            if (isLate) {
                returnUnhandled(
                        deliveries.stream().map(QueueAnswer.Delivery::receipt).toList());
            } else {
                receive();
            }
        }

        /** Returns until when messages just delivered or extended are certainly invisible to others: the answer may have taken up to a call's timeout. */
        private static long surelyUntil(long nowNanos) {
            return nowNanos + VISIBILITY.minus(CallOptions.DEFAULT.timeout()).toNanos();
        }

        private void enter(KeptSession opened, Throwable error) {
            synchronized (this) {
                isPausing = false;
                isInterrupted &= isClosed;
                session = opened;
            }
            if (error == null) {
                receive();
            } else {
                pause(CacheCall.cause(error));
            }
        }

        /** Ends the session here, too, because the cluster has said that it is over. */
        private void expired(SessionExpiredException why) {
            KeptSession ended;
            synchronized (this) {
                ended = session;
            }
            if (ended != null) {
                ended.lost(why);
                sessionOver(ended);
            }
        }

        /**
         * Handles the end of a session: others get the messages now, so running handlers are interrupted. A consumer that is bound to the session stops, any other one goes on in
         * another session.
         */
        void sessionOver(KeptSession over) {
            boolean isBound = options.session().isPresent();
            synchronized (this) {
                if (session != over) {
                    return;
                }
                session = null;
                isClosed |= isBound;
            }
            stopReceiving();
            interruptHandlers();
            if (isBound) {
                onClose.accept(this);
            }
        }

        /** Tries again later; the pause grows with each failure in a row. */
        private void pause(Throwable cause) {
            if (cause instanceof SessionExpiredException expired) {
                expired(expired);
            }
            long nanos;
            synchronized (this) {
                receiving = null;
                // Nothing comes from a node that has stopped.
                isClosed |= cause instanceof UnavailableException refused && !refused.isRetryable();
                if (isClosed) {
                    change.wakeAll();
                    return;
                }
                isPausing = true;
                nanos = FIRST_PAUSE_NANOS << Math.min(failures, MOST_DOUBLINGS);
                failures++;
                if (failures == MOST_DOUBLINGS) {
                    LOG.warn(
                            "The consumer of queue '{}' receives nothing and keeps trying: {}",
                            queue,
                            cause.getMessage());
                }
            }
            platform.after(nanos, () -> {
                synchronized (this) {
                    isPausing = false;
                }
                receive();
            });
        }

        /** Extends the held messages, and drops those that other consumers may have by now. Runs until the subscription is closed and everything is settled. */
        private void extend() {
            List<String> receipts;
            synchronized (this) {
                long now = platform.nanos();
                waiting.removeIf(
                        message -> held.get(message.receipt()).untilNanos - now < 0 && forget(message.receipt()));
                if (isClosed && held.isEmpty()) {
                    return;
                }
                receipts = List.copyOf(held.keySet());
                startThreads();
            }
            platform.after(VISIBILITY.toNanos() / 3, this::extend);
            if (!receipts.isEmpty()) {
                ask(new QueueOp.Extend(receipts, VISIBILITY.toMillis()), Extended.class)
                        .whenComplete((extended, error) -> {
                            if (error == null) {
                                extended(receipts, extended.stale());
                            }
                        });
            }
            receive();
        }

        private synchronized void extended(List<String> receipts, List<String> stale) {
            long until = surelyUntil(platform.nanos());
            receipts.stream().map(held::get).filter(Objects::nonNull).forEach(message -> message.untilNanos = until);
            waiting.removeIf(message -> stale.contains(message.receipt()) && forget(message.receipt()));
        }

        private boolean forget(String receipt) {
            return held.remove(receipt) != null;
        }

        // Handling

        /** As many as there is work for. Where the system has no thread to give, {@link #extend} tries again. */
        private void startThreads() {
            while (idleThreads < waiting.size() && threads.size() < options.concurrency()) {
                Thread thread =
                        platform.thread("sinkron-consumer-" + queue + "-" + (startedThreads + 1), this::handleAll);
                thread.setContextClassLoader(classLoader);
                try {
                    thread.start();
                } catch (OutOfMemoryError none) {
                    LOG.warn(
                            "No thread for the consumer of queue '{}'; {} of {} run",
                            queue,
                            threads.size(),
                            options.concurrency());
                    return;
                }
                startedThreads++;
                threads.add(thread);
            }
        }

        private void handleAll() {
            ReceivedMessage<T> message = next();
            while (message != null) {
                handle(message);
                message = next();
            }
        }

        /** The next message for this thread; null if it is to end. */
        private ReceivedMessage<T> next() {
            long end = platform.nanos() + IDLE_NANOS;
            long left = IDLE_NANOS;
            synchronized (this) {
                idleThreads++;
            }
            while (true) {
                CompletableFuture<Void> next;
                synchronized (this) {
                    if (!waiting.isEmpty() || isClosed || left <= 0) {
                        idleThreads--;
                        ReceivedMessage<T> message = waiting.poll();
                        if (message == null) {
                            threads.remove(Thread.currentThread());
                            change.wakeAll();
                        }
                        return message;
                    }
                    next = change.next();
                }
                try {
                    platform.await(next, left);
                    left = end - platform.nanos();
                } catch (InterruptedException closing) {
                    // Only close() and the last handler interrupt this thread. Another one is started if need be.
                    left = 0;
                }
            }
        }

        private void handle(ReceivedMessage<T> message) {
            Throwable failure = null;
            try {
                handler.handle(message);
            } catch (Throwable thrown) {
                failure = thrown;
            }
            // An interrupt was meant for the handler.
            Thread.interrupted();
            if (message.isSettled()) {
                synchronized (this) {
                    forget(message.receipt());
                }
            } else if (failure == null) {
                acknowledge(message.receipt());
            } else if (wasInterrupted()) {
                giveBack(List.of(message.receipt()), QueueTable.INTERRUPTED, "");
            } else {
                retry(message, failure);
            }
            receive();
        }

        private synchronized boolean wasInterrupted() {
            return isInterrupted;
        }

        private void retry(ReceivedMessage<T> message, Throwable failure) {
            long millis = options.firstRetryDelay().toMillis();
            for (int i = 1;
                    i < message.attempt()
                            && millis < options.longestRetryDelay().toMillis();
                    i++) {
                millis *= 2;
            }
            millis = Math.min(millis, options.longestRetryDelay().toMillis());
            LOG.warn("The handler of queue '{}' failed on {}: {}", queue, message, failure.toString());
            LOG.debug("The handler's exception", failure);
            String reason = String.valueOf(failure);
            giveBack(
                    List.of(message.receipt()),
                    millis,
                    reason.substring(0, Math.min(reason.length(), REASON_CHARACTERS)));
        }

        /** @param delayMillis the retry delay, or {@link QueueTable#UNDELIVERED} if no handler has started, or {@link QueueTable#INTERRUPTED} */
        private void giveBack(List<String> receipts, long delayMillis, String reason) {
            synchronized (this) {
                returning++;
            }
            // A message that can't be returned now is delivered again after its visibility timeout.
            ask(new QueueOp.Nack(receipts, delayMillis, false, reason), Returned.class)
                    .whenComplete((returned, error) -> {
                        synchronized (this) {
                            returning--;
                            receipts.forEach(this::forget);
                            change.wakeAll();
                        }
                        receive();
                    });
        }

        private void returnUnhandled(List<String> receipts) {
            if (!receipts.isEmpty()) {
                giveBack(receipts, QueueTable.UNDELIVERED, "");
            }
        }

        private void acknowledge(String receipt) {
            synchronized (this) {
                handled.add(receipt);
            }
            acknowledge();
        }

        /** Acknowledges what was handled, in one call at a time. */
        private void acknowledge() {
            List<String> receipts;
            synchronized (this) {
                if (isAcknowledging || handled.isEmpty()) {
                    return;
                }
                isAcknowledging = true;
                receipts = handled;
                handled = new ArrayList<>();
            }
            ask(new QueueOp.Ack(receipts), Acked.class).whenComplete((acked, error) -> acknowledged(receipts, error));
        }

        private void acknowledged(List<String> receipts, Throwable error) {
            boolean isAgain = error != null
                    && CacheCall.cause(error) instanceof SinkronException refused
                    && refused.isRetryable();
            synchronized (this) {
                isAcknowledging = false;
                long now = platform.nanos();
                for (String receipt : receipts) {
                    Held<T> message = held.get(receipt);
                    if (isAgain && message != null && message.untilNanos - now > 0) {
                        handled.add(receipt);
                    } else {
                        forget(receipt);
                        if (error != null && message != null) {
                            LOG.warn(
                                    "{} was handled, but its acknowledgement failed, so it is delivered again: {}",
                                    message.message,
                                    CacheCall.cause(error).getMessage());
                        }
                    }
                }
                change.wakeAll();
            }
            if (isAgain) {
                platform.after(FIRST_PAUSE_NANOS, this::acknowledge);
            } else {
                acknowledge();
                receive();
            }
        }

        // Closing

        @Override
        public void close() {
            close(options.closeTimeout());
        }

        /** @param longest how long to wait for handlers and acknowledgements */
        void close(Duration longest) {
            synchronized (this) {
                isClosed = true;
            }
            stopReceiving();
            if (!awaitSettled(longest)) {
                LOG.warn("Handlers of queue '{}' still run after {}; interrupting them", queue, longest);
                interruptHandlers();
            }
            onClose.accept(this);
        }

        /** Ends the request for more messages, and gives back those that no handler has begun with. */
        private void stopReceiving() {
            List<String> unhandled;
            CompletableFuture<Received> asked;
            synchronized (this) {
                unhandled = waiting.stream().map(ReceivedMessage::receipt).toList();
                waiting.clear();
                asked = receiving;
                change.wakeAll();
            }
            if (asked != null) {
                calls.node().abandon(asked);
            }
            returnUnhandled(unhandled);
        }

        /** Waits until nothing is being handled or settled, but for the handler that calls this; returns whether that is so. */
        private boolean awaitSettled(Duration longest) {
            long end = platform.nanos() + longest.toNanos();
            while (true) {
                long left = end - platform.nanos();
                CompletableFuture<Void> next;
                synchronized (this) {
                    int own = threads.contains(Thread.currentThread()) ? 1 : 0;
                    boolean isBusy = threads.size() > own || isAcknowledging || !handled.isEmpty() || returning > 0;
                    if (!isBusy || left <= 0) {
                        return threads.size() <= own;
                    }
                    next = change.next();
                }
                platform.awaitUninterruptibly(next, left);
            }
        }

        private synchronized void interruptHandlers() {
            isInterrupted = true;
            threads.stream().filter(thread -> thread != Thread.currentThread()).forEach(Thread::interrupt);
        }

        @Override
        public String toString() {
            return "consumer of the queue '" + queue + "'";
        }
    }
}
