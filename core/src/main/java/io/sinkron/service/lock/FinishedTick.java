package io.sinkron.service.lock;

import io.sinkron.CallOptions;
import io.sinkron.IndeterminateException;
import io.sinkron.Refusal;
import io.sinkron.machine.lock.LockAnswer;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.runtime.Waits;
import io.sinkron.service.Calls;
import io.sinkron.service.Request;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Records in the cluster that a job of {@code runUntilDone} has finished its tick (the number that identifies the run).
 * The command is retried for as long as the job's lock is held, and the lock is released only afterwards, so that an
 * outage doesn't cause another caller to run the job again.
 */
@NullMarked
final class FinishedTick {
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private final Calls calls;
    private final Grant lock;
    private final long tick;
    private final CompletableFuture<Outcome> outcome = new CompletableFuture<>();

    private enum Outcome {
        COUNTED,
        LOST,
        UNKNOWN
    }

    FinishedTick(Calls calls, Grant lock, long tick) {
        this.calls = calls;
        this.lock = lock;
        this.tick = tick;
    }

    /**
     * Records the tick as done and releases the lock. Interrupts are ignored, because the job's work is already done.
     */
    void count() {
        attempt(Outcome.LOST);
        if (!calls.platform()
                .awaitUninterruptibly(outcome, CallOptions.DEFAULT.timeout().toNanos())) {
            var _ = outcome.thenCompose(late -> lock.closeAsync());
            throw unknown();
        }
        lock.close();
        if (Waits.join(outcome) == Outcome.LOST) {
            throw Claims.lost(lock.name(), "the tick " + tick + " is not done, and its job may run again");
        } else if (Waits.join(outcome) == Outcome.UNKNOWN) {
            throw unknown();
        }
    }

    /**
     * Sends the command, and retries until the cluster accepts it or the lock is lost.
     *
     * @param withoutLock the outcome to report if the lock is already invalid: {@code LOST} on the first attempt, and
     *     {@code UNKNOWN} on a retry, because an earlier attempt may have taken effect
     */
    private void attempt(Outcome withoutLock) {
        if (!lock.isValid()) {
            outcome.complete(withoutLock);
            return;
        }
        LockCommand finish = new LockCommand.FinishTick(lock.owner(), lock.name(), lock.fencingToken(), tick);
        var _ = calls.inside(Request.replicate(finish), CallOptions.DEFAULT, answer -> answer)
                .thenAccept(answer -> {
                    if (answer instanceof LockAnswer.Done) {
                        outcome.complete(Outcome.COUNTED);
                    } else if (answer instanceof LockAnswer.NotHolder || answer instanceof LockAnswer.SessionExpired) {
                        outcome.complete(Outcome.LOST);
                    } else {
                        calls.platform().after(RETRY_NANOS, () -> attempt(Outcome.UNKNOWN));
                    }
                });
    }

    private IndeterminateException unknown() {
        return new IndeterminateException(new Refusal.OutcomeUnknown("the job '" + lock.name()
                + "' has returned, but the cluster has not confirmed its tick " + tick + "; it may run again"));
    }
}
