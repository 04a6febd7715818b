package io.sinkron.machine.raft;

import org.jspecify.annotations.NullMarked;

/**
 * A node's estimate of the cluster's time. The longer ago a leader has confirmed it, the further it may have drifted.
 *
 * @param millis the time; 0 if the node has heard none since its start
 * @param ageMillis how long ago a leader has confirmed it; {@link #UNCONFIRMED} if none has, or the node doesn't tell
 */
@NullMarked
public record TimeEstimate(long millis, long ageMillis) {
    /** The age of an estimate that no leader has confirmed: about 35 years, so that sums of ages don't overflow. */
    public static final long UNCONFIRMED = 1L << 40;

    /** The estimate of a node that doesn't know the time. */
    public static final TimeEstimate NONE = new TimeEstimate(0, UNCONFIRMED);

    /** Limits the age. An estimate without a time is unconfirmed. */
    public TimeEstimate {
        ageMillis = millis == 0 ? UNCONFIRMED : Math.min(ageMillis, UNCONFIRMED);
    }

    /** Returns this estimate after some time has passed. */
    TimeEstimate after(long passedMillis) {
        return millis == 0 ? this : new TimeEstimate(millis + passedMillis, ageMillis + passedMillis);
    }

    /** Returns the one that was confirmed last; of two equally old ones, the later time. */
    public TimeEstimate orFresher(TimeEstimate other) {
        boolean isFresher = other.ageMillis < ageMillis || (other.ageMillis == ageMillis && other.millis > millis);
        return isFresher ? other : this;
    }
}
