package io.sinkron.common;

import java.time.LocalDate;
import java.time.LocalTime;
import org.jspecify.annotations.NullMarked;

/** Writes the tick of a job for an operator. Timers count milliseconds since 1970, and other callers any unit. Pure. */
@NullMarked
public final class TickText {
    private static final long DAY_MILLIS = 86_400_000;

    /** Days, minutes, seconds, and dates written as digits, such as 203001310230, lie outside of these years. */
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
        // LocalTime leaves out the seconds of a full minute, which the times in the logs have.
        return tick + " (" + day + "T" + time + (tick % 60_000 == 0 ? ":00" : "") + "Z)";
    }
}
