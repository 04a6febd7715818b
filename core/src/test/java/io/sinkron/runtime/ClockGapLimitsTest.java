package io.sinkron.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.wal.VolatileLogStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** From which size a gap between the wall clock and the cluster's time counts. */
class ClockGapLimitsTest {
    private static final long NOW = 1_000_000_000;

    @Test
    void aGapCountsAboveFiveSecondsAndEachChangeOfAMinuteIsReported() throws IOException {
        List<String> warnings = new ArrayList<>();
        ClockGap gap = new ClockGap(new VolatileLogStore(1), Runnable::run, warnings::add);
        List<Long> ahead = new ArrayList<>();
        for (long millis : List.of(5_000L, 5_001L, 60_000L, 120_000L, 180_000L, 10_000L, -86_400_000L)) {
            gap.observe(NOW + millis, NOW);
            ahead.add(gap.aheadMillis());
        }
        assertEquals(List.of(0L, 5_001L, 60_000L, 120_000L, 180_000L, 10_000L, 0L), ahead);
        assertEquals(
                List.of("2 min behind", "1440 min ahead of"),
                warnings.stream()
                        .map(text -> text.replaceAll("finds the cluster's time | its wall.*", ""))
                        .toList());
    }
}
