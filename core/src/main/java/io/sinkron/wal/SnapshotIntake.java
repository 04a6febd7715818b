package io.sinkron.wal;

import io.sinkron.snapshot.SnapshotStep;
import io.sinkron.snapshot.SnapshotStep.Outcome;
import io.sinkron.spi.LogStore;
import io.sinkron.spi.StoredSnapshot.SnapshotSink;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Performs the {@link SnapshotStep}s of a node with its log store. A failed step ends its snapshot but not the node,
 * because nothing depends on the snapshot yet. For one thread, which may wait for the disk beside the log.
 */
public final class SnapshotIntake {
    private final LogStore store;
    private final Map<Long, Open> open = new HashMap<>();
    /** Failed snapshots whose further steps may still arrive. */
    private final Set<Long> failed = new HashSet<>();

    private static final class Open {
        private final SnapshotSink sink;
        private long bytes;

        Open(SnapshotSink sink) {
            this.sink = sink;
        }
    }

    /** @param store the store for the snapshots */
    public SnapshotIntake(LogStore store) {
        this.store = store;
    }

    /**
     * Performs the next step. Returns the outcome for the machine.
     *
     * @throws UncheckedIOException if the files with the bodies of messages have failed, so that the node must stop
     */
    public Optional<Outcome> perform(SnapshotStep step) {
        if (step instanceof SnapshotStep.FileBodies filing) {
            try {
                return Optional.of(((FileLogStore) store).file(filing.bodies()));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        long file = step.file();
        if (step instanceof SnapshotStep.Discard) {
            failed.remove(file);
            discard(file);
            return Optional.empty();
        }
        // planted: own-36
        if (failed.contains(file)) {
            return Optional.empty();
        }
        try {
            return Optional.of(write(step));
        } catch (IOException e) {
            failed.add(file);
            discard(file);
            return Optional.of(new Outcome.Failed(file, String.valueOf(e.getMessage())));
        }
    }

    private Outcome write(SnapshotStep step) throws IOException {
        long file = step.file();
        Open snapshot = open.get(file);
        if (snapshot == null) {
            snapshot = new Open(store.newSnapshot());
            open.put(file, snapshot);
        }
        return switch (step) {
            case SnapshotStep.Append append -> {
                snapshot.sink.append(append.piece());
                snapshot.bytes += append.piece().size();
                yield new Outcome.Written(
                        file, snapshot.bytes, snapshot.sink instanceof FilingSink sink ? sink.stored() : List.of());
            }
            case SnapshotStep.Finish end -> {
                Outcome finished = new Outcome.Finished(
                        file, snapshot.sink.finish(end.index(), end.term(), end.stampMillis(), end.config()));
                open.remove(file);
                yield finished;
            }
            case SnapshotStep.Discard _, SnapshotStep.FileBodies _ ->
                throw new IllegalArgumentException("unknown step " + step);
        };
    }

    private void discard(long file) {
        Open snapshot = open.remove(file);
        if (snapshot != null) {
            try {
                if (file > 0 && snapshot.sink instanceof FilingSink ofLeader) {
                    ofLeader.abandon();
                } else {
                    snapshot.sink.discard();
                }
            } catch (IOException e) {
                // The next start deletes the leftovers.
            }
        }
    }
}
