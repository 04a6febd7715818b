package io.sinkron.lock;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Checks fencing tokens for a resource (Kleppmann 2016, "How to do distributed locking"): it refuses the requests of a lock holder that was replaced while it was paused. Thread-safe, never blocks.
 */
public final class FencingGuard {
    private final AtomicLong highest = new AtomicLong();

    /** A guard that has seen no token yet. */
    public FencingGuard() {}

    /**
     * Admits a request unless a greater token has been seen. The resource calls this before it performs a request of
     * the lock's holder.
     *
     * @param token {@link LockHandle#fencingToken}, as it came with the request
     * @return whether the request may go on; false if its sender has lost the lock to a later holder
     */
    public boolean admits(long token) {
        return highest.accumulateAndGet(token, Math::max) == token;
    }
}
