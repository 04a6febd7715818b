package io.sinkron.transport.inmemory.service;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.cache.CacheClosedException;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.Durability;
import io.sinkron.cache.PutOptions;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A node that closes while its cache writes are open. */
class ClosingWritesTest {
    private static CoherentCache<String, String> cache(SimulatedNodes cluster, int node) {
        return cluster.node(node).cache("c", Codec.utf8(), Codec.utf8());
    }

    @ParameterizedTest
    @CsvSource({"false, REPLICATED, false", "true, EXTERNAL, false", "false, EXTERNAL, true", "true, REPLICATED, true"})
    void openWritesAndRemovalsFinish(boolean isClient, Memory memory, boolean closesCacheFirst) {
        try (SimulatedNodes cluster = new SimulatedNodes(memory)) {
            int closing = isClient ? cluster.addClient() : 0;
            List<String> keys = IntStream.range(0, 150).mapToObj(i -> "k" + i).toList();
            cluster.run(
                    2,
                    () -> cache(cluster, 2).putAll(keys.stream().collect(Collectors.toMap(key -> key, key -> "old"))));
            cluster.run(closing, () -> {
                CoherentCache<String, String> cache = cache(cluster, closing);
                var removed = cache.removeAllAsync(keys.subList(2, keys.size()), CallOptions.DEFAULT);
                var put = cache.putAsync("k0", "new", PutOptions.DEFAULT, CallOptions.DEFAULT);
                var merged = cache.mergeAsync("k1", "er", String::concat, PutOptions.DEFAULT, CallOptions.DEFAULT);
                if (closesCacheFirst) {
                    cache.close();
                }
                cluster.node(closing).close();
                assertEquals(Map.of(), removed.join().failures());
                put.join();
                merged.join();
            });
            cluster.run(
                    2,
                    () -> assertEquals(
                            List.of("new", "older"),
                            keys.stream()
                                    .flatMap(key -> cache(cluster, 2).get(key).stream())
                                    .toList()));
        }
    }

    @Test
    void aMemberWithWriteBackCachesKeepsItsTimeForSaving() {
        try (SimulatedNodes cluster = new SimulatedNodes(Memory.EXTERNAL)) {
            var cache = cluster.call(
                    0,
                    () -> cluster.node(0)
                            .cache(CacheConfig.builder("c")
                                    .durability(Durability.WRITE_BACK)
                                    .build()));
            cluster.run(0, () -> cache.put("first", "v"));
            cluster.pass(ofSeconds(2));
            cluster.store().away(true);
            var _ = cluster.call(0, () -> cache.putAsync("k", "v", PutOptions.DEFAULT, CallOptions.DEFAULT));
            Duration began = cluster.now();
            cluster.run(0, () -> cluster.node(0).shutdown(ofSeconds(5)));
            SimulatedNodes.assertBetween(
                    ofMillis(200), ofSeconds(2), cluster.now().minus(began));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aStuckWriteKeepsNoLockAndTheNodeStopsInTime(boolean isClient) {
        try (SimulatedNodes cluster = new SimulatedNodes(Memory.REPLICATED)) {
            int closing = isClient ? cluster.addClient() : 0;
            CoherentCache<String, String> cache = cluster.call(closing, () -> cache(cluster, closing));
            cluster.call(closing, () -> cluster.node(closing).locks().lock("l", ofSeconds(1)));
            var _ = cluster.call(
                    closing,
                    () -> cache.computeAsync(
                            "k",
                            (key, old) -> {
                                cluster.sleepUninterruptibly(closing, ofSeconds(30));
                                return "late";
                            },
                            PutOptions.DEFAULT,
                            CallOptions.DEFAULT.within(ofSeconds(60))));
            Duration began = cluster.now();
            CompletableFuture<?> closed =
                    cluster.begin(closing, () -> cluster.node(closing).shutdown(ofSeconds(5)));
            cluster.run(
                    2, () -> cluster.node(2).locks().lock("l", ofMillis(500)).close());
            cluster.run(closing, () -> {
                assertThrows(CacheClosedException.class, () -> cache.put("other", ""));
                assertThrows(CacheClosedException.class, () -> cache.removeAll(List.of("other")));
                assertEquals(Optional.empty(), cache.get("other"));
            });
            assertFalse(closed.isDone());
            cluster.await(closed);
            SimulatedNodes.assertBetween(
                    ofSeconds(2), ofSeconds(5), cluster.now().minus(began));
        }
    }
}
