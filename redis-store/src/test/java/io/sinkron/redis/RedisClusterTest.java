package io.sinkron.redis;

import static io.sinkron.redis.StoreCalls.EPOCH;
import static io.sinkron.redis.StoreCalls.ackOf;
import static io.sinkron.redis.StoreCalls.await;
import static io.sinkron.redis.StoreCalls.bodies;
import static io.sinkron.redis.StoreCalls.enqueue;
import static io.sinkron.redis.StoreCalls.failureOf;
import static io.sinkron.redis.StoreCalls.receive;
import static io.sinkron.redis.StoreCalls.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.spi.MemoryAnswer;
import io.sinkron.spi.MemoryOp;
import io.sinkron.spi.MemoryValue;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueOp;
import io.sinkron.spi.QueueStore;
import io.sinkron.spi.StoreException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Queues and the cache's memory in a Redis Cluster. */
@Tag("slow")
class RedisClusterTest {
    private static final int QUEUES = 9;
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(30);

    private static String meta(String queue) {
        return "sinkron:{" + queue + "}:meta";
    }

    /** As an owner does: what surely wasn't done is asked for again, and after an unknown outcome the queue is claimed anew. */
    private static List<QueueAnswer> repeated(QueueStore store, String queue, QueueOp... operations) throws Exception {
        long end = System.nanoTime() + PATIENCE_NANOS;
        while (true) {
            try {
                return run(store, queue, operations);
            } catch (ExecutionException e) {
                StoreException failure = (StoreException) e.getCause();
                assertFalse(failure.isMaybeApplied(), failure.getMessage());
                assertTrue(System.nanoTime() < end, failure.getMessage());
                TimeUnit.MILLISECONDS.sleep(2);
            }
        }
    }

    @Test
    void queuesAndMemoryAreSpreadOverTheNodesByTheirSlots() throws Exception {
        try (ClusterProcesses cluster = new ClusterProcesses();
                RedisStores stores = RedisStores.connect(cluster.uri(), RedisProcess.OPTIONS);
                RedisStores stranger = RedisStores.connect(cluster.uri(), RedisProcess.OPTIONS)) {
            QueueStore store = stores.queueStore();
            await(store.belongsTo(0xabc));
            List<String> queues =
                    IntStream.range(0, QUEUES).mapToObj(i -> "q" + i).toList();
            List<CompletableFuture<List<QueueAnswer>>> answers = new ArrayList<>();
            for (String queue : queues) {
                answers.add(
                        store.execute(queue, EPOCH, List.of(new QueueOp.Claim(), enqueue("in " + queue), receive(1)))
                                .toCompletableFuture());
            }
            for (int i = 0; i < QUEUES; i++) {
                assertEquals(List.of("in q" + i), bodies(await(answers.get(i)).get(2)));
            }
            Set<Integer> nodes =
                    queues.stream().map(queue -> cluster.nodeOf(meta(queue))).collect(Collectors.toSet());
            assertEquals(Set.of(0, 1, 2), nodes);
            assertEquals(queues, await(store.queues()));
            assertEquals(QUEUES, await(store.list("", 100)).size());

            Bytes key = Bytes.utf8("k");
            MemoryValue value = new MemoryValue(5, false, Bytes.utf8("v"), 0, List.of());
            await(stores.memoryStore().execute(List.of(new MemoryOp.PutIfNewer(key, 1, value))));
            assertEquals(
                    List.of(new MemoryAnswer.Fetched(value)),
                    await(stores.memoryStore().execute(List.of(new MemoryOp.GetFenced(key, 1)))));
            assertTrue(
                    failureOf(stranger.queueStore().belongsTo(1)).getMessage().contains("belong to the cluster abc"));
        }
    }

    @Test
    void whileItsSlotMovesAQueueIsRefusedAndNothingIsDone() throws Exception {
        try (ClusterProcesses cluster = new ClusterProcesses();
                RedisStores stores = RedisStores.connect(cluster.uri(), RedisProcess.OPTIONS)) {
            QueueStore store = stores.queueStore();
            repeated(store, "q", new QueueOp.Claim(), enqueue("before"));
            ClusterProcesses.Move move = cluster.new Move(meta("q"));
            move.moveKey();
            assertRefused(store, "TRYAGAIN");
            while (move.moveKey()) {
                // until all have moved
            }
            assertRefused(store, "ASK");
            move.end();
            try {
                // Succeeds only if the store's regular look at the slots has just found the new node.
                run(store, "q", enqueue("after"));
            } catch (ExecutionException e) {
                StoreException refusal = (StoreException) e.getCause();
                assertFalse(refusal.isMaybeApplied());
                assertTrue(refusal.getMessage().contains("MOVED"), refusal.getMessage());
                repeated(store, "q", enqueue("after"));
            }
            assertEquals(
                    List.of("before", "after"),
                    bodies(repeated(store, "q", receive(10)).get(0)));
        }
    }

    private static void assertRefused(QueueStore store, String code) {
        StoreException refusal = failureOf(store.execute("q", EPOCH, List.of(enqueue("refused"))));
        assertFalse(refusal.isMaybeApplied());
        assertTrue(refusal.getMessage().contains(code), refusal.getMessage());
    }

    @Test
    void nothingIsLostWhileSlotsMove() throws Exception {
        try (ClusterProcesses cluster = new ClusterProcesses();
                RedisStores stores = RedisStores.connect(cluster.uri(), RedisProcess.OPTIONS)) {
            QueueStore store = stores.queueStore();
            List<String> queues = List.of("a", "b", "c");
            for (String queue : queues) {
                repeated(store, queue, new QueueOp.Claim());
            }
            CompletableFuture<Void> moves = CompletableFuture.runAsync(() -> {
                for (int i = 0; i < 3; i++) {
                    queues.forEach(queue -> cluster.move(meta(queue)));
                }
            });
            Set<String> sent = new TreeSet<>();
            Set<String> received = new TreeSet<>();
            for (int i = 0; !moves.isDone() || i < 300; i++) {
                String queue = queues.get(i % queues.size());
                repeated(store, queue, enqueue("m" + i));
                sent.add("m" + i);
                QueueAnswer some = repeated(store, queue, receive(1 + i % 2)).get(0);
                received.addAll(bodies(some));
                repeated(store, queue, ackOf(some));
            }
            moves.get(PATIENCE_NANOS, TimeUnit.NANOSECONDS);
            for (String queue : queues) {
                received.addAll(bodies(repeated(store, queue, receive(1_000)).get(0)));
            }
            assertEquals(sent, received);
        }
    }

    @Test
    void aFloodOfTheCacheLeavesRoomForQueuesOnTheirSharedConnection() throws Exception {
        RedisOptions options = RedisProcess.OPTIONS
                .withBounds(10, 100, 65_536)
                .withTimeouts(Duration.ofSeconds(30), Duration.ofSeconds(30));
        try (ClusterProcesses cluster = new ClusterProcesses();
                RedisStores stores = RedisStores.connect(cluster.node(0).uri(), options)) {
            RedisProcess shared = cluster.node(cluster.nodeOf("{sinkron}:memory"));
            StoreCalls.run(stores.queueStore(), "sinkron", new QueueOp.Claim(), StoreCalls.enqueue("a"));
            shared.pause();
            var flood = stores.memoryStore().execute(Collections.nCopies(20, new MemoryOp.GetFenced(Bytes.EMPTY, 1)));
            var received = stores.queueStore().execute("sinkron", StoreCalls.EPOCH, List.of(StoreCalls.receive(1)));
            Thread.sleep(100); // a refusal would have come by now
            shared.resume();
            assertEquals(
                    List.of("a"), StoreCalls.bodies(StoreCalls.await(received).get(0)));
            assertTrue(StoreCalls.failureOf(flood).getMessage().contains("already waiting"));
        }
    }
}
