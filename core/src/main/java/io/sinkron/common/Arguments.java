package io.sinkron.common;

import io.sinkron.BadRequestException;
import io.sinkron.Refusal;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;

/** Checks callers' arguments before anything is sent. Each error names the argument, the value and the limit. */
public final class Arguments {

    private Arguments() {}

    public static BadRequestException bad(String field, String detail) {
        return new BadRequestException(new Refusal.BadRequest(field, detail));
    }

    /** Checks the name of a lock, queue or key. */
    public static void name(String field, String value) {
        bytes(field, value, 1, Limits.MAX_NAME_BYTES);
    }

    /** Checks a queue's name. Braces are not allowed, because Redis keys carry the name in a hash tag. */
    public static void queueName(String field, String value) {
        name(field, value);
        if (value.indexOf('{') >= 0 || value.indexOf('}') >= 0) {
            throw bad(field, field + " '" + value + "' may not have '{' or '}'");
        }
    }

    public static void owner(String field, String value) {
        bytes(field, value, 1, Limits.MAX_LABEL_BYTES);
    }

    public static void label(String field, String value) {
        bytes(field, value, 0, Limits.MAX_LABEL_BYTES);
    }

    public static void bytes(String field, String value, int min, int max) {
        text(field, value);
        size(field, value.getBytes(StandardCharsets.UTF_8).length, "bytes", min, max);
    }

    /** Checks that a text is valid Unicode. UTF-8 can't represent other text, so two such names could become one. */
    public static void text(String field, String value) {
        notUnicode(value).ifPresent(problem -> {
            throw bad(field, field + " " + problem);
        });
    }

    /** Returns why a text is not valid Unicode, as the end of a sentence; empty if it is valid. */
    public static Optional<String> notUnicode(String value) {
        int index = 0;
        while (index < value.length()) {
            int point = value.codePointAt(index);
            if (point >= Character.MIN_SURROGATE && point <= Character.MAX_SURROGATE) {
                return Optional.of(String.format(
                        Locale.ROOT,
                        "is not valid Unicode: it has the unpaired surrogate U+%04X at index %d; was it cut inside a character?",
                        point,
                        index));
            }
            index += Character.charCount(point);
        }
        return Optional.empty();
    }

    /** Checks how many bytes, elements and so on an argument has. */
    public static void size(String field, long size, String unit, long min, long max) {
        if (size < min || size > max) {
            throw bad(field, field + " has " + size + " " + unit + ", but must have between " + min + " and " + max);
        }
    }

    public static void range(String field, long value, long min, long max) {
        if (value < min || value > max) {
            throw bad(field, field + " is " + value + ", but must be between " + min + " and " + max);
        }
    }

    /**
     * Checks a duration.
     *
     * @param min in milliseconds
     * @param max in milliseconds
     * @return the duration in whole milliseconds
     */
    public static long millis(String field, Duration value, long min, long max) {
        if (value.compareTo(Duration.ofMillis(min)) < 0 || value.compareTo(Duration.ofMillis(max)) > 0) {
            throw bad(
                    field,
                    field + " is " + value + ", but must be between " + Duration.ofMillis(min) + " and "
                            + Duration.ofMillis(max));
        }
        return value.toMillis();
    }
}
