package io.sinkron.wal;

import io.sinkron.Bytes;
import io.sinkron.spi.LogEntry;
import io.sinkron.wal.RecordFormat.RecordType;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * The bytes of a record, big-endian, at offsets that are multiples of 8:
 *
 * <pre>
 *   0  int   CRC32C of the 36 header bytes that follow: a length is trusted only behind it
 *   4  int   payload length
 *   8  byte  type, and the commit flag: the last record of a batch, without which none of the batch counts
 *   9  byte  entry kind   10  short  sectors inside the record that are zeros as written
 *  12  int   group id, 0
 *  16  long  index        24  long  term
 *  32  int   segment      36  int   offset in it: the record's own place, so that a misdirected write is seen
 *  40  payload, padded with zeros to a multiple of 8
 *   +  int   chain: the CRC of the record before, so that a lost or stale write in between is seen
 *   +  int   CRC32C of everything above, header included
 * </pre>
 *
 * <p>Why the order: a disk writes whole sectors, so a torn record has at least one sector's share that still reads as
 * zeros, which preallocation put there. First and last word hold checksums, so a written share at either end is never
 * zeros; shares inside a long payload may be, and are counted in the header. Hence the rule of {@link RecordReader}:
 * more zero shares than that is a tear, and a wrong checksum without them is damage.
 */
public final class RecordFormat {
    static final int HEADER_BYTES = 40;
    static final int TRAILER_BYTES = 8;
    static final int ALIGNMENT = 8;

    /** The unit in which a disk tears a write; real disks use this or a multiple. */
    static final int SECTOR_BYTES = 512;

    /** The one Raft group of a node. More may share a log later. */
    static final int GROUP = 0;

    static final int LENGTH_AT = 4;
    static final int TYPE_AT = 8;

    /** In the type's byte: marks the last record of a batch. The header's checksum covers it, as it covers the type. */
    static final int COMMIT_FLAG = 0x80;

    static final int KIND_AT = 9;
    static final int ZERO_SECTORS_AT = 10;
    static final int GROUP_AT = 12;
    static final int INDEX_AT = 16;
    static final int TERM_AT = 24;
    static final int PLACE_AT = 32;

    /** The payload of a {@link RecordType#SEGMENT} record: magic, version, segment size. */
    static final int SEGMENT_PAYLOAD_BYTES = 16;

    static final long SEGMENT_MAGIC = 0x53_49_4e_4b_57_41_4c_31L; // "SINKWAL1"
    static final int FORMAT_VERSION = 3;

    /** The length of the stamp at the beginning of an entry's payload. */
    public static final int STAMP_BYTES = 8;

    /** The longest payload of a record under any options; it bounds what recovery allocates. */
    public static final int MAX_PAYLOAD_BYTES = (16 << 20) + STAMP_BYTES;

    /** The largest segment: offsets are ints. */
    public static final int MAX_SEGMENT_BYTES = 1 << 30;

    private RecordFormat() {}

    /** Returns the size of a record with a payload of this length. */
    static int sizeOf(int payloadBytes) {
        return HEADER_BYTES + (payloadBytes + ALIGNMENT - 1 & -ALIGNMENT) + TRAILER_BYTES;
    }

    /** Returns a place in the log as one number; the numbers have the order of the log. */
    static long place(int segment, int offset) {
        return (long) segment << 32 | offset;
    }

    /** Returns how many whole sectors strictly inside the record at a file offset are zeros. */
    static int zeroSectorsInside(ByteBuffer bytes, int at, int size, int fileOffset) {
        int zeros = 0;
        int sector = (fileOffset / SECTOR_BYTES + 1) * SECTOR_BYTES;
        for (; sector + SECTOR_BYTES < fileOffset + size; sector += SECTOR_BYTES) {
            if (isZero(bytes, at + sector - fileOffset, SECTOR_BYTES)) {
                zeros++;
            }
        }
        return zeros;
    }

    /** Returns how many of the sectors that a byte range touches have only zeros in the range. */
    static int zeroShares(ByteBuffer bytes, int at, int size, int fileOffset) {
        int zeros = 0;
        for (int done = 0; done < size; ) {
            int share = Math.min(size - done, SECTOR_BYTES - (fileOffset + done) % SECTOR_BYTES);
            if (isZero(bytes, at + done, share)) {
                zeros++;
            }
            done += share;
        }
        return zeros;
    }

    /** Whether a run of bytes is all zeros. */
    static boolean isZero(ByteBuffer bytes, int at, int size) {
        int end = at + size;
        int i = at;
        for (; i + 8 <= end; i += 8) {
            if (bytes.getLong(i) != 0) {
                return false;
            }
        }
        for (; i < end; i++) {
            if (bytes.get(i) != 0) {
                return false;
            }
        }
        return true;
    }

    /** The type of a record. The codes are part of the disk format; 0 is what unwritten bytes contain. */
    enum RecordType {
        /**
         * First record of a segment: payload magic, format version, segment size; index is the next entry's. Proves all
         * segments before.
         */
        SEGMENT(1),
        /** A start of the store; index is the incarnation. */
        INCARNATION(2),
        /** Term; index is the identity; as payload the candidate voted for (UTF-8; empty for none). */
        HARD_STATE(3),
        /** Removes all entries from the index on. */
        TRUNCATE(4),
        /** A log entry; payload: stamp (8 bytes), then the entry's payload. */
        ENTRY(5),
        /** Empties the log, which continues behind the snapshot at index and term. */
        RESET(6),
        /** Everything before the position in index was durable when this was written. */
        SYNCED(7),
        /** Last record of a segment: the log continues in the next one, whose name is durable. */
        SEAL(8);

        private static final RecordType[] BY_CODE = byCode();

        private final int code;

        RecordType(int code) {
            this.code = code;
        }

        /** The stable code. */
        int code() {
            return code;
        }

        /** Returns the type of a code, or null for an unknown code. */
        static RecordType ofCode(int code) {
            return code < BY_CODE.length && code >= 0 ? BY_CODE[code] : null;
        }

        /**
         * Whether a record of this type may come next in its batch. These are the writer's rules: the head of a
         * segment, the start of a store, and Raft's records each have a fixed order; marks and seals stand alone. So a
         * batch without its end is detected when another batch begins behind it.
         *
         * @param before the previous record in the same batch, null for the first one
         */
        boolean mayFollow(RecordType before) {
            if (before == null) {
                return true;
            }
            return switch (this) {
                case SEGMENT, SYNCED, SEAL -> false;
                case INCARNATION -> before == SEGMENT;
                case HARD_STATE -> before == INCARNATION;
                case TRUNCATE -> before == HARD_STATE;
                case ENTRY -> before == HARD_STATE || before == TRUNCATE || before == ENTRY;
                case RESET -> before == INCARNATION || before == HARD_STATE;
            };
        }

        private static RecordType[] byCode() {
            RecordType[] types = new RecordType[values().length + 1];
            for (RecordType type : values()) {
                types[type.code] = type;
            }
            return types;
        }
    }

    /**
     * Reads the content of one place in a segment, and tells a torn write from damage by its shape ({@link
     * RecordFormat}). Not thread-safe.
     */
    static final class RecordReader {
        private final CRC32C crc = new CRC32C();

        /** Returns the content at an offset, which is a multiple of {@link RecordFormat#ALIGNMENT}. */
        Slot read(SegmentView view, int offset) throws IOException {
            if (offset + RecordFormat.sizeOf(0) > view.size()) {
                return new Slot.Broken("the segment ends without a seal: " + view.size() + " bytes");
            }
            ByteBuffer window = view.window(offset, RecordFormat.HEADER_BYTES);
            int at = view.indexOf(offset);
            if (RecordFormat.isZero(window, at, RecordFormat.HEADER_BYTES)) {
                return new Slot.Unwritten();
            }
            if (!isHeaderValid(window, at)) {
                boolean torn = RecordFormat.zeroShares(window, at, RecordFormat.HEADER_BYTES, offset) > 0;
                return torn ? new Slot.Torn() : new Slot.Broken("wrong checksum of a record header");
            }
            int length = window.getInt(at + RecordFormat.LENGTH_AT);
            String wrong = wrongField(window, at, view, offset, length);
            return wrong != null ? new Slot.Broken(wrong) : readWhole(view, offset, length);
        }

        private Slot readWhole(SegmentView view, int offset, int length) throws IOException {
            int size = RecordFormat.sizeOf(length);
            ByteBuffer window = view.window(offset, size);
            int at = view.indexOf(offset);
            int recorded = window.getInt(at + size - Integer.BYTES);
            crc.reset();
            crc.update(window.array(), at, size - Integer.BYTES);
            // planted: raft-10a
            if (recorded != (int) crc.getValue()) {
                int zerosWritten = Short.toUnsignedInt(window.getShort(at + RecordFormat.ZERO_SECTORS_AT));
                boolean torn = RecordFormat.zeroShares(window, at, size, offset) > zerosWritten;
                return torn ? new Slot.Torn() : new Slot.Broken("wrong checksum of a record of " + size + " bytes");
            }
            return new Slot.Valid(
                    type(window, at),
                    (window.get(at + RecordFormat.TYPE_AT) & RecordFormat.COMMIT_FLAG) != 0,
                    window.get(at + RecordFormat.KIND_AT),
                    window.getLong(at + RecordFormat.INDEX_AT),
                    window.getLong(at + RecordFormat.TERM_AT),
                    window.slice(at + RecordFormat.HEADER_BYTES, length).asReadOnlyBuffer(),
                    window.getInt(at + size - RecordFormat.TRAILER_BYTES),
                    recorded,
                    size);
        }

        /** Returns the first invalid field of a header with a right checksum, or null. */
        private static String wrongField(ByteBuffer window, int at, SegmentView view, int offset, int length) {
            long place = window.getLong(at + RecordFormat.PLACE_AT);
            if (place != RecordFormat.place(view.number(), offset)) {
                return "record of segment " + (place >>> 32) + " offset " + (int) place + " (a misdirected write)";
            }
            if (type(window, at) == null) {
                return "unknown record type " + (window.get(at + RecordFormat.TYPE_AT) & 0xff);
            }
            if (window.getInt(at + RecordFormat.GROUP_AT) != RecordFormat.GROUP) {
                return "unknown group " + window.getInt(at + RecordFormat.GROUP_AT);
            }
            if (length < 0 || length > RecordFormat.MAX_PAYLOAD_BYTES) {
                return "record payload of " + length + " bytes, the limit is " + RecordFormat.MAX_PAYLOAD_BYTES;
            }
            if (offset + RecordFormat.sizeOf(length) > view.size()) {
                return "record of " + length + " bytes reaches beyond the segment's " + view.size();
            }
            return null;
        }

        private static RecordType type(ByteBuffer window, int at) {
            return RecordType.ofCode(window.get(at + RecordFormat.TYPE_AT) & 0xff & ~RecordFormat.COMMIT_FLAG);
        }

        private boolean isHeaderValid(ByteBuffer window, int at) {
            crc.reset();
            crc.update(window.array(), at + Integer.BYTES, RecordFormat.HEADER_BYTES - Integer.BYTES);
            return window.getInt(at) == (int) crc.getValue();
        }

        /** The content of a place in a segment where a record should be. */
        sealed interface Slot {
            /**
             * A record with right checksums, at its own place.
             *
             * @param commits whether it ends its batch
             * @param payload read-only, valid until the next read of the same view
             * @param crc its checksum, which the next record repeats as its chain
             */
            record Valid(
                    RecordType type,
                    boolean commits,
                    int kind,
                    long index,
                    long term,
                    ByteBuffer payload,
                    int chain,
                    int crc,
                    int size)
                    implements Slot {
                /**
                 * Returns the log entry of a {@link RecordType#ENTRY}, with a payload of its own.
                 *
                 * @throws IllegalArgumentException if it is invalid
                 */
                LogEntry entry() {
                    ByteBuffer from = payload.duplicate();
                    long stamp = from.getLong();
                    byte[] bytes = new byte[from.remaining()];
                    from.get(bytes);
                    return new LogEntry(index, term, stamp, LogEntry.Kind.ofCode(kind), Bytes.wrap(bytes));
                }
            }

            /** Zeros in place of the header: nothing was written, or nothing reached the disk. */
            record Unwritten() implements Slot {}

            /** Some of its sectors are still zeros: a crash interrupted the write. */
            record Torn() implements Slot {}

            /** All of its sectors were written, but the record is invalid. */
            record Broken(String reason) implements Slot {}
        }

        /**
         * Reads a segment through a sliding window. Memory is bounded by the window, or by one record if that is
         * longer.
         */
        static final class SegmentView {
            private static final int WINDOW_BYTES = 256 * 1024;

            private final int number;
            private final String name;
            private final Disk.File file;
            private final int size;
            private ByteBuffer window = ByteBuffer.allocate(0);
            private int windowAt;

            SegmentView(int number, String name, Disk.File file) throws IOException {
                this.number = number;
                this.name = name;
                this.file = file;
                this.size = (int) Math.min(file.size(), RecordFormat.MAX_SEGMENT_BYTES);
            }

            int number() {
                return number;
            }

            String name() {
                return name;
            }

            int size() {
                return size;
            }

            /**
             * Returns the window, filled so that it contains this range of the segment.
             *
             * @return the buffer; the range starts in it at {@link #indexOf}
             */
            ByteBuffer window(int offset, int length) throws IOException {
                if (offset < windowAt || offset + length > windowAt + window.limit()) {
                    slide(offset, length);
                }
                return window;
            }

            /** Returns the position of a segment's offset in the window that was last returned. */
            int indexOf(int offset) {
                return offset - windowAt;
            }

            private void slide(int offset, int length) throws IOException {
                int wanted = Math.min(size - offset, Math.max(WINDOW_BYTES, length));
                if (window.capacity() < wanted) {
                    window = ByteBuffer.allocate(wanted);
                }
                window.clear().limit(wanted);
                int read = file.read(offset, window);
                if (read < wanted) {
                    throw new IOException("the log file " + name + " shrank while it was read: it ended at "
                            + (offset + read) + ", its size was " + size
                            + ". Check the disk, and that no other program changes the data directory");
                }
                window.flip();
                windowAt = offset;
            }
        }
    }
}
