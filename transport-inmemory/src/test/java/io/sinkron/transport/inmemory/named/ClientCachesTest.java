package io.sinkron.transport.inmemory.named;

import static io.sinkron.transport.inmemory.sim.SimulatedNodes.assertBetween;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.Codec;
import io.sinkron.UnavailableException;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.ReadMode;
import io.sinkron.common.CacheKeys;
import io.sinkron.machine.cache.LineState;
import io.sinkron.service.CacheLine;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The caches of clients through the API, in virtual time. */
@Tag("slow")
class ClientCachesTest {
    private SimulatedNodes cluster;
    private int client;

    private void start(SimulatedNodes members) {
        cluster = members;
        client = cluster.addClient();
        cluster.pass(Duration.ofSeconds(1)); // the client finds its best member
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    private static CacheConfig.Builder<String, String> config() {
        return CacheConfig.builder("pages", Codec.utf8(), Codec.utf8());
    }

    private CoherentCache<String, String> pages(int node) {
        return cluster.node(node).cache(config().build());
    }

    private List<String> keysAt(int node) {
        return cluster.node(node).internals().cacheLines(Bytes.EMPTY, 100).stream()
                .map(line -> line.key().asUtf8())
                .filter(key -> !key.isEmpty())
                .toList();
    }

    @Test
    void copiesAreHitsForAsLongAsTheyAreValidAndTheColdestLeaves() {
        start(new SimulatedNodes(Memory.REPLICATED));
        CoherentCache<String, String> pages =
                cluster.node(client).cache(config().maxEntries(3).build());
        cluster.run(client, () -> {
            for (String key : List.of("a", "b", "c")) {
                pages.put(key, key);
            }
            pages.get("a");
            pages.put("d", "d");
        });
        cluster.pass(Duration.ofSeconds(8));

        assertEquals(List.of("a", "c", "d"), keysAt(client));
        assertEquals(
                List.of(LineState.S),
                cluster.node(client).internals().cacheLines(Bytes.EMPTY, 100).stream()
                        .map(CacheLine::state)
                        .distinct()
                        .toList());
        assertEquals("d", pages.getIfLocal("d").orElseThrow().value());
        assertEquals(
                List.of(2L, 1L),
                List.of(pages.statistics().localHits(), pages.statistics().evictions()));
        assertEquals(
                3,
                cluster.call(client, () -> cluster.node(client).internals().lineStates(pages, "d"))
                        .states()
                        .size());
    }

    @Test
    void anEntryEndsAtTheClientByTheClustersTime() {
        start(new SimulatedNodes(Memory.REPLICATED));
        CoherentCache<String, String> pages = cluster.node(client)
                .cache(config().timeToLive(Duration.ofSeconds(3)).build());
        cluster.call(client, () -> pages.put("a", "a"));

        cluster.pass(Duration.ofMillis(2_900));
        assertTrue(pages.getIfLocal("a").isPresent());
        cluster.pass(Duration.ofMillis(200));
        assertEquals(Optional.empty(), cluster.call(client, () -> pages.get("a")));
    }

    @Test
    void clientsAndMembersShareOneLoad() {
        start(new SimulatedNodes(Memory.REPLICATED));
        AtomicInteger loads = new AtomicInteger();
        List<CompletableFuture<String>> reads = IntStream.of(client, cluster.addClient(), cluster.addClient(), 0)
                .mapToObj(node -> cluster.begin(
                        node,
                        () -> pages(node).get("a", key -> {
                            cluster.sleep(node, Duration.ofSeconds(1));
                            return "load " + loads.incrementAndGet();
                        })))
                .toList();

        reads.forEach(read -> assertEquals("load 1", cluster.await(read)));
    }

    @ParameterizedTest
    @EnumSource
    void anEmptiedCacheLeavesNothingThoughItsClientDies(Memory memory) {
        start(new SimulatedNodes(memory));
        int other = cluster.addClient();
        for (int node : List.of(client, other)) {
            cluster.run(
                    node,
                    () -> IntStream.range(0, 20).forEach(i -> pages(node).put(node + "/" + i, "x".repeat(1_000))));
        }

        cluster.run(client, pages(client)::invalidateAll);
        cluster.host(client).crash(false);

        cluster.pass(Duration.ofSeconds(6));
        for (int node : List.of(0, 1, 2, other)) {
            assertEquals(List.of(), keysAt(node));
        }
        assertFalse(cluster.storedKeys().stream().anyMatch(key -> CacheKeys.generation(key) > 0));
        assertTrue(cluster.node(0).cluster().status().state().bytes() < 8_000);
    }

    @Test
    void aClientThatIsCutOffMarksItsCopiesAndThenRefusesReads() {
        start(new SimulatedNodes(Memory.REPLICATED));
        // The first use writes the cache's descriptor in the background, which recalls the client's copies.
        cluster.call(client, () -> pages(client));
        cluster.pass(Duration.ofMillis(200));
        cluster.call(client, () -> pages(client).put("a", "old"));
        cluster.isolate(client);
        cluster.call(0, () -> pages(0).put("a", "new"));

        assertTrue(
                pages(client).getIfLocal("a", ReadMode.STALE_OK).orElseThrow().isStale());
        assertEquals(Optional.empty(), pages(client).getIfLocal("a", ReadMode.TICK));
        cluster.run(
                client,
                () -> assertThrows(
                        UnavailableException.class, () -> pages(client).get("a")));
        cluster.heal();
        assertEquals(
                Optional.of("new"), cluster.call(client, () -> pages(client).get("a")));
    }

    @Test
    void aSilentClientCostsItsMemberNoPlaceInTheViewHoweverLongTheLeasesAre() {
        start(new SimulatedNodes(
                Memory.REPLICATED, options -> SimulatedNodes.withLease(options, Duration.ofSeconds(8))));
        int member = cluster.memberOf(client);
        int stopping = (member + 1) % 3;
        cluster.call(stopping, () -> pages(stopping).put("a", "a"));
        cluster.call(client, () -> pages(client).get("a"));
        cluster.isolate(client);
        Duration began = cluster.now();

        CompletableFuture<Long> write =
                cluster.begin(member, () -> pages(member).put("a", "b"));
        cluster.host(stopping).stop(Duration.ofSeconds(5).toNanos(), report -> {});
        cluster.until(
                () -> cluster.node(member).cluster().status().active().members().size() == 2);

        cluster.await(write);
        assertBetween(Duration.ZERO, Duration.ofMillis(1_500), cluster.now().minus(began));
        assertTrue(cluster.node(member)
                .cluster()
                .status()
                .active()
                .member(cluster.host(member).id())
                .isPresent());
    }

    @Test
    void aMemberThatStopsInAHurryLetsNoWriterPassItsClientsCopy() {
        start(new SimulatedNodes(Memory.REPLICATED));
        // A member that leads would be waited for anyway.
        while (cluster.memberOf(client) == cluster.leader()) {
            client = cluster.addClient();
            cluster.pass(Duration.ofSeconds(1));
        }
        int member = cluster.memberOf(client);
        int writer = cluster.leader();
        cluster.call(client, () -> pages(client).put("a", "old"));
        cluster.pass(Duration.ofSeconds(2));
        cluster.isolate(client);

        cluster.host(member).stop(Duration.ofMillis(10).toNanos(), report -> {});
        cluster.call(writer, () -> pages(writer).put("a", "new"));

        assertEquals(Optional.empty(), pages(client).getIfLocal("a"));
    }
}
