package io.sinkron.redis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.Codec;
import io.sinkron.Sinkron;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cluster.Setting;
import io.sinkron.common.CacheKeys;
import io.sinkron.machine.cache.CacheDescriptor;
import io.sinkron.spi.MemoryOp;
import io.sinkron.spi.MemoryStore;
import io.sinkron.spi.MemoryValue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Emptied and destroyed caches of a node whose main memory is Redis. */
@Tag("slow")
@Timeout(60)
class EmptiedCachesTest {
    private RedisProcess redis;
    private MemoryStore memory;
    private Sinkron node;

    @BeforeEach
    void start() throws Exception {
        redis = RedisProcess.start("maxmemory-policy", "noeviction");
        RedisStores stores = RedisStores.connect(redis.uri(), RedisProcess.OPTIONS);
        memory = stores.memoryStore();
        node = Sinkron.builder()
                .node("n1")
                .volatileLog()
                .queueStore(stores.queueStore())
                .memoryStore(memory)
                .start();
        node.awaitReady(Duration.ofSeconds(30));
    }

    @AfterEach
    void stop() throws Exception {
        node.close();
        redis.close();
    }

    private void awaitEntries(int count) throws Exception {
        while (memory.keys("", 10_000).toCompletableFuture().get().keys().stream()
                        .filter(key -> CacheKeys.generation(key) > 0)
                        .count()
                != count) {
            Thread.sleep(20);
        }
    }

    @Test
    void aFullRedisCanBeEmptiedAndVersionsGoOn() throws Exception {
        long last = 0;
        for (boolean destroys : new boolean[] {false, true}) {
            CoherentCache<String, Long> cache = node.cache("stock", Codec.utf8(), Codec.longs());
            for (long i = 0; i < 20; i++) {
                cache.put("k" + i, i);
                long version = cache.put("apples", i);
                assertTrue(version > last);
                last = version;
            }
            redis.command("CONFIG", "SET", "maxmemory", "1");
            assertTrue(cache.remove("k1"));
            if (destroys) {
                cache.destroy();
            } else {
                cache.invalidateAll();
            }
            awaitEntries(0);
            redis.command("CONFIG", "SET", "maxmemory", "0");
        }
        assertTrue(node.cache("stock", Codec.utf8(), Codec.longs()).put("apples", 1L) > last);
    }

    @Test
    void whatTheFirstReleaseLeftGoesWithTheNextView() throws Exception {
        CacheConfig<String, String> pages = CacheConfig.builder("pages").build();
        List<MemoryOp> left = new ArrayList<>();
        left.add(put(CacheKeys.generationKey("pages"), new CacheDescriptor(3, pages.format()).encode()));
        left.add(put(CacheKeys.generationKey("destroyed"), new CacheDescriptor(2, "").encode()));
        for (int i = 0; i < 600; i++) {
            left.add(put(CacheKeys.named("pages", 1 + i % 2, Bytes.utf8("k" + i)), Bytes.utf8("\0old")));
            left.add(put(CacheKeys.named("destroyed", 1, Bytes.utf8("k" + i)), Bytes.utf8("\0old")));
        }
        left.add(put(CacheKeys.named("pages", 3, Bytes.utf8("k")), Bytes.utf8("\0kept")));
        memory.execute(left).toCompletableFuture().get();
        node.cluster().set(Setting.EXTERNAL_QUEUES.label(), 0); // a move begins a view
        awaitEntries(1);
        assertEquals(Optional.of("kept"), node.cache(pages).get("k"));
    }

    private MemoryOp put(Bytes key, Bytes value) {
        long epoch = node.cluster().status().active().epoch();
        return new MemoryOp.PutIfNewer(key, epoch, new MemoryValue((1L << 32) + 3, false, value, 0, List.of()));
    }
}
