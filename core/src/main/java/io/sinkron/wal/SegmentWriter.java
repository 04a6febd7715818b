package io.sinkron.wal;

import io.sinkron.NodeId;
import io.sinkron.spi.HardState;
import io.sinkron.spi.LogEntry;
import io.sinkron.spi.LogStore.NoRoomException;
import io.sinkron.spi.StoredSnapshot;
import io.sinkron.wal.RecordFormat.RecordType;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.zip.CRC32C;

/**
 * Writes the log. {@link #startBatch} begins a batch, then come its records, and {@link #commit} writes them in one
 * call; {@link #force} makes committed batches durable. A batch lies in one segment, so a recovery never cuts into a
 * sealed one. If a batch doesn't fit, the log first rolls to the next segment; a batch longer than a segment gets a
 * segment of its own size:
 *
 * <ol>
 * <li>the next file exists, full of zeros, and its name is durable;
 * <li>a seal ends the old segment, which is then forced: from here on the next segment belongs to the log;
 * <li>the next segment starts with its head: the next index, the incarnation and the hard state, so that older segments
 *   can be deleted. So a valid head proves that all segments before it were durable to their seals.
 * </ol>
 *
 * Not thread-safe.
 */
final class SegmentWriter {
    /** The size of a seal, and of a synced mark. */
    private static final int MARK_BYTES = RecordFormat.sizeOf(0);

    private static final int HARD_STATE_BYTES = RecordFormat.sizeOf(Long.BYTES + NodeId.MAX_LENGTH);

    /** The most bytes of a batch besides entries: at a start of the store incarnation, hard state and reset. */
    static final int BESIDE_ENTRIES_BYTES = 2 * RecordFormat.sizeOf(0) + HARD_STATE_BYTES;

    /** The longest batch: with head, synced mark and seal it fills the largest segment. */
    static final int MAX_BATCH_BYTES = RecordFormat.MAX_SEGMENT_BYTES - FileLogOptions.SEGMENT_OVERHEAD_BYTES;

    /**
     * The end of a segment that is reserved for starts of the store while the disk has no room for the next segment. A
     * start takes about 200 bytes, so a node can start on a full disk several hundred times.
     */
    private static final int START_ROOM_BYTES = 64 << 10;

    /** Short segments reserve a smaller part. */
    private static final int START_ROOM_PART = 8;

    private final SegmentFiles files;
    private final LogState state;
    private final RecordBuffer buffer;
    private Disk.File file;
    private int fileBytes;
    private int segment;
    private boolean dirty;
    /** Everything before this place is durable. */
    private long syncedTo;
    /** The place up to which the log itself states that it is durable, in its last synced mark or segment head. */
    private long markedTo;

    SegmentWriter(SegmentFiles files, LogState state, int bufferBytes) {
        this.files = files;
        this.state = state;
        this.buffer = new RecordBuffer(bufferBytes);
    }

    /** Continues behind a durable record, in an existing segment. */
    void resume(int existingSegment, int offset, int previousCrc, long provenTo) throws IOException {
        open(existingSegment, files.open(existingSegment), offset, previousCrc);
        syncedTo = RecordFormat.place(existingSegment, offset);
        markedTo = provenTo;
    }

    /** Starts a segment; everything before it is durable. */
    void start(int newSegment, int previousCrc) throws IOException {
        open(newSegment, files.take(newSegment), 0, previousCrc);
        syncedTo = RecordFormat.place(newSegment, 0);
        markedTo = syncedTo;
        state.opened(newSegment);
        begin(RecordType.SEGMENT, 0, state.terms().next(), 0, RecordFormat.SEGMENT_PAYLOAD_BYTES)
                .putLong(RecordFormat.SEGMENT_MAGIC)
                .putInt(RecordFormat.FORMAT_VERSION)
                .putInt(fileBytes);
        buffer.end();
        incarnation(state.incarnation());
        // planted: own-27
        hardState(state.hardState());
        buffer.commit();
    }

    private void open(int number, Disk.File opened, int offset, int previousCrc) throws IOException {
        segment = number;
        file = opened;
        fileBytes = (int) file.size();
        buffer.moveTo(number, offset, previousCrc);
    }

    /**
     * Rolls to the next segment if the present one has no room for a batch.
     *
     * @throws NoRoomException if the disk has no room for the next segment; nothing was written
     */
    void makeRoom(long bytes) throws IOException {
        // planted: own-31.2
        if (buffer.offset() + MARK_BYTES + bytes + MARK_BYTES > fileBytes) {
            roll(bytes);
        }
    }

    /**
     * Begins a batch: makes room for its records, and tells a later recovery how much was durable before it.
     *
     * @param bytes the most bytes that the records take
     */
    void startBatch(long bytes) throws IOException {
        makeRoom(bytes);
        if (syncedTo > markedTo) {
            markedTo = syncedTo;
            begin(RecordType.SYNCED, 0, markedTo, 0, 0);
            buffer.end();
            buffer.commit();
        }
    }

    /**
     * As {@link #startBatch}, for Raft's records: keeps room for the next start, or prepares the next segment.
     *
     * @throws NoRoomException if the disk has no room for the next segment; nothing was written
     */
    void startAppend(long bytes) throws IOException {
        long left = fileBytes - (buffer.offset() + MARK_BYTES + bytes + MARK_BYTES);
        // planted: disk-02
        if (left >= 0 && left < Math.min(START_ROOM_BYTES, fileBytes / START_ROOM_PART)) {
            files.prepareFully(segment + 1, 0);
        }
        startBatch(bytes);
    }

    /** Ends the batch by marking its last record, and writes it, in one call if it fits into the buffer. */
    void commit() throws IOException {
        buffer.commit();
        flush();
    }

    void incarnation(long incarnation) throws IOException {
        byte[] owner = state.owner().getBytes(StandardCharsets.UTF_8);
        begin(RecordType.INCARNATION, 0, incarnation, 0, owner.length).put(owner);
        buffer.end();
    }

    void hardState(HardState hardState) throws IOException {
        byte[] candidate = hardState
                .votedFor()
                .map(node -> node.value().getBytes(StandardCharsets.UTF_8))
                .orElse(new byte[0]);
        begin(RecordType.HARD_STATE, 0, hardState.identity(), hardState.term(), Long.BYTES + candidate.length)
                .putLong(hardState.cluster())
                .put(candidate);
        buffer.end();
    }

    void truncate(long from) throws IOException {
        begin(RecordType.TRUNCATE, 0, from, 0, 0);
        buffer.end();
    }

    /** Empties the log, which continues behind the snapshot. */
    void reset(StoredSnapshot snapshot) throws IOException {
        begin(RecordType.RESET, 0, snapshot.index(), snapshot.term(), 0);
        buffer.end();
        state.reset(snapshot.index());
    }

    /** Returns the record's place in the log. */
    long entry(LogEntry entry) throws IOException {
        int bytes = RecordFormat.STAMP_BYTES + entry.payload().size();
        ByteBuffer record = begin(RecordType.ENTRY, entry.kind().code(), entry.index(), entry.term(), bytes);
        entry.payload().copyTo(record.putLong(entry.stampMillis()));
        buffer.end();
        return RecordFormat.place(segment, buffer.offset() - RecordFormat.sizeOf(bytes));
    }

    private ByteBuffer begin(RecordType type, int kind, long index, long term, int payloadBytes) throws IOException {
        int size = RecordFormat.sizeOf(payloadBytes);
        if (buffer.offset() + size + MARK_BYTES > fileBytes) {
            // planted: own-31.1
            throw new IllegalStateException("a record of " + size + " bytes at " + buffer.offset() + " of " + fileBytes
                    + ": no room was made for it");
        }
        if (!buffer.hasRoom(size)) {
            flush();
            buffer.growFor(size);
        }
        return buffer.begin(type, kind, index, term, payloadBytes);
    }

    /** Call it only between two batches. */
    private void roll(long batchBytes) throws IOException {
        int next = segment + 1;
        // planted: disk-01
        files.prepareFully(next, FileLogOptions.SEGMENT_OVERHEAD_BYTES + batchBytes);
        if (!buffer.hasRoom(MARK_BYTES)) {
            flush();
        }
        buffer.begin(RecordType.SEAL, 0, 0, 0, 0);
        buffer.end();
        commit();
        force();
        file.close();
        start(next, buffer.chain());
    }

    private void flush() throws IOException {
        if (!buffer.isEmpty()) {
            dirty = true;
            file.write(buffer.drainOffset(), buffer.drain());
            buffer.drained();
        }
    }

    /** Makes committed batches durable: one fsync, or none if there is nothing new. The buffer is empty. */
    void force() throws IOException {
        if (dirty) {
            // planted: raft-09
            file.force();
            dirty = false;
            long end = RecordFormat.place(segment, buffer.offset());
            files.synced(end - syncedTo);
            syncedTo = end;
        }
    }

    /** Prepares a bounded part of the next segment. Called when there is time: after a sync. */
    void prepareNext() throws IOException {
        files.zeroAhead(file, buffer.offset());
        files.prepare(segment + 1, buffer.offset());
    }

    void close() throws IOException {
        if (file != null) {
            file.close();
        }
    }

    /**
     * Assembles records in memory for one write: {@link #begin}, the payload into the returned buffer, {@link #end};
     * {@link #commit} after the last one of a batch. A record's checksums are computed only when it is known whether it
     * is the last one. Keeps the chain and the place of the next record. Allocates nothing per record. Not thread-safe.
     */
    static final class RecordBuffer {
        private final CRC32C crc = new CRC32C();
        private ByteBuffer buffer;
        private int segment;
        private int fileOffset;
        private int chain;
        private int start;
        private int drainedBytes;
        private boolean isUnsigned;

        RecordBuffer(int capacity) {
            buffer = ByteBuffer.allocate(capacity);
        }

        /** Continues at a place of the log, behind the record with that checksum. The buffer must be empty. */
        void moveTo(int newSegment, int newFileOffset, int previousCrc) {
            segment = newSegment;
            fileOffset = newFileOffset;
            chain = previousCrc;
        }

        /** Returns the segment's offset for the next record. */
        int offset() {
            return fileOffset + buffer.position();
        }

        /** Returns the checksum of the last record, whose batch is committed. */
        int chain() {
            return chain;
        }

        boolean isEmpty() {
            return buffer.position() == 0;
        }

        /** Whether a record of this size fits behind the waiting ones. */
        boolean hasRoom(int recordBytes) {
            return buffer.remaining() >= recordBytes;
        }

        /** Makes an empty buffer large enough for one record of this size. */
        void growFor(int recordBytes) {
            if (buffer.capacity() < recordBytes) {
                buffer = ByteBuffer.allocate(recordBytes);
            }
        }

        /**
         * Starts a record. The caller puts exactly {@code payloadBytes} bytes into the returned buffer, then calls
         * {@link #end}.
         */
        ByteBuffer begin(RecordType type, int kind, long index, long term, int payloadBytes) {
            sign(0);
            start = buffer.position();
            buffer.putInt(0)
                    .putInt(payloadBytes)
                    .put((byte) type.code())
                    .put((byte) kind)
                    .putShort((short) 0)
                    .putInt(RecordFormat.GROUP)
                    .putLong(index)
                    .putLong(term)
                    .putInt(segment)
                    .putInt(fileOffset + start);
            return buffer;
        }

        /** Pads the present record, and counts its zero sectors. */
        void end() {
            int payloadEnd = buffer.position();
            int size = RecordFormat.sizeOf(payloadEnd - start - RecordFormat.HEADER_BYTES);
            // The trailer's eight bytes follow the padding, so there is room for a whole word of zeros.
            buffer.putLong(payloadEnd, 0).position(start + size);
            if (size > RecordFormat.SECTOR_BYTES) {
                int zeros = RecordFormat.zeroSectorsInside(
                        buffer, start, size - RecordFormat.TRAILER_BYTES, fileOffset + start);
                buffer.putShort(start + RecordFormat.ZERO_SECTORS_AT, (short) zeros);
            }
            isUnsigned = true;
        }

        /** Marks the last record as the end of its batch; no effect if there is none since the last commit. */
        void commit() {
            sign(RecordFormat.COMMIT_FLAG);
        }

        private void sign(int flag) {
            if (!isUnsigned) {
                return;
            }
            isUnsigned = false;
            byte[] bytes = buffer.array();
            bytes[start + RecordFormat.TYPE_AT] |= (byte) flag;
            crc.reset();
            crc.update(bytes, start + Integer.BYTES, RecordFormat.HEADER_BYTES - Integer.BYTES);
            buffer.putInt(start, (int) crc.getValue());
            int trailer = buffer.position() - RecordFormat.TRAILER_BYTES;
            buffer.putInt(trailer, chain);
            crc.reset();
            crc.update(bytes, start, trailer + Integer.BYTES - start);
            chain = (int) crc.getValue();
            buffer.putInt(trailer + Integer.BYTES, chain);
        }

        /**
         * Returns the waiting records, to be written at {@link #drainOffset}; call {@link #drained} afterwards. If the
         * last one isn't committed, more of its batch follows.
         *
         * <p>If the records begin a new block, zeros follow them up to its end, as they do in the file. Before a write of
         * part of a block, the operating system would read the block from the disk, unless it is still in the page cache.
         */
        ByteBuffer drain() {
            sign(0);
            drainedBytes = buffer.position();
            int padded = drainedBytes + Math.floorMod(-offset(), FileLogOptions.BLOCK_BYTES);
            if (padded >= FileLogOptions.BLOCK_BYTES && padded <= buffer.capacity()) {
                Arrays.fill(buffer.array(), drainedBytes, padded, (byte) 0);
                buffer.position(padded);
            }
            return buffer.flip();
        }

        /** Returns the segment's offset for the waiting records. */
        int drainOffset() {
            return fileOffset;
        }

        /** Notes that the records have been written. */
        void drained() {
            fileOffset += drainedBytes;
            buffer.clear();
        }
    }
}
