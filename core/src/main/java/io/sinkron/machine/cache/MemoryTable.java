package io.sinkron.machine.cache;

import io.sinkron.Answer;
import io.sinkron.Bytes;
import io.sinkron.common.CacheKeys;
import io.sinkron.common.Command.CommandBody;
import io.sinkron.common.HeapSize;
import io.sinkron.common.Ranking;
import io.sinkron.machine.image.ImageList;
import io.sinkron.machine.image.ImageWalk;
import io.sinkron.machine.image.ImageWalk.ImageRecord;
import io.sinkron.machine.image.ImageWalk.ImageSink;
import io.sinkron.spi.MemoryAnswer;
import io.sinkron.spi.MemoryOp;
import io.sinkron.spi.MemoryStore;
import io.sinkron.spi.MemoryUpkeep;
import io.sinkron.spi.MemoryUsage;
import io.sinkron.spi.MemoryValue;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The replicated main memory, for clusters without an external one: {@link MemoryOp}s are applied through the log, and
 * read at a confirmed index. Pure and deterministic. Only keys with a value take room, and those that had one a short
 * time ago:
 *
 * <pre>
 * absent ──put──▶ value ──expired, or deleted──▶ dead ──{@value #LATE_MILLIS} ms later──▶ absent
 * </pre>
 *
 * <p>Two numbers represent all forgotten keys. The <em>fence</em> is the newest epoch in which any key was read;
 * operations of older epochs are refused. The <em>floor</em> is the highest version of any forgotten key. An absent key
 * has this version, so its next write gets a higher version than the key ever had.
 *
 * <p>A {@link Horizon} lets dead keys go before their minute is over. From feature level 4 on no key goes before the
 * horizon has reached its version, because a member behind a cut may keep an older value for any length of time.
 */
public final class MemoryTable {
    /**
     * The cursor of an unfinished sweep. The next step starts at the beginning again, because the keys seen so far are
     * gone.
     */
    private static final String GO_ON = "more";

    /**
     * How long a dead key is kept, in cluster time. By then every node's clock agrees that it has expired, and no client
     * looks for its own write any more.
     */
    static final long LATE_MILLIS = 60_000;

    /** How long the idempotency keys in a value are kept. */
    static final long REMEMBERED_MILLIS = CacheOptions.MAX_REMEMBER_MILLIS + LATE_MILLIS;

    /** The most keys that are checked for expiry in one step; more than a command can write. */
    static final int MAX_FORGOTTEN = 1_000;

    /** The most dead keys that one horizon removes. */
    private static final int MAX_DEAD = 4_096;

    private final ImageWalk image = new ImageWalk();

    /** In any order. */
    private final ImageList<StoredKey> forImages = new ImageList<>(image, cell -> image.write(entryOf(cell)));

    private final NavigableMap<Bytes, StoredKey> cells = new TreeMap<>();

    /** The end times of keys and idempotency keys, the earliest first. */
    private final NavigableSet<End> ends =
            new TreeSet<>(Comparator.comparingLong(End::atMillis).thenComparing(End::key));

    /** The bytes of each cache. */
    private final Ranking caches = new Ranking(0);

    private long fence;
    private long floor;
    private long bytes;
    private long nowMillis;
    private final MemoryIndex index = new MemoryIndex();
    private Horizon horizon = Horizon.NONE;

    /** The highest version of a value that will be forgotten; no part of the replicated state. */
    private long newestEnding;

    /** Counts the changes of keys; no part of the replicated state. */
    private long changes;

    private record End(long atMillis, Bytes key) {}

    /** Creates an empty table. */
    public MemoryTable() {}

    /**
     * The whole content of the table; equal tables give equal snapshots. Immutable.
     *
     * @param fence the newest epoch that a key was read in
     * @param floor the highest version of a forgotten key
     * @param entries the entries in order of their keys
     */
    public record Snapshot(long fence, long floor, List<Entry> entries, Horizon horizon) {
        /** Creates the content of a table without a horizon. */
        public Snapshot(long fence, long floor, List<Entry> entries) {
            this(fence, floor, entries, Horizon.NONE);
        }

        /** Takes an immutable copy. */
        public Snapshot {
            entries = List.copyOf(entries);
        }
    }

    /** The records of an image of the table, in any order. */
    public sealed interface Record extends ImageRecord {}

    /**
     * The values that exist once per table.
     *
     * @param fence the newest epoch that a key was read in
     * @param floor the highest version of a forgotten key
     */
    public record Head(long fence, long floor) implements Record {}

    /**
     * The version up to which dead keys are forgotten at once: see {@link MemoryUpkeep}. From feature level 3 on.
     *
     * @param epoch the view whose members have confirmed it. Only messages of that view can still have older values
     * @param markVersion the highest version of a {@linkplain MemoryValue#isMarked marked} key that was forgotten so
     * @param markMillis when the last such key was forgotten; 0 if none was
     */
    public record Horizon(long epoch, long version, long markVersion, long markMillis) implements Record {
        /** No key was forgotten early. */
        public static final Horizon NONE = new Horizon(0, 0, 0, 0);
    }

    /**
     * Raises the horizon, and forgets dead keys up to it, some at a time: see {@link MemoryUpkeep}. From feature level 3
     * on.
     *
     * @param keepsDead whether dead keys stay for their minute. From feature level 4 on
     */
    public record ForgetDead(long epoch, long horizon, boolean keepsDead) implements CommandBody {
        /** Creates a command that forgets dead keys at once. */
        public ForgetDead(long epoch, long horizon) {
            this(epoch, horizon, false);
        }

        /** Creates the command for a step of the upkeep that has a horizon. */
        public ForgetDead(MemoryUpkeep step) {
            this(step.epoch(), step.horizon(), step.keepsDead());
        }
    }

    /**
     * One key.
     *
     * @param endMillis when the value or its idempotency keys end, in cluster time; 0 for never
     */
    public record Entry(Bytes key, MemoryValue value, long endMillis) implements Record {}

    /** Performs one operation, at the time of the last {@link #at}. */
    public MemoryAnswer apply(MemoryOp op) {
        return switch (op) {
            case MemoryOp.Sweep sweep -> sweep(sweep);
            case MemoryOp _ when op.epoch() < fence -> new MemoryAnswer.Fenced(fence);
            case MemoryOp.Fence next -> {
                fence = next.epoch();
                floor = Math.max(floor, next.floor());
                yield new MemoryAnswer.Stored(floor);
            }
            case MemoryOp.PutIfNewer put -> {
                // planted: memory-04
                if (isLate(put)) {
                    yield new MemoryAnswer.Stored(floor);
                }
                StoredKey cell = cells.computeIfAbsent(op.key(), this::newCell);
                if (put.value().version() > cell.value.version()) {
                    replace(op.key(), cell, put.value(), endOf(put.value()));
                }
                yield new MemoryAnswer.Stored(cell.value.version());
            }
            case MemoryOp.GetFenced _ -> {
                fence = op.epoch();
                yield new MemoryAnswer.Fetched(value(op.key()));
            }
        };
    }

    private boolean isLate(MemoryOp.PutIfNewer put) {
        return put.epoch() <= horizon.epoch()
                && put.value().version() <= horizon.version()
                && !cells.containsKey(put.key());
    }

    /** Raises the horizon and forgets dead keys up to it, at the time of the last {@link #at}. */
    public void apply(ForgetDead command) {
        if (command.epoch() < fence) {
            return;
        }
        long version = Math.max(command.horizon(), command.epoch() == horizon.epoch() ? horizon.version() : 0);
        long markVersion = horizon.markVersion();
        long markMillis = horizon.markMillis();
        fence = command.epoch();
        if (command.keepsDead()) {
            horizon = new Horizon(fence, version, markVersion, markMillis);
            return;
        }
        floor = Math.max(floor, version);
        StoredKey dead = index.firstDead();
        for (int i = 0; i < MAX_DEAD && dead != null && dead.value.version() <= version; i++) {
            if (dead.value.isMarked()) {
                markVersion = Math.max(markVersion, dead.value.version());
                markMillis = nowMillis;
            }
            cells.remove(dead.key);
            forgotten(dead.key, dead);
            dead = index.firstDead();
        }
        horizon = new Horizon(fence, version, markVersion, markMillis);
    }

    /**
     * Does the part of an upkeep that changes no replicated state, which is all but the horizon.
     *
     * @param usedBytes all that the store with this table contains
     * @param maxBytes the size at which that store refuses data
     */
    public MemoryUsage survey(MemoryUpkeep step, long usedBytes, long maxBytes) {
        step.spared().stream().map(cells::get).filter(Objects::nonNull).forEach(index::spare);
        return new MemoryUsage(
                index.caches(),
                index.dead(),
                index.oldest(step.cache(), step.onlyLoaded(), step.limit()),
                usedBytes,
                maxBytes,
                List.of(),
                newestEnding > horizon.version()
                        ? new MemoryUsage.Waiting(horizon.version() + 1, newestEnding)
                        : MemoryUsage.Waiting.NONE);
    }

    /** Returns the bytes of the loaded values that may be evicted. */
    public long loadedBytes() {
        return index.loadedBytes();
    }

    /** Returns a number that changes with every key of this object. */
    public long changes() {
        return changes;
    }

    private static Entry entryOf(StoredKey cell) {
        return new Entry(cell.key, cell.value, cell.endMillis);
    }

    /**
     * Frees a cache at once if this applied operation has deleted its descriptor: as many entries as one step of a
     * sweep takes. From feature level 2 on.
     *
     * @param isAlone whether the view has one member. No other node can then have an older descriptor on its way, so
     *     the tombstone goes as well
     */
    public void freeIfDestroyed(MemoryOp op, boolean isAlone) {
        StoredKey cell =
                op instanceof MemoryOp.PutIfNewer && CacheKeys.isGenerationKey(op.key()) ? cells.get(op.key()) : null;
        if (cell == null || !cell.value.deleted() || cell.value.version() < 1) {
            return;
        }
        Bytes from = CacheKeys.prefixOf(op.key(), 1);
        sweep(new MemoryOp.Sweep(
                from, CacheKeys.prefixOf(op.key(), cell.value.version()), "", MemoryOp.Sweep.MAX_SWEEP));
        if (isAlone && cell.value.recent().isEmpty()) {
            cells.remove(op.key());
            forgotten(op.key(), cell);
        }
    }

    /** Whether these operations only read and would not change the table. */
    public boolean canRead(List<MemoryOp> operations) {
        return operations.stream().allMatch(op -> op instanceof MemoryOp.GetFenced && op.epoch() <= fence);
    }

    /** Answers operations without applying them; empty if {@link #canRead} is false. */
    public Optional<List<MemoryAnswer>> read(List<MemoryOp> operations) {
        if (!canRead(operations)) {
            return Optional.empty();
        }
        List<MemoryAnswer> answers = new ArrayList<>(operations.size());
        for (MemoryOp op : operations) {
            answers.add(
                    op.epoch() < fence ? new MemoryAnswer.Fenced(fence) : new MemoryAnswer.Fetched(value(op.key())));
        }
        return Optional.of(answers);
    }

    /** Returns a page of keys, as {@link MemoryStore#keys} does. */
    public MemoryStore.Page keys(String cursor, int limit) {
        Bytes last = Bytes.wrap(cursor.getBytes(StandardCharsets.ISO_8859_1));
        List<Bytes> page =
                cells.tailMap(last, false).keySet().stream().limit(limit).toList();
        boolean isLast = page.size() < limit;
        return new MemoryStore.Page(
                page, isLast ? "" : new String(page.get(limit - 1).array(), StandardCharsets.ISO_8859_1));
    }

    /** Returns the version up to which all members have saved their writes, as last confirmed; 0 if none was. */
    public long horizonVersion() {
        return horizon.version();
    }

    /** Returns a key's value; {@link MemoryValue#absent} if there is none. */
    public MemoryValue value(Bytes key) {
        StoredKey cell = cells.get(key);
        if (cell != null) {
            return cell.value;
        }
        return lacksMarks(nowMillis)
                ? MemoryValue.absent(floor, horizon.markVersion(), horizon.markMillis())
                : MemoryValue.absent(floor);
    }

    /** Whether a client may still look for a mark that was forgotten. */
    private boolean lacksMarks(long clusterMillis) {
        return horizon.markVersion() > 0 && clusterMillis - horizon.markMillis() < LATE_MILLIS;
    }

    /**
     * Notes that a move of main memory begins, if this applied operation is its fence. The external store may have
     * forgotten marks, and a move doesn't copy its note of them. From feature level 4 on.
     */
    public void noteIfMoved(MemoryOp op) {
        if (op instanceof MemoryOp.Fence move && move.epoch() == fence) {
            horizon = new Horizon(
                    horizon.epoch(), horizon.version(), Math.max(horizon.markVersion(), move.floor()), nowMillis);
        }
    }

    /**
     * Returns the answer of an external store, to which main memory has moved. For a minute an absent key gets this
     * table's note of forgotten marks, which a move doesn't copy.
     */
    public MemoryAnswer withForgottenMarks(MemoryAnswer answer, long clusterMillis) {
        if (!(answer instanceof MemoryAnswer.Fetched fetched) || !lacksMarks(clusterMillis)) {
            return answer;
        }
        MemoryValue value = fetched.value();
        return value.isDead() && !value.isMarked() && RecentWrites.knownAfter(value.recent()) < horizon.markVersion()
                ? new MemoryAnswer.Fetched(new MemoryValue(
                        value.version(),
                        true,
                        value.value(),
                        0,
                        MemoryValue.absent(value.version(), horizon.markVersion(), horizon.markMillis())
                                .recent()))
                : answer;
    }

    /**
     * Takes an active view: write-backs of older views are refused from now on, and reads in this view change nothing.
     */
    public void viewActive(long epoch) {
        fence = Math.max(fence, epoch);
    }

    private StoredKey newCell(Bytes key) {
        StoredKey cell = new StoredKey(key);
        forImages.add(cell);
        count(key, cell.bytes());
        return cell;
    }

    private void count(Bytes key, long more) {
        bytes += more;
        if (more != 0) {
            String cache = CacheKeys.region(key);
            caches.set(cache, caches.get(cache) + more);
        }
    }

    private void replace(Bytes key, StoredKey cell, MemoryValue value, long endMillis) {
        forImages.changes(cell);
        long before = cell.bytes();
        if (cell.endMillis != 0) {
            ends.remove(new End(cell.endMillis, key));
        }
        index.remove(cell, value.isEvicted());
        cell.value = value;
        cell.endMillis = endMillis;
        index.add(cell);
        newestEnding = isEndless(value) ? newestEnding : Math.max(newestEnding, value.version());
        changes++;
        count(key, cell.bytes() - before);
        if (endMillis != 0) {
            ends.add(new End(endMillis, key));
        }
    }

    /**
     * Returns when a value that is stored now is forgotten, or its idempotency keys if the value stays; 0 for never.
     */
    private long endOf(MemoryValue value) {
        long remembered = 0;
        for (MemoryValue.RecentWrite write : value.recent()) {
            // A client asks for its own key for half a minute at most. There are clients from feature level 2 on.
            remembered = write.key().startsWith(CacheRequest.Remember.OF_CLIENT)
                    ? Math.max(remembered, write.atMillis() + LATE_MILLIS)
                    : write.atMillis() + REMEMBERED_MILLIS;
        }
        if (isEndless(value)) {
            return remembered;
        }
        long dead = value.deleted() ? Math.max(nowMillis, value.expiresAtMillis()) : value.expiresAtMillis();
        return Math.max(dead + LATE_MILLIS, remembered);
    }

    private static boolean isEndless(MemoryValue value) {
        return !value.deleted() && value.expiresAtMillis() == 0;
    }

    /** Sets the cluster's time. */
    public void at(long clusterMillis) {
        nowMillis = clusterMillis;
    }

    /** Forgets keys by their time alone, as up to feature level 3. */
    public void passed(long clusterMillis) {
        passed(clusterMillis, false);
    }

    /**
     * Sets the cluster's time and forgets keys that have been dead for long enough, a limited number at a time.
     *
     * @param awaitsHorizon whether the forgetting stops at the first key above the horizon. Otherwise the caller must
     *     know that no older values are on their way
     */
    public void passed(long clusterMillis, boolean awaitsHorizon) {
        at(clusterMillis);
        for (int i = 0; i < MAX_FORGOTTEN && !ends.isEmpty() && clusterMillis >= nextEndMillis(); i++) {
            Bytes key = ends.first().key();
            StoredKey cell = cells.get(key);
            MemoryValue value = cell.value;
            if (isEndless(value)) {
                replace(key, cell, new MemoryValue(value.version(), false, value.value(), 0, List.of()), 0);
            } else if (awaitsHorizon && value.version() > horizon.version()) {
                return;
            } else {
                cells.remove(key);
                forgotten(key, cell);
            }
        }
    }

    /** Forgets some keys with any value, because main memory has moved elsewhere. */
    public void forgetUnused() {
        for (int i = 0; i < MAX_FORGOTTEN && !cells.isEmpty(); i++) {
            Map.Entry<Bytes, StoredKey> first = cells.pollFirstEntry();
            forgotten(first.getKey(), first.getValue());
        }
    }

    /** Returns the cluster time at which {@link #passed} next has work; {@link Long#MAX_VALUE} for never. */
    public long nextEndMillis() {
        return ends.isEmpty() ? Long.MAX_VALUE : ends.first().atMillis();
    }

    /** Returns the number of keys with an end time. */
    public int ends() {
        return ends.size();
    }

    private void forgotten(Bytes key, StoredKey cell) {
        if (cell.endMillis != 0) {
            ends.remove(new End(cell.endMillis, key));
        }
        forImages.remove(cell);
        index.remove(cell, false);
        changes++;
        count(key, -cell.bytes());
        // planted: memory-02
        floor = Math.max(floor, cell.value.version());
    }

    private MemoryAnswer sweep(MemoryOp.Sweep sweep) {
        Iterator<Map.Entry<Bytes, StoredKey>> keys =
                cells.tailMap(sweep.from(), true).entrySet().iterator();
        for (int removed = 0; removed < sweep.limit(); removed++) {
            Map.Entry<Bytes, StoredKey> next = keys.hasNext() ? keys.next() : null;
            if (next == null || next.getKey().compareTo(sweep.to()) >= 0) {
                return new MemoryAnswer.Swept(removed, "");
            }
            forgotten(next.getKey(), next.getValue());
            keys.remove();
        }
        return new MemoryAnswer.Swept(sweep.limit(), GO_ON);
    }

    /** Returns the number of known keys, including those that died a short time ago. */
    public int size() {
        return cells.size();
    }

    /** Returns the heap that the table occupies. */
    public long bytes() {
        return bytes;
    }

    /** Returns the caches that occupy most heap, with their bytes, the largest first. The unnamed one has no name. */
    public List<Ranking.Rank> largest(int count) {
        return caches.highest(count);
    }

    /** Returns the whole table. */
    public Snapshot snapshot() {
        List<Entry> entries = new ArrayList<>(cells.size());
        cells.values().forEach(cell -> entries.add(entryOf(cell)));
        return new Snapshot(fence, floor, entries, horizon);
    }

    /** Restores the table of a snapshot. */
    public static MemoryTable restore(Snapshot snapshot) {
        MemoryTable table = new MemoryTable();
        table.load(new Head(snapshot.fence(), snapshot.floor()));
        table.load(snapshot.horizon());
        snapshot.entries().forEach(table::load);
        return table;
    }

    /**
     * Begins an image of the present table; {@link #load} builds an equal one from its records. Later operations are
     * not in it.
     */
    public void beginImage(ImageSink sink) {
        image.begin(sink);
        image.write(new Head(fence, floor));
        if (!horizon.equals(Horizon.NONE)) {
            image.write(horizon);
        }
        image.add(forImages);
    }

    /** Continues the image while there is room. Returns whether the image is complete. */
    public boolean writeImage() {
        return image.writeSlice();
    }

    /** Adds the next record of an image. */
    public void load(Record record) {
        switch (record) {
            case Head head -> {
                fence = head.fence();
                floor = head.floor();
            }
            case Horizon known -> horizon = known;
            case Entry entry -> {
                StoredKey cell = newCell(entry.key());
                replace(entry.key(), cell, entry.value(), entry.endMillis());
                cells.put(entry.key(), cell);
            }
        }
    }

    /**
     * Operations on the replicated main memory, in one command; see {@link io.sinkron.spi.MemoryStore#execute}.
     * Immutable.
     *
     * @param operations the operations in order; if there are none, main memory forgets keys that expired or were
     *     deleted long ago
     */
    public record MemoryCommand(List<MemoryOp> operations) implements CommandBody {
        /** Takes an immutable copy. */
        public MemoryCommand {
            operations = List.copyOf(operations);
        }

        /** One answer for each operation. */
        public record Executed(List<MemoryAnswer> answers) implements Answer {
            /** Takes an immutable copy. */
            public Executed {
                answers = List.copyOf(answers);
            }

            @Override
            public long heapBytes() {
                return HeapSize.of(answers, Answer::heapBytes);
            }
        }
    }
}
