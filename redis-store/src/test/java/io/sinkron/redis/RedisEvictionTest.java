package io.sinkron.redis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.Sinkron;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.Durability;
import io.sinkron.cache.PutOptions;
import io.sinkron.cluster.CacheUse;
import io.sinkron.common.CacheKeys;
import io.sinkron.machine.cache.CacheDescriptor;
import io.sinkron.machine.cache.MemoryTable;
import io.sinkron.queue.MessageQueue;
import io.sinkron.spi.MemoryAnswer;
import io.sinkron.spi.MemoryOp;
import io.sinkron.spi.MemoryStore;
import io.sinkron.spi.MemoryUpkeep;
import io.sinkron.spi.MemoryUsage;
import io.sinkron.spi.MemoryValue;
import io.sinkron.spi.MemoryValue.RecentWrite;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Eviction from a main memory in Redis. */
@Tag("slow")
@Timeout(120)
class RedisEvictionTest {
    private static final String PAGE = "x".repeat(20_000);
    private static final MemoryUpkeep SURVEY = new MemoryUpkeep(1, 0, List.of(), "", false, 0, false);

    private RedisProcess redis;
    private RedisStores stores;
    private MemoryStore memory;

    @BeforeEach
    void start() throws Exception {
        redis = RedisProcess.start("maxmemory-policy", "noeviction");
        stores = RedisStores.connect(redis.uri(), RedisProcess.OPTIONS);
        memory = stores.memoryStore();
    }

    @AfterEach
    void stop() throws Exception {
        stores.close();
        redis.close();
    }

    private MemoryAnswer execute(MemoryOp op) {
        return memory.execute(List.of(op)).toCompletableFuture().join().get(0);
    }

    private MemoryUsage upkeep(MemoryUpkeep step) {
        return memory.upkeep(step).toCompletableFuture().join();
    }

    private int keys() {
        return memory.keys("", 100_000).toCompletableFuture().join().keys().size();
    }

    private static void await(BooleanSupplier condition) throws InterruptedException {
        while (!condition.getAsBoolean()) {
            Thread.sleep(20);
        }
    }

    private Sinkron node() throws Exception {
        return node(memory);
    }

    private Sinkron node(MemoryStore main) throws Exception {
        Sinkron node = Sinkron.builder()
                .node("n1")
                .volatileLog()
                .queueStore(stores.queueStore())
                .memoryStore(main)
                .start();
        node.awaitReady(Duration.ofSeconds(30));
        return node;
    }

    private static CacheUse pages(Sinkron node) {
        return node.cluster().status().state().caches().stream()
                .findFirst()
                .orElse(new CacheUse("", 0, 0, 0, 0, false, 0));
    }

    @Test
    void aBoundedCacheStaysNearItsBoundAndLeavesNoTombstones() throws Exception {
        try (Sinkron node = node()) {
            CoherentCache<String, String> pages = node.cache(
                    CacheConfig.builder("pages").maxStoredBytes(1 << 20).build());
            for (int i = 0; i < 300; i++) {
                pages.put("page-" + i, PAGE);
            }
            await(() -> pages(node).entries() + pages(node).evictions() == 300
                    && pages(node).bytes() <= 1 << 20);
            assertTrue(pages(node).entries() >= 45, pages(node)::toString);
            assertEquals(
                    List.of(Optional.empty(), Optional.of(PAGE)), List.of(pages.get("page-0"), pages.get("page-299")));
            await(() -> keys() == pages(node).entries() + 1);
            pages.destroy();
            await(() -> node.cluster().status().state().caches().isEmpty());
        }
    }

    @Test
    void loadedValuesTakeHalfOfRedisAndGiveWayToMessages() throws Exception {
        long maxBytes = 16 << 20;
        redis.command("CONFIG", "SET", "maxmemory", Long.toString(maxBytes));
        try (Sinkron node = node()) {
            CoherentCache<String, String> pages =
                    node.cache(CacheConfig.builder("pages").loader(key -> PAGE).build());
            for (int i = 0; i < 1_000; i++) {
                pages.get("page-" + i);
                assertTrue(pages(node).loadedBytes() <= maxBytes / 2, pages(node)::toString);
            }
            assertTrue(pages(node).evictions() > 0 && pages(node).loadedBytes() > maxBytes / 4, pages(node)::toString);
            MessageQueue<String> orders = node.queue("orders", Codec.utf8());
            for (int i = 0; i < 480; i++) {
                orders.send(PAGE);
                if (i % 50 == 0) {
                    await(() -> upkeep(SURVEY).usedBytes() < maxBytes / 8 * 7);
                }
            }
            await(() -> pages(node).loadedBytes() < maxBytes / 5);
        }
    }

    @Test
    void whateverAStoreNamesOnlyLoadedValuesOfACacheWithoutABoundAreEvicted() throws Exception {
        redis.command("CONFIG", "SET", "maxmemory", Long.toString(8 << 20));
        try (Sinkron node = node(namingAllEntries())) {
            CoherentCache<String, String> kept = node.cache(CacheConfig.builder("kept")
                    .keepLoaded(true)
                    .loader(key -> "v")
                    .build());
            CoherentCache<String, String> pages =
                    node.cache(CacheConfig.builder("pages").loader(key -> PAGE).build());
            kept.get("loaded");
            pages.put("put", "data");
            for (int i = 0; i < 250; i++) {
                pages.get("page-" + i);
            }
            await(() -> pages(node).evictions() > 0);
            assertEquals(Optional.of("data"), pages.get("put"));
            assertEquals(
                    List.of(1L),
                    upkeep(SURVEY).caches().stream()
                            .filter(use -> use.name().equals("kept"))
                            .map(CacheUse::entries)
                            .toList());
        }
    }

    /** Returns the memory with a wrong index: it names entries that were put, and those of the cache "kept" first. */
    private MemoryStore namingAllEntries() {
        InvocationHandler handler = (proxy, method, arguments) -> {
            if (!method.getName().equals("upkeep")) {
                return method.invoke(memory, arguments);
            }
            MemoryUpkeep step = (MemoryUpkeep) arguments[0];
            return memory.upkeep(new MemoryUpkeep(step.epoch(), 0, List.of(), "kept", false, step.limit(), false))
                    .thenCombine(
                            memory.upkeep(new MemoryUpkeep(
                                    step.epoch(),
                                    step.horizon(),
                                    step.spared(),
                                    step.cache(),
                                    false,
                                    step.limit(),
                                    step.keepsDead())),
                            (other, usage) -> new MemoryUsage(
                                    usage.caches(),
                                    usage.dead(),
                                    Stream.concat(other.oldest().stream(), usage.oldest().stream())
                                            .limit(step.limit())
                                            .toList(),
                                    usage.usedBytes(),
                                    usage.maxBytes(),
                                    List.of(),
                                    MemoryUsage.Waiting.NONE));
        };
        return (MemoryStore)
                Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {MemoryStore.class}, handler);
    }

    @Test
    void theStatusLeavesOutExpiredEntriesWhichStillCountForEviction() throws Exception {
        try (Sinkron node = node()) {
            CoherentCache<String, String> pages = node.cache(CacheConfig.builder("pages")
                    .durability(Durability.WRITE_THROUGH)
                    .build());
            PutOptions brief = PutOptions.DEFAULT.timeToLive(Duration.ofMillis(100));
            IntStream.range(0, 700)
                    .mapToObj(i -> pages.putAsync("brief-" + i, "v", brief, CallOptions.DEFAULT))
                    .toList()
                    .forEach(CompletableFuture::join);
            pages.put("lasting", "v");
            await(() -> pages(node).entries() == 1 && pages(node).bytes() < 300);
            assertEquals(701, upkeep(SURVEY).caches().get(0).entries());

            pages.put("brief-0", "again");
            await(() -> pages(node).entries() == 2);
            // Release 0.3.0 overwrites an expired entry without counting it.
            redis.command("HINCRBY", "sinkron:memory:expired", "total", "1");
            redis.command("HINCRBY", "sinkron:memory:expired", "epages", "1");
            await(() -> upkeep(SURVEY).expired().get(0).entries() == 699);
        }
    }

    @Test
    void aNodeLetsRedisForgetARemovedKeyOnceTheMembersHaveConfirmedIt() throws Exception {
        try (Sinkron node = node()) {
            node.cache().put(Bytes.utf8("key"), Bytes.utf8("value"));
            node.cache().remove(Bytes.utf8("key"));
            await(() -> redis.command("PTTL", "sinkron:mem:key").matches(":[1-9][0-9]*\r\n"));
            await(() -> upkeep(SURVEY).waiting().equals(MemoryUsage.Waiting.NONE));
            assertEquals(":1\r\n", redis.command("HEXISTS", "sinkron:memory", "horizon"));
        }
    }

    @Test
    void noEntryIsNamedWhileTheSizesIncludeForgottenKeys() {
        execute(new MemoryOp.GetFenced(Bytes.utf8("k"), 1));
        upkeep(SURVEY);
        for (int i = 0; i <= 600; i++) {
            execute(new MemoryOp.PutIfNewer(
                    key("a", i), 1, new MemoryValue(1, false, Bytes.utf8("\0v"), i == 0 ? 0 : 1, List.of())));
        }
        RedisStatesTest.endAll(redis);
        MemoryUpkeep oldest = new MemoryUpkeep(1, 0, List.of(), "a", false, 1, false);
        assertEquals(List.of(), upkeep(oldest).oldest());
        MemoryUsage current = upkeep(oldest);
        assertEquals(1, current.caches().get(0).entries());
        assertEquals(key("a", 0), current.oldest().get(0).key());
    }

    @Test
    void valuesFromBeforeTheIndexAreEnteredAndEndedOnesLeaveIt() {
        execute(new MemoryOp.GetFenced(Bytes.utf8("k"), 1));
        for (int i = 0; i < 600; i++) {
            execute(new MemoryOp.PutIfNewer(
                    key("old", i), 1, new MemoryValue(1, false, Bytes.utf8("\1v"), i < 100 ? 1 : 0, List.of())));
        }
        for (int step = 0; step < 10; step++) {
            upkeep(SURVEY);
        }
        assertEquals(
                List.of(500L),
                upkeep(SURVEY).caches().stream().map(CacheUse::entries).toList());
    }

    private static Bytes key(String cache, int number) {
        return CacheKeys.named(cache, 1, Bytes.utf8("k" + number));
    }

    /** Both memories count bytes in their own way, so all else is compared. */
    @Test
    void redisAndTheReplicatedMemoryAgreeOnEveryStep() {
        Random random = new Random(1);
        MemoryTable table = new MemoryTable();
        table.at(System.currentTimeMillis());
        table.apply(new MemoryOp.GetFenced(Bytes.utf8("k"), 1));
        execute(new MemoryOp.GetFenced(Bytes.utf8("k"), 1));
        upkeep(SURVEY);
        for (int step = 20; step < 500; step++) {
            String cache = random.nextBoolean() ? "a" : "b";
            Bytes key = key(cache, random.nextInt(8));
            MemoryOp op = operation(random, key, step);
            MemoryAnswer expected = table.apply(op);
            MemoryAnswer found = execute(op);
            if (op instanceof MemoryOp.GetFenced) {
                assertEquals(summary(expected), summary(found), "step " + step);
            }
            long horizon = random.nextInt(10) == 0 ? (long) step - random.nextInt(10) : 0;
            MemoryUpkeep upkeep = new MemoryUpkeep(
                    1,
                    horizon,
                    random.nextInt(4) == 0 ? List.of(key) : List.of(),
                    cache,
                    random.nextBoolean(),
                    5,
                    false);
            if (horizon > 0) {
                table.apply(new MemoryTable.ForgetDead(1, horizon));
            }
            assertEquals(summary(table.survey(upkeep, 0, 0)), summary(upkeep(upkeep)), "step " + step + ": " + op);
        }
    }

    private static MemoryOp operation(Random random, Bytes key, int step) {
        long version = (long) step - random.nextInt(15);
        String cache = CacheKeys.region(key);
        List<RecentWrite> recent = random.nextInt(3) > 0
                ? List.of()
                : List.of(new RecentWrite(random.nextBoolean() ? "@client" : "put:key", 1, version, false, 1));
        return switch (random.nextInt(8)) {
            case 0, 1 -> new MemoryOp.GetFenced(key, 1);
            case 2 -> new MemoryOp.PutIfNewer(key, 1, new MemoryValue(version, true, MemoryValue.EVICTED, 0, recent));
            case 3 -> new MemoryOp.PutIfNewer(key, 1, new MemoryValue(version, true, Bytes.EMPTY, 0, recent));
            case 4 ->
                new MemoryOp.PutIfNewer(
                        CacheKeys.generationKey(cache),
                        1,
                        new MemoryValue(
                                step,
                                false,
                                new CacheDescriptor(1, "codecs maxStoredBytes=" + step).encode(),
                                0,
                                List.of()));
            default ->
                new MemoryOp.PutIfNewer(
                        key,
                        1,
                        new MemoryValue(
                                version, false, Bytes.utf8(random.nextBoolean() ? "\1loaded" : "\0put"), 0, recent));
        };
    }

    private static List<Object> summary(MemoryAnswer answer) {
        MemoryValue value = ((MemoryAnswer.Fetched) answer).value();
        return List.of(
                value.version(),
                value.value(),
                value.recent().stream()
                        .map(write -> write.key() + write.version())
                        .toList());
    }

    private static List<Object> summary(MemoryUsage usage) {
        return List.of(
                usage.caches().stream()
                        .sorted(Comparator.comparing(CacheUse::name))
                        .map(use -> List.of(
                                use.name(),
                                use.entries(),
                                use.loadedBytes() > 0,
                                use.maxStoredBytes(),
                                use.evictions()))
                        .toList(),
                List.of(
                        usage.dead().bytes() > 0,
                        usage.dead().lowestVersion(),
                        usage.dead().highestVersion()),
                usage.oldest().stream()
                        .map(entry -> entry.key() + " " + entry.version())
                        .toList());
    }
}
