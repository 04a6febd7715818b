package io.sinkron.wal;

import io.sinkron.Bytes;
import io.sinkron.spi.SnapshotContent;
import io.sinkron.spi.StoredSnapshot;
import io.sinkron.spi.StoredSnapshot.SnapshotSink;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import org.jspecify.annotations.NullMarked;

/**
 * Writes and reads a backup, which is a snapshot encoded as one stream of bytes. The {@code length} fields and
 * checksums have 4 bytes, the other numbers have 8, and all are big-endian. Neither writing nor reading holds more than
 * one piece of the state in memory.
 *
 * <pre>
 *   backup = "SINKBAK1", index, term, stamp, clock gap, size of the state,
 *            length, cluster's name, length, membership, CRC-32C of all before,
 *            state, CRC-32C of all before
 * </pre>
 */
@NullMarked
public final class BackupFormat {
    private static final long MAGIC =
            ByteBuffer.wrap("SINKBAK1".getBytes(StandardCharsets.US_ASCII)).getLong();
    private static final int MAX_FIELD_BYTES = 1 << 20;

    private static final int READ_BYTES = 1 << 20;

    private BackupFormat() {}

    /**
     * The header of a backup, which consists of all the fields before the state. {@link StoredSnapshot} describes most
     * of them, and {@link ClockGapFile} explains the clock gap.
     */
    record Head(
            long index,
            long term,
            long stampMillis,
            long clockGapMillis,
            long stateBytes,
            String cluster,
            Bytes config) {}

    /**
     * Returns a stream with the backup of a snapshot. The snapshot is read piece by piece as the stream is consumed.
     *
     * @param closed runs once, when the stream is closed
     */
    public static InputStream stream(StoredSnapshot snapshot, String cluster, long clockGapMillis, Runnable closed) {
        byte[] name = cluster.getBytes(StandardCharsets.UTF_8);
        Bytes config = snapshot.config();
        ByteBuffer head = ByteBuffer.allocate(6 * Long.BYTES + 3 * Integer.BYTES + name.length + config.size());
        head.putLong(MAGIC).putLong(snapshot.index()).putLong(snapshot.term()).putLong(snapshot.stampMillis());
        head.putLong(clockGapMillis).putLong(snapshot.state().size());
        head.putInt(name.length).put(name).putInt(config.size()).put(config.array());
        CRC32C sum = new CRC32C();
        sum.update(head.array(), 0, head.position());
        return new Source(head.putInt((int) sum.getValue()).flip(), snapshot.state(), closed);
    }

    /** Wraps a stream so that it computes the running checksum that {@link #readHead} and {@link #readState} verify. */
    static CheckedInputStream checked(InputStream backup) {
        return new CheckedInputStream(backup, new CRC32C());
    }

    static Head readHead(CheckedInputStream backup) throws IOException {
        DataInputStream in = new DataInputStream(backup);
        try {
            if (in.readLong() != MAGIC) {
                throw new IOException("this is not a Sinkron backup, or it is from a newer release");
            }
            Head head = new Head(
                    in.readLong(),
                    in.readLong(),
                    in.readLong(),
                    in.readLong(),
                    in.readLong(),
                    field(in).asUtf8(),
                    field(in));
            requireChecksum(backup);
            return head;
        } catch (EOFException e) {
            throw new IOException("the backup is incomplete: it ends within its header", e);
        }
    }

    private static Bytes field(DataInputStream in) throws IOException {
        int length = in.readInt();
        if (length < 0 || length > MAX_FIELD_BYTES) {
            throw new IOException("the backup is damaged: a field of its header has " + length + " bytes");
        }
        return next(in, length);
    }

    private static Bytes next(DataInputStream in, int length) throws IOException {
        byte[] bytes = new byte[length];
        in.readFully(bytes);
        return Bytes.wrap(bytes);
    }

    /** Copies the state that follows the header into a sink, verifies the checksum, and returns the new snapshot. */
    static StoredSnapshot readState(CheckedInputStream backup, Head head, SnapshotSink sink) throws IOException {
        DataInputStream in = new DataInputStream(backup);
        try {
            for (long left = head.stateBytes(); left > 0; left -= SnapshotContent.PIECE_BYTES) {
                sink.append(next(in, (int) Math.min(left, SnapshotContent.PIECE_BYTES)));
            }
            requireChecksum(backup);
        } catch (EOFException e) {
            throw new IOException(
                    "the backup is incomplete: it ends within its state of " + head.stateBytes() + " bytes", e);
        }
        return sink.finish(head.index(), head.term(), head.stampMillis(), head.config());
    }

    private static void requireChecksum(CheckedInputStream backup) throws IOException {
        int expected = (int) backup.getChecksum().getValue();
        if (new DataInputStream(backup).readInt() != expected) {
            throw new IOException("the backup is damaged: its checksum is wrong");
        }
    }

    /** The stream that produces a backup's bytes. Only one thread may read it, but any thread may close it. */
    private static final class Source extends InputStream {
        private final SnapshotContent state;
        private final Runnable closed;
        private final AtomicBoolean isClosed = new AtomicBoolean();
        private final CRC32C sum = new CRC32C();
        private ByteBuffer piece;
        private long offset;
        private boolean isLastPiece;

        Source(ByteBuffer head, SnapshotContent state, Runnable closed) {
            this.piece = head;
            this.state = state;
            this.closed = closed;
            sum.update(head.duplicate());
        }

        @Override
        public int read() throws IOException {
            return hasMore() ? Byte.toUnsignedInt(piece.get()) : -1;
        }

        @Override
        public int read(byte[] into, int from, int length) throws IOException {
            Objects.checkFromIndexSize(from, length, into.length);
            if (length > 0 && !hasMore()) {
                return -1;
            }
            int count = Math.min(length, piece.remaining());
            piece.get(into, from, count);
            return count;
        }

        private boolean hasMore() throws IOException {
            if (isClosed.get()) {
                throw new IOException("cannot read the backup, because its stream was closed");
            }
            if (piece.hasRemaining() || isLastPiece) {
                return piece.hasRemaining();
            }
            if (offset < state.size()) {
                piece = ByteBuffer.wrap(nextPiece().array());
                offset += piece.remaining();
                sum.update(piece.duplicate());
            } else {
                piece = ByteBuffer.allocate(Integer.BYTES)
                        .putInt((int) sum.getValue())
                        .flip();
                isLastPiece = true;
            }
            return true;
        }

        /**
         * Reads the next piece of the state on a separate thread. An interrupt of the caller during the read would
         * otherwise close the snapshot's file channel, which the node still uses.
         */
        private Bytes nextPiece() throws IOException {
            // Check for an interrupt here, because FutureTask.get checks only if it has to wait.
            if (Thread.currentThread().isInterrupted()) {
                throw interrupted();
            }
            FutureTask<Bytes> read =
                    new FutureTask<>(() -> state.read(offset, (int) Math.min(READ_BYTES, state.size() - offset)));
            Thread reader = new Thread(read, "sinkron-backup-reader");
            reader.setDaemon(true);
            reader.start();
            try {
                return read.get();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw interrupted();
            } catch (ExecutionException e) {
                throw new IOException(
                        "the backup failed, because the member cannot read its snapshot: " + e.getCause(), e);
            }
        }

        private static InterruptedIOException interrupted() {
            return new InterruptedIOException("interrupted while reading the backup");
        }

        @Override
        public void close() {
            if (isClosed.compareAndSet(false, true)) {
                closed.run();
            }
        }
    }
}
