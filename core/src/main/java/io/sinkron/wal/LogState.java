package io.sinkron.wal;

import io.sinkron.spi.HardState;
import io.sinkron.spi.LogEntry;
import io.sinkron.wal.RecordFormat.RecordReader;
import io.sinkron.wal.RecordFormat.RecordReader.SegmentView;
import io.sinkron.wal.RecordFormat.RecordReader.Slot;
import io.sinkron.wal.RecordFormat.RecordType;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;

/**
 * The state that results from the log's records, without the entries themselves. Recovery and the writer change it in
 * the same way, so the state during writing equals the state after a restart. Not thread-safe.
 */
final class LogState {
    private final TermRuns terms = new TermRuns();
    private final EntryPlaces places = new EntryPlaces();
    private final Deque<Segment> segments = new ArrayDeque<>();
    private HardState hardState = HardState.INITIAL;
    private long incarnation;
    private String owner = "";

    /** A segment file and the highest index among its entries that are still part of the log; 0 for none. */
    private static final class Segment {
        final int number;
        long highest;

        Segment(int number) {
            this.number = number;
        }
    }

    TermRuns terms() {
        return terms;
    }

    /** Returns the places of the entries, for readers beside the writer. */
    EntryPlaces places() {
        return places;
    }

    HardState hardState() {
        return hardState;
    }

    long incarnation() {
        return incarnation;
    }

    void started(long newIncarnation) {
        incarnation = newIncarnation;
    }

    /** Returns the log's owner, as its last start has written it; empty if none was set. */
    String owner() {
        return owner;
    }

    void ownedBy(String newOwner) {
        owner = newOwner;
    }

    void voted(HardState newHardState) {
        hardState = newHardState;
    }

    /** The log continues in this segment file. */
    void opened(int segment) {
        segments.addLast(new Segment(segment));
    }

    /** The log begins with the entry of this index. */
    void begunAt(long index) {
        terms.restartedAt(index);
        places.restartedAt(index);
    }

    /** Adds the entry at the next index, at this place in the newest segment. */
    void appended(long term, long place) {
        places.appended(place);
        segments.getLast().highest = terms.next();
        terms.appended(term);
    }

    /** Removes the entries from an index on, in all segments. */
    void truncated(long from) {
        terms.truncated(from);
        places.truncated(from);
        for (Segment segment : segments) {
            segment.highest = Math.min(segment.highest, from - 1);
        }
    }

    /** Empties the log, which continues behind a snapshot. */
    void reset(long snapshotIndex) {
        begunAt(snapshotIndex + 1);
        for (Segment segment : segments) {
            segment.highest = 0;
        }
    }

    /**
     * Releases the entries up to an index.
     *
     * @return the segments, oldest first, without any entry above it. The newest is never among them: its head holds
     *     the hard state and the incarnation
     */
    List<Integer> freed(long upTo) {
        terms.freed(upTo);
        places.freed(upTo);
        List<Integer> free = new ArrayList<>();
        while (segments.size() > 1 && segments.getFirst().highest <= upTo) {
            free.add(segments.removeFirst().number);
        }
        return free;
    }

    /**
     * The indexes and terms of the log's entries, as runs of equal terms: a few numbers for each change of leader,
     * nothing for each entry. Entries are {@link #first} to {@link #next} exclusive. Not thread-safe.
     */
    static final class TermRuns {
        private final Deque<Run> runs = new ArrayDeque<>();
        private long first = 1;
        private long next = 1;

        /** A run of entries of one term, up to the next run's start. */
        private record Run(long start, long term) {}

        /** Returns the lowest index in the log, or {@link #next} if it is empty. */
        long first() {
            return first;
        }

        /** Returns the index that the next entry will have. */
        long next() {
            return next;
        }

        /** Whether the log has the entry with this term. */
        boolean holds(long index, long term) {
            return term > 0 && termAt(index) == term;
        }

        /** Returns the term of an entry, 0 if the log doesn't have it. */
        long termAt(long index) {
            if (index < first || index >= next) {
                return 0;
            }
            Iterator<Run> newestFirst = runs.descendingIterator();
            while (newestFirst.hasNext()) {
                Run run = newestFirst.next();
                if (run.start <= index) {
                    return run.term;
                }
            }
            return 0;
        }

        /** Adds the entry at {@link #next}. */
        void appended(long term) {
            if (runs.isEmpty() || runs.getLast().term != term) {
                runs.addLast(new Run(next, term));
            }
            next++;
        }

        /** Removes the entries from an index on. Below {@link #first}, the log is empty and continues there. */
        void truncated(long from) {
            while (!runs.isEmpty() && runs.getLast().start >= from) {
                runs.removeLast();
            }
            next = from;
            first = Math.min(first, from);
        }

        /** Removes all entries; the next one will have this index. */
        void restartedAt(long index) {
            runs.clear();
            first = index;
            next = index;
        }

        /** Notes that the entries up to an index may be deleted. */
        void freed(long upTo) {
            first = Math.max(first, Math.min(upTo + 1, next));
            while (runs.size() > 1 && second().start <= first) {
                runs.removeFirst();
            }
        }

        private Run second() {
            Iterator<Run> oldestFirst = runs.iterator();
            oldestFirst.next();
            return oldestFirst.next();
        }
    }

    /**
     * The places of the log's entries in the files: one mark for each run of consecutive entries in one segment, at most 64
     * KiB long. So a few numbers cover a thousand entries, and a reader skips at most 64 KiB. The content of a place never
     * changes, so readers need no lock for the files; the files may be deleted meanwhile. Thread-safe.
     */
    static final class EntryPlaces {
        private static final long STRETCH_BYTES = 64 * 1024;

        private final List<Mark> marks = new ArrayList<>();
        private long first = 1;
        private long next = 1;
        private long written = 1;
        private boolean isStretchOver = true;

        /** From this index on, entries are at this place and behind it, up to the next mark. */
        private record Mark(long index, long place) {}

        /**
         * The part of a range of entries that one mark covers.
         *
         * @param from the first entry's index
         * @param to the last entry's index
         * @param segment the segment of these entries
         * @param offset where to begin the search; entries before {@code from} may come first
         */
        record MarkedRange(long from, long to, int segment, int offset) {}

        /** Adds the place of the entry at the next index; the entry can be read only after {@link #written}. */
        synchronized void appended(long place) {
            if (isStretchOver || place - marks.get(marks.size() - 1).place >= STRETCH_BYTES) {
                marks.add(new Mark(next, place));
                isStretchOver = false;
            }
            next++;
        }

        /** Notes that all entries so far can be read. */
        synchronized void written() {
            written = next;
        }

        /** Removes the entries from an index on. */
        synchronized void truncated(long from) {
            // planted: own-32
            while (!marks.isEmpty() && marks.get(marks.size() - 1).index >= from) {
                marks.remove(marks.size() - 1);
            }
            isStretchOver = true;
            next = from;
            first = Math.min(first, from);
            written = Math.min(written, from);
        }

        /** Removes all entries; the next one will have this index. */
        synchronized void restartedAt(long index) {
            marks.clear();
            isStretchOver = true;
            first = index;
            next = index;
            written = index;
        }

        /** Notes that the entries up to an index may be deleted. */
        synchronized void freed(long upTo) {
            first = Math.max(first, Math.min(upTo + 1, next));
            int gone = 0;
            while (gone + 1 < marks.size() && marks.get(gone + 1).index <= first) {
                gone++;
            }
            marks.subList(0, gone).clear();
        }

        /** Whether all entries of a range are available. */
        synchronized boolean holds(long from, long to) {
            return from >= first && from <= to && to < written;
        }

        /** Returns the places of a range of entries, in order; empty if some are missing. */
        synchronized List<MarkedRange> of(long from, long to) {
            List<MarkedRange> stretches = new ArrayList<>();
            if (!holds(from, to)) {
                return stretches;
            }
            int at = markOf(from);
            for (long index = from; index <= to; at++) {
                Mark mark = marks.get(at);
                long last = at + 1 < marks.size() ? Math.min(to, marks.get(at + 1).index - 1) : to;
                stretches.add(new MarkedRange(index, last, (int) (mark.place >>> 32), (int) mark.place));
                index = last + 1;
            }
            return stretches;
        }

        private int markOf(long index) {
            int low = 0;
            int high = marks.size() - 1;
            while (low < high) {
                int middle = low + (high - low + 1) / 2;
                if (marks.get(middle).index <= index) {
                    low = middle;
                } else {
                    high = middle - 1;
                }
            }
            return low;
        }

        /**
         * Reads entries from the segments while other threads write, truncate and delete them. Each record's checksums are
         * verified again. For one thread at a time.
         */
        static final class EntryReader {
            private final Disk disk;
            private final EntryPlaces places;
            private final RecordReader reader = new RecordReader();

            EntryReader(Disk disk, EntryPlaces places) {
                this.disk = disk;
                this.places = places;
            }

            /**
             * Returns the entries of a range of the present log; empty if some are missing.
             *
             * @throws DamagedLogException if an entry is no longer at its place
             */
            List<LogEntry> read(long from, long to) throws IOException {
                List<LogEntry> entries = new ArrayList<>();
                try {
                    List<EntryPlaces.MarkedRange> stretches = places.of(from, to);
                    for (int i = 0; i < stretches.size(); ) {
                        i = readSegment(stretches, i, entries);
                    }
                } catch (IOException e) {
                    if (!places.holds(from, to)) {
                        return List.of(); // a snapshot has freed the segment meanwhile
                    }
                    throw e;
                }
                return entries;
            }

            /** Reads the stretches of one segment. Returns the number of the first stretch behind them. */
            private int readSegment(List<EntryPlaces.MarkedRange> stretches, int first, List<LogEntry> entries)
                    throws IOException {
                int segment = stretches.get(first).segment();
                String name = SegmentFiles.name(segment);
                try (Disk.File file = disk.open(name, false)) {
                    SegmentView view = new SegmentView(segment, name, file);
                    int i = first;
                    for (; i < stretches.size() && stretches.get(i).segment() == segment; i++) {
                        read(view, stretches.get(i), entries);
                    }
                    return i;
                }
            }

            private void read(SegmentView view, EntryPlaces.MarkedRange stretch, List<LogEntry> entries)
                    throws IOException {
                int offset = stretch.offset();
                for (long next = stretch.from(); next <= stretch.to(); ) {
                    if (!(reader.read(view, offset) instanceof Slot.Valid record)) {
                        throw new DamagedLogException(
                                disk.describe(),
                                view.name(),
                                offset,
                                "the record of entry " + next + " was valid earlier, but cannot be read now");
                    }
                    if (record.type() == RecordType.ENTRY && record.index() == next) {
                        entries.add(record.entry());
                        next++;
                    }
                    offset += record.size();
                }
            }
        }
    }
}
