package io.sinkron.redis;

import static io.sinkron.redis.StoreCalls.await;
import static io.sinkron.redis.StoreCalls.eventually;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.cluster.CacheUse;
import io.sinkron.common.CacheKeys;
import io.sinkron.common.FeatureLevel;
import io.sinkron.machine.cache.MemoryTable;
import io.sinkron.machine.queue.QueueTables;
import io.sinkron.queue.MessageState;
import io.sinkron.spi.MemoryAnswer;
import io.sinkron.spi.MemoryOp;
import io.sinkron.spi.MemoryStore;
import io.sinkron.spi.MemoryUpkeep;
import io.sinkron.spi.MemoryUsage;
import io.sinkron.spi.MemoryValue;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueOp;
import io.sinkron.spi.StoreException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/**
 * The stores in a real Redis, beside the tables of the replicated state as their model. Each step runs one script. A
 * step must either be refused as "not applied", or answer as the model does. The model gets only the steps that were
 * done, so a script that has stopped half-way shows as a difference.
 */
@NullMarked
final class ModelledStores implements AutoCloseable {
    static final String CACHE = "a";

    /** In a Redis Cluster this queue has the slot of the cache's memory. */
    static final String QUEUE = "sinkron";

    static final List<Bytes> KEYS = IntStream.range(0, 8)
            .mapToObj(i -> CacheKeys.named(CACHE, 1, Bytes.utf8("k" + i)))
            .toList();

    private static final long EPOCH = 1;
    private static final long HOUR = Duration.ofHours(1).toMillis();
    private static final RedisOptions OPTIONS = RedisProcess.OPTIONS;

    private final ManualClock clock = new ManualClock(1_000 * HOUR);
    private final Random random;
    private final RedisStores stores;
    private final MemoryStore memory;
    private final RedisServers servers;
    private final RedisRoutes routes;
    private final MemoryTable table = new MemoryTable();
    private final QueueTables queues = new QueueTables();
    private final RandomOperations operations = new RandomOperations(false);
    private long version;
    private int done;
    private int refused;

    interface Step {
        void run() throws Exception;
    }

    ModelledStores(String uri, long seed) throws Exception {
        random = new Random(seed);
        RedisStores.Parts parts = RedisStores.Parts.real().withClock(clock);
        stores = RedisStores.connect(uri, OPTIONS, parts);
        memory = stores.memoryStore();
        servers = new RedisServers(uri, OPTIONS, FreshNames.ofThisMachine());
        routes = RedisRoutes.connected(servers, OPTIONS, parts, Duration.ofSeconds(30));
        table.at(clock.millis());
        queues.raiseLevel(FeatureLevel.V3);
        stores.queueStore().featureLevel(FeatureLevel.V3);
        memory.keepUntilHorizon();
        await(memory.belongsTo(1));
        execute(new MemoryOp.GetFenced(KEYS.get(0), EPOCH));
        upkeep(0, List.of(), false);
        execute(new QueueOp.Claim());
        execute(StoreCalls.enqueue("first"));
    }

    /** Returns a step for each constant of {@link Script}, by its name. */
    Map<String, Step> steps() {
        byte[] index = QueueKeys.index(OPTIONS.prefix());
        byte[] meta = QueueKeys.meta(OPTIONS.prefix(), QUEUE);
        byte[] fence = QueueKeys.fence(OPTIONS.prefix(), meta, routes.isCluster());
        Map<String, Step> steps = new TreeMap<>();
        steps.put("MEMORY", this::writeEachKind);
        steps.put(
                "UPKEEP", () -> upkeep(random.nextInt(3) == 0 ? version : 0, List.of(anyKey()), random.nextBoolean()));
        steps.put("SWEEP", this::sweep);
        steps.put("KEYS", this::listKeys);
        steps.put("QUEUES", this::useQueue);
        steps.put("COUNT", () -> run(Script.COUNT, QueueKeys.counted(OPTIONS.prefix(), QUEUE), time()));
        steps.put("EXPIRE", this::expireIds);
        steps.put("FENCE", () -> run(Script.FENCE, List.of(meta, fence)));
        steps.put("MARK", () -> run(Script.MARK, List.of(meta)));
        steps.put("LIST", () -> run(Script.LIST, List.of(index), "other", "1"));
        steps.put("UNLIST", () -> run(Script.UNLIST, List.of(index), "other", "1"));
        steps.put("CLUSTER", () -> run(Script.CLUSTER, List.of(servers.owner().key()), "1", "3", "7"));
        steps.put("EXISTS", () -> run(Script.EXISTS, List.of(servers.owner().key())));
        return steps;
    }

    /** Runs every step once. */
    void runAll() throws Exception {
        for (Step step : steps().values()) {
            step.run();
        }
    }

    /** Returns how many calls Redis has done. */
    int done() {
        return done;
    }

    /** Returns how many calls Redis has refused. */
    int refused() {
        return refused;
    }

    MemoryStore memory() {
        return memory;
    }

    private <T> Optional<T> attempt(CompletionStage<T> call) throws Exception {
        try {
            T answer = await(call);
            done++;
            return Optional.of(answer);
        } catch (ExecutionException e) {
            StoreException failure = assertInstanceOf(StoreException.class, e.getCause());
            assertFalse(failure.isMaybeApplied(), "a script has stopped half-way: " + failure.getMessage());
            refused++;
            return Optional.empty();
        }
    }

    private void run(Script script, List<byte[]> keys, String... arguments) throws Exception {
        List<byte[]> encoded = new ArrayList<>();
        for (String argument : arguments) {
            encoded.add(argument.getBytes(StandardCharsets.UTF_8));
        }
        attempt(routes.of(keys.get(0)).channel().run(new RedisChannel.Call(script, keys, encoded)));
    }

    private String time() {
        return Long.toString(clock.millis());
    }

    private Bytes anyKey() {
        return KEYS.get(random.nextInt(KEYS.size()));
    }

    /** Returns the next version of a value that was loaded or put, with or without a time to live. */
    MemoryValue value(boolean isLoaded, boolean expires) {
        Bytes bytes = Bytes.utf8(isLoaded ? "\1loaded" : "\0put");
        return new MemoryValue(++version, false, bytes, expires ? clock.millis() + HOUR : 0, List.of());
    }

    MemoryValue tombstone() {
        return new MemoryValue(++version, true, Bytes.EMPTY, 0, List.of());
    }

    private void writeEachKind() throws Exception {
        put(anyKey(), value(random.nextBoolean(), true));
        put(anyKey(), tombstone());
        put(anyKey(), value(random.nextBoolean(), false));
        execute(new MemoryOp.GetFenced(anyKey(), EPOCH));
        execute(new MemoryOp.Fence(EPOCH, 0));
    }

    void put(Bytes key, MemoryValue value) throws Exception {
        execute(new MemoryOp.PutIfNewer(key, EPOCH, value));
    }

    /** Gives the model a write that has reached Redis in another way. */
    void putIntoModel(Bytes key, MemoryValue value) {
        table.apply(new MemoryOp.PutIfNewer(key, EPOCH, value));
    }

    private void sweep() throws Exception {
        int first = random.nextInt(KEYS.size() - 2);
        execute(new MemoryOp.Sweep(KEYS.get(first), KEYS.get(first + 2), "", MemoryOp.Sweep.MAX_SWEEP));
    }

    private void execute(MemoryOp op) throws Exception {
        Optional<List<MemoryAnswer>> answers = attempt(memory.execute(List.of(op), clock.millis()));
        if (answers.isPresent()) {
            assertEquals(summary(table.apply(op)), summary(answers.get().get(0)), op::toString);
        }
    }

    /** The stores choose the versions of absent keys in their own ways. */
    private static Object summary(MemoryAnswer answer) {
        if (answer instanceof MemoryAnswer.Fetched fetched) {
            return fetched.value().deleted() ? "absent" : fetched.value();
        }
        return answer instanceof MemoryAnswer.Stored ? "stored" : answer;
    }

    private void listKeys() throws Exception {
        Optional<MemoryStore.Page> page = attempt(memory.keys("", 1_000));
        if (page.isPresent()) {
            assertEquals(
                    Set.copyOf(table.keys("", 1_000).keys()),
                    Set.copyOf(page.get().keys()));
        }
    }

    /** Does a step of the upkeep, and compares its answer with the model's. */
    void upkeep(long horizon, List<Bytes> spared, boolean onlyLoaded) throws Exception {
        MemoryUpkeep step =
                new MemoryUpkeep(EPOCH, horizon, spared, CACHE, onlyLoaded, KEYS.size(), random.nextBoolean());
        Optional<MemoryUsage> usage = attempt(memory.upkeep(step));
        if (usage.isPresent()) {
            if (horizon > 0) {
                table.apply(new MemoryTable.ForgetDead(step));
            }
            assertEquals(summary(table.survey(step, 0, 0)), summary(usage.get()));
        }
    }

    /** Does a step of the upkeep with an index that is out of date. It may name too few entries, but no wrong one. */
    void upkeepWithStaleIndex() throws Exception {
        MemoryUpkeep step = new MemoryUpkeep(EPOCH, version, List.of(), CACHE, true, KEYS.size(), false);
        table.apply(new MemoryTable.ForgetDead(EPOCH, version));
        Set<String> loaded = names(table.survey(step, 0, 0).oldest());
        Set<String> named = names(await(memory.upkeep(step)).oldest());
        assertTrue(loaded.containsAll(named), () -> named + " were named, and only " + loaded + " were loaded");
    }

    private static List<Object> summary(MemoryUsage usage) {
        return List.of(
                usage.caches().stream()
                        .sorted(Comparator.comparing(CacheUse::name))
                        .map(use -> List.of(use.name(), use.entries(), use.loadedBytes() > 0))
                        .toList(),
                usage.dead().bytes() > 0,
                names(usage.oldest()));
    }

    private static Set<String> names(List<MemoryUsage.Entry> entries) {
        Set<String> names = new TreeSet<>();
        entries.forEach(entry -> names.add(CacheKeys.visible(entry.key()).asUtf8() + " at " + entry.version()));
        return names;
    }

    private void useQueue() throws Exception {
        for (int i = 0; i < 6; i++) {
            clock.advance(random.nextInt(1_000));
            QueueOp operation = operations.operation(random.nextInt(1_000_000), FeatureLevel.V3);
            if (!(operation instanceof QueueOp.Drop)) {
                execute(operation);
            }
        }
    }

    private void execute(QueueOp operation) throws Exception {
        Optional<QueueAnswer> answer = attempt(stores.queueStore().execute(QUEUE, EPOCH, List.of(operation)))
                .map(answers -> answers.get(0));
        if (answer.isPresent() && answer.get().equals(QueueAnswer.QueueFull.OUT_OF_MEMORY)) {
            refused++;
        } else if (answer.isPresent()) {
            QueueAnswer expected = queues.execute(QUEUE, EPOCH, List.of(operation), clock.millis())
                    .get(0);
            assertEquals(summary(expected), summary(answer.get()), operation::toString);
            operations.learn(answer.get());
        }
    }

    /** A receive may name an earlier time than the next due one. */
    private static Object summary(QueueAnswer answer) {
        return answer instanceof QueueAnswer.Received received ? received.deliveries() : answer;
    }

    /** Ends all ids, so that the script empties their keys while it runs. */
    private void expireIds() throws Exception {
        clock.advance(72 * HOUR);
        run(Script.EXPIRE, QueueKeys.expiring(OPTIONS.prefix(), QUEUE), time());
    }

    /**
     * Compares all that Redis has with the model, once Redis serves again.
     *
     * @param server has the cache's memory
     */
    void assertEqualToModel(RedisProcess server) throws Exception {
        eventually(() -> memory.keys("", 1));
        eventually(() -> stores.queueStore().list("", 1));
        int before = refused;
        for (Bytes key : KEYS) {
            execute(new MemoryOp.GetFenced(key, EPOCH));
            MemoryValue value = table.value(key);
            if (!value.deleted() && value.expiresAtMillis() == 0) {
                assertEquals(":-1\r\n", server.command("PTTL", nameOf(key)), "Redis will forget " + value);
            }
        }
        listKeys();
        upkeep(0, List.of(), false);
        upkeep(0, List.of(), true);
        execute(new QueueOp.Sweep(1_000));
        execute(new QueueOp.Stats());
        for (MessageState state : List.of(MessageState.READY, MessageState.DELAYED, MessageState.IN_FLIGHT)) {
            execute(new QueueOp.Peek(state, Optional.empty(), 1_000));
        }
        assertEquals(before, refused, "Redis still refuses calls");
    }

    /** Returns the name of a key's hash in Redis, a character for each byte. */
    String nameOf(Bytes key) {
        return (routes.isCluster() ? "{sinkron}" : "sinkron") + ":mem:"
                + new String(key.array(), StandardCharsets.ISO_8859_1);
    }

    @Override
    public void close() {
        stores.close();
        routes.close();
        servers.close();
    }
}
