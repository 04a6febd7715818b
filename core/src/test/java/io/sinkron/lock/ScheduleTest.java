package io.sinkron.lock;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.time.Instant;
import java.time.LocalTime;
import java.time.ZoneId;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ScheduleTest {
    @ParameterizedTest
    @CsvSource({
        "PT15M, 2030-01-01T10:07:00Z, 2030-01-01T10:15:00Z",
        "PT15M, 2030-01-01T10:15:00Z, 2030-01-01T10:30:00Z",
        "PT0.001S, 2030-01-01T10:15:00.0009Z, 2030-01-01T10:15:00.001Z",
        "P1D, 1969-12-30T01:00:00Z, 1969-12-31T00:00:00Z"
    })
    void aPeriodCountsFromTheEpoch(Duration period, Instant after, Instant next) {
        assertEquals(next, Schedule.every(period).next(after));
    }

    @ParameterizedTest
    @ValueSource(strings = {"PT0S", "PT-1S", "PT0.0015S", "P36501D"})
    void aWrongPeriodIsRefusedWithItsValue(Duration period) {
        String message = assertThrows(IllegalArgumentException.class, () -> Schedule.every(period))
                .getMessage();
        assertTrue(message.contains(period + ", but must be"), message);
    }

    /** Berlin skips 02:30 in spring and has it twice in autumn. Nuuk skips the last hour of a day. */
    @ParameterizedTest
    @CsvSource({
        "02:30, Europe/Berlin, 2030-03-30T12:00:00Z, 2030-03-31T01:30:00Z",
        "02:30, Europe/Berlin, 2030-10-26T12:00:00Z, 2030-10-27T00:30:00Z",
        "02:30, Europe/Berlin, 2030-10-27T00:30:00Z, 2030-10-28T01:30:00Z",
        "23:30, America/Nuuk, 2024-03-31T01:10:00Z, 2024-03-31T01:30:00Z"
    })
    void aTimeOfDayComesOnceADayWhenTheClocksChange(LocalTime time, ZoneId zone, Instant after, Instant next) {
        assertEquals(next, Schedule.dailyAt(time, zone).next(after));
    }
}
