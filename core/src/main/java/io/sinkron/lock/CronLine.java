package io.sinkron.lock;

import io.sinkron.common.Arguments;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.Month;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.temporal.ChronoUnit;
import java.time.zone.ZoneOffsetTransition;
import java.time.zone.ZoneRules;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** Computes the times at which a UNIX cron line is due in a time zone. Immutable. */
@NullMarked
final class CronLine {
    private static final Set<String> EVERY_HOUR = Set.of("*", "*/1", "0-23");

    /** The longest forward jump of any time zone's clocks, which is one day. */
    private static final Duration LONGEST_GAP = Duration.ofDays(1);

    private final ZoneId zone;
    private final BitSet minutes;
    private final BitSet hours;
    private final BitSet daysOfMonth;
    private final BitSet months;
    private final BitSet daysOfWeek;

    /** Whether neither day field is a plain star. A day then needs to match only one of the two fields. */
    private final boolean isEitherDay;

    private final boolean isEveryHour;

    /** @throws IllegalArgumentException if the line is wrong, ambiguous or never due */
    CronLine(String line, ZoneId zone) {
        List<String> fields = fields(line);
        String dayOfMonth = fields.get(2);
        String dayOfWeek = fields.get(4);
        this.zone = zone;
        minutes = CronField.MINUTE.parse(fields.get(0));
        hours = CronField.HOUR.parse(fields.get(1));
        daysOfMonth = CronField.DAY_OF_MONTH.parse(dayOfMonth);
        months = CronField.MONTH.parse(fields.get(3));
        daysOfWeek = CronField.DAY_OF_WEEK.parse(dayOfWeek);
        if (daysOfWeek.get(0)) {
            daysOfWeek.set(7);
        }
        isEveryHour = EVERY_HOUR.contains(fields.get(1));
        isEitherDay = !dayOfMonth.equals("*") && !dayOfWeek.equals("*");
        if (isEitherDay) {
            refuseStar(CronField.DAY_OF_MONTH, dayOfMonth);
            refuseStar(CronField.DAY_OF_WEEK, dayOfWeek);
        } else if (months.stream().allMatch(month -> Month.of(month).maxLength() < daysOfMonth.nextSetBit(1))) {
            throw CronField.DAY_OF_MONTH.refused(
                    dayOfMonth, "so the line is never due; use a day that the month '" + fields.get(3) + "' has");
        }
    }

    private static List<String> fields(String line) {
        // A line from a file or a web page may have a byte order mark, a line end or non-breaking spaces.
        String text = line.replaceAll("[\\h\\v\\x{FEFF}]+", " ").strip();
        String expanded = text.startsWith("@") ? expand(text) : text;
        List<String> fields = expanded.isEmpty() ? List.of() : List.of(expanded.split(" "));
        if (fields.size() != 5) {
            throw Arguments.bad(
                    "line",
                    "the cron line '" + text + "' has " + fields.size()
                            + " field(s), but must have 5: minute, hour, day of month, month and day of week. There is"
                            + " no field for seconds or years");
        }
        return fields;
    }

    private static String expand(String shortcut) {
        return switch (shortcut.toLowerCase(Locale.ROOT)) {
            case "@hourly" -> "0 * * * *";
            case "@daily", "@midnight" -> "0 0 * * *";
            case "@weekly" -> "0 0 * * 0";
            case "@monthly" -> "0 0 1 * *";
            case "@yearly", "@annually" -> "0 0 1 1 *";
            default ->
                throw Arguments.bad(
                        "line",
                        "the cron line is '" + shortcut
                                + "', but must have five fields or be one of @hourly, @daily, @midnight, @weekly,"
                                + " @monthly, @yearly and @annually");
        };
    }

    /**
     * Rejects a day field that contains a star, as <code>*&#47;2</code> does. Called only if neither day field is a
     * plain star. Such a line is ambiguous: some cron implementations require a day to match both fields, and others
     * only one.
     */
    private static void refuseStar(CronField kind, String field) {
        if (field.contains("*")) {
            throw kind.refused(
                    field,
                    "and the other day field is restricted too, which cron implementations interpret"
                            + " differently; use a plain * in one of them, or values and ranges in both, which means either day");
        }
    }

    /** Returns the first time at which the line is due, strictly after the given time. */
    Instant next(Instant after) {
        return isEveryHour ? nextByRealTime(after) : nextByTimeOfDay(after);
    }

    /**
     * Returns the next instant at which the zone's clocks show a matching time. A time that occurs twice, because the
     * clocks are set back, is due twice.
     */
    private Instant nextByRealTime(Instant after) {
        ZoneRules rules = zone.getRules();
        ZoneOffset offset = rules.getOffset(after);
        ZoneOffsetTransition change = rules.nextTransition(after);
        Instant due = nextLocal(LocalDateTime.ofInstant(after, offset)).toInstant(offset);
        while (change != null && !due.isBefore(change.getInstant())) {
            due = nextLocal(change.getDateTimeAfter().minusNanos(1)).toInstant(change.getOffsetAfter());
            change = rules.nextTransition(change.getInstant());
        }
        return due;
    }

    /**
     * Returns the next instant for a line with fixed hours, where each matching local time is due exactly once. A time
     * that occurs twice is due the first time, and one that the clocks skip is moved forward by the length of the gap.
     */
    private Instant nextByTimeOfDay(Instant after) {
        ZoneRules rules = zone.getRules();
        // A local time that the clocks have just skipped may still be due, because it is moved forward. So also
        // consider the offset from before the gap, and start at the earlier local time.
        LocalDateTime time = Collections.min(List.of(
                LocalDateTime.ofInstant(after, zone),
                LocalDateTime.ofInstant(after, rules.getOffset(after.minus(LONGEST_GAP)))));
        Instant earliest = Instant.MAX;
        while (true) {
            time = nextLocal(time);
            ZonedDateTime due = time.atZone(zone);
            if (due.toInstant().isAfter(after)) {
                earliest = Collections.min(List.of(earliest, due.toInstant()));
                // A skipped time is moved forward, possibly past a later matching time. So keep searching until a time
                // is found that wasn't moved.
                if (due.toLocalDateTime().equals(time)) {
                    return earliest;
                }
            }
        }
    }

    /** Returns the first matching local time after the given one. The constructor has checked that there is one. */
    private LocalDateTime nextLocal(LocalDateTime after) {
        LocalDateTime time = after.truncatedTo(ChronoUnit.MINUTES).plusMinutes(1);
        while (true) {
            int minute = minutes.nextSetBit(time.getMinute());
            if (!isDueOn(time.toLocalDate())) {
                time = time.toLocalDate().plusDays(1).atStartOfDay();
            } else if (!hours.get(time.getHour()) || minute < 0) {
                time = time.withMinute(0).plusHours(1);
            } else {
                return time.withMinute(minute);
            }
        }
    }

    private boolean isDueOn(LocalDate day) {
        boolean isDayOfMonth = daysOfMonth.get(day.getDayOfMonth());
        boolean isDayOfWeek = daysOfWeek.get(day.getDayOfWeek().getValue());
        return months.get(day.getMonthValue())
                && (isEitherDay ? isDayOfMonth || isDayOfWeek : isDayOfMonth && isDayOfWeek);
    }
}
