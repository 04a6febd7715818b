package io.sinkron.wal;

/**
 * The sizes of a {@link FileLogStore}. Immutable. They may change between starts; existing segments keep their size.
 *
 * @param segmentBytes the size of a segment file, preallocated; 4 KiB to 1 GiB in steps of 4 KiB, default 64 MiB.
 *     Larger segments mean fewer files and rolls (each roll costs one more fsync); smaller ones free disk space sooner
 *     after a snapshot. A longer batch gets a segment of its own size
 * @param writeBufferBytes the buffer in which a batch is assembled before one write; 4 KiB to 64 MiB, default 1 MiB. A
 *     longer batch takes several writes; for a longer record the buffer grows
 */
public record FileLogOptions(int segmentBytes, int writeBufferBytes) {
    /**
     * The longest payload of one log entry, 16 MiB. A longer one on disk is damage, which bounds what recovery
     * allocates.
     */
    public static final int MAX_ENTRY_BYTES = RecordFormat.MAX_PAYLOAD_BYTES - RecordFormat.STAMP_BYTES;

    /** 64 MiB segments, a buffer of 1 MiB. */
    public static final FileLogOptions DEFAULT = new FileLogOptions(64 << 20, 1 << 20);

    /**
     * The bytes that a segment needs besides its longest record: its head (segment, incarnation and hard state records)
     * and its seal.
     */
    public static final int SEGMENT_OVERHEAD_BYTES = 1024;

    private static final int VOLUME_PART = 32;

    /** Several times the longest request of the HTTP API. */
    private static final int MIN_FITTING_BYTES = 4 << 20;

    /** The size of a segment is a multiple of this. */
    public static final int BLOCK_BYTES = 4096;

    /** Rejects sizes outside their range. */
    public FileLogOptions {
        require("segmentBytes", segmentBytes, BLOCK_BYTES, RecordFormat.MAX_SEGMENT_BYTES);
        require("writeBufferBytes", writeBufferBytes, BLOCK_BYTES, 64 << 20);
        if (segmentBytes % BLOCK_BYTES != 0) {
            throw new IllegalArgumentException("segmentBytes " + segmentBytes + " is not a multiple of " + BLOCK_BYTES
                    + "; correct the option logSegmentBytes");
        }
    }

    /**
     * Returns options whose segments leave room for snapshots on a small volume: a thirty-second part of it, 4 to 64
     * MiB.
     *
     * @param spaceBytes how much the files of the store may take together
     */
    public static FileLogOptions fitting(long spaceBytes) {
        long part = Math.max(MIN_FITTING_BYTES, Math.min(DEFAULT.segmentBytes, spaceBytes / VOLUME_PART));
        return ofSegmentBytes((int) (part / BLOCK_BYTES * BLOCK_BYTES));
    }

    /** Returns options with small segments and a suitable buffer, for tests, simulations and small logs. */
    public static FileLogOptions ofSegmentBytes(int segmentBytes) {
        return new FileLogOptions(segmentBytes, Math.min(1 << 20, segmentBytes));
    }

    /**
     * Returns the longest command, in bytes, that a node with this log creates; it fits into a segment of the usual
     * size. The log accepts entries of up to {@link #MAX_ENTRY_BYTES}, because they may come from a node with larger
     * segments.
     */
    public int longestCommandBytes() {
        return Math.min(MAX_ENTRY_BYTES, segmentBytes - SEGMENT_OVERHEAD_BYTES);
    }

    private static void require(String name, int value, int min, int max) {
        if (value < min || value > max) {
            throw new IllegalArgumentException(
                    name + " is " + value + ", but must be between " + min + " and " + max + " bytes");
        }
    }
}
