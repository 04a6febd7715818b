package io.sinkron.wal;

import io.sinkron.Bytes;
import io.sinkron.snapshot.BodyFrame;
import io.sinkron.snapshot.BodyRef;
import io.sinkron.spi.LogStore.NoRoomException;
import io.sinkron.spi.StoredSnapshot;
import io.sinkron.spi.StoredSnapshot.SnapshotSink;
import io.sinkron.wal.SnapshotFiles.SnapshotFileSink;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * Writes a {@link FiledSnapshot}. Inline bodies go to the body files, and so do those that the snapshot refers to in
 * sparse files, which is how these are compacted. The snapshot file gets a reference to each. The same code thus writes
 * a member's own snapshot, one from the leader, and a backup. For one thread.
 */
@NullMarked
final class FilingSink implements SnapshotSink, FrameSplitter.Parts {
    /** The most bytes of bodies that wait for one write. */
    private static final int BATCH_BYTES = 1 << 20;

    private final SnapshotFileSink image;
    private final BodyFiles files;
    private final BodyWriter writer;
    private final int firstLaterFile;
    private final Set<Integer> sparse;
    private final FiledSnapshot.Index index;
    private final FrameSplitter splitter = new FrameSplitter(this);
    private final List<BodyFrame> batch = new ArrayList<>();
    private final List<BodyRef> stored = new ArrayList<>();
    private long batchBytes;
    private boolean isOver;

    FilingSink(SnapshotFileSink image, BodyFiles files, BodyWriter writer) throws IOException {
        this.image = image;
        this.files = files;
        this.writer = writer;
        this.firstLaterFile = writer.roll();
        this.sparse = files.sparse(writer.fileBytes());
        this.index = new FiledSnapshot.Index(files);
    }

    @Override
    public void append(Bytes piece) throws IOException {
        image.requireOpen();
        stored.clear();
        splitter.add(piece);
        flush();
    }

    /** Returns where the bodies are now whose frames the last piece has completed. */
    List<BodyRef> stored() {
        return List.copyOf(stored);
    }

    @Override
    public void plain(Bytes bytes, boolean isStart) throws IOException {
        flush();
        index.plain(bytes, isStart);
        image.append(bytes);
    }

    @Override
    public void frame(BodyFrame frame) throws IOException {
        batch.add(frame);
        batchBytes += moves(frame) ? frame.ref().length() : 0;
        if (batchBytes >= BATCH_BYTES) {
            flush();
        }
    }

    private boolean moves(BodyFrame frame) {
        return frame.inline() != null || sparse.contains(frame.ref().file());
    }

    private void flush() throws IOException {
        long position;
        try {
            position = write();
        } catch (NoRoomException full) {
            // The snapshot frees the log and the empty files even without a compaction.
            sparse.clear();
            position = write();
        }
        for (BodyFrame frame : batch) {
            BodyFrame reference = moves(frame) ? frame.at(position) : frame;
            position += moves(frame) ? frame.ref().length() : 0;
            index.frame(reference);
            image.append(reference.encode());
            stored.add(reference.ref());
        }
        batch.clear();
        batchBytes = 0;
    }

    /** Appends the bodies of the batch that move, and returns the position of the first one. */
    private long write() throws IOException {
        List<Bytes> bodies = new ArrayList<>();
        try (BodyFiles.Reader reader = files.reader()) {
            for (BodyFrame frame : batch) {
                Bytes inline = frame.inline();
                if (inline != null && BodyRef.checksum(inline) != frame.ref().checksum()) {
                    throw new IOException("the body of a message in the snapshot has a wrong checksum");
                } else if (inline != null) {
                    bodies.add(inline);
                } else if (moves(frame)) {
                    bodies.add(copy(reader, frame.ref()));
                }
            }
        }
        return bodies.isEmpty() ? BodyRef.LOST : writer.append(bodies);
    }

    private Bytes copy(BodyFiles.Reader reader, BodyRef ref) throws IOException {
        // A missing file fails only this snapshot: the leader's snapshot has replaced the state that it was taken from.
        files.require(ref);
        try {
            return reader.read(ref);
        } catch (DamagedLogException damage) {
            throw files.failed(damage);
        }
    }

    @Override
    public StoredSnapshot finish(long lastIndex, long term, long stampMillis, Bytes config) throws IOException {
        image.requireOpen();
        splitter.end();
        if (index.hasReferences()) {
            image.refersToBodies();
            // planted: body-01
            writer.force();
        }
        StoredSnapshot written = image.finish(lastIndex, term, stampMillis, config);
        isOver = true;
        return new StoredSnapshot(
                lastIndex, term, stampMillis, config, new FiledSnapshot(written.state(), index, firstLaterFile));
    }

    @Override
    public void discard() throws IOException {
        if (!isOver) {
            isOver = true;
            index.unpin();
            image.discard();
        }
    }

    /** Discards a snapshot from the leader together with its bodies, to which only its own state would refer. */
    void abandon() throws IOException {
        index.abandon();
        discard();
        files.deleteUnused();
    }
}
