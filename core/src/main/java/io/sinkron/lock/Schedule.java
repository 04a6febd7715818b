package io.sinkron.lock;

import io.sinkron.common.Arguments;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The times at which a job of {@link LockOperations#schedule} is due. A schedule is a function from any time to the
 * next due time:
 *
 * <pre>{@code
 * Schedule nightly = Schedule.dailyAt(LocalTime.of(2, 30), ZoneId.of("Europe/Berlin"));
 * Schedule weekdays = Schedule.cron("30 6 * * MON-FRI", ZoneId.of("Europe/Berlin"));
 * Schedule hourly = after -> after.truncatedTo(ChronoUnit.HOURS).plusSeconds(3_600);
 * }</pre>
 *
 * <p>All processes must arrive at the same times, whenever they ask. So {@code after -> after.plusSeconds(60)} is not a
 * valid schedule: each process would compute different times, and run the job at each of them. A timer refuses to
 * start with such a rule. Name the zone too, because the machines' default zones may differ.
 *
 * <p>A timer may call {@link #next} with any time, repeatedly, and while its job runs, but only from one thread at a
 * time.
 */
@NullMarked
@FunctionalInterface
public interface Schedule {
    /**
     * Returns the first time at which the job is due, strictly after a given time.
     *
     * @param after any time
     * @return a later time; null if the job is never due again
     */
    @Nullable
    Instant next(Instant after);

    /**
     * Returns the schedule that is due at each multiple of a period since 1970-01-01T00:00Z. So a period of 15 minutes
     * is due at the full quarters of an hour, and one of 24 hours at midnight in UTC.
     *
     * @param period whole milliseconds, from 1 ms to 36,500 days
     * @return the schedule
     * @throws IllegalArgumentException if the period is out of range, or has a fraction of a millisecond
     */
    static Schedule every(Duration period) {
        long millis =
                Arguments.millis("period", period, 1, Duration.ofDays(36_500).toMillis());
        if (!period.equals(Duration.ofMillis(millis))) {
            throw Arguments.bad("period", "period is " + period + ", but must be a whole number of milliseconds");
        }
        return after -> Instant.ofEpochMilli((Math.floorDiv(after.toEpochMilli(), millis) + 1) * millis);
    }

    /**
     * Returns the schedule that is due once a day, at the given local time. If the zone's clocks skip that time, the
     * job is due later by the length of the gap: at 03:30 in place of 02:30. If they show it twice, the first one
     * counts.
     *
     * @param time the time of day
     * @param zone the time zone of {@code time}
     * @return the schedule
     */
    static Schedule dailyAt(LocalTime time, ZoneId zone) {
        Objects.requireNonNull(time, "time");
        Objects.requireNonNull(zone, "zone");
        return after -> {
            // Start one day earlier, because a clock change just before midnight can move that day's time into this
            // day.
            for (LocalDate day = LocalDate.ofInstant(after, zone).minusDays(1); ; day = day.plusDays(1)) {
                Instant due = ZonedDateTime.of(day, time, zone).toInstant();
                if (due.isAfter(after)) {
                    return due;
                }
            }
        };
    }

    /**
     * Returns the schedule of a UNIX cron line.
     *
     * <pre>{@code
     * Schedule weekdays = Schedule.cron("30 6 * * MON-FRI", ZoneId.of("Europe/Berlin"));
     * }</pre>
     *
     * <p>The line has five fields, separated by spaces or tabs: minute (0 to 59), hour (0 to 23), day of month (1 to
     * 31), month (1 to 12, or {@code JAN} to {@code DEC}) and day of week (0 to 7, or {@code SUN} to {@code SAT}). Both
     * 0 and 7 are Sunday, and names may be in any case. A field is {@code *}, a value, a range such as {@code 9-17} or
     * {@code SAT-SUN}, or a list of these such as {@code 1,15}. A step follows a slash: {@code 0-30/10} means 0, 10, 20
     * and 30, and {@code 5/20} runs from 5 to the field's highest value. A step may be as large as the number of the
     * field's values. If neither day field is {@code *}, the job is due on the days that match <em>either</em> of them.
     *
     * <p>The line may also be {@code @hourly}, {@code @daily} or {@code @midnight}, {@code @weekly} (on Sunday),
     * {@code @monthly}, or {@code @yearly} or {@code @annually}.
     *
     * <p>A line with fixed hours follows daylight saving time as {@link #dailyAt} does. A line whose hour is {@code *},
     * <code>*&#47;1</code> or {@code 0-23} is due whenever the zone's clocks show one of its times, so it also runs in
     * an hour that they repeat.
     *
     * @param line the cron line; unlike Spring's and Quartz's, it has no field for seconds
     * @param zone the zone whose clocks show the line's times
     * @return the schedule
     * @throws IllegalArgumentException if the line has another number of fields, a value out of range, {@code ?},
     *     {@code L}, {@code W}, {@code #}, {@code @reboot}, a backward range, or a step that is 0 or too large; if it
     *     is never due; or if one day field has <code>*&#47;n</code> and the other is not {@code *}, which cron
     *     implementations interpret differently
     */
    static Schedule cron(String line, ZoneId zone) {
        Objects.requireNonNull(line, "line");
        Objects.requireNonNull(zone, "zone");
        return new CronLine(line, zone)::next;
    }
}
