package io.sinkron.machine.queue;

import io.sinkron.common.Command.CommandBody;
import io.sinkron.common.FeatureLevel;
import io.sinkron.common.InvariantViolation;
import io.sinkron.common.Ranking;
import io.sinkron.common.Ranking.Rank;
import io.sinkron.machine.image.ImageList;
import io.sinkron.machine.image.ImageWalk;
import io.sinkron.machine.image.ImageWalk.ImageSink;
import io.sinkron.machine.queue.QueueSnapshot.QueueRecord;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueAnswer.StateFull;
import io.sinkron.spi.QueueInfo;
import io.sinkron.spi.QueueOp;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * All queues of the replicated store: implements the {@link io.sinkron.spi.QueueStore} contract as a table that
 * commands are applied to, with one {@link QueueTable} for each queue. Time comes with the commands and never falls for
 * a queue.
 *
 * <p><b>Queues that don't exist</b> have an epoch too, so that a replaced owner can't create them. From feature level 2
 * on they share one, the <em>fence</em>: the highest epoch in which any of them was claimed or dropped. Epochs are those
 * of views, so the present owner can always pass the fence with another claim. At level 1 the last {@link #MAX_ABSENT}
 * such claims are kept one by one.
 *
 * <p><b>Moves</b> are stored in a full state too, from level 2 on, because their source then frees as much. Until it
 * has, the messages exist twice; further moves are refused while that takes more than a small part of the budget.
 *
 * <p><b>Copies</b> are stored in a full state if their queue is nearly empty, because nothing else could empty the topic.
 * A message takes its room at the topic until its last copy has left. So copies are refused again if the state exceeds a
 * limit by the {@linkplain #allowedExcess allowed excess}, and consumers could free that much from the bound queues.
 *
 * <p><b>The backlog</b> is the bodies and headers of all messages. From level 9 on it has a limit of its own, and the
 * budget {@linkplain #countBodies need not count it}. A queue is also refused early, once it holds {@value #SHARE} times
 * as much as is left below either limit. So the largest queue is refused first, and leaves room for the others. Moves
 * are exempt from this.
 *
 * <p><b>Forgetting.</b> From level 2 on, {@link #forgetExpired} removes expired ids, keys and nonces of queues that
 * nobody uses, and {@link #limitIds} removes the oldest ids and keys of all queues.
 *
 * <p>Pure and deterministic; never throws because of an operation's content. Not thread-safe.
 */
public final class QueueTables {
    /** The most queues that don't exist but whose claimed epoch is kept, at feature level 1. */
    public static final int MAX_ABSENT = 65_536;

    /** The most visits to queues in one {@link #forgetExpired}. */
    private static final int FORGET_STEP = 64;

    /** Moves and copies may exceed a limit by one part in this many, and at least by {@link QueueOp#PAGE_BYTES}. */
    private static final int EXCESS_PART = 32;

    /** How long doubled messages hold back other moves, because their source may have lost its owner. */
    private static final long DOUBLED_MILLIS = 1_000;

    /** A queue may hold this many times as much as is left. So a single one gets eight ninths of a limit. */
    private static final int SHARE = 8;

    /** The size below which a bound queue counts as nearly empty. */
    private static final int NEARLY_EMPTY_BYTES = 16 << 10;

    private final ImageWalk image = new ImageWalk();
    private final Bodies bodies = new Bodies();

    /** All queues of both maps, for images. */
    private final ImageList<QueueTable> all = new ImageList<>(image, QueueTable::writeHead);

    private final TreeMap<String, QueueTable> existing = new TreeMap<>();

    /** Claimed queues that don't exist, the one with the oldest use first. */
    private final LinkedHashMap<String, QueueTable> absent = new LinkedHashMap<>();

    private final Bindings bindings = new Bindings();
    private final Ranking byBytes = new Ranking(0);
    private final Ranking byBacklog = new Ranking(0);
    private final Ranking byNextEnd = new Ranking(EnqueueMemory.NEVER);
    private final Ranking byOldestId = new Ranking(EnqueueMemory.NEVER);

    private int level = FeatureLevel.V1;
    private Sizes sizes = Sizes.NONE;
    private Room room = Room.UNLIMITED;
    private long bytesAtRoom;
    private boolean countsBodies = true;
    private long fence;
    private long forgottenEarly;
    private long doubledBytes;
    private long doubledMillis;

    /** Creates tables without queues. */
    public QueueTables() {}

    /** Applies the rules of a feature level from now on, unless the level is that high already. O(n) once. */
    public void raiseLevel(int next) {
        if (next <= level) {
            return;
        }
        level = next;
        for (QueueTable table : absent.values()) {
            fence = Math.max(fence, table.epoch());
            sizes = sizes.with(table, -1);
            all.remove(table);
        }
        absent.clear();
        existing.values().forEach(table -> change(table, () -> table.raiseLevel(next)));
    }

    /** Returns the bindings of topics, which are here even if the queues are in an external store. */
    public Bindings bindings() {
        return bindings;
    }

    private boolean hasFence() {
        return level >= FeatureLevel.V2;
    }

    /**
     * Performs operations on one queue, in order; {@link QueueTable} defines them.
     *
     * @param epoch the caller's claim
     * @param nowMillis the store's time
     * @return one answer for each operation
     */
    public List<QueueAnswer> execute(String queue, long epoch, List<QueueOp> ops, long nowMillis) {
        QueueTable table = existing.get(queue);
        boolean existed = table != null;
        if (!existed) {
            table = absent.remove(queue);
        }
        if (table == null) {
            table = newTable(queue);
            all.add(table);
        } else {
            sizes = sizes.with(table, -1);
        }
        all.changes(table);
        List<QueueAnswer> answers = new ArrayList<>(ops.size());
        long bytesBefore = table.messageBytes();
        table.beginCall();
        for (QueueOp op : ops) {
            answers.add(apply(table, epoch, op, nowMillis, bytesBefore));
            if (hasFence() && !table.exists()) {
                fence = Math.max(fence, table.epoch());
                table.fence(fence);
            }
        }
        if (existed != table.exists()) {
            if (existed) {
                existing.remove(queue);
            } else {
                existing.put(queue, table);
            }
        }
        if (table.exists()) {
            sizes = sizes.with(table, 1);
        } else {
            all.remove(table);
            if (!hasFence() && table.epoch() > 0) {
                keepAbsent(table);
            }
        }
        rank(table);
        return answers;
    }

    /** Performs the command of a queue's owner, or a part of a {@link QueueCommand.Direct}. */
    public List<QueueAnswer> execute(QueueCommand.Execute part, boolean isDirect, long nowMillis) {
        List<QueueAnswer> answers = execute(part.queue(), part.epoch(), part.operations(), nowMillis);
        QueueTable table = existing.get(part.queue());
        if (table != null) {
            table.guessWaiters(answers, isDirect);
        }
        return answers;
    }

    private QueueTable newTable(String queue) {
        QueueTable table = new QueueTable(queue, image, bodies);
        table.countBodies(countsBodies);
        table.raiseLevel(level);
        table.fence(fence);
        return table;
    }

    /** Applies an operation to a table that {@link #sizes} doesn't include meanwhile. */
    private QueueAnswer apply(QueueTable table, long epoch, QueueOp op, long nowMillis, long bytesBefore) {
        Optional<StateFull> full = room.refusal();
        boolean isMove = false;
        if (op instanceof QueueOp.Enqueue enqueue) {
            isMove = QueueTable.isMove(enqueue);
            full = refusal(
                    table, room, !isMove, table.messageBytes() - bytesBefore, sizes.backlog + table.backlogBytes());
        }
        long fullAt = full.map(StateFull::budgetBytes).orElse(0L);
        boolean doubles = fullAt > 0 && level >= FeatureLevel.V2 && isMove && mayDouble(nowMillis, fullAt);
        boolean drains = op instanceof QueueOp.Enqueue && !isMove && drainsTopic(table, fullAt);
        long before = table.messageBytes(true);
        QueueAnswer answer = table.apply(epoch, op, nowMillis, doubles || drains ? 0 : fullAt);
        if (doubles || op instanceof QueueOp.ForgetMoves) {
            doubledBytes = Math.max(0, doubledBytes + table.messageBytes(true) - before);
            doubledMillis = doubles ? nowMillis : doubledMillis;
        }
        return answer instanceof StateFull ? full.orElseThrow() : answer;
    }

    /**
     * Whether a full state takes a plain send, because it may be of copies. A caller's send is usually refused before it
     * gets into the log.
     */
    private boolean drainsTopic(QueueTable table, long fullAt) {
        if (fullAt == 0 || table.messageBytes(true) >= NEARLY_EMPTY_BYTES || !bindings.isBound(table.name())) {
            return false;
        }
        boolean isNearLimits = -room.freeBytes < allowedExcess(room.budgetBytes)
                && sizes.backlog - room.backlogLimitBytes < allowedExcess(room.backlogLimitBytes);
        return isNearLimits || consumableCopyBytes() < allowedExcess(fullAt);
    }

    private long consumableCopyBytes() {
        return bindings.all().values().stream()
                .flatMap(List::stream)
                .distinct()
                .filter(queue -> existing.containsKey(queue) && !bindings.isTopic(queue))
                .mapToLong(queue -> existing.get(queue).messageBytes(true))
                .sum();
    }

    private static long allowedExcess(long limitBytes) {
        return Math.max(QueueOp.PAGE_BYTES, limitBytes / EXCESS_PART);
    }

    /** Whether a topic's messages may grow by their copies. They may take half of the room that its sends leave. */
    boolean hasRoomForCopies(String topic) {
        QueueTable table = existing.get(topic);
        return table == null || table.messageBytes() / (2 * SHARE) < room.freeBytes - (sizes.all - bytesAtRoom);
    }

    /** Returns the refusal that a send to a queue gets now; empty if there is room for it. */
    public Optional<StateFull> refusal(String queue, Room present) {
        QueueTable table = existing.get(queue);
        return table == null ? present.refusal() : refusal(table, present, true, 0, sizes.backlog);
    }

    /** Returns the refusal that a transfer's enqueue would get now; empty if it may be stored. Changes nothing. */
    Optional<QueueAnswer> refusalOfTransfer(String queue, QueueOp.Enqueue op) {
        QueueTable table = table(queue);
        long fullAt = refusal(table, room, true, 0, sizes.backlog)
                .map(StateFull::budgetBytes)
                .orElse(0L);
        boolean isExempt = QueueTable.isMove(op) || drainsTopic(table, fullAt);
        // At the time 0, no deduplication id has expired, so no repeated move is refused.
        return Optional.ofNullable(table.refusal(op, null, 0, isExempt ? 0 : fullAt));
    }

    /**
     * @param hasShare whether the queue is refused once it has taken its share
     * @param grownBytes how much the state has grown since the room was measured
     */
    private Optional<StateFull> refusal(
            QueueTable table, Room present, boolean hasShare, long grownBytes, long backlogBytes) {
        if (level < FeatureLevel.V9 || present.freeBytes <= 0) {
            return present.refusal();
        } else if (hasShare && table.messageBytes() / SHARE > present.freeBytes - grownBytes) {
            return Optional.of(new StateFull(present.budgetBytes));
        }
        return backlogBytes + (hasShare ? table.backlogBytes() / SHARE : 0) >= present.backlogLimitBytes
                ? Optional.of(new StateFull(present.backlogLimitBytes, "", true))
                : Optional.empty();
    }

    private boolean mayDouble(long nowMillis, long fullAt) {
        if (nowMillis - doubledMillis >= DOUBLED_MILLIS) {
            doubledBytes = 0;
        }
        return doubledBytes < allowedExcess(fullAt);
    }

    /** Changes an existing queue outside of an operation. */
    private void change(QueueTable table, Runnable change) {
        all.changes(table);
        sizes = sizes.with(table, -1);
        change.run();
        sizes = sizes.with(table, 1);
        rank(table);
    }

    private void rank(QueueTable table) {
        byBytes.set(table.name(), table.exists() ? table.bytes() : 0);
        byBacklog.set(table.name(), table.backlogBytes());
        if (level >= FeatureLevel.V2) {
            byNextEnd.set(table.name(), table.memory().nextEndMillis());
            byOldestId.set(table.name(), table.memory().oldestMillis());
        }
    }

    /** Returns when {@link #forgetExpired} next has work, in the store's time; {@link Long#MAX_VALUE} for never. */
    public long nextEndMillis() {
        return byNextEnd.lowest().map(Rank::value).orElse(EnqueueMemory.NEVER);
    }

    /** Removes ids, keys and nonces whose time is over, some thousands at most. */
    public void forgetExpired(long nowMillis) {
        for (int i = 0; i < FORGET_STEP && nextEndMillis() <= nowMillis; i++) {
            QueueTable table = existing.get(byNextEnd.lowest().orElseThrow().name());
            change(table, () -> table.memory().prune(nowMillis, QueueTable.RECEIVE_SWEEP_LIMIT));
        }
    }

    /**
     * Removes the oldest deduplication ids and idempotency keys of all queues until the others take at most this many
     * bytes. Does nothing at feature level 1.
     */
    public void limitIds(long maxBytes) {
        while (level >= FeatureLevel.V2 && sizes.ids + sizes.keys > maxBytes) {
            QueueTable table = existing.get(byOldestId.lowest().orElseThrow().name());
            change(table, table.memory()::forgetOldest);
            forgottenEarly++;
        }
    }

    /** Returns how many ids and keys {@link #limitIds} has removed. */
    public long forgottenEarly() {
        return forgottenEarly;
    }

    /** Returns when the oldest id or key was stored, from feature level 2 on; empty if there is none. */
    public Optional<Long> oldestIdMillis() {
        return byOldestId.lowest().map(Rank::value);
    }

    /**
     * Whether {@link #read} can answer these operations at this time: the epoch is the queue's, and no operation would
     * change anything. Such operations are {@code Peek}, {@code Stats} and {@code TakeMoves}; and while nothing is
     * due, a {@code Sweep}, and a {@code Receive} that finds no message. O(1) for each.
     */
    public boolean canRead(String queue, long epoch, List<QueueOp> ops, long nowMillis) {
        return table(queue).canRead(epoch, ops, nowMillis);
    }

    /**
     * Answers operations on one queue as {@link #execute} would if they change nothing. Changes nothing itself, not
     * even the order in which claims of absent queues are forgotten, so that replicas stay equal although they answer
     * different reads.
     *
     * @return one answer for each operation; empty if {@link #canRead} is false
     */
    public Optional<List<QueueAnswer>> read(String queue, long epoch, List<QueueOp> ops, long nowMillis) {
        QueueTable table = table(queue);
        return table.canRead(epoch, ops, nowMillis) ? Optional.of(table.read(ops, nowMillis)) : Optional.empty();
    }

    /** Returns the epoch that an operation on a queue needs now. */
    public long epoch(String queue) {
        return table(queue).epoch();
    }

    /** Returns a queue's table for reading; null if the queue doesn't exist. */
    QueueTable existing(String queue) {
        return existing.get(queue);
    }

    /** Returns a queue's table for reading. */
    QueueTable table(String queue) {
        QueueTable table = existing.get(queue);
        table = table == null ? absent.get(queue) : table;
        return table == null ? newTable(queue) : table;
    }

    private void keepAbsent(QueueTable table) {
        all.add(table);
        absent.put(table.name(), table);
        sizes = sizes.with(table, 1);
        if (absent.size() > MAX_ABSENT) {
            var oldest = absent.values().iterator();
            QueueTable forgotten = oldest.next();
            all.remove(forgotten);
            sizes = sizes.with(forgotten, -1);
            oldest.remove();
        }
    }

    /** Sets the room for more messages and queues, from the next operation on. */
    public void room(Room present) {
        room = present;
        bytesAtRoom = sizes.all;
    }

    /**
     * Sets whether {@link #bytes} includes the bodies and headers of the messages. It must while any member keeps them
     * in memory. A change costs O(1) for each queue.
     */
    public void countBodies(boolean counts) {
        if (counts != countsBodies) {
            countsBodies = counts;
            existing.values().forEach(table -> change(table, () -> table.countBodies(counts)));
        }
    }

    /** Returns by how much {@link #bytes} would change if it did or didn't include the bodies. O(1) for each queue. */
    public long changeOfBytes(boolean withBodies) {
        return existing.values().stream()
                .mapToLong(table -> table.messageBytes(withBodies) - table.messageBytes())
                .sum();
    }

    /** Returns what this member has of the bodies. Pass the answers of every operation through its {@code reply}. */
    public Bodies bodies() {
        return bodies;
    }

    /** Returns the payloads that a queue delivers next and that are only in files, up to so many bytes of heap. */
    public Bodies.Ahead ahead(String queue, long maxBytes) {
        return bodies.ahead(table(queue).ready(), maxBytes);
    }

    /** Lets this member move payloads to its files from now on. O(n). */
    public void useFiles() {
        bodies.track();
        existing.values().forEach(table -> table.forEachMessage(bodies::added));
    }

    /** Returns the ids of the messages whose payloads a repair has given up, by queue. O(n). */
    public SortedMap<String, List<String>> lost() {
        SortedMap<String, List<String>> lost = new TreeMap<>();
        existing.forEach((name, table) -> table.forEachMessage(message -> {
            if (!message.payload.isInMemory() && !message.payload.isInFile()) {
                lost.computeIfAbsent(name, _ -> new ArrayList<>()).add(message.id());
            }
        }));
        return lost;
    }

    /**
     * Returns the operations that remove messages, as far as they are not in flight; empty if all are gone.
     *
     * @param ids the messages, from which this method removes those that are gone
     */
    public Optional<QueueCommand.Execute> removal(String queue, List<String> ids) {
        QueueTable table = table(queue);
        ids.removeIf(id -> !table.has(id));
        if (ids.isEmpty()) {
            return Optional.empty();
        }
        List<String> bound = table.queuesOfCopies(ids.getFirst());
        List<String> next = ids.subList(0, Math.min(ids.size(), QueueOp.Redrive.MAX_STEP / (1 + bound.size())));
        List<QueueOp> operations = new ArrayList<>();
        next.forEach(id -> operations.add(new QueueOp.Reschedule(id, QueueOp.Reschedule.CANCEL)));
        operations.add(new QueueOp.ForgetMoves(next));
        bound.forEach(to -> operations.add(new QueueOp.ForgetCopies(to, next)));
        return Optional.of(new QueueCommand.Execute(queue, table.epoch(), operations));
    }

    /** Returns the heap that all queues occupy, including remembered requests. */
    public long bytes() {
        return sizes.all + bindings.bytes();
    }

    /** Returns that heap by kind. */
    public Sizes sizes() {
        return sizes;
    }

    /** See {@link ImageWalk#changes}. */
    public long changes() {
        return image.changes();
    }

    /** Returns the queues that occupy most heap, with their bytes, the largest first. */
    public List<Rank> largest(int count) {
        return byBytes.highest(count);
    }

    /** Returns the queues with the most bytes of bodies and headers, the largest first. */
    public List<Rank> largestBacklogs(int count) {
        return byBacklog.highest(count);
    }

    /**
     * Lists existing queues with their sizes, in order of their names. O(1) for each.
     *
     * @param after lists the queues behind this name; empty to begin with the first
     * @param limit the most queues to return
     */
    public List<QueueInfo> list(String after, int limit, long nowMillis) {
        List<QueueInfo> listed = new ArrayList<>();
        for (QueueTable table : existing.tailMap(after, false).values()) {
            if (listed.size() >= limit) {
                break;
            }
            listed.add(new QueueInfo(table.name(), table.epoch(), table.counted(nowMillis)));
        }
        return listed;
    }

    /** Returns the names of all existing queues, sorted. */
    public List<String> names() {
        return List.copyOf(existing.keySet());
    }

    /** The queues, in order of their creation. */
    public Snapshot snapshot() {
        List<QueueSnapshot> queues = new ArrayList<>(existing.size() + absent.size());
        existing.values().forEach(table -> queues.add(table.snapshot()));
        absent.values().forEach(table -> queues.add(table.snapshot()));
        return new Snapshot(level, shared(), topics(), queues);
    }

    private List<QueueRecord.Topic> topics() {
        return bindings.all().entrySet().stream()
                .map(topic -> new QueueRecord.Topic(topic.getKey(), topic.getValue()))
                .toList();
    }

    private QueueRecord.Shared shared() {
        return new QueueRecord.Shared(fence, forgottenEarly, doubledBytes, doubledMillis);
    }

    /** Restores the tables of a snapshot. */
    public static QueueTables restore(Snapshot snapshot) {
        QueueTables tables = new QueueTables();
        tables.raiseLevel(snapshot.level());
        tables.load(snapshot.shared());
        snapshot.topics().forEach(tables::load);
        long number = 0;
        for (QueueSnapshot queue : snapshot.queues()) {
            tables.load(new QueueRecord.Head(++number, queue));
            queue.contents()
                    .ifPresent(contents -> tables.existing.get(queue.name()).loadAll(contents));
        }
        tables.loaded();
        return tables;
    }

    /**
     * Begins an image of all queues in their present state; {@link #load} builds equal ones from its records. Later
     * operations are not in it.
     */
    public void beginImage(ImageSink sink) {
        image.begin(sink);
        if (level >= FeatureLevel.V2) {
            image.write(shared());
        }
        topics().forEach(image::write);
        image.add(all);
    }

    /** Continues the image while there is room. Returns whether the image is complete. */
    public boolean writeImage() {
        return image.writeSlice();
    }

    /**
     * Adds the next record of an image. Call {@link #raiseLevel} with the image's level before the first one, and
     * {@link #loaded} after the last one, before any other use.
     *
     * @throws InvariantViolation if the record precedes its queue
     */
    public void load(QueueRecord record) {
        if (record instanceof QueueRecord.Shared shared) {
            fence = shared.fence();
            forgottenEarly = shared.forgottenEarly();
            doubledBytes = shared.doubledBytes();
            doubledMillis = shared.doubledMillis();
            return;
        }
        if (record instanceof QueueRecord.Topic topic) {
            bindings.put(topic.queue(), topic.bound());
            return;
        }
        if (record instanceof QueueRecord.Head head) {
            QueueTable table = newTable(record.queue());
            table.load(head.snapshot());
            all.add(table, head.number());
            (table.exists() ? existing : absent).put(table.name(), table);
            return;
        }
        QueueTable table = existing.get(record.queue());
        InvariantViolation.check(table != null, "a snapshot has a record of an unknown queue");
        table.load(record);
    }

    /** Completes the tables after the last record of an image. */
    public void loaded() {
        all.sort();
        absent.clear();
        for (QueueTable table : all) {
            table.loaded();
            sizes = sizes.with(table, 1);
            rank(table);
            if (!table.exists()) {
                absent.put(table.name(), table);
            }
        }
    }

    /**
     * The room that the replicated state has for queues.
     *
     * @param budgetBytes the budget, as refusals name it
     * @param freeBytes how much of it is left for messages; negative if the state exceeds it
     * @param backlogLimitBytes the most bytes of bodies and headers
     */
    public record Room(long budgetBytes, long freeBytes, long backlogLimitBytes) {
        /** The room of a state without limits. */
        public static final Room UNLIMITED = new Room(Long.MAX_VALUE, Long.MAX_VALUE / 2, Long.MAX_VALUE);

        Optional<StateFull> refusal() {
            return freeBytes > 0 ? Optional.empty() : Optional.of(new StateFull(budgetBytes));
        }
    }

    /**
     * The heap of all queues.
     *
     * @param all the sum of the other components and of the queues' own bytes
     * @param ids deduplication ids
     * @param keys idempotency keys with their answers
     * @param nonces enqueues that aren't settled, with their answers
     * @param backlog the bytes of all bodies and headers, wherever they are; not a part of {@code all}
     */
    public record Sizes(long all, long messages, long ids, long keys, long nonces, long backlog) {
        private static final Sizes NONE = new Sizes(0, 0, 0, 0, 0, 0);

        /** Returns the bytes of the queues without their contents. */
        public long queues() {
            return all - messages - ids - keys - nonces;
        }

        private Sizes with(QueueTable table, int times) {
            EnqueueMemory memory = table.memory();
            return new Sizes(
                    all + times * table.bytes(),
                    messages + times * table.messageBytes(),
                    ids + times * memory.idBytes(),
                    keys + times * memory.keyBytes(),
                    nonces + times * memory.nonceBytes(),
                    backlog + times * table.backlogBytes());
        }
    }

    /**
     * All queues. Canonical: equal tables have equal snapshots. Immutable.
     *
     * @param queues those that exist in order of their names, then those that were only claimed, in order of their last
     *     use
     */
    public record Snapshot(
            int level, QueueRecord.Shared shared, List<QueueRecord.Topic> topics, List<QueueSnapshot> queues) {
        /** Takes an immutable copy. */
        public Snapshot {
            queues = List.copyOf(queues);
        }
    }

    /** The commands of the replicated queue store. Immutable. */
    public sealed interface QueueCommand extends CommandBody {
        /** Operations on one queue, in order, in one command; see {@link io.sinkron.spi.QueueStore#execute}. */
        record Execute(String queue, long epoch, List<QueueOp> operations) implements QueueCommand {
            /** Takes an immutable copy. */
            public Execute {
                operations = List.copyOf(operations);
            }

            /** Returns the sessions for which the operations receive. */
            public List<String> consumers() {
                List<String> consumers = new ArrayList<>(0);
                for (QueueOp operation : operations) {
                    if (operation instanceof QueueOp.Receive receive
                            && !receive.consumer().isEmpty()) {
                        consumers.add(receive.consumer());
                    }
                }
                return consumers;
            }
        }

        /**
         * Operations that a node proposes for its own callers, whoever owns their queues; from feature level 2 on. The
         * command is refused as a whole if its view has ended, or the session of one of its receives.
         *
         * @param viewEpoch the active view at the node. So a command of an excluded node can't take effect much later.
         * @param parts each with the epoch of its queue's claim, as the node has seen it
         */
        record Direct(long viewEpoch, List<Execute> parts) implements QueueCommand {
            /** Takes an immutable copy. */
            public Direct {
                parts = List.copyOf(parts);
            }
        }

        /**
         * Lists queues with their sizes, in order of their names.
         *
         * @param after lists the queues behind this name; empty to begin with the first
         * @param limit the most queues to return
         */
        record ListQueues(String after, int limit) implements QueueCommand {
            @Override
            public boolean isRead() {
                return true;
            }
        }

        /**
         * Binds a queue to a topic, or unbinds it; from feature level 9 on. Only the topic's owner proposes it.
         *
         * @param viewEpoch the view in which the node is the owner; the command is refused in any other
         */
        record ChangeBinding(long viewEpoch, String topic, String queue, boolean isBound) implements QueueCommand {}

        /** Removes ids, keys and nonces whose time is over. The leader proposes it, from feature level 2 on. */
        record ForgetExpired() implements QueueCommand {}
    }
}
