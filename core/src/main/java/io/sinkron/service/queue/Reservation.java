package io.sinkron.service.queue;

import io.sinkron.Answer;
import io.sinkron.runtime.Failures;
import io.sinkron.service.Refusals;
import io.sinkron.spi.QueueAnswer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/**
 * One receive of a subscription, which can be <em>withdrawn</em> to end its wait early. Unlike a cancelled call, a
 * withdrawn receive still completes: with the messages that were already on their way, or with a failure once the node
 * has returned them to the queue. The consumer therefore knows when it is safe to close its session. Thread-safe.
 */
@NullMarked
final class Reservation {
    private final CompletableFuture<Result> result = new CompletableFuture<>();
    private Runnable withdrawal = () -> {};
    private boolean isWithdrawn;

    /**
     * The reserved messages.
     *
     * @param askedNanos when the request for them was sent
     * @param wasReady whether the queue had a message; this can be true without deliveries after a watch, which is a
     *     receive that only waits for a message
     * @param isPermitted false if the messages exceed the consumer's rate limit, and must be returned to the queue
     */
    record Result(List<QueueAnswer.Delivery> deliveries, long askedNanos, boolean wasReady, boolean isPermitted) {
        /** Converts the answer to a receive or a watch. Throws the matching exception if the answer is a refusal. */
        static Result of(Answer answer, long askedNanos) {
            if (answer instanceof QueueAnswer.Swept) {
                return new Result(List.of(), askedNanos, true, true);
            }
            List<QueueAnswer.Delivery> deliveries =
                    Refusals.expect(answer, QueueAnswer.Received.class).deliveries();
            return new Result(deliveries, askedNanos, !deliveries.isEmpty(), true);
        }

        Result withoutPermit() {
            return new Result(deliveries, askedNanos, wasReady, false);
        }
    }

    /** Returns the future of the result, which completes on the library's threads. */
    CompletableFuture<Result> result() {
        return result;
    }

    /** Completes this reservation with the result or failure of {@code last}. Returns this reservation. */
    Reservation endWith(CompletableFuture<Result> last) {
        var _ = last.whenComplete((got, error) -> {
            if (error == null) {
                result.complete(got);
            } else {
                result.completeExceptionally(Failures.cause(error));
            }
        });
        return this;
    }

    /**
     * Sets the action that {@link #withdraw} runs to end the current wait. A receive with a rate limit can wait in
     * several steps, each of which sets its own action. The action runs immediately if this receive is already
     * withdrawn.
     */
    void onWithdrawal(Runnable step) {
        boolean isDue;
        synchronized (this) {
            withdrawal = step;
            isDue = isWithdrawn;
        }
        if (isDue) {
            step.run();
        }
    }

    /** Ends the current wait of this receive, and any that it begins later. */
    void withdraw() {
        Runnable step;
        synchronized (this) {
            isWithdrawn = true;
            step = withdrawal;
        }
        step.run();
    }
}
