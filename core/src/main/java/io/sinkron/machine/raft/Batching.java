package io.sinkron.machine.raft;

import org.jspecify.annotations.NullMarked;

/**
 * Lets a busy leader's new entries wait for the commit of earlier ones, so that they share their messages and syncs, as
 * small segments do in Nagle's algorithm. Entries wait only where commits are so quick that processors limit the rate,
 * and not the network or the disks. Waiting entries are in the log, but are neither sent nor written, which Raft can't
 * tell from a slow network and disk. Single-threaded.
 */
@NullMarked
final class Batching {
    /** A commit that takes less than this is quick. */
    static final long QUICK_NANOS = 1_000_000;

    /**
     * Batching is switched off once the slow commits since the last quick one add up to this time. A single slow commit
     * isn't enough, because busy processors make most commits slow even on a fast network.
     */
    static final long SLOW_NANOS = 250_000_000;

    /**
     * New entries stop waiting if the previous batch is still uncommitted after this time. There is no timer for it, so
     * they leave with the next proposal, answer or heartbeat.
     */
    static final long OVERDUE_NANOS = 5_000_000;

    /**
     * The leader is busy for {@link #OVERDUE_NANOS} after it had so many uncommitted entries. A contended lock alone
     * has fewer, and its commands must not delay each other.
     */
    static final int BUSY_ENTRIES = 4;

    /** A batch with this many entries, or {@link #FULL_BYTES}, leaves at once, because more would gain little. */
    static final int FULL_ENTRIES = 32;

    static final int FULL_BYTES = 64 << 10;

    private final RaftState state;

    /** The index of the last entry that may be sent and written. */
    private long released;

    private long releasedAt;
    private long busyUntil;
    private boolean isWaiting;
    private long slowNanos = SLOW_NANOS;

    /** The entry whose commit is being timed; 0 for none. */
    private long timed;

    private long timedAt;

    Batching(RaftState state) {
        this.state = state;
        this.busyUntil = state.now();
    }

    /** Returns the index after which entries must wait; {@link Long#MAX_VALUE} if none must. */
    long limit() {
        return isWaiting ? released : Long.MAX_VALUE;
    }

    /** Decides whether the new entries leave in this turn. */
    void decide() {
        if (timed != 0 && timed <= state.commitIndex()) {
            // A clock that hasn't advanced says nothing about the network.
            long nanos = state.now() - timedAt;
            slowNanos = nanos > 0 && nanos < QUICK_NANOS ? 0 : Math.min(SLOW_NANOS, slowNanos + nanos);
            timed = 0;
        }
        long last = state.log().lastIndex();
        if (last - state.commitIndex() >= BUSY_ENTRIES) {
            busyUntil = state.now() + OVERDUE_NANOS;
        }
        isWaiting = slowNanos < SLOW_NANOS
                && state.now() - busyUntil < 0
                && released > state.commitIndex()
                && state.now() - releasedAt < OVERDUE_NANOS
                && last - released < FULL_ENTRIES
                && state.log().bytesBetween(released, last) < FULL_BYTES;
        if (!isWaiting && last > released) {
            released = last;
            releasedAt = state.now();
            if (timed == 0) {
                timed = last;
                timedAt = releasedAt;
            }
        }
    }
}
