package io.sinkron.node.state;

import io.sinkron.Bytes;
import io.sinkron.cluster.Settings;
import io.sinkron.common.FeatureLevel;
import io.sinkron.common.InvariantViolation;
import io.sinkron.machine.cache.MemoryTable;
import io.sinkron.machine.cluster.ViewTable;
import io.sinkron.machine.image.ImageWalk.ImageRecord;
import io.sinkron.machine.lock.LockLoader;
import io.sinkron.machine.lock.LockRecord;
import io.sinkron.machine.queue.Payload;
import io.sinkron.machine.queue.QueueSnapshot.QueueRecord;
import io.sinkron.machine.queue.QueueTables;
import io.sinkron.node.state.ReplicatedState.StoreMove;
import io.sinkron.snapshot.BodyFrame;
import io.sinkron.snapshot.ReferringContent;
import io.sinkron.spi.MalformedMessageException;
import io.sinkron.spi.SnapshotContent;
import io.sinkron.spi.StoredSnapshot;
import io.sinkron.wire.ClusterWire;
import io.sinkron.wire.ImageWire;
import io.sinkron.wire.WireReader;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Iterator;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Restores a replicated state from a snapshot that {@link StateImage} has written. A snapshot is a sequence of
 * length-prefixed blocks of records, and its first record is the <em>head</em>. The bytes may arrive in pieces of any
 * size. Each record goes straight into the new tables, so only the current block is buffered. Not thread-safe.
 */
@NullMarked
public final class StateLoader {
    /**
     * A sanity limit for the length of a block. Valid blocks are far smaller, because a block ends with the record that
     * fills it, and no record comes near this size.
     */
    private static final long MAX_BLOCK_BYTES = 1L << 30;

    /**
     * {@link #requireMemory} lets a snapshot exceed this node's heap budget by 1/{@code LOADED_PART} of that budget.
     */
    private static final int LOADED_PART = 4;

    /** Fills the lock table. Like {@link #state}, it is null until the head has been read. */
    @SuppressWarnings("NullAway.Init")
    private LockLoader locks;

    @SuppressWarnings("NullAway.Init")
    private ReplicatedState state;

    private long count;
    private boolean isComplete;

    /** The payloads for the next records of messages. */
    private final ArrayDeque<Payload> payloads = new ArrayDeque<>();
    /** Buffers the bytes of an incomplete block until the rest arrives. */
    private byte[] waiting = new byte[4 * StateImage.MAX_SLICE_BYTES];

    private int size;

    /** Restores the state of a snapshot without checking its size against a budget. Bodies stay in their files. */
    public static ReplicatedState restore(StoredSnapshot snapshot) {
        return restore(snapshot, StateBudget.UNBOUNDED, true);
    }

    /**
     * Restores the state of a snapshot. Blocks while it reads from the disk.
     *
     * @param heapBytes how much of this node's heap the state may use
     * @param usesFiles whether bodies that are in files stay there, because this node can read them later
     * @throws java.io.UncheckedIOException if the snapshot can't be read from the disk
     * @throws InvariantViolation if the snapshot is too large for that heap, or if its content is invalid or has the
     *     wrong log index. Snapshots have checksums, so invalid content is not caused by disk corruption
     */
    public static ReplicatedState restore(StoredSnapshot snapshot, long heapBytes, boolean usesFiles) {
        SnapshotContent content = usesFiles ? ReferringContent.imageOf(snapshot.state()) : snapshot.state();
        try {
            StateLoader loader = new StateLoader();
            for (Iterator<Bytes> pieces = content.pieces(); pieces.hasNext(); ) {
                loader.add(pieces.next());
                loader.requireMemory(content.size(), heapBytes, usesFiles);
            }
            ReplicatedState restored = loader.state();
            InvariantViolation.check(
                    restored.appliedIndex() == snapshot.index(),
                    "the index of a snapshot's state differs from the snapshot's label");
            return restored;
        } catch (MalformedMessageException e) {
            throw new InvariantViolation(
                    "the snapshot at index " + snapshot.index() + " can't be read: " + e.getMessage());
        }
    }

    /**
     * Refuses a snapshot that is far too large for this node's heap budget, so that loading fails with a clear message
     * instead of an OutOfMemoryError. The check applies as soon as the head has been read. A node whose budget is at
     * least the cluster's budget, as recorded in the snapshot, always passes. A snapshot that is only slightly too
     * large is loaded, and {@link StateBudget} checks it when this node reports its budget.
     */
    private void requireMemory(long snapshotBytes, long heapBytes, boolean usesFiles) {
        boolean isLarge = snapshotBytes - heapBytes > heapBytes / LOADED_PART;
        if (isLarge && state != null && !usesFiles && !state.budget().countsBodies()) {
            throw new InvariantViolation(StateBudget.tooSmallForBodies(snapshotBytes));
        }
        if (isLarge && state != null && state.budget().isTooSmall(heapBytes, snapshotBytes)) {
            throw new InvariantViolation(StateBudget.tooSmall(snapshotBytes, heapBytes));
        }
    }

    /**
     * Adds the next piece of the snapshot, and loads all blocks that are now complete.
     *
     * @throws MalformedMessageException if the bytes are not a snapshot, or have an unsupported format version
     */
    public void add(Bytes piece) throws MalformedMessageException {
        if (waiting.length - size < piece.size()) {
            waiting = Arrays.copyOf(waiting, Math.max(2 * waiting.length, size + piece.size()));
        }
        System.arraycopy(piece.array(), 0, waiting, size, piece.size());
        size += piece.size();
        int read = 0;
        while (size - read >= Long.BYTES) {
            long length = ByteBuffer.wrap(waiting).getLong(read);
            int frameBytes = BodyFrame.size(length);
            if (frameBytes > size - read) {
                break;
            } else if (frameBytes > 0) {
                payloads.add(Payload.of(BodyFrame.read(ByteBuffer.wrap(waiting, read, frameBytes))));
                read += frameBytes;
                continue;
            }
            if (length < 1 || length > MAX_BLOCK_BYTES) {
                throw new MalformedMessageException("a block of a snapshot has " + length + " bytes");
            }
            if (size - read - Long.BYTES < length) {
                break;
            }
            // What is decoded may keep parts of its input, and the next piece overwrites the buffer.
            int from = read + Long.BYTES;
            WireReader in = new WireReader(Bytes.wrap(Arrays.copyOfRange(waiting, from, from + (int) length)));
            while (in.remaining() > 0) {
                load(in);
            }
            read += Long.BYTES + (int) length;
        }
        size -= read;
        System.arraycopy(waiting, read, waiting, 0, size);
    }

    private void load(WireReader in) throws MalformedMessageException {
        int type = in.u8();
        if (isComplete || type == StateImage.HEAD != (locks == null)) {
            throw in.malformed("a record of type " + type + " is before the head or after the end");
        }
        if (type == StateImage.HEAD) {
            loadHead(in);
            return;
        } else if (type == StateImage.END) {
            isComplete = true;
            in.varint("number of records", count, count);
            return;
        }
        count++;
        if (type == StateImage.ANSWERS || type == StateImage.CLIENT_ANSWERS) {
            long untilMillis = type == StateImage.ANSWERS ? 0 : in.varint("untilMillis", 1, Long.MAX_VALUE);
            state.answers().load(StateCodec.readRow(in, untilMillis));
            return;
        }
        if (type == StateImage.UNCONFIRMED) {
            state.unconfirmed().load(in);
            return;
        }
        ImageRecord record = ImageWire.read(type, in);
        if (record instanceof LockRecord lock) {
            locks.load(lock);
        } else if (record instanceof QueueRecord.WithPayload message && state.level() >= FeatureLevel.V9) {
            if (payloads.isEmpty()) {
                throw in.malformed("a message has no body");
            }
            state.queues().load(message.with(payloads.remove()));
        } else if (record instanceof QueueRecord queue) {
            state.queues().load(queue);
        } else if (record instanceof MemoryTable.Record each) {
            state.memory().load(each);
        } else {
            throw in.malformed("no table has a " + record.getClass().getName());
        }
    }

    private void loadHead(WireReader in) throws MalformedMessageException {
        int version = in.u8();
        int level = (int) in.varint("feature level", 1, Integer.MAX_VALUE);
        if (level > FeatureLevel.HIGHEST || version != StateImage.version(level)) {
            throw in.malformed("it has the format " + version + " and the feature level " + level
                    + ", this release knows the formats " + StateImage.VERSION + " to "
                    + StateImage.version(FeatureLevel.HIGHEST)
                    + " and levels up to "
                    + FeatureLevel.HIGHEST);
        }
        long appliedIndex = in.varint("appliedIndex", 1, Long.MAX_VALUE);
        long stampMillis = in.varint("stampMillis", 0, Long.MAX_VALUE);
        long tokenBase = in.varint("token base", 0, Long.MAX_VALUE);
        Settings settings = ClusterWire.readSettings(in);
        long longestLeaseMillis = in.varint("longest lease", 0, Long.MAX_VALUE);
        long leaseChange = in.varint("index of a change", 0, Long.MAX_VALUE);
        Optional<StoreMove> move = StateCodec.readMove(in);
        ViewTable view = ViewTable.restore(ClusterWire.readSnapshot(in, level));
        StateBudget budget = new StateBudget();
        for (int members = in.count(4); members > 0; members--) {
            // planted: budget-01
            budget.put(in.node(), readRoom(in, level));
        }
        locks = new LockLoader(SharedSettings.locks(settings));
        state = new ReplicatedState(
                level,
                settings,
                longestLeaseMillis,
                leaseChange,
                move,
                locks.table(),
                view,
                new QueueTables(),
                new MemoryTable(),
                new AnswerTable(),
                budget,
                appliedIndex,
                stampMillis,
                tokenBase);
    }

    private static StateBudget.MemberBudget readRoom(WireReader in, int level) throws MalformedMessageException {
        return new StateBudget.MemberBudget(
                in.varint("heap", 1, Long.MAX_VALUE),
                in.varint("disk", 1, Long.MAX_VALUE),
                level < FeatureLevel.V9 ? 0 : in.varint("backlog", 0, Long.MAX_VALUE));
    }

    /**
     * Returns the restored state. Call this after the last piece has been added.
     *
     * @throws MalformedMessageException if the snapshot is incomplete
     */
    public ReplicatedState state() throws MalformedMessageException {
        if (!isComplete || size > 0 || !payloads.isEmpty()) {
            throw new MalformedMessageException("a snapshot ends after " + count + " records without its end");
        }
        locks.loaded();
        state.queues().loaded();
        return state;
    }
}
