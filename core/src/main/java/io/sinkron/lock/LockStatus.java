package io.sinkron.lock;

import java.util.List;

/**
 * The holders and waiters of a lock; a free lock has neither. Immutable.
 *
 * @param lock the lock's name
 * @param holders its holders, the oldest first
 * @param waiters its queue, the next one first
 * @param keptMillis how long the lock stays without a holder after its last hold, because that asked for a least time ({@link LockRequest#holdAtLeast}); otherwise 0
 */
public record LockStatus(String lock, List<Holder> holders, List<Waiter> waiters, long keptMillis) {
    /**
     * Makes immutable copies.
     *
     * @param lock the lock's name
     * @param holders its holders, the oldest first
     * @param waiters its queue, the next one first
     * @param keptMillis how long the lock stays without a holder after its last hold
     */
    public LockStatus {
        holders = List.copyOf(holders);
        waiters = List.copyOf(waiters);
    }

    /**
     * An owner that holds a lock.
     *
     * @param owner the owner
     * @param mode how it holds the lock
     * @param token the fencing token of the hold
     * @param holds how often it has taken the lock and not given it back, from 1
     * @param label the {@linkplain LockRequest#label(String) label} of the request that began the hold; by default the
     *     names of its node and thread
     */
    public record Holder(LockOwner owner, LockMode mode, long token, int holds, String label) {
        /**
         * Creates a holder without a label.
         *
         * @param owner the owner
         * @param mode how it holds the lock
         * @param token the fencing token of the hold
         * @param holds how often it has taken the lock and not given it back
         */
        public Holder(LockOwner owner, LockMode mode, long token, int holds) {
            this(owner, mode, token, holds, "");
        }
    }

    /**
     * An owner that waits for a lock.
     *
     * @param owner the owner
     * @param mode how it wants to hold the lock
     * @param position its place in the lock's queue, from 1
     * @param waitedMillis how long it has waited, in milliseconds
     * @param label the {@linkplain LockRequest#label(String) label} of its request; by default the names of its node and
     *     thread
     */
    public record Waiter(LockOwner owner, LockMode mode, int position, long waitedMillis, String label) {
        /**
         * Creates a waiter without a label.
         *
         * @param owner the owner
         * @param mode how it wants to hold the lock
         * @param position its place in the lock's queue, from 1
         * @param waitedMillis how long it has waited, in milliseconds
         */
        public Waiter(LockOwner owner, LockMode mode, int position, long waitedMillis) {
            this(owner, mode, position, waitedMillis, "");
        }
    }
}
