package io.sinkron.runtime;

import io.sinkron.machine.raft.RaftOptions;
import io.sinkron.node.NodeLimits;
import io.sinkron.node.NodeOptions;
import io.sinkron.spi.LogStore;
import io.sinkron.wal.FileDisk;
import io.sinkron.wal.FileLogOptions;
import io.sinkron.wal.FileLogStore;
import io.sinkron.wal.VolatileLogStore;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Describes where a node keeps its log, and derives size limits from the space that is available there and on the heap.
 * A <em>volatile</em> log is one that is kept on the heap instead of a disk.
 */
@NullMarked
public sealed interface LogSpace {
    /** By default, the replicated state may use the maximum heap size divided by this number. */
    int HEAP_PART = 4;

    /** A volatile log and its snapshots may use the maximum heap size divided by this number. */
    int VOLATILE_HEAP_PART = 2;

    /** {@link NodeLimits#snapshotAfterBytes} is lowered to at most the available space divided by this number. */
    int SNAPSHOT_PART = 8;

    /**
     * The replicated state, and the log entries after the last snapshot, may each use the available space divided by
     * this number. {@link LogStore#stateRoomBytes} applies the same fraction to a disk.
     */
    int STATE_PART = 4;

    /** Returns the given limits, lowered as far as necessary for the log to fit into the available space. */
    NodeLimits fit(NodeLimits limits, RaftOptions raft);

    /** Returns how much heap the replicated state may use if the application sets no budget. */
    default long stateBudgetBytes() {
        return Runtime.getRuntime().maxMemory() / HEAP_PART;
    }

    /** Opens the log. A data directory records {@code owner}, the node to which it belongs. */
    LogStore open(String owner) throws IOException;

    /** Lowers the snapshot threshold and the log's maximum size, so that the log fits a small volume or heap. */
    private static NodeLimits within(long spaceBytes, NodeLimits limits, RaftOptions raft) {
        NodeLimits sooner = limits.withSnapshotAfterBytes(
                Math.max(1, Math.min(limits.snapshotAfterBytes(), spaceBytes / SNAPSHOT_PART)));
        long most = Math.max(NodeOptions.leastLogBytes(sooner, raft), spaceBytes / STATE_PART);
        return sooner.withMaxLogBytes(Math.min(sooner.maxLogBytes(), most));
    }

    /** A log in a store that the application supplies. The available space is known only if the store is volatile. */
    record OfStore(LogStore store) implements LogSpace {
        @Override
        public NodeLimits fit(NodeLimits limits, RaftOptions raft) {
            return store instanceof VolatileLogStore ? within(heapBytes(), limits, raft) : limits;
        }

        @Override
        public long stateBudgetBytes() {
            return store instanceof VolatileLogStore ? heapBytes() / STATE_PART : LogSpace.super.stateBudgetBytes();
        }

        private static long heapBytes() {
            return Runtime.getRuntime().maxMemory() / VOLATILE_HEAP_PART;
        }

        @Override
        public LogStore open(String owner) {
            return store;
        }
    }

    /** A log in the files of a data directory, on a volume with {@code spaceBytes} of space. */
    record OfDirectory(Path directory, long spaceBytes, FileLogOptions files) implements LogSpace {
        /**
         * The exclusive upper bound of the random amount that is added to the node's <em>incarnation</em>, the number
         * that identifies one start of a node. The amount is added on a restart, so that nodes started from two copies
         * of a directory are unlikely to get the same number and be mistaken for one process.
         */
        private static final int MOST_SKIPPED_STARTS = 16_384;

        /** Measures the directory's volume. If {@code files} is null, the log's segment size is chosen to fit it. */
        public static OfDirectory measure(Path directory, @Nullable FileLogOptions files) {
            long space = FileDisk.spaceBytes(directory);
            return new OfDirectory(directory, space, files == null ? FileLogOptions.fitting(space) : files);
        }

        /**
         * {@inheritDoc} Also limits commands to the size that the log's files accept, so that a node refuses an
         * oversized command before it reaches the log.
         */
        @Override
        public NodeLimits fit(NodeLimits limits, RaftOptions raft) {
            return within(spaceBytes, limits, raft)
                    .withMaxCommandBytes(Math.min(limits.maxCommandBytes(), files.longestCommandBytes()));
        }

        @Override
        public LogStore open(String owner) throws IOException {
            // An empty directory takes its first incarnation from the wall clock. If the directory was wiped, that
            // number exceeds all of the node's earlier incarnations, so other nodes can't mistake this start for an
            // earlier one.
            return new FileLogStore(FileDisk.open(directory), files, System.currentTimeMillis())
                    .ownedBy(owner)
                    .skippingStarts(new SecureRandom().nextInt(MOST_SKIPPED_STARTS));
        }
    }
}
