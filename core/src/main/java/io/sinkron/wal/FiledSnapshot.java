package io.sinkron.wal;

import io.sinkron.Bytes;
import io.sinkron.snapshot.BodyFrame;
import io.sinkron.snapshot.BodyRef;
import io.sinkron.snapshot.ReferringContent;
import io.sinkron.spi.SnapshotContent;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.NullMarked;

/**
 * The state of a {@link FileLogStore}'s snapshot: an image in a snapshot file, and the bodies that it refers to. A read
 * puts each body in the place of its reference, so Raft and backups see one sequence of bytes. The bodies' files are
 * pinned until this content is closed. Thread-safe.
 */
@NullMarked
final class FiledSnapshot implements ReferringContent {
    private static final int IMAGE_PIECE_BYTES = 32 << 10;

    private final SnapshotContent image;
    private final Index index;
    private final int firstLaterFile;
    private final AtomicBoolean isClosed = new AtomicBoolean();

    /** @param firstLaterFile the file that was being written when the snapshot began */
    FiledSnapshot(SnapshotContent image, Index index, int firstLaterFile) {
        this.image = image;
        this.index = index;
        this.firstLaterFile = firstLaterFile;
    }

    /** Passes all parts of an image to a receiver. */
    static void scan(SnapshotContent image, FrameSplitter.Parts parts) throws IOException {
        FrameSplitter splitter = new FrameSplitter(parts);
        for (long at = 0; at < image.size(); at += PIECE_BYTES) {
            splitter.add(image.read(at, (int) Math.min(PIECE_BYTES, image.size() - at)));
        }
        splitter.end();
    }

    /** Makes this the snapshot whose files are kept. Call it once it is durable, and the earlier ones are deleted. */
    void saved() {
        index.files.saved(index.bytesByFile, firstLaterFile);
    }

    @Override
    public SnapshotContent image() {
        return image;
    }

    @Override
    public long size() {
        return index.hasReferences ? index.wholeBytes : image.size();
    }

    @Override
    public Bytes read(long offset, int length) throws IOException {
        if (!index.hasReferences) {
            return image.read(offset, length);
        }
        Objects.checkFromIndexSize(offset, (long) length, size());
        Map.Entry<Long, Long> start = Objects.requireNonNull(index.starts.floorEntry(offset));
        try (BodyFiles.Reader bodies = index.files.reader()) {
            byte[] bytes = new byte[length];
            Range range = new Range(bodies, offset - start.getKey(), ByteBuffer.wrap(bytes));
            FrameSplitter splitter = new FrameSplitter(range);
            for (long at = start.getValue(); range.out.hasRemaining() && at < image.size(); at += IMAGE_PIECE_BYTES) {
                splitter.add(image.read(at, (int) Math.min(IMAGE_PIECE_BYTES, image.size() - at)));
            }
            splitter.end();
            return Bytes.wrap(bytes);
        }
    }

    @Override
    public void close() {
        if (isClosed.compareAndSet(false, true)) {
            image.close();
            index.unpin();
        }
    }

    /** Returns the size of a reference's frame once the body is inline. A lost body stays a reference. */
    private static int wholeSize(BodyRef ref) {
        return ref.isLost() ? BodyFrame.REFERENCE_BYTES : BodyFrame.HEADER_BYTES + ref.length();
    }

    /** Collects a range of the whole state from the parts of the image, and reads only the bodies within it. */
    private final class Range implements FrameSplitter.Parts {
        private final BodyFiles.Reader bodies;
        private final ByteBuffer out;
        private long toSkip;

        Range(BodyFiles.Reader bodies, long toSkip, ByteBuffer out) {
            this.bodies = bodies;
            this.toSkip = toSkip;
            this.out = out;
        }

        @Override
        public void plain(Bytes bytes, boolean isStart) {
            int skipped = (int) Math.min(toSkip, bytes.size());
            toSkip -= skipped;
            out.put(bytes.sharedBuffer().slice(skipped, Math.min(bytes.size() - skipped, out.remaining())));
        }

        @Override
        public void frame(BodyFrame frame) throws IOException {
            BodyRef ref = frame.ref();
            if (toSkip >= wholeSize(ref)) {
                toSkip -= wholeSize(ref);
            } else if (out.hasRemaining()) {
                plain((ref.isLost() ? frame : new BodyFrame(ref, frame.sizes(), read(ref))).encode(), false);
            }
        }

        private Bytes read(BodyRef ref) throws IOException {
            try {
                return bodies.read(ref);
            } catch (DamagedLogException damage) {
                // The file of a snapshot that was closed meanwhile may be gone without any damage.
                throw isClosed.get() ? damage : index.files.failed(damage);
            }
        }
    }

    /** Learns from the parts of an image where its bodies are, and pins their files. Built by one thread. */
    static final class Index implements FrameSplitter.Parts {
        private final BodyFiles files;
        private final Map<Integer, Long> bytesByFile = new HashMap<>();

        /** Offsets in the whole state at which a block or frame begins, each with its offset in the image. */
        private final TreeMap<Long, Long> starts = new TreeMap<>(Map.of(0L, 0L));

        private long wholeBytes;
        private long imageBytes;
        private long lastStart;
        private boolean hasReferences;

        Index(BodyFiles files) {
            this.files = files;
        }

        boolean hasReferences() {
            return hasReferences;
        }

        @Override
        public void plain(Bytes bytes, boolean isStart) {
            advance(isStart, bytes.size(), bytes.size());
        }

        @Override
        public void frame(BodyFrame reference) throws DamagedLogException {
            BodyRef ref = reference.ref();
            if (!ref.isLost()) {
                if (!bytesByFile.containsKey(ref.file())) {
                    files.pin(List.of(ref.file()));
                }
                bytesByFile.merge(ref.file(), (long) ref.length(), Long::sum);
                files.require(ref);
            }
            hasReferences = true;
            advance(true, wholeSize(ref), reference.size());
        }

        private void advance(boolean isStart, int whole, int inImage) {
            if (isStart && wholeBytes - lastStart >= PIECE_BYTES) {
                lastStart = wholeBytes;
                starts.put(wholeBytes, imageBytes);
            }
            wholeBytes += whole;
            imageBytes += inImage;
        }

        void abandon() {
            files.abandon(bytesByFile);
        }

        void unpin() {
            files.unpin(bytesByFile.keySet());
        }
    }
}
