package io.sinkron.node.group;

import io.sinkron.node.state.ReplicatedState;
import org.jspecify.annotations.NullMarked;

/**
 * Decides when the leader proposes a command that purges dead keys from the cache's replicated store (<em>main
 * memory</em>). A key is dead if it was deleted or has expired, or if it was left behind when main memory moved to an
 * external store.
 *
 * <p>A node may still hold an older value of a deleted key, and write it to main memory when another member fails. If
 * the record of the deletion had been purged by then, the old value would be accepted as new. This class therefore
 * schedules no purge of deleted keys during a leader's first minute with a confirmed majority. After an outage of the
 * whole cluster, that is long enough for every member either to write its values or to be excluded, after which its
 * writes are refused. Uses no threads, clocks or I/O.
 */
@NullMarked
public final class DeadKeys {
    private static final long NANOS_PER_MILLI = 1_000_000;

    /** How long a new leader waits before it purges deleted keys. */
    public static final long REST_MILLIS = 60_000;

    /**
     * How long a purge is delayed so that it covers more keys, and how long the leader waits before it repeats a purge
     * command that has had no effect.
     */
    private static final long PAUSE_MILLIS = 1_000;

    /** The longest interval until a distant deadline is checked again. */
    private static final long MOST_MILLIS = 3_600_000;

    private boolean isSure;
    private long notBefore;
    private long endThen = Long.MAX_VALUE;
    private int sizeThen;
    private long proposedNanos;

    /** Notes whether this node leads with a confirmed majority. */
    public void observe(boolean sure, long now) {
        if (sure && !isSure) {
            // planted: memory-01
            notBefore = now + REST_MILLIS * NANOS_PER_MILLI;
            endThen = Long.MAX_VALUE;
            sizeThen = 0;
        }
        isSure = sure;
    }

    /**
     * Returns whether a purge command is due. If so, the caller must propose it, because this method records it as
     * proposed.
     */
    public boolean areDue(ReplicatedState state, long clusterMillis, long now) {
        if (now - deadline(state, clusterMillis, now, now + 1) < 0) {
            return false;
        }
        if (state.isMemoryUnused()) {
            proposedNanos = now;
            sizeThen = state.memory().size();
        } else {
            notBefore = now + PAUSE_MILLIS * NANOS_PER_MILLI;
            endThen = state.memory().nextEndMillis();
        }
        return true;
    }

    /**
     * Returns when {@link #areDue} must next be called, or {@code far} if there is nothing to purge or this node is not
     * a confirmed leader.
     */
    public long deadline(ReplicatedState state, long clusterMillis, long now, long far) {
        if (!isSure) {
            return far;
        }
        return state.isMemoryUnused()
                ? unusedDeadline(state.memory().size(), now, far)
                : deadline(state.memory().nextEndMillis(), clusterMillis, now, far);
    }

    /**
     * Returns when to purge the values that were left behind by a move to an external store. No node reads them, so a
     * new leader need not wait for {@link #REST_MILLIS} first.
     */
    private long unusedDeadline(int size, long now, long far) {
        if (size == 0) {
            return far;
        }
        long again = proposedNanos + PAUSE_MILLIS * NANOS_PER_MILLI;
        return size != sizeThen || again - now < 0 ? now : Math.min(again - now, far - now) + now;
    }

    private long deadline(long end, long clusterMillis, long now, long far) {
        if (end == Long.MAX_VALUE) {
            return far;
        }
        boolean hadEffect = endThen != Long.MAX_VALUE && end != endThen;
        long millis = Math.min(Math.max(0, end + PAUSE_MILLIS - clusterMillis), MOST_MILLIS);
        long due = now + millis * NANOS_PER_MILLI;
        long first = hadEffect || due - notBefore > 0 ? due : notBefore;
        return first - far < 0 ? first : far;
    }
}
