package io.sinkron.spring.job;

import io.sinkron.common.JobPlan;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.List;
import java.util.function.LongFunction;
import java.util.function.LongUnaryOperator;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.NullMarked;
import org.springframework.scheduling.support.CronExpression;

/**
 * The schedule of one {@code @Scheduled} annotation. A <i>tick</i> is a scheduled time of the job. The functions
 * {@code tick} and {@code plan} take the current time, and all times are in milliseconds since 1970.
 *
 * @param tick returns the tick that a call at the given time belongs to
 * @param plan returns when the job is next expected to run
 * @param scheduler the name of the scheduler, which is "" for the default one
 */
@NullMarked
public record JobTimes(LongUnaryOperator tick, LongFunction<JobPlan> plan, String scheduler) {
    private static final long MAX_EARLY_MILLIS = 60_000;

    public static JobTimes cron(CronExpression times, ZoneId zone, String scheduler) {
        return new JobTimes(now -> cronTick(times, zone, now), now -> cronPlan(times, zone, now), scheduler);
    }

    public static JobTimes interval(long millis, String scheduler) {
        return new JobTimes(
                now -> now - now % millis, now -> new JobPlan(now - now % millis + millis, millis), scheduler);
    }

    /** Returns the latest of the schedules' current ticks, or {@code nowMillis} if there is no schedule. */
    public static long tickOf(List<JobTimes> schedules, long nowMillis) {
        return schedules.stream()
                .mapToLong(times -> times.tick.applyAsLong(nowMillis))
                .max()
                .orElse(nowMillis);
    }

    /** Returns the earliest next tick and the shortest period of several schedules. */
    static JobPlan planOf(List<JobTimes> schedules, long nowMillis) {
        List<JobPlan> plans =
                schedules.stream().map(times -> times.plan.apply(nowMillis)).toList();
        return new JobPlan(least(plans, JobPlan::nextMillis), least(plans, JobPlan::periodMillis));
    }

    private static long least(List<JobPlan> plans, ToLongFunction<JobPlan> part) {
        return plans.stream().mapToLong(part).filter(millis -> millis > 0).min().orElse(0);
    }

    private static JobPlan cronPlan(CronExpression times, ZoneId zone, long nowMillis) {
        long next = next(times, zone, nowMillis / 1_000);
        if (next == Long.MAX_VALUE) {
            return JobPlan.NONE;
        }
        // Report the interval between runs only if the next tick is near. A short interval tells the cluster to expect
        // runs continuously, but a schedule such as "* * 9 * * *" fires every second for only one hour of the day.
        boolean isNear = next - nowMillis < JobPlan.FREQUENT_MILLIS;
        return isNear ? JobPlan.at(next, next(times, zone, next / 1_000) - next) : new JobPlan(next, 0);
    }

    /**
     * Returns the latest tick of a cron expression that is due. The scheduler's timer uses the monotonic clock, so it
     * fires early if the wall clock was set back meanwhile. A tick therefore counts as due slightly in advance: by a
     * tenth of its distance from the previous tick, but at most by a minute.
     */
    private static long cronTick(CronExpression times, ZoneId zone, long nowMillis) {
        // CronExpression can only find the next time, so use a binary search for the last second whose next time is not
        // in the future.
        long low = 0;
        long high = nowMillis / 1_000;
        while (high - low > 1) {
            long middle = (low + high) / 2;
            if (next(times, zone, middle) <= nowMillis) {
                low = middle;
            } else {
                high = middle;
            }
        }
        long last = Math.min(next(times, zone, low), nowMillis);
        long next = next(times, zone, nowMillis / 1_000);
        return next - nowMillis < Math.min((next - last) / 10, MAX_EARLY_MILLIS) ? next : last;
    }

    private static long next(CronExpression times, ZoneId zone, long afterSecond) {
        ZonedDateTime next = times.next(Instant.ofEpochSecond(afterSecond).atZone(zone));
        return next == null ? Long.MAX_VALUE : next.toInstant().toEpochMilli();
    }
}
