package io.sinkron.spring;

import io.sinkron.Bytes;
import io.sinkron.CallOptions;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import io.sinkron.runtime.Failures;
import io.sinkron.runtime.RevocableFuture;
import io.sinkron.runtime.SystemPlatform;
import io.sinkron.spring.support.Futures;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The send of a message whose transaction has committed, so that the application can't repeat it. Its timeout is long,
 * because overload refuses the calls with short ones first. The committing thread takes its steps for as long as it
 * waits, which keeps the send in that thread's trace. Only {@link #giveUp} may be called concurrently.
 */
@NullMarked
final class CommittedSend {
    private static final Logger LOG = LoggerFactory.getLogger(QueueSender.class);
    private static final Duration PAUSE = Duration.ofMillis(200);
    private static final Duration TIMEOUT = Duration.ofMinutes(5);

    /** Completes when the message is stored, or has been reported as lost. */
    final CompletableFuture<Void> ended = new CompletableFuture<>();

    private final MessageQueue<Bytes> queue;
    private final Message<Bytes> message;
    private final long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();

    /** An attempt, or the wait before the next one. */
    private CompletableFuture<?> step;

    private boolean isAttempt;

    /** Creates a send that may begin when {@code turn} completes. */
    CommittedSend(MessageQueue<Bytes> queue, Message<Bytes> message, CompletableFuture<?> turn) {
        this.queue = queue;
        this.message = message;
        this.step = turn;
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
            if (!ended.isDone()) {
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
        Duration left = Duration.ofNanos(deadlineNanos - System.nanoTime());
        try {
            if (isAttempt) {
                Futures.join(step);
                ended.complete(null);
            } else if (left.compareTo(PAUSE) < 0) {
                giveUp("the queue was overloaded or unavailable for " + TIMEOUT.toMinutes() + " minutes");
            } else {
                step = queue.sendAsync(message, CallOptions.DEFAULT.within(left));
                isAttempt = true;
            }
        } catch (Throwable failed) {
            if (Failures.isOverload(failed)) {
                step = SystemPlatform.completeAfter(PAUSE, new CompletableFuture<>(), true);
                isAttempt = false;
            } else {
                giveUp(String.valueOf(failed.getMessage()));
            }
        }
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
