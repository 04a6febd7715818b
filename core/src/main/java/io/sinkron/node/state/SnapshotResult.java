package io.sinkron.node.state;

import io.sinkron.snapshot.SnapshotStep;
import org.jspecify.annotations.NullMarked;

/** The result of a {@link SnapshotTask}. Once it has been passed to the node, only the node may use its contents. */
@NullMarked
public sealed interface SnapshotResult {
    /** A {@link SnapshotTask.Step} was performed. */
    record Written(SnapshotStep.Outcome outcome) implements SnapshotResult {}

    /** The snapshot can't be read. The node must stop, unless another snapshot has replaced this one. */
    record Unreadable(long index, String reason) implements SnapshotResult {}

    /** The replicated state that a {@link SnapshotTask.Restore} has read from a snapshot. */
    final class Restored implements SnapshotResult {
        private final ReplicatedState state;
        private final long index;

        Restored(ReplicatedState state) {
            this.state = state;
            this.index = state.appliedIndex();
        }

        public ReplicatedState state() {
            return state;
        }

        /** Returns the index of the last log entry that the restored state includes. */
        public long index() {
            return index;
        }

        @Override
        public String toString() {
            return "Restored[" + index + "]";
        }
    }
}
