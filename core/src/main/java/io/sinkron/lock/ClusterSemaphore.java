package io.sinkron.lock;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * A number of permits that all nodes of the cluster share, given out first come first served.
 *
 * <pre>{@code
 * ClusterSemaphore imports = node.locks().semaphore("imports", 3);
 * try (LockHandle permit = imports.acquire(Duration.ofMinutes(1))) {
 *     runImport();
 * }
 * }</pre>
 *
 * <p>A permit belongs to its handle, not to a thread: a thread that acquires twice has two permits, or waits for itself. Deadlocks through semaphores aren't
 * found, so always wait for a bounded time. A permit is lost like a lock, when its node is cut off from the cluster.
 *
 * <p>The semaphore shares its name with the lock of that name, of which a permit is a shared hold: an exclusive lock waits until all permits are back, and keeps new ones
 * from being given out. Nodes that name different numbers of permits each keep to their own. Thread-safe.
 */
public interface ClusterSemaphore {
    /** {@return the semaphore's name, which is also that of the lock behind it} */
    String name();

    /** {@return how many permits there are in all, as this node named it; at least 1} */
    int permits();

    /**
     * Acquires a permit.
     *
     * @param maxWait how long to wait for it, at most {@link LockRequest#MAX_WAIT}
     * @return the permit; closing it gives it back
     * @throws LockTimeoutException if no permit got free in time
     */
    LockHandle acquire(Duration maxWait);

    /**
     * Acquires a permit if one is free and no other caller waits; returns empty otherwise.
     *
     * @return the permit; empty if all are taken or others wait already
     */
    Optional<LockHandle> tryAcquire();

    /**
     * Acquires a permit as {@link #acquire} does, asynchronously. Ending the future early ends the wait, or gives the
     * permit back.
     *
     * @param maxWait how long to wait for it, at most {@link LockRequest#MAX_WAIT}
     * @return the permit; fails with {@link LockTimeoutException} if none got free in time
     */
    CompletableFuture<LockHandle> acquireAsync(Duration maxWait);
}
