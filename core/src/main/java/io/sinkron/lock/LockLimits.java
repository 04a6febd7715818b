package io.sinkron.lock;

/**
 * The bounds of the cluster's lock table. All nodes must refuse the same requests, so the cluster keeps the bounds in its log. Of these, {@code maxSessions}, {@code maxLocks}, {@code maxHolds},
 * {@code maxWaitersPerLock} and {@code maxWaits} can be set ({@link #of}); the others have their defaults. Immutable.
 *
 * @param maxSessions open sessions; default 100 000. One costs some 200 bytes
 * @param maxLocks locks held or waited for; default 2 000 000
 * @param maxHolds holds of all locks together, a re-entrant one counted once; default 2 000 000. One costs some 500 bytes, its lock and owner included
 * @param maxDepth how deep one owner may hold one lock; default 65 535, as in {@code ReentrantReadWriteLock}
 * @param maxWaitersPerLock waits for one lock; default 200 000
 * @param maxWaits commands that wait for a grant, all locks together; default 1 000 000
 * @param rememberedPerSession answers remembered for idempotency keys in one session, the oldest forgotten first; default 4 096
 * @param refusedCyclesKept refused cycles kept for people to read; default 100
 * @param holdersNamed holders that {@link LockTimeoutException#holders} names, the oldest first; default 100. It keeps a refusal cheap on a lock
 *     with many thousand readers
 * @param graphEdgesShown edges in one {@link LockGraph}; default 100 000. Many writers behind many readers would make it
 *     quadratic
 */
public record LockLimits(
        int maxSessions,
        int maxLocks,
        int maxHolds,
        int maxDepth,
        int maxWaitersPerLock,
        int maxWaits,
        int rememberedPerSession,
        int refusedCyclesKept,
        int holdersNamed,
        int graphEdgesShown) {
    /** The defaults. */
    public static final LockLimits DEFAULT =
            new LockLimits(100_000, 2_000_000, 2_000_000, 65_535, 200_000, 1_000_000, 4_096, 100, 100, 100_000);

    /**
     * Returns the defaults with other values of the limits that a cluster can set.
     *
     * @param maxSessions open sessions
     * @param maxLocks locks held or waited for
     * @param maxHolds holds of all locks together
     * @param maxWaitersPerLock waits for one lock
     * @param maxWaits waits for all locks together
     * @return the limits
     * @throws IllegalArgumentException if a bound is below 1
     */
    public static LockLimits of(int maxSessions, int maxLocks, int maxHolds, int maxWaitersPerLock, int maxWaits) {
        return new LockLimits(
                maxSessions,
                maxLocks,
                maxHolds,
                DEFAULT.maxDepth,
                maxWaitersPerLock,
                maxWaits,
                DEFAULT.rememberedPerSession,
                DEFAULT.refusedCyclesKept,
                DEFAULT.holdersNamed,
                DEFAULT.graphEdgesShown);
    }

    /**
     * Checks the bounds.
     *
     * @param maxSessions open sessions
     * @param maxLocks locks held or waited for
     * @param maxHolds holds of all locks together, a re-entrant one counted once
     * @param maxDepth how deep one owner may hold one lock
     * @param maxWaitersPerLock waits for one lock
     * @param maxWaits commands that wait for a grant, all locks together
     * @param rememberedPerSession answers remembered for idempotency keys in one session, the oldest forgotten
     *     first
     * @param refusedCyclesKept refused cycles kept for people to read
     * @param holdersNamed holders that {@link LockTimeoutException#holders} names, the oldest first
     * @param graphEdgesShown edges in one {@link LockGraph}
     * @throws IllegalArgumentException if a bound is below 1; the message names it
     */
    public LockLimits {
        positive("maxSessions", maxSessions);
        positive("maxLocks", maxLocks);
        positive("maxHolds", maxHolds);
        positive("maxDepth", maxDepth);
        positive("maxWaitersPerLock", maxWaitersPerLock);
        positive("maxWaits", maxWaits);
        positive("rememberedPerSession", rememberedPerSession);
        positive("refusedCyclesKept", refusedCyclesKept);
        positive("holdersNamed", holdersNamed);
        positive("graphEdgesShown", graphEdgesShown);
    }

    private static void positive(String name, int value) {
        if (value < 1) {
            throw new IllegalArgumentException(name + " is " + value + ", but a lock limit must be at least 1");
        }
    }
}
