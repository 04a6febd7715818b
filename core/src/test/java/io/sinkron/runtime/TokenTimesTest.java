package io.sinkron.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** The exact rules of the table; {@link MetersTest} has its error over hours. */
class TokenTimesTest {
    private static final long MILLI = 1_000_000;

    private final TokenTimes times = new TokenTimes();

    @Test
    void aTokenIsAsOldAsTheFirstEntryThatHasReachedIt() {
        assertEquals(-1, times.since(10, 0));
        times.add(10, 5 * MILLI);
        times.add(15, 6 * MILLI - 1);
        times.add(20, 6 * MILLI);
        times.add(20, 8 * MILLI);
        times.add(30, 9 * MILLI);
        assertEquals(
                List.of(-1L, 95 * MILLI, 94 * MILLI, 94 * MILLI, 91 * MILLI, 91 * MILLI, 0L),
                LongStream.of(9, 10, 15, 20, 21, 30, 31)
                        .mapToObj(token -> times.since(token, 100 * MILLI))
                        .toList());
    }

    @Test
    void thinningKeepsEveryAgeWithinAFiftieth() {
        long origin = 1_000_000 * MILLI;
        int count = 20_000;
        for (int token = 1; token <= count; token++) {
            times.add(token, origin + token * MILLI);
        }
        for (int token = 1; token <= count; token++) {
            long age = (count - token) * MILLI;
            assertEquals(
                    (double) age, (double) times.since(token, origin + count * MILLI), age / 50.0, "token " + token);
        }
    }
}
