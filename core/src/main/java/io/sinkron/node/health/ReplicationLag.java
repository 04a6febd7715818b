package io.sinkron.node.health;

import java.time.Duration;
import java.util.ArrayDeque;
import org.jspecify.annotations.NullMarked;

/** Measures how long a follower has been waiting for entries that the leader has reported as committed. Pure. */
@NullMarked
final class ReplicationLag {
    /** Twice the default timeout, so calls that need this member have been failing for a while. */
    private static final long FAR_NANOS = Duration.ofSeconds(10).toNanos();

    private static final long NEAR_NANOS = Duration.ofSeconds(2).toNanos();
    private static final long SAMPLE_NANOS = Duration.ofMillis(500).toNanos();

    /** These cover more than {@link #FAR_NANOS}. */
    private static final int MAX_SAMPLES = 32;

    private record Sample(long commitIndex, long nanos) {}

    /** The leader's commit indexes that this member has not reached yet, oldest first. */
    private final ArrayDeque<Sample> missing = new ArrayDeque<>();

    void leaderCommitted(long commitIndex, long now) {
        if (missing.isEmpty() || now - missing.getLast().nanos >= SAMPLE_NANOS) {
            if (missing.size() == MAX_SAMPLES) {
                missing.removeFirst();
            }
            missing.addLast(new Sample(commitIndex, now));
        }
    }

    void reached(long commitIndex) {
        while (!missing.isEmpty() && missing.getFirst().commitIndex <= commitIndex) {
            missing.removeFirst();
        }
    }

    boolean isFarBehind(long now) {
        return nanos(now) >= FAR_NANOS;
    }

    boolean hasCaughtUp(long now) {
        return nanos(now) < NEAR_NANOS;
    }

    private long nanos(long now) {
        return missing.isEmpty() ? 0 : now - missing.getFirst().nanos;
    }
}
