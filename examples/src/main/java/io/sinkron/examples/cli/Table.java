package io.sinkron.examples.cli;

import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Rows of text in aligned columns, for people. */
@NullMarked
final class Table {
    /** The maximum width of a column. A longer cell is printed in full, and shifts only the rest of its own row. */
    private static final int MAX_WIDTH = 60;

    private final List<List<String>> rows = new ArrayList<>();

    /** Adds a row. An empty cell is shown as a dash. */
    Table row(Object... cells) {
        rows.add(Stream.of(cells)
                .map(cell -> printable(cell.toString()))
                .map(cell -> cell.isEmpty() ? "-" : cell)
                .toList());
        return this;
    }

    void print(PrintStream out) {
        int[] widths = new int[rows.stream().mapToInt(List::size).max().orElse(0)];
        for (List<String> row : rows) {
            for (int i = 0; i < row.size(); i++) {
                widths[i] = Math.max(widths[i], Math.min(MAX_WIDTH, width(row.get(i))));
            }
        }
        for (List<String> row : rows) {
            StringBuilder line = new StringBuilder(row.get(0));
            for (int i = 1; i < row.size(); i++) {
                line.append(" ".repeat(2 + Math.max(0, widths[i - 1] - width(row.get(i - 1)))))
                        .append(row.get(i));
            }
            out.println(line);
        }
    }

    private static int width(String text) {
        return text.codePointCount(0, text.length());
    }

    /** Escapes the characters with which user-supplied text could break a line, reorder it, or control the terminal. */
    static String printable(String text) {
        return text.codePoints().mapToObj(Table::printable).collect(Collectors.joining());
    }

    private static String printable(int character) {
        int type = Character.getType(character);
        boolean reorders = (character >= 0x202A && character <= 0x202E) || (character >= 0x2066 && character <= 0x2069);
        if (character == '\n') {
            return "\\n";
        } else if (type == Character.CONTROL
                || type == Character.LINE_SEPARATOR
                || type == Character.PARAGRAPH_SEPARATOR
                || reorders) {
            return String.format(Locale.ROOT, "\\u%04x", character);
        }
        return Character.toString(character);
    }

    /**
     * Formats a duration as a whole number with a unit, such as {@code 350ms} or {@code 12h}. It switches to the next
     * larger unit at 2 seconds, 2 minutes, 2 hours and 2 days.
     */
    static String time(long millis) {
        long seconds = millis / 1_000;
        if (seconds < 2) {
            return millis + "ms";
        } else if (seconds < 120) {
            return seconds + "s";
        } else if (seconds < 2 * 3_600) {
            return seconds / 60 + "m";
        }
        return seconds < 2 * 86_400 ? seconds / 3_600 + "h" : seconds / 86_400 + "d";
    }

    /** Returns a number with its noun, such as {@code 1 message} or {@code 3 messages}. */
    static String count(long number, String one, String many) {
        return number + " " + (number == 1 ? one : many);
    }
}
