package io.sinkron.common;

import org.jspecify.annotations.NullMarked;

/**
 * When an instance expects its job to run.
 *
 * @param nextMillis the next tick; 0 if there is none
 * @param periodMillis the interval of a job that is frequent or has no fixed times; otherwise 0
 */
@NullMarked
public record JobPlan(long nextMillis, long periodMillis) {
    /** The plan of a job that is never due again. */
    public static final JobPlan NONE = new JobPlan(0, 0);

    /** A job with a shorter period is frequent. It reports each outcome only once in this time. */
    public static final long FREQUENT_MILLIS = 5_000;

    /** About 35,000 years. Greater values are cut to it, so that sums don't overflow. */
    public static final long MAX_MILLIS = 1L << 50;

    public JobPlan {
        nextMillis = Math.max(0, Math.min(nextMillis, MAX_MILLIS));
        periodMillis = Math.max(0, Math.min(periodMillis, MAX_MILLIS));
    }

    /** Returns the plan of a job with fixed times, given its next tick and the distance between its ticks. */
    public static JobPlan at(long nextMillis, long gapMillis) {
        return new JobPlan(nextMillis, gapMillis < FREQUENT_MILLIS ? gapMillis : 0);
    }

    public boolean isFrequent() {
        return periodMillis > 0 && periodMillis < FREQUENT_MILLIS;
    }
}
