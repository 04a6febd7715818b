package io.sinkron.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.Finding;
import io.sinkron.FindingCode;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class WallClockWatchTest {
    private static final long CLUSTER_MILLIS = 1_700_000_000_000L;

    private final WallClockWatch watch = new WallClockWatch();

    private String messageAt(Duration off) {
        watch.observe(CLUSTER_MILLIS + off.toMillis(), CLUSTER_MILLIS);
        return watch.finding()
                .filter(FindingCode.CLOCK_OFF::matches)
                .map(Finding::message)
                .orElse("");
    }

    @Test
    void theFindingBeginsBeyondAMinuteAndEndsWhenTheClockIsSet() {
        String aMinuteAhead = "this node's wall clock is 1 min ahead of the cluster's time";
        assertEquals("", messageAt(Duration.ofSeconds(60)));
        assertEquals(aMinuteAhead, messageAt(Duration.ofSeconds(61)));
        assertEquals(aMinuteAhead, messageAt(Duration.ofSeconds(59)));
        assertEquals("", messageAt(Duration.ofSeconds(1)));
        assertEquals("this node's wall clock is 3 days behind the cluster's time", messageAt(Duration.ofDays(-3)));
        assertEquals("", messageAt(Duration.ZERO));
    }

    @Test
    void aGapBelowTwoDaysIsGivenInMinutes() {
        assertEquals("this node's wall clock is 2160 min ahead of the cluster's time", messageAt(Duration.ofHours(36)));
    }
}
