package io.sinkron.transport.inmemory.named;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.IndeterminateException;
import io.sinkron.StateFullException;
import io.sinkron.UnavailableException;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CacheEntry;
import io.sinkron.cache.CacheEvent;
import io.sinkron.cache.CacheEvent.ChangeKind;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.ComputeFailedException;
import io.sinkron.cache.PutOptions;
import io.sinkron.cache.WriterFailedException;
import io.sinkron.common.FeatureLevel;
import io.sinkron.service.cache.CacheRepairs;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import io.sinkron.transport.inmemory.sim.world.LinkQuality;
import io.sinkron.transport.inmemory.sim.world.SimulatedNode;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A write claims its key, writes the row, and then publishes the value. */
class WriterClaimsTest {
    private static final int CLIENT = 3;
    private static final CallOptions PATIENT = CallOptions.DEFAULT.within(ofSeconds(30));

    /** How the key has got its value of 10, which decides on the kind of its claim. */
    private enum Origin {
        LOADED,
        PUT,
        KEPT
    }

    private final VersionedStore store = new VersionedStore();
    private SimulatedNodes nodes;
    private CacheConfig<String, Long> config;

    @AfterEach
    void stop() {
        nodes.close();
    }

    private CacheConfig.Builder<String, Long> options() {
        return CacheConfig.builder("stock", Codec.utf8(), Codec.longs())
                .loader(store)
                .writer(store);
    }

    private void start(CacheConfig.Builder<String, Long> options, int level) {
        nodes = new SimulatedNodes(Memory.REPLICATED, member -> member.withLevel(level));
        nodes.addClient();
        config = options.build();
    }

    private void start(Origin origin, CacheConfig.Builder<String, Long> options) {
        start(options.keepLoaded(origin == Origin.KEPT), FeatureLevel.HIGHEST);
        if (origin == Origin.PUT) {
            nodes.call(CLIENT, () -> cache(CLIENT).put("k", 10L));
        } else {
            store.seed("k", 10);
        }
        assertEquals(10, read(1).value());
    }

    private CoherentCache<String, Long> cache(int node) {
        return nodes.node(node).cache(config);
    }

    private CacheEntry<Long> read(int node) {
        return nodes.await(cache(node).getAsync("k", PATIENT)).orElseThrow();
    }

    private CompletableFuture<Optional<CacheEntry<Long>>> add(int node, CallOptions options) {
        return cache(node).mergeAsync("k", 1L, Long::sum, PutOptions.DEFAULT, options);
    }

    private void beforeNextWrite(VersionedStore.Hook hook) {
        store.beforeWrite = key -> {
            store.beforeWrite = other -> {};
            hook.run(key);
        };
    }

    @ParameterizedTest
    @EnumSource
    void readersWaitForTheWriterUpToTheirTimeout(Origin origin) {
        start(origin, options().loadTimeout(ofMillis(100)).timeout(ofSeconds(1)));
        beforeNextWrite(key -> nodes.sleep(CLIENT, ofSeconds(3)));
        CompletableFuture<?> write = add(CLIENT, PATIENT);
        nodes.pass(ofMillis(200));
        int loads = store.loads.get();
        assertEquals(Optional.empty(), nodes.call(CLIENT, () -> cache(CLIENT).getIfLocal("k")));
        assertThrows(
                UnavailableException.class,
                () -> nodes.await(cache(1).getAsync("k", CallOptions.DEFAULT.within(ofSeconds(1)))));
        assertFalse(write.isDone());
        assertEquals(11, read(2).value());
        assertEquals(loads, store.loads.get());
    }

    @ParameterizedTest
    @EnumSource
    void listenersHearOfEachWriteOnce(Origin origin) {
        start(origin, options());
        List<ChangeKind> heard = new ArrayList<>();
        var _ = cache(1).listen(event -> {
            if (event instanceof CacheEvent.Changed<String> changed) {
                heard.add(changed.kind());
            }
        });
        nodes.pass(ofSeconds(1));
        nodes.await(add(CLIENT, PATIENT));
        nodes.await(add(0, PATIENT.idempotent("once")));
        nodes.await(cache(CLIENT).removeAsync("k", PATIENT));
        nodes.await(add(CLIENT, PATIENT));
        nodes.pass(ofSeconds(2));
        assertEquals(List.of(ChangeKind.UPDATED, ChangeKind.UPDATED, ChangeKind.REMOVED, ChangeKind.CREATED), heard);
    }

    @ParameterizedTest
    @EnumSource
    void aProcessThatDiesAfterItsCommitLeavesNoOldValue(Origin origin) {
        start(origin, options());
        beforeNextWrite(key -> {
            store.seed("k", 11);
            nodes.sleep(CLIENT, ofSeconds(5));
        });
        var _ = add(CLIENT, PATIENT.idempotent("once"));
        nodes.pass(ofSeconds(1));
        nodes.host(CLIENT).crash(false);
        assertEquals(11, read(1).value());
        nodes.await(add(2, PATIENT.idempotent("once")));
        assertEquals(11, store.value("k"));
    }

    @ParameterizedTest
    @EnumSource
    void aWriterThatOutlivesItsClaimIsFollowedByAnEviction(Origin origin) {
        start(origin, options().writeTimeout(ofSeconds(1)));
        beforeNextWrite(key -> nodes.sleepUninterruptibly(CLIENT, ofSeconds(6)));
        assertThrows(WriterFailedException.class, () -> nodes.await(add(CLIENT, PATIENT)));
        assertEquals(10, read(1).value());
        nodes.pass(ofSeconds(6));
        assertEquals(List.of(11L, 11L), List.of(store.value("k"), read(1).value()));
    }

    @ParameterizedTest
    @EnumSource
    void aFunctionThatFailsChangesNothing(Origin origin) {
        start(origin, options());
        long version = read(1).version();
        for (String key : List.of("k", "absent")) {
            assertThrows(
                    ComputeFailedException.class,
                    () -> nodes.call(
                            CLIENT,
                            () -> cache(CLIENT).compute(key, (same, old) -> {
                                throw new IllegalStateException("out of stock");
                            })));
        }
        assertEquals(version, read(1).version());
        assertEquals(Optional.empty(), nodes.call(1, () -> cache(1).get("absent")));
    }

    @Test
    void oneBrokenClaimDoesNotBreakTheFollowingOnes() {
        start(
                options().writer(store.after(() -> nodes.sleepUninterruptibly(CLIENT, ofMillis(100)))),
                FeatureLevel.HIGHEST);
        List<CompletableFuture<?>> calls = new ArrayList<>(List.of(add(CLIENT, PATIENT)));
        nodes.until(() -> store.loads.get() == 1);
        nodes.await(CacheRepairs.beside(nodes.node(0).cache()).removeAsync("stock", Bytes.utf8("k"), PATIENT));
        CoherentCache<String, Long> other = nodes.node(1)
                .cache(options()
                        .writer(store.after(() -> nodes.sleepUninterruptibly(1, ofMillis(150))))
                        .build());
        for (int i = 0; i < 5; i++) {
            calls.add(other.mergeAsync("k", 1L, Long::sum, PutOptions.DEFAULT, PATIENT));
            calls.add(add(CLIENT, PATIENT));
        }
        assertThrows(IndeterminateException.class, () -> nodes.await(calls.getFirst()));
        calls.stream().skip(1).forEach(nodes::await);
        assertEquals(store.value("k"), read(2).value());
    }

    @ParameterizedTest
    @EnumSource
    void onlyAValueThatCanBeLoadedAgainExpiresAndSkipsTheDisk(Origin origin) {
        start(origin, options());
        nodes.await(add(CLIENT, PATIENT));
        long before = nodes.node(0).cluster().status().appliedIndex();
        nodes.run(
                CLIENT, () -> IntStream.range(0, 20).forEach(i -> cache(CLIENT).merge("k", 1L, Long::sum)));
        long entries = nodes.node(0).cluster().status().appliedIndex() - before;
        assertEquals(origin == Origin.LOADED, entries < 10, () -> entries + " entries of the log");
        assertEquals(origin == Origin.LOADED, read(1).expiresAtMillis() != 0);
    }

    /** The claim takes two round trips and the result one. Each waits one more for a backup, or up to three for the log. */
    @ParameterizedTest
    @EnumSource
    void anUpdateAtAClientTakesThreeRoundTripsAndTwoSafeCopies(Origin origin) {
        start(origin, options());
        nodes.await(add(CLIENT, PATIENT));
        nodes.network().quality(new LinkQuality(5_000_000, 0, 0, 0, 0, 0, 0));
        Duration began = nodes.now();
        nodes.run(
                CLIENT, () -> IntStream.range(0, 10).forEach(i -> cache(CLIENT).merge("k", 1L, Long::sum)));
        Duration longest = ofMillis(origin == Origin.LOADED ? 550 : 950);
        SimulatedNodes.assertBetween(ofMillis(500), longest, nodes.now().minus(began));
    }

    @ParameterizedTest
    @EnumSource
    void anEntryThatIsUpdatedAllTheTimeExpiresAtItsOwnEnd(Origin origin) {
        start(origin, options());
        nodes.network().quality(new LinkQuality(2_000_000, 2_000_000, 0, 0, 0, 0, 0));
        nodes.call(CLIENT, () -> cache(CLIENT).put("k", 0L, ofSeconds(2)));
        Duration began = nodes.now();
        int loads = store.loads.get();
        while (store.loads.get() == loads && nodes.now().minus(began).toSeconds() < 3) {
            nodes.await(add(CLIENT, PATIENT));
        }
        SimulatedNodes.assertBetween(
                ofMillis(1_800), ofMillis(2_300), nodes.now().minus(began));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aCounterThatItsLoaderDoesNotKnowNeverRestarts(boolean isFirstLoadedByACall) {
        start(options().loader(key -> null), FeatureLevel.HIGHEST);
        nodes.call(0, () -> isFirstLoadedByACall ? cache(0).get("k", key -> 10L) : cache(0).put("k", 10L));
        assertEquals(
                11,
                nodes.call(
                        CLIENT, () -> nodes.node(CLIENT).counters(cache(CLIENT)).add("k", 1)));
        assertEquals(0, read(1).expiresAtMillis());
        beforeNextWrite(key -> {
            throw new IOException("the database is away");
        });
        assertThrows(WriterFailedException.class, () -> nodes.await(add(CLIENT, PATIENT)));
        assertEquals(11, read(1).value());

        beforeNextWrite(key -> nodes.sleep(CLIENT, ofSeconds(5)));
        var _ = add(CLIENT, PATIENT);
        nodes.pass(ofMillis(100));
        nodes.host(CLIENT).crash(false);
        nodes.machines().forEach(member -> member.crash(true));
        nodes.machines().forEach(SimulatedNode::start);
        nodes.pass(ofSeconds(90));
        assertEquals(12, nodes.call(1, () -> nodes.node(1).counters(cache(1)).add("k", 1)));
    }

    @Test
    void withoutALoaderAFailedWriteKeepsTheOldValue() {
        start(CacheConfig.builder("stock", Codec.utf8(), Codec.longs()).writer(store), FeatureLevel.HIGHEST);
        nodes.call(CLIENT, () -> cache(CLIENT).put("k", 10L));
        beforeNextWrite(key -> {
            store.seed("k", 11);
            throw new IOException("the connection was reset");
        });
        assertThrows(
                WriterFailedException.class,
                () -> nodes.call(CLIENT, () -> cache(CLIENT).put("k", 11L)));
        assertEquals(10, read(1).value());
        assertEquals(11, nodes.call(1, () -> cache(1).get("k", store)));
    }

    @Test
    void aFullClusterRefusesDataBeforeTheWriterRuns() {
        start(Origin.PUT, options());
        store.seed("row", 10);
        nodes.fillBudget();
        nodes.until(() -> nodes.node(CLIENT).cluster().status().state().isFull());
        int writes = store.writes.get();
        assertThrows(
                StateFullException.class,
                () -> nodes.call(CLIENT, () -> cache(CLIENT).put("new", 1L)));
        assertEquals(writes, store.writes.get());

        nodes.run(CLIENT, () -> {
            assertEquals(Optional.of(11L), cache(CLIENT).merge("row", 1L, Long::sum));
            assertEquals(Optional.of(11L), cache(CLIENT).get("row"));
            assertEquals(Optional.of(11L), cache(CLIENT).merge("k", 1L, Long::sum), "it needs no more room");
            assertTrue(cache(CLIENT).remove("k"));
        });
    }

    @Test
    void aRepetitionReturnsTheResultThatAFullClusterHadNoRoomFor() {
        start(Origin.PUT, options());
        store.seed("row", 10);
        nodes.fillBudget();
        nodes.until(() -> nodes.node(CLIENT).cluster().status().state().isFull());
        CallOptions once = PATIENT.idempotent("once");
        Supplier<Optional<Long>> merge =
                () -> nodes.await(cache(CLIENT).mergeAsync("row", 3L, Long::sum, PutOptions.DEFAULT, once))
                        .map(CacheEntry::value);
        assertEquals(Optional.of(13L), merge.get());
        assertThrows(StateFullException.class, merge::get);
        nodes.run(
                0,
                () -> nodes.node(0).cache("ballast", Codec.utf8(), Codec.utf8()).invalidateAll());
        nodes.pass(ofSeconds(10));
        assertEquals(Optional.of(13L), merge.get());
        assertEquals(Optional.of(13L), nodes.call(CLIENT, () -> cache(CLIENT).get("row")));
    }

    @Test
    void aBoundedCacheTakesABurstOfPutsWithoutStalling() {
        start(options().maxStoredBytes(16 << 10), FeatureLevel.HIGHEST);
        Duration began = nodes.now();
        IntStream.range(0, 8)
                .mapToObj(thread -> nodes.begin(CLIENT, () -> {
                    IntStream.range(0, 50).forEach(i -> cache(CLIENT).put(thread + " " + i, 1L));
                    return true;
                }))
                .toList()
                .forEach(nodes::await);
        SimulatedNodes.assertBetween(Duration.ZERO, ofSeconds(8), nodes.now().minus(began));
    }

    @Tag("slow")
    @ParameterizedTest
    @EnumSource
    void noNodeIsStarvedOfABusyKey(Origin origin) {
        start(origin, options());
        nodes.addClient();
        nodes.network().quality(new LinkQuality(200_000, 600_000, 0, 0, 0, 0, 0));
        Duration end = nodes.now().plusSeconds(3);
        CallOptions brief = CallOptions.DEFAULT.within(ofSeconds(2));
        IntStream.range(0, 6)
                .mapToObj(user -> nodes.begin(user % 5, () -> {
                    while (nodes.now().compareTo(end) < 0) {
                        (user == 5 ? cache(0).getAsync("k", brief) : add(user, brief)).join();
                    }
                    return true;
                }))
                .toList()
                .forEach(nodes::await);
    }

    @Test
    void aWriterThatUsesItsOwnKeyIsToldSo() {
        start(Origin.LOADED, options());
        beforeNextWrite(key -> cache(CLIENT).get(key));
        WriterFailedException failed =
                assertThrows(WriterFailedException.class, () -> nodes.await(add(CLIENT, PATIENT)));
        assertInstanceOf(IllegalArgumentException.class, failed.getCause());
    }

    @Test
    void belowLevelNineARepetitionIsUnknownAndStaysSoWhenTheLevelRises() {
        start(options(), FeatureLevel.V8);
        CallOptions once = PATIENT.idempotent("once");
        nodes.await(add(CLIENT, once));
        assertThrows(IndeterminateException.class, () -> nodes.await(add(CLIENT, once)));
        for (SimulatedNode member : nodes.machines()) {
            member.crash(false);
            member.start(member.options().withLevel(FeatureLevel.HIGHEST).withUpgradeDelay(ofMillis(100)));
            nodes.awaitReady();
        }
        nodes.until(() -> nodes.node(CLIENT).cluster().status().level() == FeatureLevel.HIGHEST);
        assertThrows(IndeterminateException.class, () -> nodes.await(add(CLIENT, once)));
        CallOptions next = PATIENT.idempotent("next");
        assertEquals(
                nodes.await(add(CLIENT, next)).map(CacheEntry::version),
                nodes.await(add(1, next)).map(CacheEntry::version));
        assertEquals(2, store.value("k"));
    }
}
