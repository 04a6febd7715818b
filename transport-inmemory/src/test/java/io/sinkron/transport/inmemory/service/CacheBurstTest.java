package io.sinkron.transport.inmemory.service;

import static java.time.Duration.ofMillis;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.FullBudget;
import io.sinkron.Refusal;
import io.sinkron.UnavailableException;
import io.sinkron.cache.BulkWriteException;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.PutOptions;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import io.sinkron.transport.inmemory.sim.world.LinkQuality;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Loads within the cluster's capacity, which the protections against overload must not harm. */
class CacheBurstTest {
    private final SimulatedNodes cluster = new SimulatedNodes(Memory.REPLICATED);

    @AfterEach
    void stop() {
        cluster.close();
    }

    private CoherentCache<String, String> open(int node) {
        return cluster.call(node, () -> {
            CoherentCache<String, String> cache = cluster.node(node).cache("c", Codec.utf8(), Codec.utf8());
            cache.put("first", "");
            cache.put("second", "");
            return cache;
        });
    }

    private static List<CompletableFuture<Long>> burst(CoherentCache<String, String> cache, int keys) {
        return IntStream.range(0, keys)
                .mapToObj(i -> cache.putAsync("k" + i, "", PutOptions.DEFAULT, CallOptions.DEFAULT))
                .toList();
    }

    @Test
    void aBurstWhoseMessagesAreLostSucceeds() {
        CoherentCache<String, String> cache = open(0);
        cluster.isolate(0);
        List<CompletableFuture<Long>> puts = cluster.call(0, () -> burst(cache, 200));
        cluster.pass(ofMillis(50));
        cluster.heal();
        cluster.pass(ofMillis(700));

        assertTrue(puts.stream().allMatch(put -> put.getNow(0L) > 0));
    }

    @Test
    void aClientsBurstOverAFewDozenKeysSucceeds() {
        int client = cluster.addClient();
        CoherentCache<String, String> cache = open(client);
        cluster.network().quality(new LinkQuality(5_000_000, 0, 0, 0, 0, 0, 0));
        List<CompletableFuture<Long>> puts = new ArrayList<>();
        cluster.run(client, () -> IntStream.range(0, 100).forEach(round -> puts.addAll(burst(cache, 50))));
        cluster.pass(CallOptions.DEFAULT.timeout());

        assertTrue(puts.stream().allMatch(put -> put.getNow(0L) > 0));
    }

    @Test
    void emptyingACacheDoesNotOvertakeAnEarlierBurst() {
        int client = cluster.addClient();
        CoherentCache<String, String> cache = open(client);
        cluster.run(client, () -> {
            List<CompletableFuture<Long>> puts = burst(cache, 800);
            cache.invalidateAll();
            puts.forEach(CompletableFuture::join);

            assertEquals(Optional.empty(), cache.get("k799"));
        });
    }

    @Test
    void emptyingACacheWaitsOnlyBrieflyForSlowWrites() {
        int client = cluster.addClient();
        CoherentCache<String, String> cache = open(client);
        cluster.network().quality(new LinkQuality(2_000_000, 0, 0, 0, 0, 0, 0));
        CompletableFuture<?> emptied = cluster.call(client, () -> {
            for (int i = 0; i < 300; i++) {
                var _ = cache.putAsync("hot", "", PutOptions.DEFAULT, CallOptions.DEFAULT);
            }
            return cache.invalidateAllAsync(CallOptions.DEFAULT);
        });
        cluster.pass(ofMillis(700));

        assertTrue(emptied.isDone() && !emptied.isCompletedExceptionally());
    }

    @Test
    void aBulkCallIsAdmittedOrRefusedAsAWhole() {
        Codec<String> filling = Codec.of(
                "filling",
                value -> {
                    FullBudget.fill(cluster.node(0));
                    return new byte[1];
                },
                bytes -> "");
        Map<String, String> entries = Map.of("a", "", "b", "", "c", "");
        cluster.run(0, () -> {
            CoherentCache<String, String> cache = cluster.node(0).cache("c", Codec.utf8(), filling);

            assertEquals(Map.of(), cache.putAll(entries).failures());
            assertEquals(
                    entries.keySet(),
                    assertThrows(BulkWriteException.class, () -> cache.putAll(entries))
                            .result()
                            .failures()
                            .keySet());
            var refusal = (Refusal.Overloaded) assertThrows(UnavailableException.class, () -> cache.put("a", ""))
                    .refusal();
            assertTrue(refusal.maximum() < Runtime.getRuntime().maxMemory() / 2);
        });
    }

    @ParameterizedTest
    @CsvSource({"170, 20", "250, 20", "250, 3"})
    @Tag("slow")
    void callersWithATightTimeoutRecoverFromAPause(int timeoutMillis, long firstHopMillis) {
        int client = cluster.addClient();
        CoherentCache<String, String> cache = open(client);
        cluster.network().quality(new LinkQuality(firstHopMillis * 1_000_000, 0, 0, 0, 0, 0, 0));
        CallOptions tight = CallOptions.DEFAULT.within(ofMillis(timeoutMillis));
        List<CompletableFuture<?>> reads = new ArrayList<>();
        for (int step = 0; step < 500; step++) {
            if (step == 100) {
                cluster.network().quality(new LinkQuality(20_000_000, 0, 0, 0, 0, 0, 0));
            } else if (step == 150) {
                cluster.machine(cluster.memberOf(client)).pause(ofMillis(400).toNanos());
            }
            cluster.run(client, () -> {
                for (int i = 0; i < 5; i++) {
                    reads.add(cache.getAsync("k" + reads.size(), tight));
                }
            });
            cluster.pass(ofMillis(10));
        }

        assertTrue(reads.stream().anyMatch(CompletableFuture::isCompletedExceptionally));
        reads.subList(2_000, 2_500).forEach(cluster::await);
    }
}
