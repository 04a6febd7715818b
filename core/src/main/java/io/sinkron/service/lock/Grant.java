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

    /** Releases the lock as if it had never been granted. */
    void revoke();

    /** Returns a future that completes at the lock's loss, on a thread of the library. */
    CompletableFuture<Void> whenLost();
}
