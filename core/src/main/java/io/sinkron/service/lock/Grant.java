package io.sinkron.service.lock;

import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockOwner;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;

/** A lock handle with the additional methods that the library needs internally. */
@NullMarked
interface Grant extends LockHandle {
    /** Returns the owner under which the cluster has granted the lock. */
    LockOwner owner();

    /** Returns the label of the request, which by default names its node and thread. */
    String label();

    /** Sets the check that {@link #isStopRequested} uses, for a lock under which a job runs. */
    void stopWhen(BooleanSupplier isRequested);

    /**
     * Undoes a grant that the caller won't use. Unlike {@link #close}, this also cancels the grant's minimum hold time.
     * If the lock was granted for a run of a job, that run can be requested again.
     */
    void revoke();

    /**
     * Returns a future that completes when the lock is lost. Its dependent actions may run on the library's own
     * threads, so they must not block.
     */
    CompletableFuture<Void> whenLost();
}
