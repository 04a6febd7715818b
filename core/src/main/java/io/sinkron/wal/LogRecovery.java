package io.sinkron.wal;

import io.sinkron.spi.EntryHeaders;
import io.sinkron.spi.LogEntry;
import io.sinkron.spi.LogStore;
import io.sinkron.spi.StoredSnapshot;
import io.sinkron.wal.LogScan.Replay;
import io.sinkron.wal.LogState.TermRuns;
import io.sinkron.wal.RecordFormat.RecordReader;
import io.sinkron.wal.RecordFormat.RecordReader.SegmentView;
import io.sinkron.wal.RecordFormat.RecordReader.Slot;
import io.sinkron.wal.RecordFormat.RecordType;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Reads a directory and distinguishes the end of the log, a torn tail and damage, by the table in
 * {@code docs/internals/storage.md}. Changes no file, so that damage can be examined and repaired by hand.
 *
 * <p>The rule: P is the first place without a valid next record. It is <em>damage</em> if P lies in a sealed segment,
 * if a later record proves that P was durable, or if all sectors there were written (a torn write leaves one
 * unwritten). Otherwise the log ends behind the last complete batch, and anything behind that except zeros is a torn
 * tail.
 */
final class LogRecovery {
    /**
     * The empty file that marks a directory while a repair changes it; no store starts there. Without it, an
     * interrupted repair could leave files that look like a log after a crash: the proof of the damage would be gone,
     * and the new identity not yet written.
     */
    static final String REPAIR_MARK = "repair-unfinished";

    private final Disk disk;
    private final SegmentFiles files;
    private final int segmentBytes;
    private final RecordReader reader = new RecordReader();
    private LogScan scan;

    /** @param newestBytes how many bytes of the newest entries are kept in memory */
    LogRecovery(Disk disk, SegmentFiles files, int segmentBytes, long newestBytes) {
        this.disk = disk;
        this.files = files;
        this.segmentBytes = segmentBytes;
        this.scan = new LogScan(reader, newestBytes);
    }

    /**
     * Reads the data for a start.
     *
     * @throws OtherFormatException if another release wrote it
     */
    RecoveredLog read() throws IOException {
        List<String> names = disk.list();
        try {
            if (names.contains(REPAIR_MARK)) {
                throw damaged(REPAIR_MARK, 0, "a repair of this log was interrupted: run it again");
            }
            return read(names);
        } catch (DamagedLogException damage) {
            // Only the release that wrote a log can tell whether it is damaged.
            OtherFormatException.check(disk, names);
            throw damage;
        }
    }

    /** Reads the data even if a repair is under way. */
    RecoveredLog read(List<String> names) throws IOException {
        SnapshotFiles.Loaded snapshots = new SnapshotFiles(disk).load(names);
        List<String> leftovers = new ArrayList<>(SegmentFiles.temporary(names));
        List<Integer> segments = unbrokenSuffix(SegmentFiles.numbers(names), leftovers);
        boolean hasSnapshots = !SnapshotFiles.among(names).isEmpty();
        RecoveredLog.End end =
                segments.isEmpty() ? fresh(hasSnapshots) : readSegments(segments, hasSnapshots, leftovers);
        Optional<StoredSnapshot> snapshot = snapshots.snapshot();
        requireReach(snapshots, segments);
        snapshot.ifPresent(newest -> leftovers.addAll(SnapshotFiles.among(names).stream()
                .filter(name -> name.compareTo(SnapshotFiles.name(newest.index())) < 0)
                .toList()));
        return log(scan.replay(), snapshot, end, leftovers, snapshots.damage());
    }

    /** Joins the replayed records with the snapshot. The log must be reset if it doesn't continue that snapshot. */
    static RecoveredLog log(
            Replay replay,
            Optional<StoredSnapshot> snapshot,
            RecoveredLog.End end,
            List<String> leftovers,
            Optional<DamagedLogException> passedOver) {
        TermRuns terms = replay.state().terms();
        boolean isResetDue = snapshot.isPresent()
                && snapshot.get().index() + 1 != terms.first()
                && !terms.holds(snapshot.get().index(), snapshot.get().term());
        return new RecoveredLog(
                replay.state(),
                replay.headers(),
                replay.memberships(),
                replay.newest(),
                snapshot,
                isResetDue,
                end,
                replay.provenTo(),
                leftovers,
                passedOver);
    }

    /**
     * Old segments are deleted in order, but a crash may undo any of the deletions. So segments before a gap are
     * leftovers.
     */
    private static List<Integer> unbrokenSuffix(List<Integer> numbers, List<String> leftovers) {
        int start = numbers.size();
        while (start > 0 && (start == numbers.size() || numbers.get(start - 1) + 1 == numbers.get(start))) {
            start--;
        }
        numbers.subList(0, start).forEach(number -> leftovers.add(SegmentFiles.name(number)));
        return numbers.subList(start, numbers.size());
    }

    private RecoveredLog.End fresh(boolean hasSnapshots) throws DamagedLogException {
        if (hasSnapshots) {
            throw damaged(SegmentFiles.name(1), 0, "there are snapshots, but no segment of the log is left");
        }
        return new RecoveredLog.End(1, false, 0, 0, 0, false);
    }

    private RecoveredLog.End readSegments(List<Integer> segments, boolean hasSnapshots, List<String> leftovers)
            throws IOException {
        for (int i = 0; i < segments.size(); i++) {
            int number = segments.get(i);
            String name = SegmentFiles.name(number);
            try (Disk.File file = files.open(number)) {
                SegmentView view = new SegmentView(number, name, file);
                boolean mayBeUnwritten = i > 0 || number == 1 && !hasSnapshots;
                LogScan.Stop stop = scan.read(view);
                if (stop.damage() != null) {
                    throw damaged(name, stop.offset(), stop.damage());
                }
                if (!stop.isSealed()) {
                    List<Integer> later = segments.subList(i + 1, segments.size());
                    RecoveredLog.End end = judgeEnd(view, stop, mayBeUnwritten, later, leftovers);
                    if (scan.isWithinBatch()) {
                        long place = RecordFormat.place(number, stop.committed());
                        scan = scan.upTo(disk, segments.subList(0, i + 1), place);
                    }
                    return end;
                }
            }
        }
        int missing = segments.get(segments.size() - 1) + 1;
        throw damaged(SegmentFiles.name(missing), 0, "the segment is missing, although the previous one is sealed");
    }

    private RecoveredLog.End judgeEnd(
            SegmentView view, LogScan.Stop stop, boolean mayBeUnwritten, List<Integer> later, List<String> leftovers)
            throws IOException {
        int end = stop.offset();
        Slot slot = reader.read(view, end);
        // planted: raft-10b
        if (slot instanceof Slot.Broken broken) {
            throw damaged(view.name(), end, broken.reason());
        }
        TailInspector tail = new TailInspector(reader);
        tail.inspectRest(view, end);
        requireNoProof(view.name(), end, tail, view.name());
        int contentEnd = tail.contentEnd();
        if (stop.committed() == 0 && !mayBeUnwritten) {
            throw damaged(view.name(), 0, "the head of the oldest segment is missing");
        }
        if (later.size() > 1) {
            throw damaged(view.name(), end, "the segment isn't sealed, yet there are " + later.size() + " later ones");
        }
        boolean spare = !later.isEmpty() && isSpare(view, end, later.get(0), leftovers);
        boolean isAfterSeal = stop.committed() == 0 && scan.hasBegun();
        if (isAfterSeal && (view.size() == 0 || view.size() % FileLogOptions.BLOCK_BYTES != 0)) {
            throw damaged(view.name(), 0, "the segment has the impossible size of " + view.size() + " bytes");
        }
        // Behind a seal there must always be a segment, so the existing one is used, whatever its size.
        boolean exists = isAfterSeal || stop.committed() > 0 || view.size() == segmentBytes;
        if (!exists) {
            leftovers.add(view.name());
        }
        return new RecoveredLog.End(
                view.number(), exists, stop.committed(), scan.chain(), exists ? contentEnd : 0, spare);
    }

    /** Whether the file behind the log's end is a prepared segment that can be used as it is. */
    private boolean isSpare(SegmentView last, int end, int number, List<String> leftovers) throws IOException {
        String name = SegmentFiles.name(number);
        try (Disk.File file = files.open(number)) {
            SegmentView view = new SegmentView(number, name, file);
            TailInspector tail = new TailInspector(reader);
            tail.inspectLater(view);
            requireNoProof(last.name(), end, tail, name);
            boolean usable = tail.contentEnd() == 0 && view.size() == segmentBytes;
            if (!usable) {
                leftovers.add(name);
            }
            return usable;
        }
    }

    private void requireNoProof(String name, int end, TailInspector tail, String proofName) throws DamagedLogException {
        if (tail.proofAt() >= 0) {
            throw damaged(
                    name,
                    end,
                    "no valid record, although it was durable when " + proofName + " offset " + tail.proofAt()
                            + " was written");
        }
    }

    /**
     * Requires that the log continues the snapshot, or begins at 1. A damaged newest snapshot is skipped only if it
     * isn't needed.
     */
    private void requireReach(SnapshotFiles.Loaded snapshots, List<Integer> segments) throws DamagedLogException {
        long covered = snapshots.snapshot().map(StoredSnapshot::index).orElse(0L);
        long first = scan.replay().state().terms().first();
        if (first > covered + 1) {
            if (snapshots.damage().isPresent()) {
                throw snapshots.damage().get();
            }
            throw damaged(
                    SegmentFiles.name(Math.max(1, segments.get(0) - 1)),
                    0,
                    "the log begins at entry " + first + ", and no snapshot reaches it (the newest is at " + covered
                            + ")");
        }
    }

    private DamagedLogException damaged(String name, long offset, String reason) {
        return new DamagedLogException(disk.describe(), name, offset, reason);
    }

    /**
     * The result of reading the directory; no file was changed yet.
     *
     * @param state the state after all records
     * @param headers each entry without its payload
     * @param memberships the entries that are memberships
     * @param newest the newest entries, without a gap
     * @param snapshot the snapshot to start from
     * @param isResetDue whether the log must be emptied, because it doesn't reach the snapshot or disagrees with it
     * @param end where the log ends and writing continues
     * @param provenTo the place up to which the log itself states that it was durable
     * @param leftovers obsolete files
     * @param passedOver the damage of the newest snapshot, if an older one and the log replace it
     */
    record RecoveredLog(
            LogState state,
            EntryHeaders headers,
            List<LogEntry> memberships,
            List<LogEntry> newest,
            Optional<StoredSnapshot> snapshot,
            boolean isResetDue,
            End end,
            long provenTo,
            List<String> leftovers,
            Optional<DamagedLogException> passedOver) {

        /** Returns the data for a start with this number and this snapshot. */
        LogStore.Recovered recovered(long incarnation, Optional<StoredSnapshot> from) {
            return isResetDue
                    ? new LogStore.Recovered(incarnation, state.hardState(), from, List.of())
                    : new LogStore.Recovered(incarnation, state.hardState(), from, headers, memberships, newest);
        }

        /**
         * The end of the log.
         *
         * @param segment the segment that is written next
         * @param exists whether its file exists
         * @param offset where in it; 0 if not even its head is there
         * @param chain the checksum of the last record before
         * @param contentEnd behind the last byte in it that isn't zero; more than the offset if a torn tail must be cut
         *     off
         * @param spare whether the next segment's file exists too, all zeros
         */
        record End(int segment, boolean exists, int offset, int chain, int contentEnd, boolean spare) {
            boolean isTorn() {
                return contentEnd > offset;
            }
        }
    }

    /**
     * Examines the bytes behind the first place without a valid record. Looks for proof that the place was once
     * durable, so that it must be damaged, and for the end of the last write. Reads every word, which happens only at a
     * start.
     */
    static final class TailInspector {
        private final RecordReader reader;
        private int contentEnd;
        private int proofAt = -1;

        TailInspector(RecordReader reader) {
            this.reader = reader;
        }

        /**
         * Returns the offset behind the last byte that isn't zero, in the segment last inspected; the first inspected
         * offset if all are zero.
         */
        int contentEnd() {
            return contentEnd;
        }

        /** Returns the offset, in the segment last inspected, of a record that proves the damage, or -1. */
        int proofAt() {
            return proofAt;
        }

        /**
         * Inspects the rest of the segment with the place. A synced mark that was written after the place is proof.
         * Other records are not: writes without an fsync between them reach the disk in any order.
         */
        void inspectRest(SegmentView view, int from) throws IOException {
            inspect(view, from, RecordFormat.place(view.number(), from));
        }

        /**
         * Inspects a later segment. Any record in it is proof, because a segment is begun only when all earlier ones
         * are durable.
         */
        void inspectLater(SegmentView view) throws IOException {
            inspect(view, 0, -1);
        }

        private void inspect(SegmentView view, int from, long place) throws IOException {
            contentEnd = from;
            proofAt = -1;
            for (int offset = from; offset + Long.BYTES <= view.size(); offset += RecordFormat.ALIGNMENT) {
                ByteBuffer window = view.window(offset, Math.min(RecordFormat.HEADER_BYTES, view.size() - offset));
                int at = view.indexOf(offset);
                if (window.getLong(at) == 0) {
                    continue;
                }
                contentEnd = offset + Long.BYTES;
                if (isProof(view, window, at, offset, place)) {
                    proofAt = offset;
                    return;
                }
            }
        }

        private boolean isProof(SegmentView view, ByteBuffer window, int at, int offset, long place)
                throws IOException {
            if (view.size() - offset < RecordFormat.sizeOf(0)
                    || window.getLong(at + RecordFormat.PLACE_AT) != RecordFormat.place(view.number(), offset)) {
                return false;
            }
            return reader.read(view, offset) instanceof Slot.Valid record
                    && (place < 0 || record.type() == RecordType.SYNCED && record.index() > place);
        }
    }
}
