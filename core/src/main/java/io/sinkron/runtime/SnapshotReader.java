package io.sinkron.runtime;

import io.sinkron.NodeId;
import io.sinkron.machine.raft.RaftEffects.SnapshotPiece;
import io.sinkron.machine.raft.RaftMessage;
import io.sinkron.spi.SnapshotContent;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the pieces of snapshots that this node sends to others, in order, on a thread that exists only while there
 * are pieces to read. So the loop never waits for a disk.
 * {@link io.sinkron.machine.raft.RaftOptions#snapshotWindowBytes} bounds the waiting pieces for each peer. For one
 * caller's thread.
 */
@NullMarked
final class SnapshotReader {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotReader.class);

    private final NodeId self;
    private final BiConsumer<NodeId, RaftMessage> ready;
    private final Platform.Pool reader;
    private volatile CompletableFuture<Void> lastRead = CompletableFuture.completedFuture(null);
    private volatile boolean isStopped;
    private @Nullable SnapshotContent lastUnreadable;

    /** @param ready takes each message with its bytes, on the reading thread */
    SnapshotReader(Platform platform, NodeId self, BiConsumer<NodeId, RaftMessage> ready) {
        this.self = self;
        this.ready = ready;
        this.reader = platform.pool("sinkron-" + self + "-snapshot-reader", 1, Integer.MAX_VALUE);
    }

    void submit(SnapshotPiece piece) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        lastRead = done;
        reader.execute(() -> {
            try {
                if (!isStopped) {
                    read(piece);
                }
            } finally {
                done.complete(null);
            }
        });
    }

    private void read(SnapshotPiece piece) {
        try {
            ready.accept(
                    piece.to(),
                    piece.message().with(piece.content().read(piece.message().offset(), piece.length())));
        } catch (IOException e) {
            // The leader sends the piece again when the follower doesn't answer, so the warning would repeat.
            if (lastUnreadable != piece.content()) {
                lastUnreadable = piece.content();
                LOG.warn(
                        "Node {} cannot send its snapshot at index {} to {}: {}. Check the disk; the next snapshot replaces this one",
                        self,
                        piece.message().index(),
                        piece.to(),
                        e.getMessage());
            }
        }
    }

    /** Drops the waiting pieces. Done when no piece is being read. */
    CompletableFuture<Void> stop() {
        isStopped = true;
        return lastRead;
    }
}
