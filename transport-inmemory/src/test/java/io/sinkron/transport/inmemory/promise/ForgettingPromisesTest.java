package io.sinkron.transport.inmemory.promise;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.IndeterminateException;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.PutOptions;
import io.sinkron.cluster.CacheUse;
import io.sinkron.cluster.Setting;
import io.sinkron.common.FeatureLevel;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import io.sinkron.transport.inmemory.sim.world.SimulatedNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Main memory forgets and evicts nothing that is still needed, also while the cluster changes. */
@Tag("slow")
class ForgettingPromisesTest {
    private static final String PAGE = "x".repeat(10_000);
    private static final CallOptions BRIEFLY = CallOptions.DEFAULT.within(Duration.ofSeconds(2));

    private SimulatedNodes three;

    @AfterEach
    void stop() {
        three.close();
    }

    private CoherentCache<String, String> open(int node, CacheConfig.Builder<String, String> config) {
        return three.call(node, () -> {
            CoherentCache<String, String> cache = three.node(node).cache(config.build());
            cache.whenOpen().get();
            return cache;
        });
    }

    private CacheUse use(int node, String cache) {
        return three.node(node).cluster().status().state().caches().stream()
                .filter(use -> use.name().equals(cache))
                .findFirst()
                .orElseThrow();
    }

    /** Restarts each member with this release. The feature level stays. */
    private void restartWithHighestLevel() {
        for (SimulatedNode member : three.machines()) {
            member.stop(Duration.ofSeconds(5).toNanos(), stopped -> {});
            three.until(() -> member.process().isEmpty());
            member.start(member.options().withLevel(FeatureLevel.HIGHEST));
            three.awaitReady();
        }
    }

    private void upgrade() {
        assertEquals(
                FeatureLevel.HIGHEST,
                three.call(0, () -> three.node(0).cluster().upgrade()));
    }

    /** The loaded values are beyond their share, so some are evicted. */
    @ParameterizedTest
    @CsvSource({"REPLICATED, false", "REPLICATED, true", "EXTERNAL, true"})
    void anIdleCacheKeepsWhatItHasLoadedWhenTheLevelRises(Memory memory, boolean isClient) {
        three = new SimulatedNodes(memory, options -> options.withLevel(FeatureLevel.LOWEST_SERVED));
        restartWithHighestLevel();
        int node = isClient ? three.addClient() : 1;
        CoherentCache<String, String> kept =
                open(node, CacheConfig.builder("kept").loader(key -> PAGE).keepLoaded(true));
        CoherentCache<String, String> other =
                open(0, CacheConfig.builder("other").loader(key -> PAGE));
        three.run(node, () -> IntStream.range(0, 45).forEach(i -> kept.get("page-" + i)));
        three.run(0, () -> IntStream.range(0, 40).forEach(i -> other.get("page-" + i)));
        three.pass(Duration.ofSeconds(3));

        upgrade();
        three.pass(Duration.ofSeconds(15));
        assertEquals(
                List.of(true, 45L),
                List.of(use(2, "kept").keepsLoaded(), use(2, "kept").entries()));
        assertTrue(use(2, "other").evictions() > 0, "the other cache gives way");
    }

    /** The member makes the write and its answer is lost. The client is away while the entry is evicted. */
    @ParameterizedTest
    @EnumSource
    void aClientsWriteIsNotMadeAgainAfterAnEvictionAndAMove(Memory memory) {
        three = new SimulatedNodes(Memory.EXTERNAL);
        moveTo(memory, 0);
        int client = three.addClient();
        int member = three.memberOf(client);
        CoherentCache<String, String> atMember =
                open(member, CacheConfig.builder("pages").maxStoredBytes(25_000));
        CoherentCache<String, String> atClient = open(client, CacheConfig.builder("pages"));
        AtomicInteger runs = new AtomicInteger();
        CompletableFuture<Throwable> write = three.begin(
                client,
                () -> atClient.computeAsync(
                                "key",
                                (key, old) -> {
                                    if (runs.incrementAndGet() == 1) {
                                        silenceMembersFor(client);
                                    }
                                    return PAGE;
                                },
                                PutOptions.DEFAULT,
                                CallOptions.DEFAULT.within(Duration.ofSeconds(25)))
                        .handle((entry, failure) -> failure)
                        .get());
        three.pass(Duration.ofMillis(1_500));
        assertEquals(1, use(member, "pages").entries(), "the write was made");
        three.run(member, () -> IntStream.range(0, 4).forEach(i -> atMember.put("other-" + i, PAGE)));
        three.pass(Duration.ofSeconds(4));
        moveTo(memory == Memory.EXTERNAL ? Memory.REPLICATED : Memory.EXTERNAL, member);
        assertEquals(Optional.empty(), three.call(member, () -> atMember.get("key")), "the entry was evicted");

        three.heal();
        assertInstanceOf(IndeterminateException.class, three.await(write));
        assertEquals(Optional.empty(), three.call(member, () -> atMember.get("key")));
        assertEquals(1, runs.get());
    }

    private void moveTo(Memory place, int node) {
        int value = place == Memory.EXTERNAL ? 1 : 0;
        three.run(node, () -> three.node(node).cluster().set(Setting.EXTERNAL_MEMORY.label(), value));
    }

    private void silenceMembersFor(int client) {
        three.machines()
                .forEach(from ->
                        three.network().cut(from.id(), three.host(client).id(), true));
    }

    /** The holder of a backup misses its release, and stores the old value when the writer dies. */
    @ParameterizedTest
    @CsvSource({"REPLICATED, removed", "REPLICATED, expired", "EXTERNAL, removed", "EXTERNAL, expired"})
    void noOlderValueReturnsAfterALongPartialCut(Memory memory, String end) {
        three = new SimulatedNodes(memory, options -> options.withLevel(FeatureLevel.LOWEST_SERVED));
        restartWithHighestLevel();
        three.pass(Duration.ofSeconds(2));
        int leader = three.leader();
        int writer = (leader + 1) % 3;
        int holder = (leader + 2) % 3;
        CacheConfig.Builder<String, String> config = CacheConfig.builder("pages", Codec.utf8(), Codec.utf8());
        CoherentCache<String, String> pages = open(writer, config);
        CoherentCache<String, String> reader = open(leader, config);
        upgrade();
        three.run(writer, () -> IntStream.range(0, 20).forEach(i -> pages.put("key-" + i, "old")));
        three.network().cut(three.host(writer).id(), three.host(holder).id(), true);

        Map<String, CompletableFuture<?>> calls = new TreeMap<>();
        PutOptions brief = PutOptions.DEFAULT.timeToLive(Duration.ofSeconds(1));
        three.run(writer, () -> {
            for (int i = 0; i < 20; i++) {
                String key = "key-" + i;
                calls.put(
                        key,
                        end.equals("removed")
                                ? pages.removeAsync(key, BRIEFLY)
                                : pages.putAsync(key, "new", brief, BRIEFLY));
            }
        });
        three.pass(Duration.ofSeconds(80));
        List<String> ended = new ArrayList<>(calls.keySet());
        ended.removeIf(key -> calls.get(key).isCompletedExceptionally());
        assertFalse(ended.isEmpty());

        three.machine(writer).crash(true);
        three.pass(Duration.ofSeconds(10));
        assertEquals(
                List.of(),
                three.call(
                        leader,
                        () -> ended.stream()
                                .filter(key -> reader.get(key).isPresent())
                                .toList()));
        three.run(leader, () -> IntStream.range(0, 20).forEach(i -> reader.remove("key-" + i)));
        three.pass(Duration.ofSeconds(70));
        long bytes = three.node(leader).cluster().status().state().contents().caches();
        int keys = memory == Memory.EXTERNAL ? three.storedKeys().size() : 0;
        assertTrue(keys <= 1 && bytes < 500, "only the descriptor is left: " + keys + " keys, " + bytes + " bytes");
    }
}
