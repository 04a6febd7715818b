package io.sinkron.wal;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.Bytes;
import io.sinkron.snapshot.SnapshotStep;
import io.sinkron.snapshot.SnapshotStep.Outcome;
import io.sinkron.spi.LogBatch;
import io.sinkron.spi.LogEntry;
import io.sinkron.spi.LogStore;
import io.sinkron.spi.MemorySnapshot;
import io.sinkron.spi.StoredSnapshot;
import io.sinkron.spi.StoredSnapshot.SnapshotSink;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** A snapshot fails if one piece can't be written, even if later pieces can. */
class SnapshotIntakeTest {
    private static final int PIECES = 4;
    private static final String REASON = "No space left on device";

    private static List<Outcome> write(SnapshotIntake intake, long file) {
        List<SnapshotStep> steps = new ArrayList<>();
        for (int i = 0; i < PIECES; i++) {
            steps.add(new SnapshotStep.Append(file, Bytes.utf8("piece")));
        }
        steps.add(new SnapshotStep.Finish(file, 7, 1, 0, Bytes.EMPTY));
        List<Outcome> outcomes = new ArrayList<>();
        steps.forEach(step -> intake.perform(step).ifPresent(outcomes::add));
        return outcomes;
    }

    @Test
    void aFailureAtAnyPieceIsReportedOnceAndEndsOnlyThatSnapshot() {
        for (int failing = 0; failing < PIECES; failing++) {
            FillingDisk disk = new FillingDisk(failing);
            SnapshotIntake intake = new SnapshotIntake(disk);
            List<Outcome> expected = new ArrayList<>(LongStream.rangeClosed(1, failing)
                    .mapToObj(written -> new Outcome.Written(1, 5 * written))
                    .toList());
            expected.add(new Outcome.Failed(1, REASON));
            assertEquals(expected, write(intake, 1));
            assertEquals(1, disk.discarded);
            disk.room = Integer.MAX_VALUE;
            List<Outcome> next = write(intake, 2);
            assertEquals(PIECES + 1, next.size());
            assertEquals(
                    5 * PIECES,
                    ((Outcome.Finished) next.get(PIECES)).snapshot().state().size());
        }
    }

    /** A store with room for some pieces, without a log. */
    private static final class FillingDisk implements LogStore {
        private int room;
        private int discarded;

        FillingDisk(int room) {
            this.room = room;
        }

        @Override
        public SnapshotSink newSnapshot() {
            SnapshotSink sink = MemorySnapshot.sink();
            return new SnapshotSink() {
                @Override
                public void append(Bytes piece) throws IOException {
                    if (room == 0) {
                        room = Integer.MAX_VALUE; // another program has deleted a file
                        throw new IOException(REASON);
                    }
                    room--;
                    sink.append(piece);
                }

                @Override
                public StoredSnapshot finish(long index, long term, long stampMillis, Bytes config) throws IOException {
                    return sink.finish(index, term, stampMillis, config);
                }

                @Override
                public void discard() throws IOException {
                    discarded++;
                    sink.discard();
                }
            };
        }

        @Override
        public Recovered recover() {
            throw new UnsupportedOperationException("recover");
        }

        @Override
        public void append(LogBatch batch) {
            throw new UnsupportedOperationException("append");
        }

        @Override
        public void sync() {
            throw new UnsupportedOperationException("sync");
        }

        @Override
        public List<LogEntry> read(long from, long to) {
            throw new UnsupportedOperationException("read");
        }

        @Override
        public void saveSnapshot(StoredSnapshot snapshot, long freeUpTo) {
            throw new UnsupportedOperationException("saveSnapshot");
        }

        @Override
        public void close() {}

        @Override
        public long outnumber(long latest) {
            return latest + 1;
        }
    }
}
