package io.sinkron.common;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class TickTextTest {
    @Test
    void onlyMillisecondsGetATime() {
        assertEquals("1893456000000 (2030-01-01T00:00:00Z)", TickText.of(1_893_456_000_000L));
        long[] others = {Long.MIN_VALUE, 0, 21_915, 1_893_456_000, 203001310230L, 20300131023000L, Long.MAX_VALUE};
        for (long tick : others) {
            assertEquals(Long.toString(tick), TickText.of(tick));
        }
    }
}
