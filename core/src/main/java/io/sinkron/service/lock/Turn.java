package io.sinkron.service.lock;

import io.sinkron.CallOptions;
import io.sinkron.lock.LockRequest;
import io.sinkron.lock.LockStatus.Holder;
import io.sinkron.lock.LockTimeoutException;
import io.sinkron.machine.lock.LockAnswer.LockTimeout;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.runtime.Failures;
import io.sinkron.service.Calls;
import io.sinkron.service.Operation;
import io.sinkron.service.Request;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.NullMarked;

/**
 * A span of cluster time that one process has for itself: the minimum hold time of a lock. The turns at one lock never
 * overlap, and are granted in order. The holder releases the lock early, so that its death delays no later turn.
 * Thread-safe.
 */
@NullMarked
public final class Turn {
    private final Calls calls;
    private final Operation<Grant> acquire;
    private volatile Duration busyFor = Duration.ZERO;

    /**
     * Asks for a turn.
     *
     * @param length 1 ms to 30 days
     * @param maxWait how long to wait in line; any time
     */
    public Turn(Calls calls, KeptSession session, String lock, Duration length, Duration maxWait) {
        this.calls = calls;
        this.acquire = session.grants()
                .acquire(Wanted.patient(LockRequest.exclusive(lock)
                        .owner(Claims.newOwner(calls))
                        .label("a turn")
                        .holdAtLeast(length)
                        .maxWait(maxWait)));
    }

    /** Returns whether the turn was granted within its wait. Completes on the library's threads. */
    public CompletableFuture<Boolean> answer() {
        return acquire.end().handle((grant, error) -> {
            if (error == null) {
                return true;
            }
            Throwable cause = Failures.cause(error);
            if (cause instanceof LockTimeoutException late && late.refusal() instanceof LockTimeout timeout) {
                refused(timeout);
                return false;
            }
            throw new CompletionException(cause);
        });
    }

    /** A holder that has outlasted its turn and a whole wait is probably dead, and its session may live for long. */
    private void refused(LockTimeout timeout) {
        busyFor = Duration.ofMillis(timeout.keptMillis());
        if (timeout.keptMillis() == 0 && timeout.waitedMillis() > 0) {
            for (Holder late : timeout.holders()) {
                LockCommand release =
                        new LockCommand.Release(late.owner(), timeout.lock(), late.token(), Optional.empty());
                var unused = calls.inside(Request.replicate(release), CallOptions.DEFAULT, answer -> answer);
            }
        }
    }

    /** Returns how long the other turn still lasted when this one was refused. */
    public Duration busyFor() {
        return busyFor;
    }

    /** Keeps the granted turn for its length, and releases its lock. */
    public void use() {
        var unused = acquire.end().join().closeAsync();
    }

    /** Leaves the line, or lets the next turn begin at once. Not after {@link #use}. */
    public void giveUp() {
        acquire.revoke();
    }
}
