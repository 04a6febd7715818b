package io.sinkron.spi;

import io.sinkron.Bytes;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Iterator;
import java.util.NoSuchElementException;

/**
 * The bytes of a snapshot, in a file or in memory. The bytes never change. Machines pass it on and compare its size; only threads that may wait for a
 * disk read it. Thread-safe.
 */
public interface SnapshotContent extends AutoCloseable {
    /** The bytes that {@link #pieces} reads at once. */
    int PIECE_BYTES = 256 << 10;

    /** {@return the number of bytes} */
    long size();

    /**
     * Reads a part of it.
     *
     * @param offset where the part begins, from 0 to {@link #size}
     * @param length its length; the part ends within the content
     * @return the bytes, exactly as many as asked for
     * @throws IOException if it can't be read, is damaged, or was closed
     */
    Bytes read(long offset, int length) throws IOException;

    /**
     * The whole, from the beginning to the end, read as it is asked for.
     *
     * @return its next element throws an {@link UncheckedIOException} where {@link #read} throws
     */
    default Iterator<Bytes> pieces() {
        return new Iterator<>() {
            private long offset;

            @Override
            public boolean hasNext() {
                return offset < size();
            }

            @Override
            public Bytes next() {
                if (!hasNext()) {
                    throw new NoSuchElementException(
                            "next() was called after the end of the snapshot, at byte " + size());
                }
                try {
                    Bytes piece = read(offset, (int) Math.min(PIECE_BYTES, size() - offset));
                    offset += piece.size();
                    return piece;
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            }
        };
    }

    /** Frees the content's memory or file. It must not be read afterwards. A file that has not become the node's snapshot by then is deleted, at the latest by the next start. Idempotent. */
    @Override
    void close();
}
