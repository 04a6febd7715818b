package io.sinkron.transport.inmemory.named;

import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CacheMismatchException;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.Counters;
import io.sinkron.cache.PutOptions;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import io.sinkron.transport.inmemory.sim.world.LinkQuality;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An entry's own time to live survives its updates, whereas the cache's restarts with each of them. */
class OwnEndTest {
    private static final int CLIENT = 3;

    private final SimulatedNodes nodes = new SimulatedNodes(Memory.REPLICATED);

    OwnEndTest() {
        nodes.addClient();
        // Each round trip would prolong an entry that kept only its remaining time.
        nodes.network().quality(new LinkQuality(2_000_000, 2_000_000, 0, 0, 0, 0, 0));
    }

    @AfterEach
    void stop() {
        nodes.close();
    }

    private CoherentCache<String, Long> cache(int node, int ttlSeconds, int idleSeconds) {
        return nodes.node(node)
                .cache(CacheConfig.builder("logins", Codec.utf8(), Codec.longs())
                        .timeToLive(ofSeconds(ttlSeconds))
                        .maxIdle(ofSeconds(idleSeconds))
                        .build());
    }

    @Test
    void loadedValuesLiveForAnHourUnlessTheCacheChooses() {
        Map<String, UnaryOperator<CacheConfig.Builder<String, Long>>> choices = new TreeMap<>(Map.of(
                "60 by default", options -> options,
                "60 if idle", options -> options.maxIdle(Duration.ofDays(1)),
                "5 as set", options -> options.timeToLive(Duration.ofMinutes(5)),
                "0 as set", options -> options.timeToLive(Duration.ZERO),
                "0 if refreshed", options -> options.refreshAfter(Duration.ofDays(1)),
                "0 if kept", options -> options.keepLoaded(true)));
        choices.forEach((name, choice) -> nodes.run(CLIENT, () -> {
            CoherentCache<String, Long> cache =
                    nodes.node(CLIENT).cache(choice.apply(loading(name)).build());
            cache.putAsync("own", 1L, PutOptions.DEFAULT.asLoaded(), CallOptions.DEFAULT)
                    .join();
            long minutes = Long.parseLong(name.split(" ", -1)[0]);
            assertEquals(List.of(minutes, minutes), List.of(minutesLeft(cache, "k"), minutesLeft(cache, "own")), name);
        }));
    }

    @Test
    void theOnlyCopyOfAValueDoesNotGetThatHour() {
        nodes.run(
                0,
                () -> nodes.node(0)
                        .cache(loading("kept").keepLoaded(true).build())
                        .get("other"));
        nodes.run(CLIENT, () -> {
            assertEquals(0, minutesLeft(nodes.node(CLIENT).cache(loading("kept").build()), "k"));
            CoherentCache<String, Long> cache =
                    nodes.node(CLIENT).cache(loading("updated").build());
            cache.merge("k", 1L, Long::sum);
            assertEquals(0, minutesLeft(cache, "k"));
            CacheConfig<String, Long> never = CacheConfig.builder("updated", Codec.utf8(), Codec.longs())
                    .timeToLive(Duration.ZERO)
                    .build();
            assertThrows(CacheMismatchException.class, () -> nodes.node(CLIENT).cache(never));
        });
    }

    @Test
    void theOnlyCopyInTheUnnamedCacheDoesNotExpire() {
        nodes.run(CLIENT, () -> {
            CoherentCache<Bytes, Bytes> cache = nodes.node(CLIENT).cache();
            Bytes key = Bytes.utf8("k");
            cache.get(key, _ -> Bytes.utf8("loaded"));
            cache.compute(key, (_, _) -> Bytes.utf8("updated"));
            assertEquals(0, cache.getEntry(key).orElseThrow().expiresAtMillis());
        });
    }

    @Test
    void aPutThroughAWriterDoesNotKeepTheEntrysOwnEnd() {
        nodes.run(CLIENT, () -> {
            CoherentCache<String, Long> cache = nodes.node(CLIENT)
                    .cache(CacheConfig.builder("written", Codec.utf8(), Codec.longs())
                            .writer(new VersionedStore())
                            .build());
            cache.put("k", 1L, Duration.ofMinutes(5));
            cache.replaceIfVersion("k", cache.getEntry("k").orElseThrow().version(), 2L);
            assertEquals(5, minutesLeft(cache, "k"));
            cache.put("k", 3L);
            assertEquals(0, minutesLeft(cache, "k"));
        });
    }

    private static CacheConfig.Builder<String, Long> loading(String name) {
        return CacheConfig.builder(name, Codec.utf8(), Codec.longs()).loader(key -> 1L);
    }

    /** Returns 0 for an entry that never expires. */
    private static long minutesLeft(CoherentCache<String, Long> cache, String key) {
        long end = cache.getEntry(key).orElseThrow().expiresAtMillis();
        cache.put("now", 0L, ofSeconds(1));
        long now = cache.getEntry("now").orElseThrow().expiresAtMillis();
        return end == 0 ? 0 : Math.round((end - now) / 60_000.0);
    }

    @ParameterizedTest
    @CsvSource({"0, 0, 0", "3, 0, 0", "3, 1, 0", "3, 60, 0", "3, 0, 1", "3, 60, 1", "0, 1, 60"})
    void anEntryThatIsUpdatedAllTheTimeExpiresAtItsOwnEnd(int node, int ttlSeconds, int idleSeconds) {
        CoherentCache<String, Long> cache = cache(node, ttlSeconds, idleSeconds);
        nodes.run(node, () -> {
            cache.put("warm", 0L);
            Duration began = nodes.now();
            cache.put("k", 0L, ofSeconds(3));
            for (var seen = cache.getEntry("k"); seen.isPresent(); seen = cache.getEntry("k")) {
                assertTrue(nodes.now().minus(began).toMillis() < 3_500, "the entry lives on");
                cache.replaceIfVersion("k", seen.get().version(), 1L);
                cache.replace("k", 2L);
                cache.computeIfPresent("k", (key, old) -> old + 1);
            }
            assertTrue(nodes.now().minus(began).toMillis() > 2_600, "the entry has expired early");
        });
    }

    @ParameterizedTest
    @CsvSource({"0, 0", "1, 0", "60, 1"})
    void theFirstAdditionStartsAWindowAndLaterOnesKeepIt(int ttlSeconds, int idleSeconds) {
        Counters<String> counters = nodes.node(CLIENT).counters(cache(CLIENT, ttlSeconds, idleSeconds));
        nodes.run(CLIENT, () -> {
            assertThrows(IllegalArgumentException.class, () -> counters.add("k", 1, Duration.ZERO));
            assertEquals(1, counters.add("k", 1, ofSeconds(2)));
            for (int window = 0; window < 2; window++) {
                Duration began = nodes.now();
                while (counters.add("k", 1, ofSeconds(2)) > 1) {
                    assertTrue(nodes.now().minus(began).toMillis() < 2_400, "the window goes on");
                }
                assertTrue(nodes.now().minus(began).toMillis() > 1_700, "the window has ended early");
            }
        });
    }

    @ParameterizedTest
    @CsvSource({"2, 0", "0, 2", "2, 60", "60, 2"})
    void theCachesOwnExpiryRestartsUnlessTheEntryLivesForEver(int ttlSeconds, int idleSeconds) {
        CoherentCache<String, Long> cache = cache(CLIENT, ttlSeconds, idleSeconds);
        nodes.run(CLIENT, () -> {
            for (long count = 1; count < 6; count++) {
                assertEquals(Optional.of(count), cache.merge("k", 1L, Long::sum));
                nodes.sleep(CLIENT, ofSeconds(1));
            }
            cache.put("endless", 0L, Duration.ZERO);
            cache.merge("endless", 1L, Long::sum);
            nodes.sleep(CLIENT, ofSeconds(4));
            assertEquals(Optional.empty(), cache.get("k"));
            assertEquals(idleSeconds != 2, cache.get("endless").isPresent());
        });
    }

    @Test
    void theCacheWithoutANameKeepsAnEntrysEndExactly() {
        var cache = nodes.node(CLIENT).cache();
        var key = Bytes.utf8("k");
        nodes.run(CLIENT, () -> {
            cache.put(key, key, ofSeconds(9));
            long end = cache.getEntry(key).orElseThrow().expiresAtMillis();
            cache.compute(key, (same, old) -> old);
            assertEquals(end, cache.getEntry(key).orElseThrow().expiresAtMillis());
        });
    }
}
