package io.sinkron.spi;

import io.sinkron.Bytes;
import io.sinkron.spi.StoredSnapshot.SnapshotSink;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/** The state of a snapshot in memory, in the pieces in which it came: for stores that keep nothing on a disk, and for tests. Equal if the bytes are. Immutable. */
public final class MemorySnapshot implements SnapshotContent {
    private final List<Bytes> pieces;
    private final long size;

    private MemorySnapshot(List<Bytes> pieces) {
        this.pieces = List.copyOf(pieces);
        this.size = pieces.stream().mapToLong(Bytes::size).sum();
    }

    /**
     * Returns the content that consists of these pieces.
     *
     * @param pieces in their order; any number, of any size
     * @return the content
     */
    public static MemorySnapshot of(Bytes... pieces) {
        return new MemorySnapshot(List.of(pieces));
    }

    /** {@return a sink whose snapshot stays in memory} */
    public static SnapshotSink sink() {
        return new Sink();
    }

    @Override
    public long size() {
        return size;
    }

    @Override
    public Bytes read(long offset, int length) {
        Objects.checkFromIndexSize(offset, (long) length, size);
        byte[] read = new byte[length];
        int done = 0;
        long begin = 0;
        for (Bytes piece : pieces) {
            long from = Math.max(offset, begin);
            long to = Math.min(offset + length, begin + piece.size());
            if (from < to) {
                System.arraycopy(piece.array(), (int) (from - begin), read, done, (int) (to - from));
                done += (int) (to - from);
            }
            begin += piece.size();
        }
        return Bytes.wrap(read);
    }

    /** Does nothing: memory is freed once nothing refers to it. */
    @Override
    public void close() {}

    @Override
    public boolean equals(Object other) {
        if (!(other instanceof MemorySnapshot that) || size != that.size) {
            return false;
        }
        for (long offset = 0; offset < size; offset += PIECE_BYTES) {
            int length = (int) Math.min(PIECE_BYTES, size - offset);
            if (!read(offset, length).equals(that.read(offset, length))) {
                return false;
            }
        }
        return true;
    }

    @Override
    public int hashCode() {
        return Long.hashCode(size);
    }

    @Override
    public String toString() {
        return "MemorySnapshot[" + size + " bytes]";
    }

    private static final class Sink implements SnapshotSink {
        private final List<Bytes> appended = new ArrayList<>();

        @Override
        public void append(Bytes piece) {
            appended.add(piece);
        }

        @Override
        public StoredSnapshot finish(long index, long term, long stampMillis, Bytes config) {
            return new StoredSnapshot(index, term, stampMillis, config, new MemorySnapshot(appended));
        }

        @Override
        public void discard() {
            appended.clear();
        }
    }
}
