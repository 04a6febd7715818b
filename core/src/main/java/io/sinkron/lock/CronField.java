package io.sinkron.lock;

import io.sinkron.common.Arguments;
import java.util.BitSet;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** The five fields of a cron line, and how each is read. */
@NullMarked
enum CronField {
    MINUTE("minute", 0, 59, ""),
    HOUR("hour", 0, 23, ""),
    DAY_OF_MONTH("day of month", 1, 31, ""),
    MONTH("month", 1, 12, "JAN FEB MAR APR MAY JUN JUL AUG SEP OCT NOV DEC"),
    DAY_OF_WEEK("day of week", 0, 7, "SUN MON TUE WED THU FRI SAT");

    /** One item of a list: a star, a value or a range, with an optional step. */
    private static final Pattern ITEM = Pattern.compile("(?:\\*|(\\w+)(?:-(\\w+))?)(?:/(\\d{1,9}))?");

    private final String label;
    private final int min;
    private final int max;

    /** The names of the values from {@link #min} on, separated by spaces. */
    private final String names;

    CronField(String label, int min, int max, String names) {
        this.label = label;
        this.min = min;
        this.max = max;
        this.names = names;
    }

    /** Returns the values that a field selects. Sunday may be 0 or 7. */
    BitSet parse(String field) {
        BitSet values = new BitSet();
        for (String item : field.toUpperCase(Locale.ROOT).split(",", -1)) {
            Matcher parts = ITEM.matcher(item);
            if (!parts.matches()) {
                throw unreadable(field);
            }
            String from = parts.group(1);
            String to = parts.group(2);
            String every = parts.group(3);
            int first = from == null ? min : value(from, field);
            if (this == DAY_OF_WEEK && first == max && to == null) {
                // Both 0 and 7 mean Sunday, so 7/2 steps through the week as 0/2 does.
                first = min;
            }
            int last;
            if (to != null) {
                last = to.equals("SUN") && this == DAY_OF_WEEK && first > 0 ? max : value(to, field);
            } else {
                last = from == null || every != null ? max : first;
            }
            if (last < first) {
                throw refused(field, "a range must go from a lower to a higher value; list two ranges instead");
            }
            int step = every == null ? 1 : Integer.parseInt(every);
            // A step doesn't carry over into the next field, so */90 would not mean every 90 minutes.
            int longest = this == DAY_OF_WEEK ? 7 : max - min + 1;
            if (step < 1 || step > longest) {
                throw refused(field, "but a step must be between 1 and " + longest);
            }
            for (int value = first; value <= last; value += step) {
                values.set(value);
            }
        }
        return values;
    }

    private int value(String text, String field) {
        int named = List.of(names.split(" ")).indexOf(text);
        if (named >= 0) {
            return min + named;
        }
        int number = text.matches("\\d{1,9}") ? Integer.parseInt(text) : -1;
        if (number < min || number > max) {
            throw unreadable(field);
        }
        return number;
    }

    private IllegalArgumentException unreadable(String field) {
        String named = names.isEmpty() ? "" : " or " + names.replaceAll(" .* ", " to ");
        return refused(
                field,
                "but may contain only *, the values " + min + " to " + max + named
                        + ", lists (a,b), ranges (a-b) and steps (*/n, a-b/n), and not ?, L, W or #");
    }

    /** Returns an exception that quotes this field's invalid text, followed by the rule that it breaks. */
    IllegalArgumentException refused(String field, String rule) {
        return Arguments.bad("line", "the cron line's " + label + " is '" + field + "', " + rule);
    }
}
