package io.sinkron.runtime;

import io.sinkron.Finding;
import io.sinkron.FindingCode;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Reports a finding while the wall clock of a member or a client is far from the cluster time. Thread-safe. */
@NullMarked
final class WallClockWatch {
    private static final long BEGINS_MILLIS = Duration.ofMinutes(1).toMillis();

    /**
     * The finding is cleared when the gap between the two clocks shrinks to this value. The value is lower than
     * {@link #BEGINS_MILLIS}, so that a gap near that limit doesn't make the finding come and go.
     */
    private static final long ENDS_MILLIS = Duration.ofSeconds(50).toMillis();

    private volatile long offMillis;

    /** Compares simultaneous readings of both clocks. Call it only while the node's cluster time is reliable. */
    void observe(long wallMillis, long clusterMillis) {
        long gap = wallMillis - clusterMillis;
        offMillis = Math.abs(gap) > (offMillis == 0 ? BEGINS_MILLIS : ENDS_MILLIS) ? gap : 0;
    }

    /** Returns a finding if the clocks were too far apart at the last call of {@link #observe}. */
    Optional<Finding> finding() {
        long gap = offMillis;
        if (gap == 0) {
            return Optional.empty();
        }
        Duration off = Duration.ofMillis(gap).abs();
        String length = off.toDays() > 1 ? off.toDays() + " days" : Math.max(1, off.toMinutes()) + " min";
        return Optional.of(FindingCode.CLOCK_OFF.finding(
                "this node's wall clock is " + length + (gap > 0 ? " ahead of" : " behind") + " the cluster's time"));
    }
}
