package io.sinkron.common;

import org.jspecify.annotations.NullMarked;

/**
 * The expected time of a job's next run, as announced by a process that schedules the job. The cluster uses this to
 * detect overdue jobs.
 *
 * @param nextMillis the time of the next scheduled run, in milliseconds since 1970; 0 if there is none
 * @param periodMillis the interval between runs if the job is {@linkplain #isFrequent frequent} or has no fixed times;
 *     otherwise 0
 */
@NullMarked
public record JobPlan(long nextMillis, long periodMillis) {
    /** The plan of a job that is never due again. */
    public static final JobPlan NONE = new JobPlan(0, 0);

    /**
     * A job with a shorter period than this is <em>frequent</em>. To limit the writes to the log, each process reports
     * at most one run of such a job per outcome (success, failure and so on) in this time.
     */
    public static final long FREQUENT_MILLIS = 5_000;

    /**
     * The upper limit of both components, about 35,000 years. Greater values are clamped, so that sums don't overflow.
     */
    public static final long MAX_MILLIS = 1L << 50;

    public JobPlan {
        nextMillis = Math.max(0, Math.min(nextMillis, MAX_MILLIS));
        periodMillis = Math.max(0, Math.min(periodMillis, MAX_MILLIS));
    }

    /** Returns the plan of a job with fixed times, given the time of its next run and the interval between its runs. */
    public static JobPlan at(long nextMillis, long gapMillis) {
        return new JobPlan(nextMillis, gapMillis < FREQUENT_MILLIS ? gapMillis : 0);
    }

    public boolean isFrequent() {
        return periodMillis > 0 && periodMillis < FREQUENT_MILLIS;
    }
}
