package io.sinkron.machine.raft;

import org.jspecify.annotations.NullMarked;

/**
 * A node's estimate of the cluster time, the clock with which the leader stamps log entries. The older a leader's last
 * confirmation of the estimate is, the further the estimate may have drifted.
 *
 * @param millis the estimated time, or 0 if the node has received no cluster time since it started
 * @param ageMillis how long ago a leader confirmed the estimate, or {@link #UNCONFIRMED} if no leader has done so or
 *     the age is unknown
 */
@NullMarked
public record TimeEstimate(long millis, long ageMillis) {
    /**
     * The age of an estimate that no leader has confirmed. At about 35 years, it exceeds any real age, but is small
     * enough that sums of ages don't overflow.
     */
    public static final long UNCONFIRMED = 1L << 40;

    /** The estimate of a node that doesn't know the time. */
    public static final TimeEstimate NONE = new TimeEstimate(0, UNCONFIRMED);

    /** Caps the age at {@link #UNCONFIRMED}, which is also the age of an estimate whose time is 0. */
    public TimeEstimate {
        ageMillis = millis == 0 ? UNCONFIRMED : Math.min(ageMillis, UNCONFIRMED);
    }

    /** Returns this estimate after some time has passed. */
    TimeEstimate after(long passedMillis) {
        return millis == 0 ? this : new TimeEstimate(millis + passedMillis, ageMillis + passedMillis);
    }

    /** Returns the more recently confirmed of the two estimates. If their ages are equal, the later time wins. */
    public TimeEstimate orFresher(TimeEstimate other) {
        boolean isFresher = other.ageMillis < ageMillis || (other.ageMillis == ageMillis && other.millis > millis);
        return isFresher ? other : this;
    }
}
