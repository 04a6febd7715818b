package io.sinkron.spring;

import io.sinkron.Bytes;
import io.sinkron.CallOptions;
import io.sinkron.IndeterminateException;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The send of a message whose transaction has committed, so that the application can't repeat it. Its timeout is long,
 * because overload refuses the calls with short ones first. The committing thread takes its steps for as long as it
 * waits, which keeps the send in that thread's trace. A send that waits in the background takes later ones along, so
 * that the backlog of an outage needs few round trips. Only {@link #giveUp} and {@link #takeAlong} may be called
 * concurrently.
 */
@NullMarked
final class CommittedSend {
    private static final Logger LOG = LoggerFactory.getLogger(QueueSender.class);
    private static final Duration PAUSE = Duration.ofMillis(200);
    private static final Duration TIMEOUT = Duration.ofMinutes(5);

    private static final int MAX_BATCH = 200;
    private static final long MAX_BATCH_BYTES = 1 << 20;

    /** An estimate of the futures and table entries of one message. */
    private static final int SEND_BYTES = 2_048;

    /** Completes when the message is stored, or has been reported as lost. */
    final CompletableFuture<Void> ended = new CompletableFuture<>();

    private final MessageQueue<Bytes> queue;
    private final Message<Bytes> message;
    private final long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();

    /** An attempt, or the wait before the next one. */
    private CompletableFuture<?> step;

    /** This send and those that it takes along, in order. It grows only until the first step. */
    private final List<CommittedSend> batch = new ArrayList<>(List.of(this));

    /** The sends that the step attempts; empty for a wait. */
    private List<CommittedSend> attempted = List.of();

    private volatile boolean hasBegun;
    private int mostAtOnce = MAX_BATCH;

    /** Creates a send that may begin when {@code turn} completes. */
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

    /** Makes a send that hasn't begun wait for this as well. */
    synchronized void follow(CompletableFuture<?> turn) {
        if (!hasBegun) {
            step = CompletableFuture.allOf(step, turn);
        }
    }

    /** Takes over a later send of the same queue, unless one of the two has begun or there is no room. */
    synchronized boolean takeAlong(CommittedSend later) {
        return !hasBegun
                && !later.hasBegun
                && batch.size() < MAX_BATCH
                && batch.stream().mapToLong(CommittedSend::bytes).sum() + later.bytes() <= MAX_BATCH_BYTES
                && batch.add(later);
    }

    /** Closes the batch, and returns its sends that come next. */
    private synchronized List<CommittedSend> next() {
        hasBegun = true;
        return batch.stream()
                .filter(send -> !send.ended.isDone())
                .limit(mostAtOnce)
                .toList();
    }

    /** Sends on this thread, and returns whether the send has ended in time. An interrupt changes nothing. */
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

    /** Takes the remaining steps without this thread, and without the application's executor. */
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
                // A batch is refused as a whole, although the queue may accept some of its messages.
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
