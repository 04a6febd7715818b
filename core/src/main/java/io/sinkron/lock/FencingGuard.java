package io.sinkron.lock;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Checks fencing tokens for a resource (Kleppmann 2016, "How to do distributed locking"): it refuses the requests of a lock holder that was replaced while it was paused. Thread-safe, never blocks.
 *
 * <p>The guard only compares numbers in memory. The resource must do three things itself:
 *
 * <ul>
 *   <li>Call {@link #admits} and perform the request in one critical section, such as a {@code synchronized} method.
 *       Otherwise a slow request that was admitted can overwrite the work of a later holder.
 *   <li>Check reads as well as writes. Otherwise a former holder can write between the next holder's read and write.
 *   <li>Store the token with the data, and pass it to {@link #admits} at startup. A new guard admits every token.
 * </ul>
 *
 * <p>The manual's page on fencing has a complete example.
 */
public final class FencingGuard {
    private final AtomicLong highest = new AtomicLong();

    /** A guard that has seen no token yet. */
    public FencingGuard() {}

    /**
     * Admits a request unless a greater token has been seen. The resource calls this before it performs a request of
     * the lock's holder, in the same critical section.
     *
     * @param token {@link LockHandle#fencingToken}, as it came with the request
     * @return whether the request may go on; false if its sender has lost the lock to a later holder
     */
    public boolean admits(long token) {
        return highest.accumulateAndGet(token, Math::max) == token;
    }
}
