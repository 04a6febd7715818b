package io.sinkron.examples.cli;

import java.math.BigDecimal;
import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * Parses the values of options from the command line, the environment or a file, and accepts the common ways to write
 * them. An ambiguous value, such as {@code 1,500}, is refused with a {@link TypeConversionException} that shows the
 * accepted forms.
 */
@NullMarked
final class OptionValues {
    /**
     * The regular expression that separates the items of a list. {@link String#split} drops the empty item after a
     * trailing comma.
     */
    static final String COMMA = ",\\s*";

    private static final Pattern SPACES_AROUND = Pattern.compile("^[\\s\\h\uFEFF]+|[\\s\\h\uFEFF]+$");
    private static final Pattern QUOTED = Pattern.compile("(?s)\"([^\"]*)\"|'([^']*)'|“([^”]*)”|‘([^’]*)’");
    private static final Pattern INTEGER = Pattern.compile("[+-]?\\d+(_\\d{3})*");
    private static final Pattern TIME_PART = Pattern.compile("(\\d{1,18}(?:\\.\\d{1,9})?)\\h*(ms|sec|s|min|m|h|d)\\h*");
    private static final Map<String, Integer> MILLIS_OF_UNIT =
            Map.of("ms", 1, "s", 1_000, "sec", 1_000, "m", 60_000, "min", 60_000, "h", 3_600_000, "d", 86_400_000);

    private OptionValues() {}

    /** Returns a value without the spaces and line ends around it, and without its quotes. Spaces in quotes stay. */
    static String bare(String text) {
        String stripped = SPACES_AROUND.matcher(text).replaceAll("");
        return QUOTED.matcher(stripped).matches() ? stripped.substring(1, stripped.length() - 1) : stripped;
    }

    /** Normalizes a keyword or number: removes its quotes and surrounding spaces, and converts it to lower case. */
    static String word(String text) {
        return bare(text).strip().toLowerCase(Locale.ROOT);
    }

    static boolean flag(String text) {
        return switch (word(text)) {
            case "true", "yes", "on", "1" -> true;
            case "false", "no", "off", "0", "" -> false;
            default -> throw wrong(text, "is neither true nor false");
        };
    }

    static <E extends Enum<E>> E keyword(String text, Class<E> type) {
        E[] all = type.getEnumConstants();
        return Arrays.stream(all)
                .filter(each -> each.name().equalsIgnoreCase(word(text)))
                .findFirst()
                .orElseThrow(() -> wrong(
                        text,
                        "is not one of "
                                + Arrays.stream(all)
                                        .map(each -> word(each.name()))
                                        .collect(Collectors.joining(", "))));
    }

    static long integer(String text) {
        String digits = word(text);
        if (!INTEGER.matcher(digits).matches()) {
            throw wrong(text, "is not a whole number: write digits only, such as 1500");
        }
        return exact(text, new BigDecimal(digits.replace("_", "")), Long.MAX_VALUE);
    }

    static int smallInteger(String text) {
        return (int) exact(text, BigDecimal.valueOf(integer(text)), Integer.MAX_VALUE);
    }

    /** Reads a time as milliseconds: {@code 1500}, {@code 1.5s}, {@code 1m30s} or {@code PT5S}. */
    static long millis(String text) {
        return time(text, "milliseconds", 1);
    }

    private static long time(String text, String unit, int millisOfUnit) {
        String form = word(text);
        if (INTEGER.matcher(form).matches()) {
            return integer(text);
        }
        BigDecimal millis;
        try {
            millis = form.startsWith("p") ? isoMillis(form) : sumOfParts(form);
        } catch (DateTimeParseException e) {
            throw wrong(
                    text,
                    "is not a duration: write a whole number of " + unit + ", or 500ms, 5s, 1m30s, 2h, 7d or PT5S");
        }
        BigDecimal[] units = millis.divideAndRemainder(BigDecimal.valueOf(millisOfUnit));
        if (units[1].signum() != 0) {
            throw wrong(text, "is not a whole number of " + unit);
        }
        return exact(text, units[0], Long.MAX_VALUE);
    }

    private static BigDecimal isoMillis(String form) {
        Duration time = Duration.parse(form);
        return BigDecimal.valueOf(time.toSeconds())
                .add(BigDecimal.valueOf(time.toNanosPart(), 9))
                .movePointRight(3);
    }

    private static BigDecimal sumOfParts(String form) {
        Matcher part = TIME_PART.matcher(form);
        BigDecimal sum = BigDecimal.ZERO;
        int at = 0;
        do {
            if (!part.region(at, form.length()).lookingAt()) {
                throw new DateTimeParseException("a duration needs a number with a unit, such as 5s", form, at);
            }
            BigDecimal unit = BigDecimal.valueOf(MILLIS_OF_UNIT.getOrDefault(part.group(2), 0));
            sum = sum.add(new BigDecimal(part.group(1)).multiply(unit));
            at = part.end();
        } while (at < form.length());
        return sum;
    }

    /** Converts a number to a long, dropping any fraction. Throws if its absolute value exceeds {@code max}. */
    static long exact(String text, BigDecimal number, long max) {
        if (number.abs().compareTo(BigDecimal.valueOf(max)) > 0) {
            throw wrong(text, "is too large");
        }
        return number.longValue();
    }

    static TypeConversionException wrong(String text, String cause) {
        return new TypeConversionException("'" + text + "' " + cause);
    }

    /** Converts a duration to milliseconds. A number without a unit is read as milliseconds. */
    static final class Millis implements ITypeConverter<Long> {
        @Override
        public Long convert(String text) {
            return millis(text);
        }
    }

    /** Converts a duration to seconds. A number without a unit is read as seconds. */
    static final class Seconds implements ITypeConverter<Integer> {
        @Override
        public Integer convert(String text) {
            return (int) exact(text, BigDecimal.valueOf(time(text, "seconds", 1_000)), Integer.MAX_VALUE);
        }
    }

    /** Converts a name, such as a host name, by removing the quotes and spaces around it. */
    static final class Name implements ITypeConverter<String> {
        @Override
        public String convert(String text) {
            try {
                return bare(ProcessText.requireText(text)).strip();
            } catch (IllegalArgumentException e) {
                throw new TypeConversionException(e.getMessage());
            }
        }
    }
}
