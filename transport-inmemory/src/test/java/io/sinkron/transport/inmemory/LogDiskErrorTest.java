package io.sinkron.transport.inmemory;

import static io.sinkron.spi.contract.LogStoreContract.entries;
import static io.sinkron.spi.contract.LogStoreContract.entry;
import static io.sinkron.spi.contract.LogStoreContract.list;
import static io.sinkron.spi.contract.LogStoreContract.snapshot;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.spi.LogBatch;
import io.sinkron.spi.LogEntry;
import io.sinkron.spi.LogStore;
import io.sinkron.spi.LogStore.NoRoomException;
import io.sinkron.spi.StoredSnapshot.SnapshotSink;
import io.sinkron.transport.inmemory.sim.disk.SimulatedDisk;
import io.sinkron.wal.FileLogOptions;
import io.sinkron.wal.FileLogStore;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Errors of the disk while the store runs: the first one is the last one, and nothing that was acknowledged is lost by it. */
class LogDiskErrorTest {
    private static final int SNAPSHOT_PIECE_BYTES = 64 << 10;

    private final SimulatedDisk disk = new SimulatedDisk("n1");

    private FileLogStore opened() throws IOException {
        FileLogStore store = new FileLogStore(disk, LogScript.OPTIONS);
        store.recover();
        return store;
    }

    private List<LogEntry> recovered() throws IOException {
        try (FileLogStore store = new FileLogStore(disk, LogScript.OPTIONS)) {
            return store.recover().entries();
        }
    }

    private static void assertFailsForEver(FileLogStore store, Executable first) {
        IOException cause = assertThrows(IOException.class, first);
        for (int i = 0; i < 3; i++) {
            assertSame(cause, assertThrows(IOException.class, store::sync));
            assertSame(cause, assertThrows(IOException.class, () -> store.append(entries(4, 4, 1))));
            assertSame(cause, assertThrows(IOException.class, () -> store.saveSnapshot(snapshot(3, 1), 3)));
        }
    }

    private static void assertSame(IOException cause, IOException later) {
        assertEquals(cause, later.getCause());
        assertTrue(later.getMessage().contains(cause.getMessage()), later.getMessage());
    }

    @Test
    void afterAFailedWriteTheStoreWritesNothingMore() throws IOException {
        FileLogStore store = opened();
        store.append(entries(1, 3, 1));
        store.sync();
        disk.failNextWrite();
        assertFailsForEver(store, () -> store.append(entries(4, 4, 1)));
        long operations = disk.operations();
        store.close();
        assertEquals(operations, disk.operations());
        assertEquals(list(1, 3, 1), recovered());
    }

    // covers raft W21: A failed fsync stops the node; it isn't tried again
    // covers raft BUG-68: A later fsync hides an earlier failure
    @ParameterizedTest
    @EnumSource
    void afterAFailedForceTheStoreIsFailedAlthoughALaterForceWouldSucceed(SimulatedDisk.ForceFailure failure)
            throws IOException {
        FileLogStore store = opened();
        store.append(entries(1, 3, 1));
        store.sync();
        store.append(entries(4, 6, 1));
        disk.failNextForce(failure);
        assertFailsForEver(store, store::sync);
        disk.crash(new SplittableRandom(1));
        assertEquals(list(1, 3, 1), recovered());
    }

    @Test
    void dataLeftByAFailedForceIsRewrittenBeforeItIsTrusted() throws IOException {
        FileLogStore store = opened();
        store.append(entries(1, 3, 1));
        store.sync();
        store.append(entries(4, 6, 1));
        disk.failNextForce(SimulatedDisk.ForceFailure.READABLE_BUT_CLEAN);
        assertThrows(IOException.class, store::sync);
        disk.killProcess();
        FileLogStore next = new FileLogStore(disk, LogScript.OPTIONS);
        assertEquals(list(1, 6, 1), next.recover().entries());
        next.append(entries(7, 7, 1));
        next.sync();
        disk.crash(new SplittableRandom(1));
        assertEquals(list(1, 7, 1), recovered());
    }

    @Test
    void aFailedForceOfASnapshotOrItsNameFailsTheStoreAndKeepsTheLog() throws IOException {
        for (int force = 0; force < 2; force++) {
            SimulatedDisk other = new SimulatedDisk("force-" + force);
            FileLogStore store = new FileLogStore(other, LogScript.OPTIONS);
            store.recover();
            store.append(entries(1, 30, 1));
            store.sync();
            if (force == 0) {
                other.failNextForce(SimulatedDisk.ForceFailure.DROPPED);
            } else {
                other.losePowerAfter(4);
            }
            assertThrows(IOException.class, () -> store.saveSnapshot(snapshot(20, 1), 20));
            assertThrows(IOException.class, store::sync);
            other.crash(new SplittableRandom(force));
            LogStore.Recovered recovered = new FileLogStore(other, LogScript.OPTIONS).recover();
            assertEquals(list(1, 30, 1), recovered.entries());
        }
    }

    @Test
    void aFullDiskRefusesWritesAndTheStoreStaysUsable() throws IOException {
        FileLogStore store = opened();
        disk.limitSpace(20_000);
        long next = 1;
        IOException full = null;
        while (full == null) {
            try {
                store.append(entries(next, next + 4, 1));
                store.sync();
                next += 5;
            } catch (NoRoomException e) {
                full = e;
            }
        }
        assertTrue(full.getMessage().contains("no room in n1"), full.getMessage());
        assertTrue(next > 50, "only " + next);
        LogBatch refused = entries(next, next + 4, 1);
        assertThrows(NoRoomException.class, () -> store.append(refused));
        store.sync();
        disk.limitSpace(Long.MAX_VALUE);
        store.append(refused);
        store.sync();
        disk.crash(new SplittableRandom(3));
        assertEquals(list(1, next + 4, 1), recovered());
    }

    /** Appends until the disk has no room for the log. Returns the last index. */
    private long fill(FileLogStore store) throws IOException {
        long next = 1;
        disk.limitSpace(disk.usedBytes());
        while (true) {
            try {
                store.append(entries(next, next, 1));
                store.sync();
                next++;
            } catch (NoRoomException e) {
                return next - 1;
            }
        }
    }

    @Test
    void aStoreStartsOnAFullDiskAndContinuesWhenThereIsRoom() throws IOException {
        FileLogOptions options = FileLogOptions.ofSegmentBytes(256 << 10);
        FileLogStore store = new FileLogStore(disk, options);
        store.recover();
        long last = fill(store);
        for (int start = 0; start < 100; start++) {
            disk.crash(new SplittableRandom(start));
            store = new FileLogStore(disk, options).ownedBy("node n1 of the cluster 'sinkron'");
            disk.limitSpace(disk.usedBytes());
            assertEquals(last, store.recover().headers().lastIndex());
        }
        FileLogStore full = store;
        assertThrows(NoRoomException.class, () -> full.append(entries(last + 1, last + 1, 1)));
        disk.limitSpace(Long.MAX_VALUE);
        store.append(entries(last + 1, last + 1, 1));
        store.sync();
        disk.crash(new SplittableRandom(1));
        assertEquals(
                last + 1, new FileLogStore(disk, options).recover().headers().lastIndex());
    }

    @Test
    void aDiskFilledByOthersHasNoRoomForMoreState() throws IOException {
        FileLogStore store = opened();
        store.append(entries(1, 1_000, 1));
        disk.limitSpace(disk.usedBytes() + LogScript.OPTIONS.segmentBytes());
        assertTrue(store.stateRoomBytes() > 0);
        disk.limitSpace(disk.usedBytes() + LogScript.OPTIONS.segmentBytes() - 1);
        assertEquals(0, store.stateRoomBytes());
    }

    @Test
    void aSnapshotLeavesRoomForTheNextSegmentOfTheLog() throws IOException {
        FileLogStore store = opened();
        store.append(entries(1, 10, 1));
        store.sync();
        disk.limitSpace(disk.usedBytes() + 3 * SNAPSHOT_PIECE_BYTES);
        SnapshotSink sink = store.newSnapshot();
        IOException full = assertThrows(IOException.class, () -> {
            while (true) {
                sink.append(Bytes.wrap(new byte[SNAPSHOT_PIECE_BYTES]));
            }
        });
        assertTrue(full.getMessage().contains("no room in n1"), full.getMessage());
        assertTrue(disk.usableBytes() >= LogScript.OPTIONS.segmentBytes());
        store.append(new LogBatch(Optional.empty(), 0, List.of(entry(11, 1, 3000))));
        store.append(new LogBatch(Optional.empty(), 0, List.of(entry(12, 1, 3000))));
        sink.discard();
        store.sync();
    }

    @Test
    void anErrorInRecoveryFailsTheStoreAndTheNextOneStartsOver() throws IOException {
        FileLogStore store = opened();
        store.append(entries(1, 3, 1));
        store.sync();
        store.close();
        FileLogStore unlucky = new FileLogStore(disk, LogScript.OPTIONS);
        disk.failNextForce(SimulatedDisk.ForceFailure.DROPPED);
        assertThrows(IOException.class, unlucky::recover);
        assertThrows(IOException.class, unlucky::sync);
        unlucky.close();
        assertEquals(list(1, 3, 1), recovered());
    }

    @Test
    void anEntryOverTheLimitIsRefusedByNameAndTheStoreStaysUsable() throws IOException {
        FileLogStore store = new FileLogStore(disk, FileLogOptions.ofSegmentBytes(8192));
        store.recover();
        LogEntry longest = entry(1, 1, FileLogOptions.MAX_ENTRY_BYTES);
        store.append(new LogBatch(Optional.empty(), 0, List.of(longest)));
        LogEntry tooLong =
                new LogEntry(3, 1, 0, LogEntry.Kind.COMMAND, Bytes.wrap(new byte[FileLogOptions.MAX_ENTRY_BYTES + 1]));
        IllegalArgumentException refused = assertThrows(
                IllegalArgumentException.class,
                () -> store.append(new LogBatch(Optional.empty(), 0, List.of(entry(2, 1), tooLong))));
        assertTrue(refused.getMessage().contains("between 0 and 16777216"), refused.getMessage());
        store.sync();
        store.close();
        assertEquals(List.of(longest), recovered());
    }

    @Test
    void aBatchTakesOneWriteAndASyncOneForce() throws IOException {
        FileLogStore store = new FileLogStore(disk, FileLogOptions.ofSegmentBytes(1 << 20));
        store.recover();
        store.append(entries(1, 5, 1));
        // The first syncs also prepare the next segment; from here on there is nothing left to prepare.
        for (int i = 0; i < 40; i++) {
            store.append(entries(6 + 200 * i, 205 + 200 * i, 1));
            store.sync();
        }
        long operations = disk.operations();
        long forces = disk.forces();
        store.append(entries(8006, 8100, 1));
        store.append(entries(8101, 8200, 1));
        assertEquals(operations + 2, disk.operations());
        store.sync();
        store.sync();
        assertEquals(forces + 1, disk.forces());
    }
}
