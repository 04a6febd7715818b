package io.sinkron.redis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.Codec;
import io.sinkron.Sinkron;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CoherentCache;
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
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.BooleanSupplier;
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
    private static final MemoryUpkeep SURVEY = new MemoryUpkeep(1, 0, List.of(), "", false, 0);

    private RedisProcess redis;
    private RedisStores stores;
    private MemoryStore memory;

    @BeforeEach
    void start() throws Exception {
        redis = RedisProcess.start("maxmemory-policy", "noeviction");
        stores = RedisStores.connect(redis.uri(), RedisOptions.DEFAULT);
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
        Sinkron node = Sinkron.builder()
                .node("n1")
                .volatileLog()
                .queueStore(stores.queueStore())
                .memoryStore(memory)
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
                    1, horizon, random.nextInt(4) == 0 ? List.of(key) : List.of(), cache, random.nextBoolean(), 5);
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
