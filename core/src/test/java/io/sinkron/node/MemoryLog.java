package io.sinkron.node;

import io.sinkron.machine.raft.RaftEffects.Fetch;
import io.sinkron.machine.raft.RaftEffects.SnapshotWrite;
import io.sinkron.machine.raft.RaftEffects.Write;
import io.sinkron.spi.LogBatch;
import io.sinkron.spi.LogEntry;
import io.sinkron.wal.VolatileLogStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Optional;

/** The disk of a node of {@link NodeGroup}. Writes are durable at once and can be read again. */
final class MemoryLog {
    private final VolatileLogStore store = new VolatileLogStore(1);

    MemoryLog() {
        try {
            store.recover();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    void write(Write write) {
        try {
            store.append(write.batch());
            if (write.snapshot().isPresent()) {
                SnapshotWrite snapshot = write.snapshot().get();
                store.saveSnapshot(snapshot.snapshot(), snapshot.freeUpTo());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    void append(List<LogEntry> entries) {
        try {
            store.append(new LogBatch(Optional.empty(), 0, entries));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    List<LogEntry> read(Fetch fetch) {
        try {
            return store.read(fetch.from(), fetch.to());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
