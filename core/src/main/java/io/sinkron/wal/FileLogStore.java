package io.sinkron.wal;

import io.sinkron.Bytes;
import io.sinkron.logging.Log;
import io.sinkron.snapshot.BodyRef;
import io.sinkron.snapshot.SnapshotStep;
import io.sinkron.spi.HardState;
import io.sinkron.spi.LogBatch;
import io.sinkron.spi.LogEntry;
import io.sinkron.spi.LogStore;
import io.sinkron.spi.LogStore.NoRoomException;
import io.sinkron.spi.StoredSnapshot;
import io.sinkron.spi.StoredSnapshot.SnapshotSink;
import io.sinkron.wal.LogRecovery.RecoveredLog;
import io.sinkron.wal.LogScan.Replay;
import io.sinkron.wal.LogState.EntryPlaces.EntryReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * A durable log in files: a segmented write-ahead log with everything in one ordered stream (entries, hard state,
 * truncations, incarnations), and snapshot files and {@link BodyFiles} beside it. {@code docs/internals/storage.md} describes the format, the
 * recovery's decision table and its limits.
 *
 * <p>A batch is one write; after a crash it is complete or missing. {@link #sync} is one fsync; a roll to the next
 * segment costs one more. The first error of the disk makes the store fail for good: after a failed fsync it is unknown
 * what is durable, and a retry may report success although data is lost (Rebello et al., "Can Applications Recover from
 * fsync Failures?", USENIX ATC 2020). An interrupt of the storage thread closes a {@link FileDisk}'s channels, so it
 * makes the store fail too.
 *
 * <p>Not thread-safe, except {@link #newSnapshot} and {@link #read}; see {@link LogStore}.
 */
public final class FileLogStore implements LogStore {
    private static final Log LOG = Log.of(FileLogStore.class);

    private final Disk disk;
    private final SegmentFiles files;
    private final SnapshotFiles snapshots;
    private final BodyFiles bodies;
    private final BodyWriter bodyWriter;
    private final FileLogOptions options;
    private final long firstIncarnation;
    private volatile Stage stage = Stage.NEW;
    private volatile Throwable failure;
    private boolean locked;
    private LogState state;
    private SegmentWriter writer;
    private EntryReader reader;
    private volatile long snapshotIndex;

    /** The latest result of {@link #spaceBytes}, which stands in while the directory can't be measured. */
    private volatile long lastSpaceBytes;

    private static final int SPARE_SEGMENTS = 3;
    private static final int STATE_PART = 4;

    /** The longest owner's name, in bytes. */
    static final int MAX_OWNER_BYTES = 256;

    private String owner = "";
    private boolean isTakenOver;
    private int skippedStarts;

    private enum Stage {
        NEW,
        OPEN,
        FAILED,
        CLOSED
    }

    /**
     * Creates a store whose first start on a blank directory is incarnation 1, for directories that are never emptied.
     */
    public FileLogStore(Disk disk, FileLogOptions options) {
        this(disk, options, 1);
    }

    /**
     * Creates a store; nothing is accessed before {@link #recover}.
     *
     * <p>A directory counts its starts from the first one on, but can't know that it was emptied. So the caller
     * supplies the first start's number. It must be greater than any number that the directory may have reached before
     * it was emptied; the wall clock's milliseconds are.
     *
     * @param disk the directory; this store locks it in {@link #recover} and closes it in {@link #close}
     * @param options the sizes
     * @param firstIncarnation the incarnation of the first start on a blank directory, at least 1; ignored on any other
     */
    public FileLogStore(Disk disk, FileLogOptions options, long firstIncarnation) {
        if (firstIncarnation < 1) {
            throw new IllegalArgumentException(
                    "FileLogStore's firstIncarnation " + firstIncarnation + " must be at least 1");
        }
        this.firstIncarnation = firstIncarnation;
        this.disk = Objects.requireNonNull(disk, "disk");
        this.options = Objects.requireNonNull(options, "options");
        this.files = new SegmentFiles(disk, options.segmentBytes());
        this.snapshots = new SnapshotFiles(disk, options.segmentBytes());
        this.bodies = new BodyFiles(disk);
        this.bodyWriter = new BodyWriter(disk, snapshots.openFiles(), bodies, options.segmentBytes());
    }

    /**
     * Sets the directory's owner. {@link #recover} refuses a directory of another owner, such as one that was mounted
     * at the wrong machine. Call it before {@code recover}.
     *
     * @param name a readable name, at most 256 bytes of UTF-8
     */
    public FileLogStore ownedBy(String name) {
        if (name.getBytes(StandardCharsets.UTF_8).length > MAX_OWNER_BYTES) {
            throw new IllegalArgumentException("the node and cluster names in '" + name
                    + "' are too long for a data directory: at most " + MAX_OWNER_BYTES + " bytes are allowed");
        }
        owner = name;
        return this;
    }

    /** Sets the directory's owner in place of any other, for a log that becomes that of a new cluster. */
    public FileLogStore takenOverBy(String name) {
        isTakenOver = true;
        return ownedBy(name);
    }

    /** Sets the size of the body files of a small backlog, in place of half a segment. Call it before {@code recover}. */
    public FileLogStore withBodyFileBytes(int bytes) {
        bodyWriter.minFileBytes(bytes);
        return this;
    }

    /**
     * Skips numbers before the next start. A random count separates a copy of the directory from the original:
     * otherwise the next starts of both would have the same number, and the other nodes would take them for one
     * process. Call it before {@code recover}.
     *
     * @param count how many, at least 0; ignored on a blank directory
     */
    public FileLogStore skippingStarts(int count) {
        if (count < 0) {
            throw new IllegalArgumentException("the skippingStarts count " + count + " must be at least 0");
        }
        skippedStarts = count;
        return this;
    }

    /**
     * {@inheritDoc}
     *
     * @throws ForeignDirectoryException if the directory belongs to another owner; no file was changed
     * @throws DamagedLogException if the files contain data that no crash can have left; no file was changed
     */
    @Override
    public Recovered recover() throws IOException {
        if (stage != Stage.NEW) {
            throw new IllegalStateException(
                    "invalid call of LogStore: call recover() once, before any other method; this store is " + stage);
        }
        try {
            disk.lock();
            locked = true;
            RecoveredLog log = new LogRecovery(disk, files, options.segmentBytes(), Replay.NEWEST_BYTES).read();
            Recovered recovered = open(log);
            stage = Stage.OPEN;
            return recovered;
        } catch (IOException | RuntimeException | Error e) {
            failed(e);
            throw e;
        }
    }

    private Recovered open(RecoveredLog log) throws IOException {
        warn(log);
        state = log.state();
        if (isTakenOver) {
            state.ownedBy(owner);
        } else if (!owner.isEmpty()) {
            // planted: start-02
            if (!state.owner().isEmpty() && !state.owner().equals(owner)) {
                throw new ForeignDirectoryException(disk.describe(), state.owner(), owner);
            }
            state.ownedBy(owner);
        }
        bodyWriter.startAt(bodies.open());
        Optional<StoredSnapshot> snapshot = Optional.empty();
        if (log.snapshot().isPresent()) {
            snapshot = Optional.of(withBodies(snapshots.held(log.snapshot().get())));
            snapshotIndex = snapshot.get().index();
        }
        long incarnation = state.incarnation() == 0 ? firstIncarnation : state.incarnation() + 1 + skippedStarts;
        writer = new LogOpening(disk, files, options.writeBufferBytes()).open(log, incarnation, state.hardState());
        state.places().written();
        reader = new EntryReader(disk, state.places());
        bodies.deleteUnused();
        return log.recovered(incarnation, snapshot);
    }

    /** Checks that the files of a recovered snapshot's bodies are there, without reading them, and keeps them. */
    private StoredSnapshot withBodies(StoredSnapshot snapshot) throws IOException {
        FiledSnapshot.Index index = new FiledSnapshot.Index(bodies);
        if (SnapshotFiles.refersToBodies(snapshot)) {
            FiledSnapshot.scan(snapshot.state(), index);
        }
        FiledSnapshot content = new FiledSnapshot(snapshot.state(), index, bodyWriter.roll());
        content.saved();
        return new StoredSnapshot(
                snapshot.index(), snapshot.term(), snapshot.stampMillis(), snapshot.config(), content);
    }

    private void warn(RecoveredLog log) {
        RecoveredLog.End end = log.end();
        if (end.isTorn()) {
            LOG.warn(
                    "cutting a torn tail off {}/{} at offset {}: {} bytes of writes that a crash interrupted and that"
                            + " were never acknowledged. No action is needed",
                    disk.describe(),
                    SegmentFiles.name(end.segment()),
                    end.offset(),
                    end.contentEnd() - end.offset());
        }
        log.passedOver()
                .ifPresent(damage -> LOG.warn(
                        "{}; continuing with the previous snapshot and the log from entry {} on."
                                + " No data is lost, but check the disk",
                        damage.getMessage(),
                        log.state().terms().first()));
    }

    /**
     * {@inheritDoc}
     *
     * @throws IllegalArgumentException if the batch doesn't continue the log, lowers the term, removes entries that a
     *     snapshot holds, or has an entry longer than the limit; nothing is written and the store stays usable
     */
    @Override
    public void append(LogBatch batch) throws IOException {
        requireOpen();
        long bytes = BatchCheck.require(batch, state, snapshotIndex);
        if (batch.isEmpty()) {
            return;
        }
        try {
            writer.startAppend(bytes);
            if (batch.hardState().isPresent()) {
                HardState hardState = batch.hardState().get();
                writer.hardState(hardState);
                state.voted(hardState);
            }
            if (batch.truncateFrom() > 0) {
                // planted: own-13
                writer.truncate(batch.truncateFrom());
                state.truncated(batch.truncateFrom());
            }
            List<LogEntry> entries = batch.entries();
            for (int i = 0; i < entries.size(); i++) {
                LogEntry entry = entries.get(i);
                state.appended(entry.term(), writer.entry(entry));
            }
            writer.commit();
            state.places().written();
        } catch (NoRoomException e) {
            // Thrown before anything is written.
            throw e;
        } catch (IOException | RuntimeException | Error e) {
            failed(e);
            throw e;
        }
    }

    /**
     * {@inheritDoc} Returns a quarter of the space left beside three segments and the body files. That allows two snapshots, and as much
     * log until a snapshot is due and while it is written. Returns 0 if other files leave no room for a segment: the
     * rest of the present one is then for commands that remove data.
     */
    @Override
    public long stateRoomBytes() throws IOException {
        long usable = disk.usableBytes();
        if (usable == Long.MAX_VALUE) {
            return usable;
        }
        // planted: disk-03
        if (usable < options.segmentBytes()) {
            return 0;
        }
        return Math.max(0, spaceBytes(usable) - bodies.usedBytes()) / STATE_PART;
    }

    private long spaceBytes(long usable) throws IOException {
        lastSpaceBytes = usable == Long.MAX_VALUE
                ? usable
                : Math.max(0, disk.usedBytes() + usable - SPARE_SEGMENTS * (long) options.segmentBytes());
        return lastSpaceBytes;
    }

    /** Returns the files with the bodies of waiting messages. For any thread. */
    public BodyFiles bodies() {
        return bodies;
    }

    /**
     * Deletes the body files that nothing needs any more, and then stores further bodies if there is room.
     *
     * @throws IOException if a body file is damaged or can't be written, in which case the member must stop
     */
    SnapshotStep.Outcome.Filed file(List<Bytes> encoded) throws IOException {
        requireOpen();
        bodies.requireSound();
        bodies.deleteUnused();
        long position;
        try {
            position = encoded.isEmpty() ? BodyRef.LOST : bodyWriter.append(encoded);
        } catch (NoRoomException full) {
            position = BodyRef.LOST;
        }
        long space;
        try {
            space = spaceBytes(disk.usableBytes());
        } catch (IOException unmeasured) {
            // Listing the directory needs a file handle, and a process may briefly have none.
            space = lastSpaceBytes;
        }
        return new SnapshotStep.Outcome.Filed(position, space, bodies.usedBytes(), bodyWriter.fileBytes());
    }

    @Override
    public List<LogEntry> read(long from, long to) throws IOException {
        requireOpen();
        return reader.read(from, to);
    }

    @Override
    public long outnumber(long latest) throws IOException {
        requireOpen();
        try {
            writer.startBatch(SegmentWriter.BESIDE_ENTRIES_BYTES + MAX_OWNER_BYTES);
            state.started(Math.max(state.incarnation(), latest) + 1);
            writer.incarnation(state.incarnation());
            // A crash must not leave a new disk with the higher number, but with an identity below the lost disk's.
            // Any identity is safe on a disk without entries, and Raft's next write confirms or replaces this one.
            HardState old = state.hardState();
            if (old.identity() > 0 && state.terms().next() == 1) {
                state.voted(new HardState(old.term(), old.votedFor(), state.incarnation(), old.cluster()));
                writer.hardState(state.hardState());
            }
            writer.commit();
            writer.force();
            return state.incarnation();
        } catch (NoRoomException e) {
            // Thrown before anything is written.
            throw e;
        } catch (IOException | RuntimeException | Error e) {
            failed(e);
            throw e;
        }
    }

    @Override
    public void sync() throws IOException {
        requireOpen();
        try {
            writer.force();
            writer.prepareNext();
        } catch (IOException | RuntimeException | Error e) {
            failed(e);
            throw e;
        }
    }

    /**
     * {@inheritDoc}
     *
     * <p>The file is written and forced under a temporary name, which {@link #saveSnapshot} changes to the final one.
     * This takes no lock that the log waits for.
     */
    @Override
    public SnapshotSink newSnapshot() throws IOException {
        requireOpen();
        return new FilingSink(snapshots.begin(), bodies, bodyWriter);
    }

    /**
     * {@inheritDoc}
     *
     * @throws IllegalArgumentException if the snapshot isn't newer than the last one, or more is to be freed than it
     *     holds
     */
    @Override
    public void saveSnapshot(StoredSnapshot snapshot, long freeUpTo) throws IOException {
        requireOpen();
        if (snapshot.index() <= snapshotIndex || freeUpTo > snapshot.index()) {
            throw new IllegalArgumentException("invalid call of LogStore (a bug in its caller): snapshot at "
                    + snapshot.index() + " that frees up to " + freeUpTo + ": the last one was at " + snapshotIndex
                    + ", and no more can be freed than a snapshot holds");
        }
        boolean isReset = !state.terms().holds(snapshot.index(), snapshot.term());
        try {
            if (isReset) {
                writer.makeRoom(SegmentWriter.BESIDE_ENTRIES_BYTES);
            }
            FiledSnapshot saved = save(snapshot);
            snapshotIndex = snapshot.index();
            if (isReset) {
                writer.startBatch(SegmentWriter.BESIDE_ENTRIES_BYTES);
                writer.reset(snapshot);
                writer.commit();
            }
            // The record that allows older files to be deleted is in the newest segment. It must be durable before they
            // are deleted.
            // planted: own-26
            writer.force();
            deleteUpTo(freeUpTo);
            saved.saved();
        } catch (NoRoomException e) {
            // Thrown before anything is written.
            throw e;
        } catch (IOException | RuntimeException | Error e) {
            failed(e);
            throw e;
        }
    }

    /** Makes a snapshot durable under its final name. Its content is copied unless a sink of this store has written it. */
    private FiledSnapshot save(StoredSnapshot snapshot) throws IOException {
        if (snapshot.state() instanceof FiledSnapshot own && snapshots.isUnsaved(own.image(), snapshot)) {
            SnapshotFiles.save(own.image());
            return own;
        }
        SnapshotSink sink = newSnapshot();
        try {
            for (Iterator<Bytes> pieces = snapshot.state().pieces(); pieces.hasNext(); ) {
                sink.append(pieces.next());
            }
        } catch (NoRoomException e) {
            sink.discard();
            throw e;
        }
        try (FiledSnapshot copy = (FiledSnapshot)
                sink.finish(snapshot.index(), snapshot.term(), snapshot.stampMillis(), snapshot.config())
                        .state()) {
            SnapshotFiles.save(copy.image());
            return copy;
        }
    }

    private void deleteUpTo(long freeUpTo) throws IOException {
        for (int segment : state.freed(freeUpTo)) {
            disk.delete(SegmentFiles.name(segment));
        }
        String newest = SnapshotFiles.name(snapshotIndex);
        for (String name : SnapshotFiles.among(disk.list())) {
            if (!name.equals(newest)) {
                disk.delete(name);
            }
        }
        disk.forceDirectory();
    }

    /** Returns the value of the last {@link #saveClockGap} in this directory; 0 if there was none. */
    public long clockGapMillis() throws IOException {
        requireOpen();
        return ClockGapFile.read(disk);
    }

    /** Saves by how much the wall clock is ahead of the cluster's time. For any thread; a failure leaves the store usable. */
    public synchronized void saveClockGap(long millis) throws IOException {
        requireOpen();
        ClockGapFile.write(disk, millis);
    }

    private void requireOpen() throws IOException {
        switch (stage) {
            case OPEN -> {}
            case NEW -> throw new IllegalStateException("call recover() before using the log store");
            case CLOSED -> throw new IOException("the log store in " + disk.describe() + " is closed");
            case FAILED ->
                throw new IOException(
                        "the log store in " + disk.describe() + " has failed and accepts no more writes: "
                                + failure.getMessage(),
                        failure);
        }
    }

    /** Later calls report the first failure. */
    private synchronized void failed(Throwable cause) {
        if (stage != Stage.FAILED && stage != Stage.CLOSED) {
            failure = cause;
            stage = Stage.FAILED;
        }
    }

    private synchronized boolean isFirstClose() {
        boolean isFirst = stage != Stage.CLOSED;
        stage = Stage.CLOSED;
        return isFirst;
    }

    @Override
    public void close() throws IOException {
        if (!isFirstClose()) {
            return;
        }
        try {
            snapshots.close();
            if (writer != null) {
                writer.close();
            }
            files.close();
        } finally {
            if (locked) {
                disk.close();
            }
        }
    }

    /**
     * Refuses a batch that doesn't continue the log, before any byte of it is written. A caller's mistake must not
     * damage the log.
     */
    static final class BatchCheck {
        private BatchCheck() {}

        /**
         * @return the most bytes that the batch's records take
         * @throws IllegalArgumentException if the batch is invalid
         */
        static long require(LogBatch batch, LogState state, long snapshotIndex) {
            if (batch.hardState().isPresent()) {
                requireFollows(state.hardState(), batch.hardState().get());
            }
            long next = state.terms().next();
            long from = batch.truncateFrom();
            if (from < 0
                    || from > next
                    || from > 0
                            && (from <= snapshotIndex || from < state.terms().first())) {
                throw refused("truncation from " + from + " in a log of entries "
                        + state.terms().first() + " to " + (next - 1) + " with a snapshot at " + snapshotIndex);
            }
            long expected = from > 0 ? from : next;
            long bytes = SegmentWriter.BESIDE_ENTRIES_BYTES;
            long term = Math.max(1, state.terms().termAt(expected - 1));
            List<LogEntry> entries = batch.entries();
            for (int i = 0; i < entries.size(); i++) {
                LogEntry entry = entries.get(i);
                if (entry.index() != expected + i) {
                    throw refused("entry " + entry.index() + " where " + (expected + i) + " comes next");
                }
                if (entry.term() < term) {
                    throw refused(
                            "entry " + entry.index() + " of term " + entry.term() + " behind one of term " + term);
                }
                term = entry.term();
                if (entry.payload().size() > FileLogOptions.MAX_ENTRY_BYTES) {
                    throw refused(
                            "entry " + entry.index() + " has " + entry.payload().size()
                                    + " bytes, but must have between 0 and " + FileLogOptions.MAX_ENTRY_BYTES);
                }
                bytes += RecordFormat.sizeOf(
                        RecordFormat.STAMP_BYTES + entry.payload().size());
            }
            if (bytes > SegmentWriter.MAX_BATCH_BYTES) {
                throw refused(
                        "its records take " + bytes + " bytes, and a batch lies in one segment, which has room for "
                                + SegmentWriter.MAX_BATCH_BYTES + " at most");
            }
            return bytes;
        }

        /** Terms never fall, and there is one vote a term: no write may take back a vote. */
        private static void requireFollows(HardState stored, HardState next) {
            boolean changesVote = next.term() == stored.term()
                    && stored.votedFor().isPresent()
                    && !stored.votedFor().equals(next.votedFor());
            if (next.term() < stored.term() || changesVote) {
                throw refused(next + " after " + stored);
            }
        }

        private static IllegalArgumentException refused(String reason) {
            return new IllegalArgumentException(
                    "invalid write to LogStore (a bug in its caller), so nothing was written: " + reason);
        }
    }
}
