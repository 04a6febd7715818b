package io.sinkron.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.machine.raft.RaftEffects.SnapshotWrite;
import io.sinkron.machine.raft.RaftEffects.Write;
import io.sinkron.spi.HardState;
import io.sinkron.spi.LogBatch;
import io.sinkron.spi.LogEntry;
import io.sinkron.spi.LogStore;
import io.sinkron.spi.LogStore.NoRoomException;
import io.sinkron.spi.MemorySnapshot;
import io.sinkron.spi.StoredSnapshot;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class StorageWriterTest {
    private final List<String> done = new ArrayList<>();
    private String failOn = "";
    /** So many batches fit until there was no room so often. */
    private int room = Integer.MAX_VALUE;

    private int tries = Integer.MAX_VALUE;
    private int snapshotsWithoutRoom;
    private long stateRoom = Long.MAX_VALUE;

    private final LogStore store = new LogStore() {
        private void step(String what) throws IOException {
            if (what.equals(failOn)) {
                throw new IOException("no " + what);
            }
            done.add(what);
        }

        @Override
        public Recovered recover() {
            throw new IllegalStateException("not asked for here");
        }

        @Override
        public void append(LogBatch batch) throws IOException {
            if (done.stream().filter("append"::equals).count() == room) {
                done.add("no room");
                room += done.stream().filter("no room"::equals).count() == tries ? 100 : 0;
                throw new NoRoomException("full");
            }
            step("append");
        }

        @Override
        public void sync() throws IOException {
            step("sync");
        }

        @Override
        public void saveSnapshot(StoredSnapshot snapshot, long freeUpTo) throws IOException {
            if (snapshotsWithoutRoom > 0) {
                snapshotsWithoutRoom--;
                throw new NoRoomException("full");
            }
            step("snapshot");
        }

        @Override
        public List<LogEntry> read(long from, long to) {
            throw new IllegalStateException("not asked for here");
        }

        @Override
        public long stateRoomBytes() {
            return stateRoom;
        }

        @Override
        public void close() {
            done.add("close");
        }

        @Override
        public long outnumber(long latest) {
            return latest + 1;
        }
    };

    private final StorageWriter writer = new StorageWriter(
            store,
            sequence -> done.add("persisted " + sequence),
            room -> done.add("room " + room),
            number -> done.add("number " + number),
            error -> done.add("failed: " + error.getMessage()),
            1);

    /** Returns a write that isn't joined with others, because it has a hard state. */
    private static Write write(long sequence, boolean withSnapshot) {
        StoredSnapshot snapshot = new StoredSnapshot(1, 1, 0, Bytes.EMPTY, MemorySnapshot.of());
        return new Write(
                sequence,
                new LogBatch(Optional.of(HardState.INITIAL), 0, List.of()),
                withSnapshot ? Optional.of(new SnapshotWrite(snapshot, 1)) : Optional.empty(),
                List.of());
    }

    private static Write entries(long sequence, long truncateFrom, int bytes, long... indexes) {
        List<LogEntry> entries = LongStream.of(indexes)
                .mapToObj(index -> new LogEntry(index, 1, 0, LogEntry.Kind.COMMAND, Bytes.wrap(new byte[bytes])))
                .toList();
        return new Write(sequence, new LogBatch(Optional.empty(), truncateFrom, entries), Optional.empty(), List.of());
    }

    @Test
    void waitingEntriesAreAppendedTogether() {
        writer.submit(entries(1, 0, 10, 1));
        writer.submit(entries(2, 0, 10, 2, 3));
        writer.stop();
        writer.run();
        assertEquals(List.of("append", "sync", "persisted 2"), done);
    }

    @Test
    void theRoomOnTheDiskIsReportedBeforeTheFirstWrite() {
        stateRoom = 4_096;
        writer.submit(entries(1, 0, 10, 1));
        writer.stop();
        writer.run();
        assertEquals(List.of("room 4096", "append", "sync", "persisted 1"), done);
    }

    @Test
    void joinedEntriesKeepTheirOrderAndTheLastSequence() {
        assertEquals(
                List.of(entries(3, 0, 10, 1, 2, 3, 4)),
                StorageWriter.joined(List.of(entries(1, 0, 10, 1), entries(2, 0, 10, 2, 3), entries(3, 0, 10, 4))));
    }

    @Test
    void aWriteThatDoesMoreThanAddEntriesStaysAlone() {
        Write adding = entries(2, 0, 10, 2);
        List<Write> others = List.of(
                write(2, false),
                entries(2, 1, 10, 1),
                new Write(2, adding.batch(), write(2, true).snapshot(), List.of()),
                new Write(2, adding.batch(), Optional.empty(), List.of(MemorySnapshot.of())));
        for (Write other : others) {
            List<Write> writes = List.of(entries(1, 0, 10, 1), other, entries(3, 0, 10, 3));
            assertEquals(writes, StorageWriter.joined(writes));
        }
    }

    @Test
    void joinedWritesStayWithinTheirLimit() {
        int half = StorageWriter.JOINED_BYTES / 2;
        assertEquals(
                List.of(entries(2, 0, half, 1, 2), entries(3, 0, 1, 3)),
                StorageWriter.joined(List.of(entries(1, 0, half, 1), entries(2, 0, half, 2), entries(3, 0, 1, 3))));
    }

    // covers raft BUG-67: A completed flush covers only the writes before it
    @Test
    void allThatWaitsIsSyncedOnce() {
        writer.submit(write(1, false));
        writer.submit(write(2, false));
        writer.submit(write(3, false));
        writer.stop();
        writer.run();
        assertEquals(List.of("append", "append", "append", "sync", "persisted 3"), done);
    }

    @Test
    void aStartGetsANumberAboveTheGreatestThatItsPeersKnow() {
        writer.outnumber(50);
        writer.outnumber(40);
        writer.stop();
        writer.run();
        assertEquals(List.of("number 51"), done);
    }

    @Test
    void aSnapshotIsSavedAfterTheLogThatItFollowsIsDurable() {
        writer.submit(write(1, false));
        writer.submit(write(2, true));
        writer.submit(write(3, false));
        writer.stop();
        writer.run();
        assertEquals(
                List.of("append", "append", "sync", "snapshot", "persisted 2", "append", "sync", "persisted 3"), done);
    }

    // covers raft BUG-62: An error of a flush is ignored
    // covers raft BUG-67
    @Test
    void theFirstFailureIsTheLastThingItDoes() {
        failOn = "sync";
        writer.submit(write(1, false));
        writer.run();
        assertEquals(List.of("append", "failed: no sync"), done);
        assertTrue(done.stream().noneMatch(step -> step.startsWith("persisted")));
    }

    @Test
    void theWrittenPartIsDurableWhileTheRestWaitsForDiskSpace() {
        room = 1;
        tries = 2;
        writer.submit(write(1, false));
        writer.submit(write(2, false));
        writer.submit(StorageWriter.STOP);
        writer.run();
        assertEquals(
                List.of("append", "no room", "sync", "persisted 1", "no room", "append", "sync", "persisted 2"), done);
    }

    @Test
    void aNodeThatStopsDoesNotWaitForRoom() {
        room = 1;
        writer.submit(write(1, false));
        writer.submit(write(2, false));
        writer.stop();
        writer.run();
        assertEquals(List.of("append", "no room", "sync", "persisted 1"), done);
    }

    @Test
    void aSnapshotWithoutRoomIsSavedLaterAndWritingContinues() {
        snapshotsWithoutRoom = 1;
        writer.submit(write(1, true));
        writer.submit(write(2, false));
        writer.submit(StorageWriter.STOP);
        writer.run();
        assertEquals(List.of("append", "sync", "snapshot", "persisted 1", "append", "sync", "persisted 2"), done);
    }
}
