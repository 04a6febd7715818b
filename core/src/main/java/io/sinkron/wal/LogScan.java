package io.sinkron.wal;

import io.sinkron.NodeId;
import io.sinkron.spi.EntryHeaders;
import io.sinkron.spi.HardState;
import io.sinkron.spi.LogEntry;
import io.sinkron.wal.RecordFormat.RecordReader;
import io.sinkron.wal.RecordFormat.RecordReader.SegmentView;
import io.sinkron.wal.RecordFormat.RecordReader.Slot;
import io.sinkron.wal.RecordFormat.RecordType;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Reads segments in order and replays their records as far as they are valid: each has the right checksums and place,
 * continues the record before, and is consistent with the state. Ignores what is behind them. Not thread-safe.
 *
 * <p>A batch counts only with its last record. If the valid records end within a batch, that batch was partly replayed.
 * The log is then read again up to its beginning ({@link #upTo}), which is necessary only after a crash. So no replayed
 * record must be undone.
 */
final class LogScan {
    private final RecordReader reader;
    private final Replay replay;
    private final long newestBytes;
    private final long limit;
    private boolean hasBegun;
    private int chain;
    private int committedChain;
    /** The previous record of the present batch; null between two batches. */
    private RecordType before;

    /** @param newestBytes how many bytes of the newest entries are kept in memory */
    LogScan(RecordReader reader, long newestBytes) {
        this(reader, newestBytes, Long.MAX_VALUE);
    }

    private LogScan(RecordReader reader, long newestBytes, long limit) {
        this.reader = reader;
        this.newestBytes = newestBytes;
        this.replay = new Replay(newestBytes);
        this.limit = limit;
    }

    /**
     * Reads the log again, up to a place.
     *
     * @param segments the segments that this scan has read to that place, in order
     * @param place the place behind the last complete batch that this scan found
     * @throws IOException if a segment can't be read, or has changed since
     */
    LogScan upTo(Disk disk, List<Integer> segments, long place) throws IOException {
        LogScan scan = new LogScan(reader, newestBytes, place);
        long end = -1;
        for (int number : segments) {
            String name = SegmentFiles.name(number);
            try (Disk.File file = disk.open(name, false)) {
                end = RecordFormat.place(
                        number, scan.read(new SegmentView(number, name, file)).offset());
            }
        }
        if (end != place) {
            throw new IOException("the log in " + disk.describe() + " changed while it was read: stop the node first");
        }
        return scan;
    }

    /**
     * Where the valid records of a segment end.
     *
     * @param offset the place behind the last of them, or of the damage
     * @param committed the place behind the last complete batch
     * @param isSealed whether the last one was a seal
     * @param damage why the next record is impossible although its checksums are right; null if there is no damage
     */
    record Stop(int offset, int committed, boolean isSealed, String damage) {}

    /** Returns the result of the records so far. */
    Replay replay() {
        return replay;
    }

    /** Returns the checksum of the last record of the last complete batch. */
    int chain() {
        return committedChain;
    }

    /** Whether records of an incomplete batch were replayed, so that {@link #replay} is ahead of the log. */
    boolean isWithinBatch() {
        return before != null;
    }

    /** Whether a segment's head was found. */
    boolean hasBegun() {
        return hasBegun;
    }

    /** Replays the segment that follows those replayed before. */
    Stop read(SegmentView view) throws IOException {
        int offset = 0;
        int committed = 0;
        while (RecordFormat.place(view.number(), offset) < limit
                && reader.read(view, offset) instanceof Slot.Valid record) {
            if (hasBegun && record.chain() != chain) {
                return new Stop(
                        offset,
                        committed,
                        false,
                        "this record doesn't continue the previous one (a lost or stale write)");
            }
            if (!record.type().mayFollow(before)) {
                return new Stop(committed, committed, false, unfinished(record.type(), offset));
            }
            String reason = replay.apply(record, view, offset);
            if (reason != null) {
                return new Stop(offset, committed, false, reason);
            }
            hasBegun = true;
            chain = record.crc();
            offset += record.size();
            before = record.type();
            // planted: own-29
            if (record.commits()) {
                before = null;
                committed = offset;
                committedChain = chain;
            }
            if (record.type() == RecordType.SEAL) {
                return new Stop(offset, committed, true, null);
            }
        }
        return new Stop(offset, committed, false, null);
    }

    /** Describes an incomplete batch with another one behind it, which no writer leaves. */
    static String unfinished(RecordType next, int offset) {
        return "an unfinished batch is followed by later records: " + next + " at offset " + offset;
    }

    /**
     * Replays the records of the log in order. An inconsistent record with right checksums is refused with the reason,
     * because another program must have written it. Not thread-safe.
     */
    static final class Replay {
        /** The bytes of the newest entries that a start returns at once; all others are read when they are needed. */
        static final long NEWEST_BYTES = 4L << 20;

        /** The bytes that an entry counts besides its payload, so that empty entries have a cost. */
        private static final int ENTRY_OVERHEAD_BYTES = 64;

        private final LogState state = new LogState();
        private final EntryHeaders headers = new EntryHeaders(0, 0, 0);
        private final List<LogEntry> memberships = new ArrayList<>();
        private final ArrayDeque<LogEntry> newest = new ArrayDeque<>();
        private final long newestBytes;
        private long heldBytes;
        private boolean begun;
        private long provenTo;

        /** @param newestBytes how many bytes of the newest entries are kept, at least one entry */
        Replay(long newestBytes) {
            this.newestBytes = newestBytes;
        }

        LogState state() {
            return state;
        }

        /** Returns each entry of the log without its payload. */
        EntryHeaders headers() {
            return headers;
        }

        /** The entries that are memberships. */
        List<LogEntry> memberships() {
            return memberships;
        }

        /** The newest entries of the log, in order and without a gap. */
        List<LogEntry> newest() {
            return List.copyOf(newest);
        }

        /** Returns the place up to which the log itself states that it was durable. */
        long provenTo() {
            return provenTo;
        }

        /**
         * Replays the next record.
         *
         * @return why it is impossible, or null if it is valid
         */
        String apply(Slot.Valid record, SegmentView view, int offset) {
            boolean isFirst = offset == 0;
            if (isFirst != (record.type() == RecordType.SEGMENT)) {
                return "record of type " + record.type() + ", and only the first one of a segment is its head";
            }
            return switch (record.type()) {
                case SEGMENT -> segment(record, view);
                case INCARNATION -> incarnation(record);
                case HARD_STATE -> hardState(record);
                case TRUNCATE -> truncate(record);
                case ENTRY -> entry(record, RecordFormat.place(view.number(), offset));
                case RESET -> reset(record);
                case SYNCED -> {
                    provenTo = Math.max(provenTo, record.index());
                    yield null;
                }
                case SEAL -> null;
            };
        }

        private String segment(Slot.Valid record, SegmentView view) {
            ByteBuffer payload = record.payload();
            if (payload.remaining() != RecordFormat.SEGMENT_PAYLOAD_BYTES
                    || payload.getLong() != RecordFormat.SEGMENT_MAGIC
                    || record.index() < 1) {
                return "this isn't the head of a segment";
            }
            int version = payload.getInt();
            int bytes = payload.getInt();
            if (version != RecordFormat.FORMAT_VERSION) {
                return "format version " + version + ", of another release: this one reads and writes "
                        + RecordFormat.FORMAT_VERSION + " only";
            }
            if (bytes != view.size()) {
                return "the segment was made with " + bytes + " bytes and now has " + view.size();
            }
            if (!begun) {
                begun = true;
                state.begunAt(record.index());
                headers.reset(record.index() - 1, 0, 0);
            } else if (record.index() != state.terms().next()) {
                return "segment begins at entry " + record.index() + " where "
                        + state.terms().next() + " comes next";
            }
            state.opened(view.number());
            provenTo = RecordFormat.place(view.number(), 0);
            return null;
        }

        private String incarnation(Slot.Valid record) {
            if (record.index() < state.incarnation()) {
                return "the records are out of order: incarnation " + record.index() + " after " + state.incarnation();
            }
            state.started(record.index());
            state.ownedBy(StandardCharsets.UTF_8.decode(record.payload()).toString());
            return null;
        }

        private String hardState(Slot.Valid record) {
            if (record.term() < state.hardState().term()) {
                return "the records are out of order: term " + record.term() + " after "
                        + state.hardState().term();
            }
            ByteBuffer payload = record.payload();
            if (payload.remaining() < Long.BYTES) {
                return "the record of the term and vote has the invalid size of " + payload.remaining() + " bytes";
            }
            long cluster = payload.getLong();
            String candidate = StandardCharsets.UTF_8.decode(payload).toString();
            try {
                Optional<NodeId> votedFor = candidate.isEmpty() ? Optional.empty() : Optional.of(NodeId.of(candidate));
                state.voted(new HardState(record.term(), votedFor, record.index(), cluster));
                return null;
            } catch (IllegalArgumentException e) {
                return "the record of the term and vote is invalid: " + e.getMessage();
            }
        }

        private String truncate(Slot.Valid record) {
            long from = record.index();
            if (from < 1 || from > state.terms().next()) {
                return "truncation from " + from + " where " + state.terms().next() + " comes next";
            }
            if (from > headers.baseIndex()) {
                headers.truncateFrom(from);
            } else {
                headers.reset(from - 1, 0, 0);
            }
            memberships.removeIf(entry -> entry.index() >= from);
            while (!newest.isEmpty() && newest.getLast().index() >= from) {
                heldBytes -= sizeOf(newest.removeLast());
            }
            state.truncated(from);
            return null;
        }

        private String entry(Slot.Valid record, long place) {
            int bytes = record.payload().remaining();
            if (record.index() != state.terms().next()
                    || record.term() < Math.max(1, headers.lastTerm())
                    || bytes < RecordFormat.STAMP_BYTES) {
                return "entry " + record.index() + " of term " + record.term() + " and " + bytes + " bytes where entry "
                        + state.terms().next() + " comes next";
            }
            try {
                keep(record.entry());
                state.appended(record.term(), place);
                return null;
            } catch (IllegalArgumentException e) {
                return e.getMessage();
            }
        }

        private void keep(LogEntry entry) {
            headers.append(entry);
            if (entry.kind() == LogEntry.Kind.CONFIG) {
                memberships.add(entry);
            }
            newest.add(entry);
            heldBytes += sizeOf(entry);
            while (heldBytes > newestBytes && newest.size() > 1) {
                heldBytes -= sizeOf(newest.remove());
            }
        }

        private static long sizeOf(LogEntry entry) {
            return (long) entry.payload().size() + ENTRY_OVERHEAD_BYTES;
        }

        private String reset(Slot.Valid record) {
            if (record.index() < 1) {
                return "found an invalid record that resets the log to snapshot " + record.index();
            }
            headers.reset(record.index(), 0, 0);
            memberships.clear();
            newest.clear();
            heldBytes = 0;
            state.reset(record.index());
            return null;
        }
    }
}
