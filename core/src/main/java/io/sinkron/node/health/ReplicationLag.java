package io.sinkron.node.health;

import java.time.Duration;
import java.util.ArrayDeque;
import org.jspecify.annotations.NullMarked;

/**
 * Detects that a slow disk keeps a follower far behind the leader. The <em>lag</em> is how long the follower has been
 * waiting for entries that the leader has reported as committed. Uses no threads, clocks or I/O.
 */
@NullMarked
final class ReplicationLag {
    /**
     * The lag from which a member with a slow disk counts as lagging. It is twice the default timeout of a call, so
     * calls that need this member have been failing for a while by then.
     */
    private static final long FAR_NANOS = Duration.ofSeconds(10).toNanos();

    private static final long NEAR_NANOS = Duration.ofSeconds(2).toNanos();
    private static final long SAMPLE_NANOS = Duration.ofMillis(500).toNanos();

    /**
     * How long a member whose disk is still slow must keep up with the leader before it stops counting as lagging. The
     * time is long, because installing a snapshot removes the lag only for a moment. A member that is catching up after
     * an absence (see {@link #hasCaughtUp}) is spared this wait.
     */
    private static final long KEEP_UP_NANOS = Duration.ofSeconds(30).toNanos();

    /** Enough samples, at one per {@link #SAMPLE_NANOS}, to measure a lag of more than {@link #FAR_NANOS}. */
    private static final int MAX_SAMPLES = 32;

    private record Sample(long commitIndex, long nanos) {}

    /** Samples of the leader's commit index that this member has not reached yet, oldest first. */
    private final ArrayDeque<Sample> missing = new ArrayDeque<>();

    private long lastHeardNanos;
    private long lastBehindNanos;
    private boolean isLagging;

    /**
     * False after a start or a loss of contact with the leader, until the member has caught up. Any lag in that time
     * comes from the member's absence, and doesn't show that its disk is too slow for the load.
     */
    private boolean hasCaughtUp;

    void heardLeader(long leaderIndex, long ownIndex, long now) {
        long missingSince = now;
        if (!isLagging && now - lastHeardNanos >= NEAR_NANOS) {
            // The time without a leader is not lag, but the lag from before it still counts.
            missingSince -= lagNanos();
            hasCaughtUp = false;
            missing.clear();
        }
        lastHeardNanos = now;
        if (leaderIndex > ownIndex && (missing.isEmpty() || now - missing.getLast().nanos >= SAMPLE_NANOS)) {
            if (missing.size() == MAX_SAMPLES) {
                missing.removeFirst();
            }
            missing.addLast(new Sample(leaderIndex, missingSince));
        }
    }

    void judge(long commitIndex, boolean isDiskSlow, long now) {
        int samples = missing.size();
        while (!missing.isEmpty() && missing.getFirst().commitIndex <= commitIndex) {
            missing.removeFirst();
        }
        if (lagNanos() >= NEAR_NANOS) {
            lastBehindNanos = now;
            isLagging |= isDiskSlow && lagNanos() >= FAR_NANOS;
        } else if (!isDiskSlow || !hasCaughtUp || now - lastBehindNanos >= KEEP_UP_NANOS) {
            isLagging = false;
            hasCaughtUp |= missing.size() < samples;
        }
    }

    /** Returns the lag, measured up to the arrival of the leader's last message. */
    private long lagNanos() {
        return missing.isEmpty() ? 0 : lastHeardNanos - missing.getFirst().nanos;
    }

    /** Whether this member has fallen far behind while its disk was slow, and doesn't keep up yet. */
    boolean isLagging() {
        return isLagging;
    }
}
