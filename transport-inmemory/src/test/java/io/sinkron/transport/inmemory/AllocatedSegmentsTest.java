package io.sinkron.transport.inmemory;

import static io.sinkron.spi.contract.LogStoreContract.entry;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.spi.LogBatch;
import io.sinkron.spi.LogEntry;
import io.sinkron.spi.LogStore.NoRoomException;
import io.sinkron.transport.inmemory.sim.disk.SimulatedDisk;
import io.sinkron.wal.FileLogOptions;
import io.sinkron.wal.FileLogStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** The segments that the log allocates instead of filling them with zeros, while its syncs are large. */
class AllocatedSegmentsTest {
    private static final int SEGMENT_BYTES = 64 << 10;
    private static final int LARGE = 12_000;

    private final List<LogEntry> synced = new ArrayList<>();
    private SimulatedDisk disk;
    private FileLogStore store;

    private void startBlank() throws IOException {
        synced.clear();
        disk = new SimulatedDisk("n1");
        start();
    }

    private void start() throws IOException {
        store = new FileLogStore(disk, FileLogOptions.ofSegmentBytes(SEGMENT_BYTES));
        store.recover();
    }

    private void write(int count, int bytes) throws IOException {
        for (int i = 0; i < count; i++) {
            LogEntry entry = entry(synced.size() + 1, 1, bytes);
            store.append(new LogBatch(Optional.empty(), 0, List.of(entry)));
            store.sync();
            synced.add(entry);
        }
    }

    private void assertNothingIsLost() throws IOException {
        if (!synced.isEmpty()) {
            assertEquals(synced, store.read(1, synced.size()));
        }
    }

    @Test
    void largeEntriesAreWrittenOnce() throws IOException {
        startBlank();
        long before = disk.writtenBytes();
        write(50, LARGE);
        assertTrue(disk.writtenBytes() - before < 1.3 * 50 * LARGE, disk.writtenBytes() - before + " bytes");
    }

    @Test
    void smallEntriesGetZerosAheadOfThemAgain() throws IOException {
        startBlank();
        write(11, LARGE);
        long before = disk.writtenBytes();
        write(40, 10);
        assertTrue(disk.writtenBytes() - before > SEGMENT_BYTES / 2, disk.writtenBytes() - before + " bytes");
        assertNothingIsLost();
    }

    @Test
    void aDiskThatBecomesFullLeavesASegmentToWriteAndRoomToStart() throws IOException {
        startBlank();
        write(11, LARGE);
        disk.limitSpace(0);
        assertThrows(NoRoomException.class, () -> write(20, LARGE));
        assertTrue((synced.size() - 11) * LARGE >= SEGMENT_BYTES / 2, synced.size() + " entries");
        disk.crash(new SplittableRandom(1));
        start();
        assertNothingIsLost();
    }

    private void writeLargeAndSmall() throws IOException {
        write(11, LARGE);
        write(25, 10);
    }

    @Test
    void aLossOfPowerAtAnyPointKeepsWhatWasSynced() throws IOException {
        startBlank();
        long before = disk.operations();
        writeLargeAndSmall();
        for (long point = disk.operations() - before - 1; point >= 0; point--) {
            startBlank();
            disk.losePowerAfter(point);
            assertThrows(IOException.class, this::writeLargeAndSmall);
            disk.crash(new SplittableRandom(point));
            start();
            assertNothingIsLost();
        }
    }
}
