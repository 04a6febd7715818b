package io.sinkron.service.queue;

import io.sinkron.Answer;
import io.sinkron.runtime.Failures;
import io.sinkron.service.Refusals;
import io.sinkron.spi.QueueAnswer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/**
 * A receive of a subscription. Unlike a cancelled call, a withdrawn one still ends with its result: the messages that
 * were on their way, or a failure once the node has given those back. So its consumer knows when it may close its
 * session. Thread-safe.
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
     * @param wasReady whether the queue had a message; a watch brings none even then
     * @param isPermitted false if the consumer's rate has no room for them, so that they must go back
     */
    record Result(List<QueueAnswer.Delivery> deliveries, long askedNanos, boolean wasReady, boolean isPermitted) {
        /** Takes the answer to a receive or a watch; throws the exception of a refusal. */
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

    /** Returns the end, which completes on the library's threads. */
    CompletableFuture<Result> result() {
        return result;
    }

    /** Ends as the last step does. Returns this. */
    Reservation endWith(CompletableFuture<Result> last) {
        var unused = last.whenComplete((got, error) -> {
            if (error == null) {
                result.complete(got);
            } else {
                result.completeExceptionally(Failures.cause(error));
            }
        });
        return this;
    }

    /** Sets how the present step's wait is ended, and ends it if that is due already. */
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

    /** Ends the wait of the present step and of all later ones. */
    void withdraw() {
        Runnable step;
        synchronized (this) {
            isWithdrawn = true;
            step = withdrawal;
        }
        step.run();
    }
}
