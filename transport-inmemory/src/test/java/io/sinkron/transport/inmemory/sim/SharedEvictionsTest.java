package io.sinkron.transport.inmemory.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Answer;
import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CacheWriter;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.Durability;
import io.sinkron.cache.PutOptions;
import io.sinkron.machine.cache.CacheRequest;
import io.sinkron.node.Call;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import io.sinkron.transport.inmemory.sim.world.LinkQuality;
import io.sinkron.transport.inmemory.sim.world.SimulatedHost;
import io.sinkron.transport.inmemory.sim.world.WorldObserver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Many threads of a client evict the same key or clear the same cache, through the public API and in virtual time. */
class SharedEvictionsTest {
    private static final int THREADS = 24;
    private static final LinkQuality LINK = new LinkQuality(10_000_000, 0, 0, 0, 0, 0, 0);

    private static CoherentCache<String, String> cache(SimulatedNodes cluster, int node) {
        return cluster.node(node).cache("c", Codec.utf8(), Codec.utf8());
    }

    /** Runs code on several threads of a node at once, and returns how long that takes. */
    private static Duration inThreads(SimulatedNodes cluster, int node, int threads, IntConsumer code) {
        Duration began = cluster.now();
        IntStream.range(0, threads)
                .mapToObj(thread -> cluster.begin(node, () -> {
                    code.accept(thread);
                    return true;
                }))
                .toList()
                .forEach(cluster::await);
        return cluster.now().minus(began);
    }

    /** Passes each answered cache request to an action that the test may set at any time. */
    private static final class Requests implements WorldObserver {
        Consumer<CacheRequest> onAnswer = request -> {};

        @Override
        public void ended(SimulatedHost host, Call call, long takenNanos, Answer answer) {
            if (call instanceof Call.Cache cache) {
                onAnswer.accept(
                        cache.request() instanceof CacheRequest.Guarded guarded ? guarded.write() : cache.request());
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"false, REPLICATED", "false, EXTERNAL", "true, REPLICATED", "true, EXTERNAL"})
    void manyEqualEvictionsTakeAboutAsLongAsAFew(boolean isClear, Memory memory) {
        try (SimulatedNodes cluster = new SimulatedNodes(memory)) {
            int client = cluster.addClient();
            cluster.network().quality(LINK);
            CoherentCache<String, String> cache = cluster.call(client, () -> cache(cluster, client));
            IntConsumer evict = isClear ? thread -> cache.invalidateAll() : thread -> cache.remove("list");

            cluster.run(client, () -> cache.put("list", "old"));
            Duration one = inThreads(cluster, client, 1, evict);
            cluster.run(client, () -> cache.put("list", "old"));
            Duration many = inThreads(cluster, client, THREADS, evict);

            assertTrue(many.compareTo(one.multipliedBy(4)) < 0, many + " against " + one + " for one call");
            assertEquals(
                    Optional.empty(), cluster.call(0, () -> cache(cluster, 0).get("list")));
        }
    }

    @Test
    void conditionalRemovalsAreJudgedOneByOne() {
        try (SimulatedNodes cluster = new SimulatedNodes(1, SimulatedNodes.SEED)) {
            int client = cluster.addClient();
            List<CompletableFuture<Boolean>> removals = cluster.call(client, () -> {
                CoherentCache<String, String> cache = cache(cluster, client);
                long version = cache.put("list", "old");
                return List.of(
                        cache.removeIfVersionAsync("list", version + 1, CallOptions.DEFAULT),
                        cache.removeIfVersionAsync("list", version + 1, CallOptions.DEFAULT),
                        cache.removeIfVersionAsync("list", version, CallOptions.DEFAULT));
            });

            assertEquals(
                    List.of(false, false, true),
                    removals.stream().map(cluster::await).toList());
        }
    }

    @Test
    void everyCallerOfASharedClearFindsRoomInAFullCluster() {
        try (SimulatedNodes cluster = new SimulatedNodes(Memory.REPLICATED)) {
            int client = cluster.addClient();
            CoherentCache<String, String> cache = cluster.call(client, () -> cache(cluster, client));
            PutOptions stored = PutOptions.DEFAULT.durable(Durability.WRITE_THROUGH);
            for (int i = 0; !cluster.node(0).cluster().status().state().isFull(); i++) {
                String key = "k" + i;
                cluster.await(cluster.call(
                        0, () -> cache(cluster, 0).putAsync(key, "x".repeat(50_000), stored, CallOptions.DEFAULT)));
                cluster.pass(Duration.ofMillis(100));
            }
            cluster.until(() -> cluster.node(client).cluster().status().state().isFull());
            cluster.network().quality(LINK);

            inThreads(cluster, client, THREADS, thread -> {
                cache.invalidateAll();
                cache.put("new" + thread, "value");
            });

            assertFalse(cluster.node(0).cluster().status().state().isFull());
        }
    }

    @Test
    void aSharedClearIsSweptOnce() {
        List<CacheRequest> sweeps = new ArrayList<>();
        Requests requests = new Requests();
        requests.onAnswer = request -> {
            if (request instanceof CacheRequest.Sweep) {
                sweeps.add(request);
            }
        };
        try (SimulatedNodes cluster = new SimulatedNodes(requests)) {
            int client = cluster.addClient();
            cluster.network().quality(LINK);
            cluster.run(client, () -> cache(cluster, client).put("list", "old"));

            inThreads(cluster, client, THREADS, thread -> cache(cluster, client).invalidateAll());
            cluster.pass(Duration.ofSeconds(1)); // the second passes begin later

            assertFalse(sweeps.isEmpty());
            assertEquals(sweeps.stream().distinct().toList(), sweeps);
        }
    }

    /** Each removal needs a claim of its own. */
    @Test
    void removalsInACacheWithAWriterAreNotShared() {
        List<Long> versions = new ArrayList<>();
        CacheWriter<String, String> writer = new CacheWriter<>() {
            @Override
            public void write(String key, String value, long version) {}

            @Override
            public void delete(String key, long version) {
                versions.add(version);
            }
        };
        try (SimulatedNodes cluster = new SimulatedNodes(new Requests())) {
            int client = cluster.addClient();
            cluster.network().quality(LINK);
            CoherentCache<String, String> cache = cluster.call(
                    client,
                    () -> cluster.node(client)
                            .cache(CacheConfig.builder("c", Codec.utf8(), Codec.utf8())
                                    .writer(writer)
                                    .build()));
            cluster.run(client, () -> cache.put("list", "old"));

            inThreads(cluster, client, THREADS, thread -> cache.remove("list"));

            assertEquals(THREADS, Set.copyOf(versions).size(), versions::toString);
        }
    }
}
