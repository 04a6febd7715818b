package io.sinkron.runtime;

import io.sinkron.NodeId;
import io.sinkron.logging.Log;
import io.sinkron.machine.raft.RaftEffects.SnapshotPiece;
import io.sinkron.machine.raft.RaftMessage;
import io.sinkron.spi.SnapshotContent;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Reads the pieces of the snapshots that this node sends to other members, so that the event loop never waits for the
 * disk. The pieces are read in order, on a thread that ends when it is idle.
 * {@link io.sinkron.machine.raft.RaftOptions#snapshotWindowBytes} limits the queued pieces for each peer. Only one
 * thread at a time may call this class.
 */
@NullMarked
final class SnapshotReader {
    private static final Log LOG = Log.of(SnapshotReader.class);

    private final NodeId self;
    private final BiConsumer<NodeId, RaftMessage> ready;
    private final Platform.Pool reader;
    private volatile CompletableFuture<Void> lastRead = CompletableFuture.completedFuture(null);
    private volatile boolean isStopped;
    private @Nullable SnapshotContent lastUnreadable;

    /** @param ready receives each message once its bytes have been read, on the reading thread */
    SnapshotReader(Platform platform, NodeId self, BiConsumer<NodeId, RaftMessage> ready) {
        this.self = self;
        this.ready = ready;
        this.reader = platform.worker("sinkron-" + self + "-snapshot-reader", Integer.MAX_VALUE);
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

    @SuppressWarnings("ReferenceEquality") // asks for the same instance
    private void read(SnapshotPiece piece) {
        try {
            ready.accept(
                    piece.to(),
                    piece.message().with(piece.content().read(piece.message().offset(), piece.length())));
        } catch (IOException e) {
            // Warn only once for each snapshot, because the leader keeps retrying a piece that gets no answer.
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

    /** Discards the queued pieces. The returned future completes when no piece is being read any more. */
    CompletableFuture<Void> stop() {
        isStopped = true;
        return lastRead;
    }
}
