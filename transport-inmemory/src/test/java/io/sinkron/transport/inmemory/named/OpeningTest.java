package io.sinkron.transport.inmemory.named;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.BadRequestException;
import io.sinkron.Codec;
import io.sinkron.cache.CacheClosedException;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CacheMismatchException;
import io.sinkron.cache.CoherentCache;
import io.sinkron.common.CacheKeys;
import io.sinkron.service.cache.CacheRefusal;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** Opening named caches, with what nodes must agree on; closing and destroying them. */
@Timeout(30)
@ExtendWith(SharedNodes.class)
class OpeningTest {
    private static ThreeNodes three;

    @BeforeAll
    static void start(ThreeNodes shared) {
        three = shared;
    }

    private static List<CoherentCache<String, Long>> numbers() {
        List<CoherentCache<String, Long>> caches =
                three.open(CacheConfig.builder(three.freshName(), Codec.utf8(), Codec.longs())
                        .build());
        caches.forEach(cache -> cache.whenOpen().toCompletableFuture().join());
        return caches;
    }

    @Test
    void differentCodecsAreRefusedAtTheFirstCallWithBothNames() {
        String name = three.freshName();
        CoherentCache<String, Long> first = three.node(0)
                .cache(CacheConfig.builder(name, Codec.utf8(), Codec.longs()).build());
        first.put("k", 1L);
        CoherentCache<String, String> second =
                three.node(1).cache(CacheConfig.builder(name).build());
        CacheMismatchException refused = assertThrows(CacheMismatchException.class, () -> second.get("k"));
        assertEquals(
                new CacheRefusal.Mismatch(name, "keys=utf8 values=utf8", "keys=utf8 values=long"), refused.refusal());
        assertThrows(CacheMismatchException.class, () -> second.put("k", "v"));
        CompletionException opening = assertThrows(
                CompletionException.class,
                () -> second.whenOpen().toCompletableFuture().join());
        assertInstanceOf(CacheMismatchException.class, opening.getCause());
        assertEquals(Optional.of(1L), first.get("k"));
    }

    @Test
    void aNameOpenedTwiceIsOneCacheAndOtherOptionsAreRefused() {
        String name = three.freshName();
        CoherentCache<String, String> cache =
                three.node(0).cache(CacheConfig.builder(name).build());
        assertEquals(cache, three.node(0).cache(CacheConfig.builder(name).build()));
        CacheConfig<String, String> other =
                CacheConfig.builder(name).maxEntries(5).build();
        assertThrows(CacheMismatchException.class, () -> three.node(0).cache(other));
        cache.close();
        assertEquals(5, three.node(0).cache(other).config().maxEntries());
    }

    @Test
    void aConfigurationOutOfRangeIsRefusedByName() {
        assertBad("name", () -> CacheConfig.builder("x".repeat(65)).build());
        assertBad("name", () -> CacheConfig.builder("").build());
        assertBad("maxEntries", () -> CacheConfig.builder("a").maxEntries(0).build());
        assertBad(
                "timeToLive",
                () -> CacheConfig.builder("a").timeToLive(Duration.ofDays(31)).build());
        assertBad(
                "maxIdle",
                () -> CacheConfig.builder("a").maxIdle(Duration.ofMillis(9)).build());
        assertBad(
                "keys.id",
                () -> CacheConfig.builder("a", Codec.of("", String::getBytes, String::new), Codec.longs())
                        .build());
    }

    private static void assertBad(String field, org.junit.jupiter.api.function.Executable what) {
        BadRequestException refused = assertThrows(BadRequestException.class, what);
        assertTrue(refused.getMessage().contains(field.replace(".id", "")), refused.getMessage());
    }

    @Test
    void aClosedCacheRefusesCallsAndOtherNodesAreNotAffected() {
        List<CoherentCache<String, Long>> caches = numbers();
        caches.get(0).put("k", 1L);
        caches.get(0).close();
        caches.get(0).close();
        assertThrows(CacheClosedException.class, () -> caches.get(0).get("k"));
        assertThrows(CacheClosedException.class, () -> caches.get(0).getIfLocal("k"));
        assertEquals(Optional.of(1L), caches.get(1).get("k"));
    }

    @Test
    void aClosedCacheLeavesNothingBehindAtItsNode() {
        List<CoherentCache<String, Long>> caches = numbers();
        String name = caches.get(0).name();
        for (long i = 0; i < 50; i++) {
            caches.get(0).put("k" + i, i);
        }
        assertTrue(linesOf(name) >= 50);
        caches.get(0).close();
        Poll.until(() -> linesOf(name) == 0);
        assertEquals(Optional.of(49L), caches.get(2).get("k49"));
    }

    private static long linesOf(String name) {
        return three.node(0).internals().cacheLines(CacheKeys.generationKey(name), 1_000).stream()
                .filter(line -> line.cache().equals(name))
                .count();
    }

    @Test
    void aDestroyedCacheIsEmptyAndItsNameIsFreeForOtherCodecs() throws Exception {
        List<CoherentCache<String, Long>> caches = numbers();
        String name = caches.get(0).name();
        caches.get(0).put("k", 1L);
        caches.get(1).get("k");
        caches.get(0).destroy();
        assertThrows(CacheClosedException.class, () -> caches.get(0).get("k"));
        CoherentCache<String, String> text =
                three.node(0).cache(CacheConfig.builder(name).build());
        text.whenOpen().toCompletableFuture().get(10, TimeUnit.SECONDS);
        assertEquals(Optional.empty(), text.get("k"));
        assertThrows(CacheMismatchException.class, () -> caches.get(1).get("k"));
    }
}
