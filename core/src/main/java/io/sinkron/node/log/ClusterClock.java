package io.sinkron.node.log;

import io.sinkron.machine.raft.TimeEstimate;

/**
 * The cluster's time in milliseconds. The leader stamps it on log entries. It advances with the leader's monotonic
 * clock; wall clocks don't influence it while the cluster runs.
 *
 * <p>Every other member continues the time by its own clock. Each answer to a request for its lease bounds that
 * estimate from both sides (Cristian, "Probabilistic clock synchronization", 1989). A new leader continues from the
 * estimate that was bounded last, among its own and its voters'.
 *
 * <p>Wall clocks count only after a cold start or the founding, when neither the new leader nor any of its voters has
 * heard the time since its own start. The time then advances to the value that a majority of their wall clocks has
 * reached, so that delays and retention include the time in which the cluster was down.
 */
public final class ClusterClock {
    private static final long NANOS_PER_MILLI = 1_000_000;

    /** An estimate that is ahead by at most this stands still until it is right. One that is further ahead goes back. */
    private static final long MOST_PAUSE_MILLIS = 1_000;

    /** The same for a new leader. Its stamps make its lead the cluster's, so durations lose that much. */
    private static final long MOST_LEADER_PAUSE_MILLIS = 25;

    /** An answer bounds an estimate only to its round trip, so a slower one must not make it the freshest of all. */
    private static final long MOST_CONFIRMING_NANOS = 500 * NANOS_PER_MILLI;

    private long baseNanos;
    private long baseMillis;
    private long floorMillis;
    private boolean hasHeard;
    private boolean isConfirmed;
    private long confirmedNanos;

    /** When this node last began to lead, or else when it started. */
    private long leadershipNanos;

    public ClusterClock(long lastStampMillis, long now) {
        this.baseNanos = now;
        this.baseMillis = lastStampMillis;
        this.leadershipNanos = now;
    }

    /**
     * Takes a stamp or a leader's time that was true at some moment up to now. A stamp of 0 carries no time: a first
     * leader of release 0.1.0 writes it into its first entry. If it fails right after, the next one must use the wall
     * clocks. Otherwise the cluster's time would begin in 1970 and jump when a restarted node leads, and everything
     * with a limited lifetime would expire at once.
     */
    public void heard(long millis, long now) {
        hasHeard |= millis > 0;
        if (millis > running(now)) {
            baseMillis = millis;
            baseNanos = now;
        }
    }

    /** Takes the estimate of this node before it got a new number. */
    public void heard(TimeEstimate time, long now) {
        heard(time.millis(), now);
        ageIs(time.ageMillis(), now);
    }

    /**
     * Takes a time that a leader has read after this node asked for it. An answer to an older question than the last
     * is ignored, and so is one to a question from before this node's leadership.
     */
    public void answered(long millis, long askedNanos, long now) {
        if (askedNanos - leadershipNanos < 0 || (isConfirmed && askedNanos - confirmedNanos < 0)) {
            return;
        }
        if (now - askedNanos <= MOST_CONFIRMING_NANOS) {
            isConfirmed = true;
            confirmedNanos = askedNanos;
        }
        heard(millis, now);
        long latest = millis + (now - askedNanos) / NANOS_PER_MILLI + 1;
        // planted: drift-02
        if (running(now) > latest) {
            continueFrom(latest, MOST_PAUSE_MILLIS, now);
        }
    }

    /**
     * Begins a leadership of this node. Winning an election doesn't make an estimate fresher, because the winner may
     * have been paused and replaced since the votes were cast. Only its answer to its own request for a lease does.
     *
     * @param lastStampMillis the stamp of the last entry in its log
     * @param voters the freshest estimate of its voters
     * @param wallMillis the time that a majority of the voters' wall clocks has reached; 0 if unknown
     */
    public void leaderStarted(long lastStampMillis, TimeEstimate voters, long wallMillis, long now) {
        TimeEstimate known = known(now).orFresher(voters);
        long millis = known.millis() > 0 ? known.millis() : Math.max(estimate(now), wallMillis);
        continueFrom(Math.max(lastStampMillis, millis), MOST_LEADER_PAUSE_MILLIS, now);
        hasHeard = true;
        ageIs(known.millis() > 0 ? known.ageMillis() : 0, now);
        leadershipNanos = now;
    }

    private void ageIs(long ageMillis, long now) {
        isConfirmed = ageMillis < TimeEstimate.UNCONFIRMED;
        confirmedNanos = now - ageMillis * NANOS_PER_MILLI;
    }

    private void continueFrom(long millis, long mostPauseMillis, long now) {
        long shown = estimate(now);
        floorMillis = shown - millis <= mostPauseMillis ? shown : 0;
        baseMillis = millis;
        baseNanos = now;
    }

    /** Returns the time that candidates are told; none if this node hasn't heard it since its start. */
    public TimeEstimate known(long now) {
        long ageMillis = isConfirmed ? (now - confirmedNanos) / NANOS_PER_MILLI : TimeEstimate.UNCONFIRMED;
        return hasHeard ? new TimeEstimate(running(now), ageMillis) : TimeEstimate.NONE;
    }

    /** Returns this node's estimate of the time. It goes back only after a long time without a leader's answer. */
    public long estimate(long now) {
        return Math.max(floorMillis, running(now));
    }

    private long running(long now) {
        return baseMillis + Math.max(0, now - baseNanos) / NANOS_PER_MILLI;
    }
}
