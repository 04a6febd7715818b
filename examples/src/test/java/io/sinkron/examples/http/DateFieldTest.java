package io.sinkron.examples.http;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Instant;
import org.junit.jupiter.api.Test;

class DateFieldTest {
    @Test
    void theValueFollowsTheClockInBothDirections() {
        long millis = Instant.parse("2030-01-31T23:59:59Z").toEpochMilli();

        assertEquals("Thu, 31 Jan 2030 23:59:59 GMT", DateField.at(millis + 999).toString());
        assertEquals(
                "Fri, 01 Feb 2030 00:00:00 GMT", DateField.at(millis + 1_000).toString());
        assertEquals("Thu, 31 Jan 2030 23:59:59 GMT", DateField.at(millis).toString());
    }
}
