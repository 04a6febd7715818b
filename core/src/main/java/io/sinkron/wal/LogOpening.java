package io.sinkron.wal;

import io.sinkron.spi.HardState;
import io.sinkron.wal.LogRecovery.RecoveredLog;
import java.io.IOException;
import java.nio.ByteBuffer;

/** All disk changes at the opening of a log, in an order in which a crash in between does no harm. */
final class LogOpening {
    private final Disk disk;
    private final SegmentFiles files;
    private final int bufferBytes;

    LogOpening(Disk disk, SegmentFiles files, int bufferBytes) {
        this.disk = disk;
        this.files = files;
        this.bufferBytes = bufferBytes;
    }

    /**
     * Makes the recovered data durable, cuts off the torn tail, and starts an incarnation, which is durable on return.
     *
     * @param hardState the hard state from now on; written only if it differs from the recovered one
     */
    SegmentWriter open(RecoveredLog log, long incarnation, HardState hardState) throws IOException {
        LogState state = log.state();
        RecoveredLog.End end = log.end();
        // A process may have died between a rename and its force. The names must be durable before anything depends on
        // them, such as the deletion of an older file.
        disk.forceDirectory();
        for (String name : log.leftovers()) {
            disk.delete(name);
        }
        repairTail(log);
        SegmentWriter writer = new SegmentWriter(files, state, bufferBytes);
        boolean changesHardState = !state.hardState().equals(hardState);
        state.started(incarnation);
        state.voted(hardState);
        if (end.offset() > 0) {
            if (end.spare()) {
                files.foundReady(end.segment() + 1);
            }
            writer.resume(end.segment(), end.offset(), end.chain(), log.provenTo());
            writer.startBatch(SegmentWriter.BESIDE_ENTRIES_BYTES + FileLogStore.MAX_OWNER_BYTES);
            writer.incarnation(incarnation);
            if (changesHardState) {
                writer.hardState(hardState);
            }
        } else {
            if (end.exists()) {
                files.foundReady(end.segment());
            }
            writer.start(end.segment(), end.chain());
        }
        if (log.isResetDue()) {
            writer.reset(log.snapshot().orElseThrow());
        }
        writer.commit();
        writer.force();
        return writer;
    }

    private void repairTail(RecoveredLog log) throws IOException {
        RecoveredLog.End end = log.end();
        long proven = log.provenTo();
        int provenSegment = (int) (proven >>> 32);
        for (int segment = Math.max(1, provenSegment); segment <= end.segment(); segment++) {
            boolean isLast = segment == end.segment();
            if (isLast && !end.exists()) {
                return;
            }
            try (Disk.File file = files.open(segment)) {
                int from = segment == provenSegment ? (int) proven : 0;
                TailRepair.rewrite(file, from, isLast ? end.offset() : (int) file.size());
                // planted: own-30
                if (isLast && end.isTorn()) {
                    TailRepair.zero(file, end.offset(), end.contentEnd());
                }
                file.force();
            }
        }
    }

    /** Writes to existing segments when the log is opened, before any new record. */
    static final class TailRepair {
        private static final int PIECE_BYTES = 1 << 20;

        private TailRepair() {}

        /**
         * Overwrites the torn tail with zeros. So none of its records can ever seem to continue what is written there
         * next, and a later torn write again leaves zeros.
         */
        static void zero(Disk.File file, int from, int to) throws IOException {
            ByteBuffer zeros = ByteBuffer.allocate(Math.min(PIECE_BYTES, to - from));
            for (int offset = from; offset < to; offset += zeros.limit()) {
                zeros.clear().limit(Math.min(zeros.capacity(), to - offset));
                file.write(offset, zeros);
            }
        }

        /**
         * Writes the recovered data again. After a failed fsync the kernel may treat pages as clean that never reached
         * the disk. A process that restarts on the same kernel reads them, and its own fsync would skip them. Once
         * rewritten, they are dirty again.
         */
        static void rewrite(Disk.File file, int from, int to) throws IOException {
            ByteBuffer piece = ByteBuffer.allocate(Math.min(PIECE_BYTES, Math.max(0, to - from)));
            for (int offset = from; offset < to; offset += piece.limit()) {
                piece.clear().limit(Math.min(piece.capacity(), to - offset));
                if (file.read(offset, piece) < piece.limit()) {
                    throw new IOException("a log segment ended unexpectedly at offset " + (offset + piece.position())
                            + " while the log was being opened; check the disk, and that no other program"
                            + " changes the data directory");
                }
                file.write(offset, piece.flip());
            }
        }
    }
}
