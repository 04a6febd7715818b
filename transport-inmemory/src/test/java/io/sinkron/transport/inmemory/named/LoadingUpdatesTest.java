package io.sinkron.transport.inmemory.named;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.Refusal;
import io.sinkron.UnavailableException;
import io.sinkron.cache.BulkWriteException;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.Durability;
import io.sinkron.cache.LoadFailedException;
import io.sinkron.cache.PutOptions;
import io.sinkron.cache.VersionMismatchException;
import io.sinkron.cache.WriterFailedException;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import io.sinkron.transport.inmemory.sim.world.LinkQuality;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An update continues from the database's row, whatever has happened to the entry. */
class LoadingUpdatesTest {
    private static final int MEMBER = 0;
    private static final int CLIENT = 3;
    private static final CallOptions PATIENT = CallOptions.DEFAULT.within(ofSeconds(30));

    private final SimulatedNodes nodes = new SimulatedNodes(Memory.REPLICATED);
    private final VersionedStore store = new VersionedStore();
    private CacheConfig<String, Long> config =
            options().loader(store).writer(store).build();

    LoadingUpdatesTest() {
        nodes.addClient();
    }

    @AfterEach
    void stop() {
        nodes.close();
    }

    private static CacheConfig.Builder<String, Long> options() {
        return CacheConfig.builder("stock", Codec.utf8(), Codec.longs());
    }

    private CoherentCache<String, Long> cache(int node) {
        return nodes.node(node).cache(config);
    }

    /** Each of these leaves 97 of a row of 100, except that the calls for absent keys leave it alone. */
    private Map<String, BiConsumer<Integer, String>> updates() {
        Map<String, BiConsumer<Integer, String>> all = new TreeMap<>();
        all.put("merge", (node, key) -> cache(node).merge(key, -3L, Long::sum));
        all.put("compute", (node, key) -> cache(node).compute(key, (same, old) -> old == null ? -3 : old - 3));
        all.put("add", (node, key) -> nodes.node(node).counters(cache(node)).add(key, -3));
        all.put("computeIfPresent", (node, key) -> cache(node).computeIfPresent(key, (same, old) -> old - 3));
        all.put("replace", (node, key) -> cache(node).replace(key, 97L));
        all.put("putIfAbsent", (node, key) -> cache(node).putIfAbsent(key, -3L));
        all.put("computeIfAbsent", (node, key) -> cache(node).computeIfAbsent(key, same -> -3L));
        return all;
    }

    /** Makes the next call of the writer, which runs at this node, take a while. */
    private void slowWriter(int node, Duration time) {
        store.beforeWrite = key -> {
            store.beforeWrite = other -> {};
            nodes.sleep(node, time);
        };
    }

    @ParameterizedTest
    @ValueSource(ints = {MEMBER, CLIENT})
    void withAWriterEveryUpdateLoadsOnce(int node) {
        updates().forEach((name, update) -> {
            store.seed(name, 100);
            store.loads.set(0);
            nodes.run(node, () -> update.accept(node, name));
            assertEquals(name.endsWith("Absent") ? 100 : 97, store.value(name), name);
            nodes.run(node, () -> update.accept(node, "no row " + name));
            assertEquals(name.matches("replace|computeIfPresent") ? null : -3L, store.value("no row " + name), name);
            assertEquals(2, store.loads.get(), name);
        });
        store.seed("k", 100);
        PutOptions ifAbsent = PutOptions.DEFAULT.ifVersion(0);
        assertThrows(
                VersionMismatchException.class, () -> nodes.await(cache(node).putAsync("k", 1L, ifAbsent, PATIENT)));
        nodes.await(cache(node).putAsync("new", 1L, ifAbsent, PATIENT));
        assertEquals(List.of(100L, 1L), List.of(store.value("k"), store.value("new")));
    }

    @ParameterizedTest
    @ValueSource(ints = {MEMBER, CLIENT})
    void aLaterWriteDoesNotOvertakeAnUpdateThatLoads(int node) {
        CoherentCache<String, Long> cache = cache(node);
        PutOptions plain = PutOptions.DEFAULT;
        Map<String, Function<String, CompletableFuture<?>>> first = new TreeMap<>(Map.of(
                "putIfAbsent", key -> cache.putIfAbsentAsync(key, 1L, plain, PATIENT),
                "ifVersion", key -> cache.putAsync(key, 1L, plain.ifVersion(0), PATIENT),
                "merge", key -> cache.mergeAsync(key, 1L, Long::sum, plain, PATIENT)));
        first.forEach((name, update) -> {
            String removed = "removed " + name;
            nodes.await(CompletableFuture.allOf(
                    update.apply(removed),
                    cache.removeAsync(removed, PATIENT),
                    update.apply(name),
                    cache.putAsync(name, 5L, plain, PATIENT),
                    cache.putAsync(name, 6L, plain, PATIENT)));
            assertEquals(Optional.empty(), nodes.call(node, () -> cache.get(removed)), name);
            assertEquals(Arrays.asList(null, 6L), Arrays.asList(store.value(removed), store.value(name)), name);
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {MEMBER, CLIENT})
    void aRepeatedUpdateOfAShortLivedEntryGetsItsFirstResult(int node) {
        config = options().loader(store).writer(store).timeToLive(ofSeconds(10)).build();
        CallOptions once = PATIENT.idempotent("sale-1");
        for (int attempt = 0; attempt < 3; attempt++) {
            var result = nodes.await(cache(node).mergeAsync("k", 5L, Long::sum, PutOptions.DEFAULT, once));
            assertEquals(Optional.of(5L), result.map(entry -> entry.value()));
        }
        assertEquals(5, store.value("k"));
    }

    @Test
    void withOnlyALoaderTheConditionalUpdatesDoNotLoad() {
        config = options().loader(store).build();
        updates().forEach((name, update) -> {
            store.seed(name, 100);
            store.loads.set(0);
            nodes.run(CLIENT, () -> update.accept(CLIENT, name));
            boolean loads = name.matches("merge|compute|add");
            assertEquals(loads ? 1 : 0, store.loads.get(), name);
            long expected = loads ? 97 : name.endsWith("Absent") ? -3 : 100;
            assertEquals(
                    Optional.of(expected),
                    nodes.call(CLIENT, () -> cache(CLIENT).get(name)),
                    name);
        });
    }

    @Test
    void withOnlyAWriterUpdatesAreRefusedWithTheCure() {
        config = options().writer(store).build();
        updates().forEach((name, update) -> {
            IllegalArgumentException refused = assertThrows(
                    IllegalArgumentException.class, () -> nodes.run(MEMBER, () -> update.accept(MEMBER, name)));
            assertTrue(refused.getMessage().matches(name + " needs .* Set a loader.*"), refused::getMessage);
        });
        long version = nodes.call(MEMBER, () -> cache(MEMBER).put("k", 1L));
        assertTrue(nodes.call(MEMBER, () -> cache(MEMBER).replaceIfVersion("k", version, 2L)));
        assertEquals(2, store.value("k"));
    }

    @Test
    void anUpdateWhoseLoadFailsOrIsLateHasNoEffect() {
        store.seed("k", 100);
        store.beforeLoad = key -> {
            throw new IOException("the database is away");
        };
        updates()
                .forEach((name, update) -> assertThrows(
                        LoadFailedException.class, () -> nodes.run(MEMBER, () -> update.accept(MEMBER, "k")), name));
        store.beforeLoad = key -> nodes.sleep(MEMBER, ofSeconds(7));
        assertThrows(
                UnavailableException.class,
                () -> nodes.call(MEMBER, () -> cache(MEMBER).merge("k", -3L, Long::sum)));
        nodes.pass(ofSeconds(5));
        assertEquals(0, store.writes.get());
    }

    @ParameterizedTest
    @ValueSource(ints = {MEMBER, CLIENT})
    void anUpdateNeverBringsARemovedRowBack(int remover) {
        nodes.network().quality(new LinkQuality(500_000, 500_000, 0, 0, 0, 0, 0));
        CoherentCache<String, Long> slow = nodes.node(remover)
                .cache(options()
                        .loader(store)
                        .writer(store.after(() -> nodes.sleepUninterruptibly(remover, ofMillis(100))))
                        .build());
        for (int delay = 0; delay < 40; delay++) {
            String key = "cart" + delay;
            store.seed(key, 100);
            nodes.call(remover, () -> slow.get(key));
            CompletableFuture<?> removal = slow.removeAsync(key, PATIENT);
            nodes.pass(Duration.ofNanos(delay * 500_000L));
            nodes.call(1, () -> cache(1).merge(key, 1L, Long::sum));
            nodes.await(removal);
            assertNotEquals(101L, store.value(key), key);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anEarlierWriterDoesNotEndTheClaimOfARemoval(boolean fails) {
        store.seed("k", 100);
        store.beforeWrite = key -> {
            slowWriter(CLIENT, ofSeconds(3));
            nodes.sleep(MEMBER, ofSeconds(1));
            if (fails) {
                throw new IOException("the database is away");
            }
        };
        var _ = cache(MEMBER).putAsync("k", 200L, PutOptions.DEFAULT, PATIENT);
        nodes.pass(ofMillis(500));
        CompletableFuture<?> removal = cache(CLIENT).removeAsync("k", PATIENT);
        nodes.pass(ofSeconds(1));
        nodes.call(1, () -> cache(1).merge("k", 1L, Long::sum));
        nodes.await(removal);
        assertEquals(1, store.value("k"));
    }

    @ParameterizedTest
    @CsvSource({"timeToLive, 0", "timeToLive, 3", "maxIdle, 3", "own, 0", "own, 3"})
    void anEntryOutlivesItsWriterAndThenExpires(String expiry, int node) {
        Duration brief = ofMillis(300);
        config = options()
                .loader(store)
                .writer(store)
                .timeToLive(expiry.equals("timeToLive") ? brief : Duration.ZERO)
                .maxIdle(expiry.equals("maxIdle") ? brief : Duration.ZERO)
                .build();
        PutOptions how = expiry.equals("own") ? PutOptions.DEFAULT.timeToLive(brief) : PutOptions.DEFAULT;
        store.seed("k", 100);
        slowWriter(node, ofSeconds(3));
        CompletableFuture<?> slow = cache(node).mergeAsync("k", -3L, Long::sum, how, PATIENT);
        nodes.pass(ofSeconds(2));
        nodes.call(1, () -> cache(1).merge("k", -3L, Long::sum));
        nodes.await(slow);
        assertEquals(94, store.value("k"));

        long version = nodes.await(cache(node).putAsync("k", 5L, how, PATIENT));
        assertTrue(nodes.call(node, () -> cache(node).replaceIfVersion("k", version, 6L)));
        store.seed("k", 7);
        nodes.pass(ofMillis(600));
        assertEquals(Optional.of(7L), nodes.call(1, () -> cache(1).get("k")));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anEntryIsNotEvictedWhileItsWriterRuns(boolean isOversized) {
        Codec<Long> padded = Codec.of(
                "padded",
                value -> ByteBuffer.allocate(isOversized && value == 97 ? 8_192 : 8)
                        .putLong(value)
                        .array(),
                bytes -> ByteBuffer.wrap(bytes).getLong());
        config = CacheConfig.builder("stock", Codec.utf8(), padded)
                .loader(store)
                .writer(store)
                .maxStoredBytes(4_096)
                .build();
        store.seed("k", 100);
        slowWriter(MEMBER, ofSeconds(8));
        CompletableFuture<?> slow = cache(MEMBER).mergeAsync("k", -3L, Long::sum, PutOptions.DEFAULT, PATIENT);
        nodes.pass(ofMillis(500));
        IntStream.range(0, 40).forEach(i -> {
            var _ = cache(1).putAsync("other" + i, 1L, PutOptions.DEFAULT, PATIENT);
        });
        nodes.pass(ofSeconds(5));
        CompletableFuture<?> next = cache(2).mergeAsync("k", -3L, Long::sum, PutOptions.DEFAULT, PATIENT);
        nodes.await(slow);
        nodes.await(next);
        assertEquals(94, store.value("k"));

        nodes.pass(ofSeconds(15));
        store.loads.set(0);
        nodes.call(
                1,
                () -> cache(1).getAll(IntStream.range(0, 40)
                        .mapToObj(i -> "other" + i)
                        .toList()));
        assertTrue(store.loads.get() > 20, "the cache is within its bound again");
    }

    @ParameterizedTest
    @ValueSource(ints = {MEMBER, CLIENT})
    void loadsDoNotWaitForRoomThatWrittenValuesOccupy(int node) {
        Codec<Long> padded = Codec.of(
                "padded",
                value -> ByteBuffer.allocate(2_000).putLong(value).array(),
                bytes -> ByteBuffer.wrap(bytes).getLong());
        config = CacheConfig.builder("stock", Codec.utf8(), padded)
                .loader(store)
                .writer(store)
                .maxStoredBytes(16_384)
                .build();
        for (String burst : List.of("first", "second")) {
            Map<String, Long> values = new TreeMap<>();
            IntStream.range(0, 50).forEach(i -> values.put(burst + i, 1L));
            nodes.call(node, () -> cache(node).putAll(values));
            nodes.pass(ofMillis(500));
        }
        Duration start = nodes.now();
        for (int i = 0; i < 10; i++) {
            String key = "row" + i;
            store.seed(key, 100);
            assertEquals(Optional.of(100L), nodes.call(node, () -> cache(node).get(key)));
        }
        SimulatedNodes.assertBetween(Duration.ZERO, ofSeconds(2), nodes.now().minus(start));
        assertEquals(Optional.of(97L), nodes.call(node, () -> cache(node).merge("row0", -3L, Long::sum)));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aClaimWhoseAnswerIsLostIsReleasedAfterTheOutage(boolean isRemoval) {
        nodes.call(CLIENT, () -> cache(CLIENT).put("k", 100L));
        assertThrows(
                UnavailableException.class,
                () -> nodes.call(
                        CLIENT,
                        () -> cache(CLIENT).compute("k", (key, old) -> {
                            nodes.machines()
                                    .forEach(member -> nodes.network()
                                            .cut(member.id(), nodes.host(CLIENT).id(), true));
                            return isRemoval ? null : old - 3;
                        })));
        nodes.heal();
        CallOptions beforeTheClaimExpires = CallOptions.DEFAULT.within(ofSeconds(5));
        assertEquals(
                100,
                nodes.await(cache(1).getAsync("k", beforeTheClaimExpires))
                        .orElseThrow()
                        .value());
        assertEquals(1, store.writes.get());
    }

    @Test
    void aBulkWriteThrowsTheResultOfEachKey() {
        store.beforeWrite = key -> {
            if (key.equals("bad")) {
                throw new IOException("a constraint is violated");
            }
        };
        BulkWriteException partly = assertThrows(
                BulkWriteException.class,
                () -> nodes.call(CLIENT, () -> cache(CLIENT).putAll(Map.of("good", 1L, "bad", 1L))));
        assertEquals(Set.of("good"), partly.result().results().keySet());
        assertInstanceOf(WriterFailedException.class, partly.result().failures().get("bad"));
        assertEquals(Refusal.Effect.UNKNOWN, partly.effect());

        nodes.isolate(CLIENT);
        nodes.pass(ofSeconds(5));
        BulkWriteException none = assertThrows(
                BulkWriteException.class, () -> nodes.await(cache(CLIENT).removeAllAsync(List.of("good"), PATIENT)));
        assertInstanceOf(UnavailableException.class, none.getCause());
        assertEquals(Refusal.Effect.NOT_APPLIED, none.effect());
        assertTrue(none.isRetryable());
    }

    @Test
    void aConfiguredDurabilityAppliesToWritersAndCounters() {
        assertEquals(Durability.BACKED_UP, options().build().durability());
        CacheConfig<String, Long> set =
                options().writer(store).durability(Durability.BACKED_UP).build();
        assertEquals(Durability.BACKED_UP, set.durability());
        assertEquals(Durability.BACKED_UP, set.counterDurability());
    }
}
