package io.sinkron.examples.http;

import io.netty.handler.codec.DateFormatter;
import io.netty.util.AsciiString;
import java.time.Instant;
import java.util.Date;
import org.jspecify.annotations.NullMarked;

/** Formats the value of the HTTP {@code Date} header. It changes only once a second, so it is cached. Thread-safe. */
@NullMarked
final class DateField {
    private record Formatted(long second, AsciiString text) {}

    private static volatile Formatted last = new Formatted(Long.MIN_VALUE, AsciiString.EMPTY_STRING);

    private DateField() {}

    /** Returns the header's value for a time in epoch milliseconds. */
    static CharSequence at(long wallMillis) {
        long second = Math.floorDiv(wallMillis, 1_000);
        Formatted known = last;
        if (known.second() != second) {
            known = new Formatted(
                    second, AsciiString.of(DateFormatter.format(Date.from(Instant.ofEpochSecond(second)))));
            last = known;
        }
        return known.text();
    }
}
