package io.sinkron.spring;

import io.sinkron.Bytes;
import io.sinkron.CallOptions;
import io.sinkron.IndeterminateException;
import io.sinkron.logging.Log;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import io.sinkron.runtime.Failures;
import io.sinkron.runtime.RevocableFuture;
import io.sinkron.runtime.SystemPlatform;
import io.sinkron.spring.support.Futures;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/**
 * Sends one message after its transaction has committed, when the application can't repeat the send any more. The send
 * has a long timeout of five minutes, because an overloaded node refuses the calls that it can't finish in time.
 *
 * <p>A send is a series of <i>steps</i>, each of which is an attempt or a wait. The committing thread runs the steps in
 * {@link #runFor}, which keeps the send in that thread's trace. If the send takes too long, it continues in the
 * background. There, later sends to the same queue can join its <i>batch</i>, so that the backlog of an outage needs
 * few round trips. Only one thread at a time may run the steps, but other threads may call {@link #giveUp} and
 * {@link #takeAlong} meanwhile.
 */
@NullMarked
final class CommittedSend {
    private static final Log LOG = Log.of(QueueSender.class);
    private static final Duration PAUSE = Duration.ofMillis(200);
    private static final Duration TIMEOUT = Duration.ofMinutes(5);

    private static final int MAX_BATCH = 200;
    private static final long MAX_BATCH_BYTES = 1 << 20;

    /** The estimated heap size of the futures and map entries that track one pending send. */
    private static final int SEND_BYTES = 2_048;

    /** Completes when the message is stored, or has been reported as lost. */
    final CompletableFuture<Void> ended = new CompletableFuture<>();

    private final MessageQueue<Bytes> queue;
    private final Message<Bytes> message;
    private final long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();

    /** The current step: an attempt to send, or the wait before the next attempt. */
    private CompletableFuture<?> step;

    /** This send, followed by the later sends that have joined it. None can join after {@link #next} was called. */
    private final List<CommittedSend> batch = new ArrayList<>(List.of(this));

    /** The sends whose messages the current step is sending; empty if that step is a wait. */
    private List<CommittedSend> attempted = List.of();

    private volatile boolean hasBegun;
    private int mostAtOnce = MAX_BATCH;

    /** Creates a send that makes its first attempt only after the future {@code turn} has completed. */
    CommittedSend(MessageQueue<Bytes> queue, Message<Bytes> message, CompletableFuture<?> turn) {
        this.queue = queue;
        this.message = message;
        this.step = turn;
    }

    /** Returns an estimate of the heap that this send occupies. */
    long bytes() {
        return SEND_BYTES
                + 2L * (message.value().size() + message.headers().toString().length());
    }

    /** Makes the first attempt also wait for the given future. Does nothing if this send has already begun. */
    synchronized void follow(CompletableFuture<?> turn) {
        if (!hasBegun) {
            step = CompletableFuture.allOf(step, turn);
        }
    }

    /**
     * Adds {@code later}, which must be for the same queue, to this send's batch. Returns false if either send has
     * begun, or if the batch is full.
     */
    synchronized boolean takeAlong(CommittedSend later) {
        return !hasBegun
                && !later.hasBegun
                && batch.size() < MAX_BATCH
                && batch.stream().mapToLong(CommittedSend::bytes).sum() + later.bytes() <= MAX_BATCH_BYTES
                && batch.add(later);
    }

    /** Closes the batch to further sends, and returns the unfinished sends that the next attempt should include. */
    private synchronized List<CommittedSend> next() {
        hasBegun = true;
        return batch.stream()
                .filter(send -> !send.ended.isDone())
                .limit(mostAtOnce)
                .toList();
    }

    /**
     * Runs steps on this thread for at most the given time, and returns whether the send has ended. An interrupt
     * doesn't end the wait.
     */
    boolean runFor(Duration longest) {
        long endNanos = System.nanoTime() + longest.toNanos();
        while (!ended.isDone() && awaitStep(endNanos - System.nanoTime())) {
            advance();
        }
        return ended.isDone();
    }

    private boolean awaitStep(long nanos) {
        return step instanceof RevocableFuture<?> call
                ? call.awaitUninterruptibly(nanos)
                : SystemPlatform.shared().awaitUninterruptibly(step, nanos);
    }

    /** Runs the remaining steps asynchronously, using neither the calling thread nor the application's executor. */
    void runInBackground() {
        Runnable next = () -> SystemPlatform.runLater(Duration.ZERO, () -> {
            if (!next().isEmpty()) {
                advance();
                runInBackground();
            }
        });
        if (step instanceof RevocableFuture<?> call) {
            call.thenRunForAdapter(next);
        } else {
            var unused = step.whenComplete((done, failure) -> next.run());
        }
    }

    private void advance() {
        try {
            if (attempted.isEmpty()) {
                attempt(next());
                return;
            }
            Futures.join(step);
            attempted.forEach(send -> send.ended.complete(null));
            mostAtOnce = 2 * attempted.size();
        } catch (Throwable failed) {
            if (Failures.isOverload(failed)) {
                step = SystemPlatform.completeAfter(PAUSE, new CompletableFuture<>(), true);
            } else if (attempted.size() > 1 && !(failed instanceof IndeterminateException)) {
                // Retry with half the batch. The queue refuses a batch as a whole, even if it would accept some of the
                // messages.
                mostAtOnce = attempted.size() / 2;
            } else {
                attempted.forEach(send -> send.giveUp(String.valueOf(failed.getMessage())));
            }
        }
        attempted = List.of();
    }

    private void attempt(List<CommittedSend> sends) {
        if (sends.isEmpty()) {
            return;
        }
        CommittedSend first = sends.get(0);
        Duration left = Duration.ofNanos(first.deadlineNanos - System.nanoTime());
        if (left.compareTo(PAUSE) < 0) {
            first.giveUp("the queue was overloaded or unavailable for " + TIMEOUT.toMinutes() + " minutes");
            return;
        }
        attempted = sends;
        step = queue.sendAllAsync(sends.stream().map(send -> send.message).toList(), CallOptions.DEFAULT.within(left));
    }

    /** Reports the message as lost, unless its send has ended. An attempt in flight may still store it. */
    void giveUp(String reason) {
        if (ended.complete(null)) {
            LOG.error(
                    "A transaction has committed, but its message for the queue '{}' may be lost: {}."
                            + " Use an outbox for messages that must arrive",
                    queue.name(),
                    reason);
        }
    }
}
