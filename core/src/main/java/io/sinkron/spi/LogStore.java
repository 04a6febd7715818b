package io.sinkron.spi;

import io.sinkron.spi.StoredSnapshot.SnapshotSink;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * The durable log of one node: entries, hard state and the latest snapshot of one Raft group.
 *
 * <p>Not thread-safe: {@link #recover} comes first and once; afterwards one storage thread calls everything, but for
 * {@link #newSnapshot} and {@link #read}, which other threads call meanwhile. Any {@link IOException} from {@link #append}, {@link #sync} or {@link #saveSnapshot} leaves the store failed: every later call
 * throws, nothing is retried as if nothing was lost, and the node stops. Data written before a completed {@link #sync} survives a crash
 * of the process and of the machine (a volatile store says in its class comment that it does not).
 */
public interface LogStore extends AutoCloseable {
    /**
     * Opens the stored log and starts a new incarnation, which is durable on return.
     *
     * @return the state with which a restarted Raft begins
     * @throws IOException if the store is in use by another process, damaged (the message names file and offset) or unreadable
     */
    Recovered recover() throws IOException;

    /**
     * Writes a batch behind all earlier ones. It isn't durable before the next {@link #sync}; a crash before that keeps any prefix
     * of the batches: after a restart, each batch is complete or absent.
     *
     * @param batch what to write; may be empty
     * @throws NoRoomException if the disk is full: nothing was written, and the store goes on
     * @throws IOException if the write fails; the store is failed from then on
     */
    void append(LogBatch batch) throws IOException;

    /**
     * Makes everything appended so far durable: one fsync for all of it (group commit).
     *
     * @throws IOException if the fsync fails; the store is failed from then on
     */
    void sync() throws IOException;

    /**
     * Begins a snapshot, which is written while {@link #append} and {@link #sync} go on: {@link #saveSnapshot} then has little left to do. Any thread may call this, after {@link #recover}. A store that
     * keeps nothing on a disk leaves it as it is.
     *
     * <p>An error of the sink leaves the store as it is: nothing that it has promised hangs on an unfinished snapshot.
     *
     * @return a writer that accepts the state piece by piece; the caller finishes or discards it
     * @throws IOException if it can't be begun
     */
    default SnapshotSink newSnapshot() throws IOException {
        return MemorySnapshot.sink();
    }

    /**
     * Makes a snapshot durable and then frees the log up to {@code freeUpTo}. Entries after the snapshot's index stay if they follow
     * on it; if the log doesn't reach it, or disagrees with it, the log is emptied and goes on behind the snapshot.
     *
     * <p>The content stays readable until it is closed, also when a later snapshot has replaced it. Content that no sink of this store has finished is copied first.
     *
     * @param snapshot the snapshot, newer than the last one
     * @param freeUpTo the highest index whose entry need not be kept, at most the snapshot's index
     * @throws NoRoomException if the disk has no room for the log to go on behind it: nothing was done, and the store goes on
     * @throws IOException if it cannot be made durable; the store is failed from then on
     */
    void saveSnapshot(StoredSnapshot snapshot, long freeUpTo) throws IOException;

    /**
     * Reads entries that a {@link #sync} or {@link #recover} has made durable. Called by a thread of its own, one call at a time, while the storage thread goes on
     * appending, truncating and freeing.
     *
     * @param from the first entry's index
     * @param to the last entry's index; the caller bounds the bytes in between
     * @return the entries as they were at one moment during the call; empty if the log didn't have all of them then
     * @throws IOException if they can't be read although the log has them, or the store is closed or failed
     */
    List<LogEntry> read(long from, long to) throws IOException;

    /**
     * Gives this start a number above one that its peers know: that of a start on a disk that was lost, or under a wall clock that was wrong. Later starts have greater ones.
     *
     * @param latest the greatest number that the peers know
     * @return this start's number from now on, durable; above {@code latest} and above the one before
     * @throws NoRoomException if the disk is full: nothing was written, and the store goes on
     * @throws IOException if it cannot be made durable; the store is failed from then on
     */
    default long outnumber(long latest) throws IOException {
        return latest + 1;
    }

    /**
     * The largest replicated state that this store has room for: its snapshot, the one before it, and the log in between. For any thread, after {@link #recover}; reads the disk's numbers.
     *
     * @return bytes; {@link Long#MAX_VALUE} without a bound
     * @throws IOException if the disk doesn't say
     */
    default long stateRoomBytes() throws IOException {
        return Long.MAX_VALUE;
    }

    /** Frees files and locks, and closes the content of all its snapshots. Idempotent. Doesn't sync. */
    @Override
    void close() throws IOException;

    /**
     * The content of the store when it was opened.
     *
     * @param incarnation this start's number, from 1, greater than that of every earlier start on this data
     * @param hardState the last durable hard state
     * @param snapshot the latest snapshot, if any
     * @param headers of all entries. They begin at or before the snapshot's index plus one, and those at or before the snapshot's index are the tail that is
     *     kept for slow followers
     * @param memberships the entries of {@link LogEntry.Kind#CONFIG}
     * @param entries as many of the last entries as the store likes to hand over at once, in order without a gap; {@link LogStore#read} has the others
     */
    record Recovered(
            long incarnation,
            HardState hardState,
            Optional<StoredSnapshot> snapshot,
            EntryHeaders headers,
            List<LogEntry> memberships,
            List<LogEntry> entries) {
        /**
         * Makes an immutable copy of the entries.
         *
         * @param incarnation this start's number, from 1, greater than that of every earlier start on this data
         * @param hardState the last durable hard state
         * @param snapshot the latest snapshot, if any
         * @param headers of all entries
         * @param memberships the entries of {@link LogEntry.Kind#CONFIG}
         * @param entries as many of the last entries as the store likes to hand over at once, in order without
         *     a gap
         */
        public Recovered {
            Objects.requireNonNull(hardState, "hardState");
            Objects.requireNonNull(snapshot, "snapshot");
            Objects.requireNonNull(headers, "headers");
            memberships = List.copyOf(memberships);
            entries = List.copyOf(entries);
        }

        /**
         * Creates the recovered state of a store whose log is short enough to be passed as a whole.
         *
         * @param incarnation this start's number, from 1
         * @param hardState the last durable hard state
         * @param snapshot the latest snapshot, if any
         * @param entries all entries, in order without a gap
         */
        public Recovered(
                long incarnation, HardState hardState, Optional<StoredSnapshot> snapshot, List<LogEntry> entries) {
            this(
                    incarnation,
                    hardState,
                    snapshot,
                    EntryHeaders.of(entries),
                    entries.stream()
                            .filter(entry -> entry.kind() == LogEntry.Kind.CONFIG)
                            .toList(),
                    entries);
        }
    }

    /**
     * The disk has no room for a write. Nothing was written, and the store goes on: the same call can be made again
     * when there is room.
     */
    final class NoRoomException extends IOException {
        private static final long serialVersionUID = 1L;

        /**
         * Creates the exception.
         *
         * @param message names the write, the place, and the room that it needs
         */
        public NoRoomException(String message) {
            super(message);
        }
    }
}
