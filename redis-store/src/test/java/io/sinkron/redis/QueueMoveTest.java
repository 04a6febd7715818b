package io.sinkron.redis;

import static io.sinkron.redis.StoreCalls.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.BadRequestException;
import io.sinkron.Bytes;
import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.Sinkron;
import io.sinkron.cluster.Setting;
import io.sinkron.queue.Delivery;
import io.sinkron.spi.MemoryStore;
import io.sinkron.spi.QueueOp;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A cluster of one node and a real Redis: queues and the cache's memory move there and back, and new disks go on with an old Redis. */
@Tag("slow")
@Timeout(60)
class QueueMoveTest {
    private static final Duration LIFE = Duration.ofSeconds(30);

    private final String prefix = "move-" + UUID.randomUUID();

    private RedisStores redis() throws IOException {
        return RedisStores.connect(SharedRedis.uri(), RedisProcess.OPTIONS.withPrefix(prefix));
    }

    private static Sinkron started(Sinkron.Builder node) throws Exception {
        Sinkron started = node.start();
        started.whenReady().toCompletableFuture().get(LIFE.toSeconds(), TimeUnit.SECONDS);
        return started;
    }

    private static Sinkron withRedis(Sinkron.Builder node, RedisStores stores) throws Exception {
        return started(node.queueStore(stores.queueStore()).memoryStore(stores.memoryStore()));
    }

    @Test
    void queuesMoveToRedisAndBackOnceThereAreNone(@TempDir Path directory) throws Exception {
        try (Sinkron node = started(Sinkron.builder().node("n1").dataDirectory(directory))) {
            node.queue("jobs", Codec.utf8()).send("before");
            assertThrows(BadRequestException.class, () -> node.cluster().set("externalQueues", 1));
        }
        try (Sinkron node = withRedis(Sinkron.builder().node("n1").dataDirectory(directory), redis());
                RedisStores look = redis()) {
            String why = assertThrows(
                            BadRequestException.class, () -> node.cluster().set("externalQueues", 1))
                    .getMessage();
            assertTrue(why.contains("'jobs'"), why);
            await(node.queues().dropAsync("jobs", CallOptions.DEFAULT));
            assertEquals(1, node.cluster().set("externalQueues", 1).get(Setting.EXTERNAL_QUEUES));
            node.queue("jobs", Codec.utf8()).send("in Redis");
            assertEquals(List.of("jobs"), await(look.queueStore().queues()));
            await(node.queues().dropAsync("jobs", CallOptions.DEFAULT));
            assertEquals(0, node.cluster().set("externalQueues", 0).get(Setting.EXTERNAL_QUEUES));
            node.queue("jobs", Codec.utf8()).send("in the log");
            assertEquals(List.of(), await(look.queueStore().queues()));
        }
    }

    @Test
    void theCachesMemoryMovesToRedisAndBackWithItsValues(@TempDir Path directory) throws Exception {
        try (Sinkron node = started(Sinkron.builder().node("n1").dataDirectory(directory))) {
            node.cache().put(Bytes.utf8("k"), Bytes.utf8("first"));
        }
        try (Sinkron node = withRedis(Sinkron.builder().node("n1").dataDirectory(directory), redis());
                RedisStores look = redis()) {
            assertEquals(Set.of(), keys(look.memoryStore()));
            assertEquals(1, node.cluster().set("externalMemory", 1).get(Setting.EXTERNAL_MEMORY));
            assertEquals(Set.of(Bytes.utf8("k")), keys(look.memoryStore()));
            assertEquals(
                    "first",
                    node.cache().get(Bytes.utf8("k")).map(Bytes::asUtf8).orElseThrow());
            node.cache().put(Bytes.utf8("k"), Bytes.utf8("second"));
            assertEquals(0, node.cluster().set("externalMemory", 0).get(Setting.EXTERNAL_MEMORY));
        }
        try (Sinkron node = started(Sinkron.builder().node("n1").dataDirectory(directory))) {
            assertEquals(
                    "second",
                    node.cache().get(Bytes.utf8("k")).map(Bytes::asUtf8).orElseThrow());
        }
    }

    private static Set<Bytes> keys(MemoryStore store) throws Exception {
        Set<Bytes> keys = new HashSet<>();
        String cursor = "";
        do {
            MemoryStore.Page page = await(store.keys(cursor, 1_000));
            keys.addAll(page.keys());
            cursor = page.cursor();
        } while (!cursor.isEmpty());
        return keys;
    }

    @Test
    void aNewClusterUsesEpochsAboveThoseOfItsOldRedis() throws Exception {
        try (RedisStores old = redis()) {
            await(old.queueStore().execute("jobs", 5_000, List.of(new QueueOp.Claim(), StoreCalls.enqueue("old"))));
        }
        try (Sinkron node = withRedis(Sinkron.builder().node("n1").volatileLog(), redis())) {
            node.queue("jobs", Codec.utf8()).send("new");
            assertEquals(
                    List.of("old", "new"),
                    node.queue("jobs", Codec.utf8()).receive(10, Duration.ZERO).stream()
                            .map(Delivery::value)
                            .toList());
            assertTrue(node.cluster().status().active().epoch() > 5_000);
        }
    }
}
