package io.sinkron.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Finding;
import io.sinkron.Sinkron;
import io.sinkron.wal.FileDisk;
import io.sinkron.wal.FileLogOptions;
import io.sinkron.wal.FileLogStore;
import io.sinkron.wal.VolatileLogStore;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClockGapTest {
    private static final long HOUR = 3_600_000;
    private static final long YEAR = 365 * 24 * HOUR;

    private final List<String> warnings = new ArrayList<>();

    @TempDir
    Path directory;

    /** Runs a node that sees these two times, and returns the time that its next start makes of a wall clock. */
    private long nextStart(long wallMillis, long clusterMillis, long nextWallMillis) throws IOException {
        try (FileLogStore store = open()) {
            ClockGap gap = new ClockGap(store, Runnable::run, warnings::add);
            gap.observe(wallMillis, clusterMillis);
            gap.observe(wallMillis + 1_000, clusterMillis + 1_000);
        }
        try (FileLogStore store = open()) {
            return ClockGap.corrected(nextWallMillis, store, clusterMillis);
        }
    }

    private FileLogStore open() throws IOException {
        FileLogStore store = new FileLogStore(FileDisk.open(directory), FileLogOptions.ofSegmentBytes(64 << 10));
        store.recover();
        return store;
    }

    @Test
    void aClusterThatWasFoundedInThePastAdvancesByItsDowntimeAlone() throws IOException {
        assertEquals(2 * YEAR + HOUR, nextStart(56 * YEAR, 2 * YEAR, 56 * YEAR + HOUR));
    }

    @Test
    void aSlowClockThatIsCorrectedDuringTheDowntimeCausesNoJump() throws IOException {
        assertEquals(56 * YEAR + HOUR, nextStart(2 * YEAR, 56 * YEAR, 56 * YEAR + HOUR));
    }

    @Test
    void aSlowClockThatIsCorrectedOnlyInPartAdvancesTheTimeByAQuarterOfAnHour() throws IOException {
        assertEquals(56 * YEAR + HOUR / 4, nextStart(2 * YEAR, 56 * YEAR, 55 * YEAR));
    }

    @Test
    void aClusterTimeThatIsAheadOfTheWallClockAdvancesByItsDowntime() throws IOException {
        assertEquals(YEAR + HOUR + 600, nextStart(YEAR, YEAR + 600, YEAR + HOUR));
        assertEquals(YEAR + HOUR + 75_000, nextStart(YEAR, YEAR + 75_000, YEAR + HOUR));
        assertEquals(YEAR + HOUR + 20_000, nextStart(YEAR, YEAR + HOUR, YEAR + 20_000));
    }

    @Test
    void aGapThatHasClosedIsForgotten() throws IOException {
        nextStart(57 * YEAR, 56 * YEAR, 0);
        assertEquals(56 * YEAR + HOUR, nextStart(56 * YEAR + 900, 56 * YEAR, 56 * YEAR + HOUR));
        assertEquals(List.of(), warnings);
    }

    @Test
    void onlyAClockThatIsMoreThanFiveSecondsAheadCounts() throws IOException {
        ClockGap gap = new ClockGap(new VolatileLogStore(1), Runnable::run, warning -> {});
        for (long millis : new long[] {5_000, 5_001, -HOUR}) {
            gap.observe(YEAR + millis, YEAR);
            assertEquals(millis == 5_001 ? millis : 0, gap.aheadMillis());
        }
    }

    @Test
    void aNodeFindsThatItsClockIsAheadOfTheClustersTime() throws Exception {
        nextStart(YEAR + HOUR, YEAR, 0);

        try (Sinkron node =
                Sinkron.builder().node("n1").dataDirectory(directory).start()) {
            node.awaitReady(Duration.ofSeconds(30));
            List<Finding> findings = node.cluster().findings();
            assertTrue(findings.stream().anyMatch(one -> one.message().contains("min ahead")), findings::toString);
        }
    }
}
