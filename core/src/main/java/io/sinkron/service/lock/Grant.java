package io.sinkron.service.lock;

import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockOwner;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;

/** A handle as the library sees it. */
@NullMarked
interface Grant extends LockHandle {
    /** Returns the owner of the hold at the cluster. */
    LockOwner owner();

    /** Returns the label of the request, which by default names its node and thread. */
    String label();

    /** Makes this the lock of a job, which gets these answers from {@link #isStopRequested}. */
    void stopWhen(BooleanSupplier isRequested);

    /** Gives the lock back as if it had never been granted. */
    void revoke();

    /** Returns a future that completes at the lock's loss, on a thread of the library. */
    CompletableFuture<Void> whenLost();
}
