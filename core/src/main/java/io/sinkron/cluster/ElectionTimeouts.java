package io.sinkron.cluster;

import io.sinkron.common.Limits;

/**
 * The election timeouts that a group has agreed on, in milliseconds. Immutable.
 *
 * <p>A leader is sure that it leads because each voter that has heard it refuses every other candidate for the shortest election timeout. So no leader may count on more than every voter
 * promises, also while the timeout changes, and voters learn of the change one after the other. {@link #towards} therefore takes two steps:
 *
 * <ol>
 *   <li>voters promise the longer timeout, leaders count on the shorter one;
 *   <li>a shorter timeout is promised once the first step is committed; a longer one is counted on once every voter has the first step on its disk.
 * </ol>
 *
 * <p>Internal: Raft works with this type. Applications read {@link Settings}.
 *
 * @param promisedMillis how long a voter that has heard a leader refuses to vote for another candidate, and the shortest silence after which it looks for a new leader
 * @param countedMillis how long a leader counts on that promise, at most {@code promisedMillis}
 * @param maxMillis the longest silence after which a voter looks for a new leader, above {@code promisedMillis}
 * @hidden
 */
public record ElectionTimeouts(long promisedMillis, long countedMillis, long maxMillis) {

    /** Nothing is agreed on: each node uses its own options. */
    public static final ElectionTimeouts NONE = new ElectionTimeouts(0, 0, 0);

    /**
     * Rejects timeouts that no leader could rely on.
     *
     * @param promisedMillis how long a voter that has heard a leader refuses to vote for another candidate,
     *     and the shortest silence after which it looks for a new leader
     * @param countedMillis how long a leader counts on that promise, at most {@code promisedMillis}
     * @param maxMillis the longest silence after which a voter looks for a new leader, above
     *     {@code promisedMillis}
     * @throws IllegalArgumentException if they aren't in order:
     *     {@code 1 <= countedMillis <= promisedMillis < maxMillis}, or all 0
     */
    public ElectionTimeouts {
        boolean isNone = promisedMillis == 0 && countedMillis == 0 && maxMillis == 0;
        boolean isOrdered = countedMillis >= 1 && promisedMillis >= countedMillis && maxMillis > promisedMillis;
        if (!isNone && !isOrdered) {
            throw new IllegalArgumentException("internal error: election timeouts are " + countedMillis + " (counted), "
                    + promisedMillis + " (promised) and " + maxMillis
                    + " (longest) ms, but each must be at least 1 and at least the one before");
        }
    }

    /**
     * Returns the timeouts of a group that is founded with them.
     *
     * @param minMillis the shortest election timeout, at least 1
     * @param maxMillis the longest election timeout, above {@code minMillis}
     * @return the timeouts, promised and counted on alike
     */
    public static ElectionTimeouts of(long minMillis, long maxMillis) {
        return new ElectionTimeouts(minMillis, minMillis, maxMillis);
    }

    /** {@return whether the group has agreed on any timeouts} */
    public boolean isAgreed() {
        return promisedMillis > 0;
    }

    /**
     * Returns whether a change to these timeouts is complete.
     *
     * @param minMillis the shortest timeout that is wanted
     * @param maxMillis the longest timeout that is wanted
     * @return whether no step of {@link #towards} is left
     */
    public boolean are(long minMillis, long maxMillis) {
        return promisedMillis == minMillis && countedMillis == minMillis && this.maxMillis == maxMillis;
    }

    /**
     * Returns the next step of a change; equal to this if there is none now.
     *
     * @param minMillis the shortest timeout that is wanted
     * @param maxMillis the longest timeout that is wanted, above {@code minMillis}
     * @param isHeldByAll whether every voter has these timeouts, which are committed, on its disk
     * @return the timeouts to commit next
     */
    public ElectionTimeouts towards(long minMillis, long maxMillis, boolean isHeldByAll) {
        // planted: settings-01
        long counted = Math.min(minMillis, isHeldByAll ? promisedMillis : countedMillis);
        long promised = Math.max(minMillis, countedMillis);
        return new ElectionTimeouts(
                promised, counted, Math.min(Limits.MAX_ELECTION_MILLIS, promised + maxMillis - minMillis));
    }
}
