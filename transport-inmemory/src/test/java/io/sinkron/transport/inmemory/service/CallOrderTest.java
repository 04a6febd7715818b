package io.sinkron.transport.inmemory.service;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.Effort;
import io.sinkron.StateFullException;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.PutOptions;
import io.sinkron.lock.LockRequest;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import io.sinkron.runtime.Failures;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import io.sinkron.transport.inmemory.sim.world.LinkQuality;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The orders that hold among calls that one thread starts without waiting. Eight seeds in a row cover all setups. */
class CallOrderTest {
    private static final CallOptions PATIENT = CallOptions.DEFAULT.within(ofSeconds(60));
    private static final int OTHER = 2;

    private SimulatedNodes cluster;
    private SplittableRandom random;
    private int caller;

    /** A removal has neither a value nor a version. */
    private record Write(Optional<String> value, CompletableFuture<Long> version, boolean followsClears) {}

    static LongStream seeds() {
        return LongStream.range(0, Effort.scale(8)).map(i -> Effort.firstSeed() + i);
    }

    private void start(long seed) {
        cluster = (seed & 2) == 0
                ? new SimulatedNodes(3, seed)
                : new SimulatedNodes(Memory.EXTERNAL, SimulatedNodes::withExternalQueues, seed);
        random = new SplittableRandom(seed);
        caller = (seed & 1) == 0 ? 0 : cluster.addClient(List.of("n2"));
    }

    /** A link with a bandwidth and no jitter delivers in order, like a TCP connection that doesn't break. */
    private void useOrderedLinks() {
        cluster.network().quality(new LinkQuality(300_000, 0, 0, 0, 0, 0, 0));
        cluster.machines().forEach(member -> cluster.network().access().rate(member.id(), 1_000));
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    private CoherentCache<String, String> cache(int node) {
        return cluster.node(node).cache("c", Codec.utf8(), Codec.utf8());
    }

    @Test
    void writesOfOneKeyKeepTheirOrderBesideClears() {
        start(SimulatedNodes.SEED);
        checkWrites(200, 3, false);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    @Tag("slow")
    void writesOfOneKeyKeepTheirOrderInAnyBurst(long seed) {
        start(seed);
        int capacity = random.nextBoolean() ? 10_000 : 1 << random.nextInt(7);
        cluster.run(
                caller,
                () -> cluster.node(caller)
                        .cache(CacheConfig.builder("c", Codec.utf8(), Codec.utf8())
                                .maxEntries(capacity)
                                .build()));
        checkWrites(600, 1 << random.nextInt(9), (seed & 4) != 0);
    }

    @ParameterizedTest
    @ValueSource(longs = {14, 20, 56})
    @Tag("slow")
    void noWriteOvertakesOneThatWaitsForRoom(long seed) {
        writesOfOneKeyKeepTheirOrderInAnyBurst(seed);
    }

    /** Only one member evicts from main memory. In the last case, a write loses its line while it waits for that. */
    static Object[][] boundedWriters() {
        long seed = SimulatedNodes.SEED;
        return new Object[][] {{0, seed}, {1, seed}, {2, seed}, {0, 27010116540000L}};
    }

    @ParameterizedTest
    @MethodSource("boundedWriters")
    @Tag("slow")
    void anEvictionFromMainMemoryLetsNoWriteOvertake(int member, long seed) {
        cluster = new SimulatedNodes(3, seed);
        random = new SplittableRandom(seed);
        useOrderedLinks();
        cluster.machines().forEach(each -> each.disk().slowSyncs(ofMillis(20).toNanos()));
        Map<String, List<CompletableFuture<Long>>> versions = new TreeMap<>();
        cluster.run(member, () -> {
            CoherentCache<String, String> cache = cluster.node(member)
                    .cache(CacheConfig.builder("c", Codec.utf8(), Codec.utf8())
                            .maxEntries(20)
                            .maxStoredBytes(50_000)
                            .build());
            List<CompletableFuture<Long>> open = new ArrayList<>();
            cache.put("first", "");
            for (int i = 0; i < 3_000; i++) {
                String key = "k" + random.nextInt(150);
                CompletableFuture<Long> put = cache.putAsync(key, "v".repeat(1_000), PutOptions.DEFAULT, PATIENT);
                versions.computeIfAbsent(key, first -> new ArrayList<>()).add(put);
                open.add(put);
                while (open.size() >= 100) {
                    cluster.machines().get(member).process().orElseThrow().sleep(ofMillis(5));
                    open.removeIf(CompletableFuture::isDone);
                }
            }
        });
        versions.values()
                .forEach(ofKey ->
                        assertAscending(ofKey.stream().map(cluster::await).toList()));
    }

    @ParameterizedTest
    @EnumSource(Memory.class)
    @Tag("slow")
    void writesWaitForTheLoadedValueOfTheirKeyButNotForLaterOnesOfOtherKeys(Memory memory) {
        cluster = new SimulatedNodes(memory);
        CoherentCache<String, String> cache = cluster.call(0, () -> cache(0));
        cluster.run(0, () -> cache.put("k", "first"));
        cluster.pass(ofSeconds(2));
        cluster.machines().forEach(each -> each.disk().slowSyncs(ofMillis(20).toNanos()));
        List<String> ended = new ArrayList<>();
        List<CompletableFuture<?>> open = new ArrayList<>();
        BiConsumer<String, CompletableFuture<?>> watch =
                (name, call) -> open.add(call.handle((result, failure) -> ended.add(name)));
        cluster.run(0, () -> {
            for (int i = 0; i < 200; i++) {
                String key = i == 60 ? "k" : "row" + i;
                watch.accept(key, cache.putAsync(key, "v".repeat(10_000), PutOptions.DEFAULT.asLoaded(), PATIENT));
                if (i % 50 == 49) {
                    cluster.machines().get(0).process().orElseThrow().sleep(ofMillis(3));
                }
            }
            assertFalse(ended.contains("k"), "the loaded value waits for room");
            open.add(cache.removeAsync("k", PATIENT));
            watch.accept("put", cache.putAsync("k", "last", PutOptions.DEFAULT, PATIENT));
        });
        open.forEach(cluster::await);
        assertEquals(Optional.of("last"), cluster.call(OTHER, () -> cache(OTHER).get("k")));
        assertTrue(ended.indexOf("put") - ended.indexOf("k") < 40, ended::toString);
    }

    /** Each key gets only a few writes, so many keys end with a removal, whose overtaking no later put can hide. */
    @ParameterizedTest
    @MethodSource("seeds")
    @Tag("slow")
    void theLastWriteOfEachKeyWinsWhileLoadedValuesWaitForRoom(long seed) {
        start(seed);
        cluster.run(caller, () -> cache(caller).put("first", ""));
        cluster.pass(ofSeconds(2));
        cluster.machines().forEach(each -> each.disk().slowSyncs(ofMillis(20).toNanos()));
        Map<String, Set<Optional<String>>> allowed = new TreeMap<>();
        List<CompletableFuture<?>> open = new ArrayList<>();
        for (int round = 0; round < 4; round++) {
            cluster.run(caller, () -> {
                for (int i = 0; i < 50; i++) {
                    String key = "k" + allowed.size();
                    String loaded = "v".repeat(10_000);
                    // The cluster may refuse a loaded value for lack of room, or evict it.
                    open.add(cache(caller)
                            .putAsync(key, loaded, PutOptions.DEFAULT.asLoaded(), PATIENT)
                            .exceptionally(failure -> {
                                assertInstanceOf(StateFullException.class, Failures.cause(failure));
                                return 0L;
                            }));
                    allowed.put(key, Set.of(Optional.of(loaded), Optional.empty()));
                    for (int left = random.nextInt(3); left > 0; left--) {
                        Optional<String> value = random.nextBoolean() ? Optional.empty() : Optional.of("v" + left);
                        open.add(write(key, value));
                        allowed.put(key, Set.of(value));
                    }
                }
            });
            cluster.pass(ofMillis(random.nextInt(10)));
        }
        open.forEach(cluster::await);
        cluster.run(
                OTHER,
                () -> allowed.forEach((key, values) ->
                        assertTrue(values.contains(cache(OTHER).get(key)), key + " doesn't have its last write")));
    }

    /** The member that stops is that of the client. */
    private void checkWrites(int largestBurst, int keys, boolean stopsMember) {
        Map<String, List<Write>> writes = new TreeMap<>();
        cluster.run(caller, () -> cache(caller).put("first", ""));
        cluster.run(OTHER, () -> cache(OTHER).put("first", ""));
        for (int round = 0; round < 3; round++) {
            burst(writes, largestBurst, keys, false);
            cluster.pass(ofMillis(random.nextInt(5)));
            int clearing = random.nextInt(4) == 0 ? caller : OTHER;
            CompletableFuture<?> cleared =
                    cluster.call(clearing, () -> cache(clearing).invalidateAllAsync(PATIENT));
            burst(writes, 20, keys, false);
            cluster.await(cleared);
        }
        if (stopsMember) {
            writes.values().forEach(ofKey -> ofKey.forEach(write -> cluster.await(write.version())));
            burst(writes, 2 * largestBurst, keys, true);
            var _ = cluster.begin(1, () -> cluster.node(1).shutdown(ofSeconds(5)));
        }
        for (int round = 0; round < 10; round++) {
            burst(writes, largestBurst / 5, keys, true);
            cluster.pass(ofMillis(random.nextInt(10)));
        }
        writes.forEach((key, ofKey) -> {
            assertAscending(ofKey.stream()
                    .map(write -> cluster.await(write.version()))
                    .filter(version -> version > 0)
                    .toList());
            Write last = ofKey.get(ofKey.size() - 1);
            Optional<String> found = cluster.call(OTHER, () -> cache(OTHER).get(key));
            if (last.followsClears() || found.isPresent()) {
                assertEquals(last.value(), found, key);
            }
        });
    }

    private void burst(Map<String, List<Write>> writes, int largest, int keys, boolean followsClears) {
        cluster.run(caller, () -> {
            for (int left = random.nextInt(largest / 2, largest); left > 0; left--) {
                String key = "k" + random.nextInt(keys);
                List<Write> ofKey = writes.computeIfAbsent(key, first -> new ArrayList<>());
                Optional<String> value = random.nextInt(5) == 0 ? Optional.empty() : Optional.of("v" + ofKey.size());
                ofKey.add(new Write(value, write(key, value), followsClears));
            }
        });
    }

    private CompletableFuture<Long> write(String key, Optional<String> value) {
        CoherentCache<String, String> cache = cache(caller);
        if (value.isEmpty()) {
            return cache.removeAsync(key, PATIENT).thenApply(removed -> 0L);
        }
        return random.nextBoolean()
                ? cache.putAsync(key, value.get(), PutOptions.DEFAULT, PATIENT)
                : cache.putAllAsync(Map.of(key, value.get()), PutOptions.DEFAULT, PATIENT)
                        .thenApply(all -> all.results().get(key));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    @Tag("slow")
    void sendsToOneQueueKeepTheirOrder(long seed) {
        start(seed);
        useOrderedLinks();
        List<Long> numbers =
                LongStream.range(0, random.nextInt(300, 1_500)).boxed().toList();
        cluster.run(caller, () -> {
            MessageQueue<Long> queue = cluster.node(caller).queue("q", Codec.longs());
            numbers.stream()
                    .map(number -> queue.sendAsync(Message.of(number), PATIENT))
                    .toList()
                    .forEach(CompletableFuture::join);
            List<Long> received = new ArrayList<>();
            while (received.size() < numbers.size()) {
                queue.receive(100, ofSeconds(1)).forEach(delivery -> received.add(delivery.value()));
            }
            assertEquals(numbers, received);
        });
    }

    @ParameterizedTest
    @MethodSource("seeds")
    @Tag("slow")
    void acquiresOfOneLockKeepTheirOrder(long seed) {
        start(seed);
        useOrderedLinks();
        LockRequest request = LockRequest.exclusive("l").maxWait(ofSeconds(60));
        // Acquires that wait for the session to open have no order.
        cluster.run(caller, () -> cluster.node(caller).locks().lock(request).close());
        List<CompletableFuture<Long>> tokens = cluster.call(
                caller,
                () -> IntStream.range(0, random.nextInt(100, 400))
                        .mapToObj(i -> cluster.node(caller)
                                .locks()
                                .withLockAsync(request, held -> CompletableFuture.completedFuture(held.fencingToken())))
                        .toList());
        assertAscending(tokens.stream().map(cluster::await).toList());
    }

    private static void assertAscending(List<Long> numbers) {
        for (int i = 1; i < numbers.size(); i++) {
            assertTrue(
                    numbers.get(i - 1) < numbers.get(i),
                    "call " + i + " of " + numbers.size() + " has overtaken the one before");
        }
    }
}
