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
import io.sinkron.machine.queue.QueueSnapshot.QueueRecord;
import io.sinkron.machine.queue.QueueTables;
import io.sinkron.node.state.ReplicatedState.StoreMove;
import io.sinkron.spi.MalformedMessageException;
import io.sinkron.spi.StoredSnapshot;
import io.sinkron.wire.ClusterWire;
import io.sinkron.wire.ImageWire;
import io.sinkron.wire.WireReader;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Iterator;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Restores a replicated state from the bytes of a {@link StateImage}, which may come in pieces of any size. Each
 * record goes straight into the new tables; only the current block is kept in memory. Not thread-safe.
 */
@NullMarked
public final class StateLoader {
    /** Every record is far smaller than this, and a block ends with the record that fills it. */
    private static final long MAX_BLOCK_BYTES = 1L << 30;

    /** A snapshot may exceed any node's budget by one part in this many and is still loaded. */
    private static final int LOADED_PART = 4;

    /** Null until the head was read, like the state. The state's tables are filled from then on. */
    @SuppressWarnings("NullAway.Init")
    private LockLoader locks;

    @SuppressWarnings("NullAway.Init")
    private ReplicatedState state;

    private long count;
    private boolean isComplete;
    /** Unread bytes: the beginning of a block. */
    private byte[] waiting = new byte[4 * StateImage.MAX_SLICE_BYTES];

    private int size;

    /** Restores the state of a snapshot of any size. */
    public static ReplicatedState restore(StoredSnapshot snapshot) {
        return restore(snapshot, StateBudget.UNBOUNDED);
    }

    /**
     * Restores the state of a snapshot. Waits for the disk.
     *
     * @param heapBytes this node's heap for the state
     * @throws java.io.UncheckedIOException if the disk can't read it
     * @throws InvariantViolation if it is too large for that heap; or if the content is invalid or of another index.
     *     Its checksum was right, so it was written wrongly
     */
    public static ReplicatedState restore(StoredSnapshot snapshot, long heapBytes) {
        try {
            StateLoader loader = new StateLoader();
            for (Iterator<Bytes> pieces = snapshot.state().pieces(); pieces.hasNext(); ) {
                loader.add(pieces.next());
                loader.requireMemory(snapshot.state().size(), heapBytes);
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
     * Refuses a snapshot that is far too large as soon as its head is known, with a message that names the sizes,
     * instead of an OutOfMemoryError. A heap that doesn't lower the snapshot's budget has held that state, or could
     * have. {@link StateBudget} judges the other cases once this node has reported its budget.
     */
    private void requireMemory(long snapshotBytes, long heapBytes) {
        boolean isLarge = snapshotBytes - heapBytes > heapBytes / LOADED_PART;
        if (isLarge && state != null && state.budget().isTooSmall(heapBytes, snapshotBytes)) {
            throw new InvariantViolation(StateBudget.tooSmall(snapshotBytes, heapBytes));
        }
    }

    /**
     * Takes the next piece.
     *
     * @throws MalformedMessageException if this isn't an image, or one of another version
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
            if (length < 1 || length > MAX_BLOCK_BYTES) {
                throw new MalformedMessageException("a block of a snapshot has " + length + " bytes");
            }
            if (size - read - Long.BYTES < length) {
                break;
            }
            WireReader in = new WireReader(
                    ByteBuffer.wrap(waiting, read + Long.BYTES, (int) length).slice());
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
            budget.put(in.node(), readRoom(in));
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

    private static StateBudget.MemberBudget readRoom(WireReader in) throws MalformedMessageException {
        return new StateBudget.MemberBudget(in.varint("heap", 1, Long.MAX_VALUE), in.varint("disk", 1, Long.MAX_VALUE));
    }

    /**
     * Returns the state after the last piece.
     *
     * @throws MalformedMessageException if the end is missing
     */
    public ReplicatedState state() throws MalformedMessageException {
        if (!isComplete || size > 0) {
            throw new MalformedMessageException("a snapshot ends after " + count + " records without its end");
        }
        locks.loaded();
        state.queues().loaded();
        return state;
    }
}
