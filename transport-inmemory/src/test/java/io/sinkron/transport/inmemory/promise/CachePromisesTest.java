package io.sinkron.transport.inmemory.promise;

import static io.sinkron.transport.inmemory.sim.SimulatedNodes.assertBetween;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.IndeterminateException;
import io.sinkron.UnavailableException;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CacheEntry;
import io.sinkron.cache.CacheWriter;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.Durability;
import io.sinkron.cache.PutOptions;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import io.sinkron.transport.inmemory.sim.world.SimulatedHost.Stopped;
import io.sinkron.transport.inmemory.sim.world.SimulatedNode;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The promises of caches that need one exact story. The seeded applications check the others. */
class CachePromisesTest {
    private static final Duration SECOND = Duration.ofSeconds(1);
    private static final CallOptions PATIENT = CallOptions.DEFAULT.within(Duration.ofSeconds(30));

    private final SimulatedNodes three = new SimulatedNodes(Memory.REPLICATED);

    @AfterEach
    void stop() {
        three.close();
    }

    private CoherentCache<String, String> cache(int node) {
        return three.node(node).cache("c", Codec.utf8(), Codec.utf8());
    }

    private void put(int node, String key, String value, Durability durability) {
        three.run(
                node,
                () -> cache(node)
                        .putAsync(key, value, PutOptions.DEFAULT.durable(durability), PATIENT)
                        .get());
    }

    private Optional<String> get(int node, String key) {
        return three.call(node, () -> cache(node).getAsync(key, PATIENT).get()).map(CacheEntry::value);
    }

    private void restartAll() {
        three.machines().forEach(node -> node.crash(true));
        three.machines().forEach(SimulatedNode::start);
        three.awaitReady();
    }

    @ParameterizedTest
    @CsvSource({"BACKED_UP, 0", "WRITE_THROUGH, 0", "WRITE_BACK, 1500"})
    void aWriteSurvivesTheLossOfAnyOneNode(Durability durability, int afterMillis) {
        for (int lost = 0; lost < 3; lost++) {
            put(0, "k", "v" + lost, durability);
            three.pass(Duration.ofMillis(afterMillis));
            three.machine(lost).crash(true);
            assertEquals(Optional.of("v" + lost), get((lost + 1) % 3, "k"));
            three.machine(lost).start();
            three.awaitReady();
        }
    }

    /** All nodes lose their memory, which is more than the loss of a minority. */
    @ParameterizedTest
    @CsvSource({"BACKED_UP, 1500", "WRITE_THROUGH, 0", "WRITE_BACK, 1500"})
    void aWriteReachesTheLog(Durability durability, int afterMillis) {
        put(0, "k", "v", durability);
        three.pass(Duration.ofMillis(afterMillis));
        restartAll();
        assertEquals(Optional.of("v"), get(1, "k"));
    }

    @Test
    void aValueThatAnotherNodeHasSeenIsSafe() {
        put(0, "k", "v", Durability.WRITE_BACK);
        assertEquals(Optional.of("v"), get(1, "k"));
        restartAll();
        assertEquals(Optional.of("v"), get(2, "k"));
    }

    @Test
    void aClusterOfOneNodeWritesThrough() {
        for (String other : List.of("n2", "n3")) {
            three.run(0, () -> three.node(0).cluster().remove(other));
        }
        three.pass(SECOND);
        put(0, "k", "v", Durability.BACKED_UP);
        three.machine(0).crash(true);
        three.machine(0).start();
        assertEquals(Optional.of("v"), get(0, "k"));
    }

    private CompletableFuture<Optional<CacheEntry<String>>> append(int node, Duration time, AtomicInteger runs) {
        return three.begin(
                node,
                () -> cache(node)
                        .computeAsync(
                                "k",
                                (key, old) -> {
                                    runs.incrementAndGet();
                                    three.sleepUninterruptibly(node, time);
                                    return old + "+";
                                },
                                PutOptions.DEFAULT,
                                PATIENT)
                        .get());
    }

    @Test
    void aFunctionOfLessThanASecondRunsOnceAmongOtherWriters() {
        put(0, "k", "v", Durability.BACKED_UP);
        AtomicInteger runs = new AtomicInteger();
        IntStream.range(0, 6)
                .mapToObj(i -> append(i % 3, Duration.ofMillis(900), runs))
                .toList()
                .forEach(three::await);
        assertEquals(6, runs.get());
        assertEquals(Optional.of("v++++++"), get(1, "k"));
    }

    @Test
    void aSlowFunctionDelaysItsKeyForASecondAndRunsAgain() {
        put(0, "k", "v", Durability.BACKED_UP);
        AtomicInteger runs = new AtomicInteger();
        CompletableFuture<Optional<CacheEntry<String>>> slow = append(0, Duration.ofSeconds(3), runs);
        three.until(() -> runs.get() == 1);
        Duration began = three.now();
        put(0, "other", "v", Durability.BACKED_UP);
        assertBetween(Duration.ZERO, Duration.ofMillis(50), three.now().minus(began));
        put(1, "k", "w", Durability.BACKED_UP);
        assertBetween(Duration.ZERO, Duration.ofMillis(1_050), three.now().minus(began));
        assertEquals("w+", three.await(slow).orElseThrow().value());
        assertEquals(2, runs.get());
    }

    @Test
    void slowCodeDelaysNoWriteOfItsKey() {
        Duration slow = Duration.ofSeconds(4);
        Codec<String> codec = Codec.of("utf8", Codec.utf8()::encode, bytes -> {
            three.sleepUninterruptibly(0, slow);
            return Codec.utf8().decode(bytes);
        });
        CacheWriter<String, String> writer = new CacheWriter<>() {
            @Override
            public void write(String key, String value, long version) {
                three.sleepUninterruptibly(0, slow);
            }

            @Override
            public void delete(String key, long version) {}
        };
        CoherentCache<String, String> sluggish = three.node(0)
                .cache(CacheConfig.builder("c", Codec.utf8(), codec)
                        .writer(writer)
                        .build());
        put(1, "decoded", "v", Durability.BACKED_UP);
        three.run(0, () -> sluggish.listen(event -> three.sleepUninterruptibly(0, slow)));
        List<CompletableFuture<?>> calls = List.of(
                three.begin(0, () -> sluggish.get("decoded")),
                three.begin(0, () -> sluggish.put("written", "v")),
                three.begin(
                        0,
                        () -> sluggish.get("loaded", key -> {
                            three.sleep(0, slow);
                            return null;
                        })));
        three.pass(Duration.ofMillis(100));
        Duration began = three.now();
        List.of("decoded", "written", "loaded").forEach(key -> put(1, key, "w", Durability.BACKED_UP));
        assertBetween(Duration.ZERO, SECOND, three.now().minus(began));
        assertTrue(calls.stream().noneMatch(CompletableFuture::isDone));
    }

    @Test
    void othersWaitForADeadLoaderForItsTimeoutAndTwoSeconds() {
        Duration timeout = Duration.ofSeconds(5);
        AtomicInteger loads = new AtomicInteger();
        CacheConfig<String, String> config = CacheConfig.builder("c")
                .loadTimeout(timeout)
                .loader(key -> {
                    if (loads.incrementAndGet() == 1) {
                        three.sleep(0, timeout);
                    }
                    return "v";
                })
                .build();
        CompletableFuture<?> lost =
                three.begin(0, () -> three.node(0).cache(config).get("k"));
        three.until(() -> loads.get() == 1);
        Duration began = three.now();
        CompletableFuture<?> waiting = three.begin(
                1, () -> three.node(1).cache(config).getAsync("k", PATIENT).get());
        three.pass(SECOND);
        assertEquals(1, loads.get());
        three.machine(0).crash(true);
        three.await(waiting);
        assertBetween(timeout, timeout.plusMillis(2_200), three.now().minus(began));
        assertFalse(lost.isDone());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 900, 1_100, 1_900})
    void anIdleEntryLivesOneToOneAndAHalfTimesItsIdleTime(int usedAfterMillis) {
        Duration idle = Duration.ofSeconds(2);
        CoherentCache<String, String> cache =
                three.node(0).cache(CacheConfig.builder("c").maxIdle(idle).build());
        three.run(0, () -> cache.putAll(Map.of("early", "v", "late", "v")));
        three.pass(Duration.ofMillis(usedAfterMillis));
        three.run(0, () -> cache.getAll(List.of("early", "late")));
        three.pass(idle.minusMillis(50));
        assertEquals(Optional.of("v"), get(1, "early"));
        three.pass(idle.dividedBy(2).plusMillis(100));
        assertEquals(Optional.empty(), get(1, "late"));
    }

    @Test
    void aKeyThatWasWrittenWithAnIdempotencyKeyIsForgottenAfterElevenMinutes() {
        put(0, "kept", "v", Durability.WRITE_THROUGH);
        long before = cacheBytes();
        three.run(
                0,
                () -> cache(0).putAsync("k", "v", PutOptions.DEFAULT, PATIENT.idempotent("key"))
                        .get());
        three.run(0, () -> cache(0).remove("k"));
        // Fewer heartbeats make the minutes cheap.
        three.run(0, () -> three.node(0).cluster().set("leaseMillis", 20_000));
        three.pass(Duration.ofMinutes(5));
        assertTrue(cacheBytes() > before);
        three.pass(Duration.ofSeconds(375));
        assertEquals(before, cacheBytes());
    }

    private long cacheBytes() {
        return three.node(0).cluster().status().state().contents().caches();
    }

    @Test
    void removedAndExpiredKeysAreForgottenAfterAMinute() {
        put(0, "kept", "v", Durability.WRITE_THROUGH);
        long before = cacheBytes();
        for (int i = 0; i < 50; i++) {
            put(0, "removed-" + i, "v", Durability.WRITE_THROUGH);
            String key = "removed-" + i;
            three.run(0, () -> cache(0).remove(key));
            three.run(0, () -> cache(0).put("expired-" + key, "v", SECOND.multipliedBy(2)));
        }
        three.pass(SECOND.multipliedBy(2));
        assertTrue(cacheBytes() > before);
        three.pass(Duration.ofSeconds(75));
        assertEquals(before, cacheBytes());
    }

    @Test
    void aNodeThatIsCutOffRefusesReadsBeforeOthersWriteAndOverwritesNothing() {
        int leader = three.leader();
        int cutOff = (leader + 1) % 3;
        put(cutOff, "overwritten", "old", Durability.WRITE_BACK);
        put(cutOff, "untouched", "old", Durability.BACKED_UP);
        three.isolate(cutOff);
        Duration cut = three.now();
        put(leader, "overwritten", "new", Durability.WRITE_THROUGH);
        assertBetween(Duration.ZERO, Duration.ofSeconds(3), three.now().minus(cut));
        assertEquals(Optional.empty(), cache(cutOff).getIfLocal("overwritten"));
        assertThrows(
                UnavailableException.class,
                () -> three.run(cutOff, () -> cache(cutOff).get("untouched")));

        three.heal();
        three.awaitReady();
        three.pass(SECOND.multipliedBy(2));
        assertEquals(Optional.of("new"), get(cutOff, "overwritten"));
        assertEquals(Optional.of("old"), get(leader, "untouched"));
    }

    @Test
    void copiesAreReadWhileTheirHomeIsDeadAndOtherCallsWait() {
        int leader = three.leader();
        int reader = (leader + 1) % 3;
        // So many keys that each node is the home of some.
        List<String> keys = IntStream.range(0, 20).mapToObj(i -> "k" + i).toList();
        keys.forEach(key -> put(leader, key, "v", Durability.WRITE_THROUGH));
        keys.forEach(key -> get(reader, key));
        three.machine((leader + 2) % 3).crash(true);
        long epoch = three.node(reader).cluster().status().active().epoch();
        CompletableFuture<?> others = three.begin(
                reader,
                () -> cache(reader)
                        .getAll(keys.stream().map(key -> "absent-" + key).toList())
                        .orThrow());
        while (three.node(reader).cluster().status().view().epoch() == epoch) {
            keys.forEach(key -> assertTrue(cache(reader).getIfLocal(key).isPresent(), key));
            assertFalse(others.isDone());
            three.pass(Duration.ofMillis(100));
        }
        three.await(others);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 100, 200})
    void aPausedLeaderLetsNoNodeWriteWhatACutOffMemberStillReads(int phaseMillis) {
        int leader = three.leader();
        int cutOff = (leader + 1) % 3;
        put(cutOff, "k", "old", Durability.WRITE_THROUGH);
        three.pass(Duration.ofMillis(phaseMillis));
        three.machine(leader).pause(Duration.ofMillis(400).toNanos(), Stopped.LOOP);
        three.pass(Duration.ofMillis(415));
        three.isolate(cutOff);
        assertTrue(cache(cutOff).getIfLocal("k").isPresent());
        put(leader, "k", "new", Durability.WRITE_THROUGH);
        assertEquals(Optional.empty(), cache(cutOff).getIfLocal("k"));
    }

    private long add(int node, long amount, CallOptions options) {
        return three.call(
                node,
                () -> three.node(node)
                        .cache("stock", Codec.utf8(), Codec.longs())
                        .mergeAsync("apples", amount, Long::sum, PutOptions.DEFAULT, options)
                        .join()
                        .map(CacheEntry::value)
                        .orElse(-1L));
    }

    @Test
    void theMarksOfClientsDisplaceNoIdempotencyKey() {
        add(0, 1_000, PATIENT.idempotent("order"));
        for (int i = 0; i < 20; i++) {
            add(three.addClient(), 1, PATIENT);
        }
        add(3, 1_000, PATIENT.idempotent("order"));
        assertEquals(1_020, add(1, 0, PATIENT));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theRepetitionOfADisplacedKeyEndsAsUnknownWithoutAnEffect(boolean isClient) {
        int node = isClient ? three.addClient() : 1;
        for (int i = 0; i < 300; i++) {
            add(0, 1, PATIENT.idempotent("order-" + i));
        }
        Duration began = three.now();
        for (int i : new int[] {0, 256, 283}) {
            assertThrows(IndeterminateException.class, () -> add(node, 1, PATIENT.idempotent("order-" + i)));
        }
        assertBetween(Duration.ZERO, SECOND, three.now().minus(began));
        add(node, 1, PATIENT.idempotent("order-284"));
        assertEquals(300, add(2, 0, PATIENT));
    }

    @Test
    void aReadAfterACancelledReadWaitsForNoTimer() {
        for (int i = 0; i < 12; i++) {
            String key = "k" + i;
            put(0, key, "v", Durability.WRITE_THROUGH);
            get(1, "the cache is open");
            Duration began = three.now();
            three.run(1, () -> {
                cache(1).getAsync(key, PATIENT).cancel(false);
                cache(1).get(key);
            });
            assertBetween(Duration.ZERO, Duration.ofMillis(40), three.now().minus(began));
        }
    }
}
