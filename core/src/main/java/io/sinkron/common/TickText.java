package io.sinkron.common;

import java.time.LocalDate;
import java.time.LocalTime;
import org.jspecify.annotations.NullMarked;

/**
 * Formats a job's tick, the number that identifies one run, for display to operators. Scheduled jobs use milliseconds
 * since 1970 as ticks, but other callers may use any unit.
 */
@NullMarked
public final class TickText {
    private static final long DAY_MILLIS = 86_400_000;

    /**
     * A tick is shown as a time only if, read as milliseconds, it falls in the years from {@code FIRST_YEAR} to
     * {@link #LAST_YEAR}. Counts of days, minutes or seconds, and dates written as digits, such as 203001310230, fall
     * outside that range.
     */
    private static final int FIRST_YEAR = 2000;

    private static final int LAST_YEAR = 2199;

    private TickText() {}

    /** Returns the number, with its time in UTC if it is plausible as milliseconds since 1970. */
    public static String of(long tick) {
        LocalDate day = LocalDate.ofEpochDay(tick / DAY_MILLIS);
        if (day.getYear() < FIRST_YEAR || day.getYear() > LAST_YEAR) {
            return Long.toString(tick);
        }
        LocalTime time = LocalTime.ofNanoOfDay((tick % DAY_MILLIS) * 1_000_000);
        // LocalTime omits the seconds of a full minute. Add them, so that the text matches the timestamps in logs.
        return tick + " (" + day + "T" + time + (tick % 60_000 == 0 ? ":00" : "") + "Z)";
    }
}
