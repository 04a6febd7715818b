package io.sinkron.transport.inmemory.named;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.BadRequestException;
import io.sinkron.Bytes;
import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.CodecException;
import io.sinkron.SinkronException;
import io.sinkron.cache.BulkResult;
import io.sinkron.cache.BulkWriteException;
import io.sinkron.cache.CacheClosedException;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CacheEntry;
import io.sinkron.cache.CacheStatistics;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.ComputeFailedException;
import io.sinkron.cache.PutOptions;
import io.sinkron.common.CacheKeys;
import io.sinkron.machine.cache.LineState;
import io.sinkron.service.cache.CacheRefusal;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** The behaviour of a named cache without loader, writer or listeners. */
@Timeout(30)
@ExtendWith(SharedNodes.class)
class NamedCacheTest {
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
    void allNodesReadThePutValue() {
        List<CoherentCache<String, Long>> caches = numbers();
        long version = caches.get(0).put("apples", 10L);
        for (CoherentCache<String, Long> cache : caches) {
            assertEquals(Optional.of(10L), cache.get("apples"));
            assertEquals(version, cache.getEntry("apples").orElseThrow().version());
        }
        assertEquals(Optional.empty(), caches.get(1).get("pears"));
    }

    @Test
    void cachesOfDifferentNamesAndTheUnnamedOneShareNothing() {
        CoherentCache<String, Long> one = numbers().get(0);
        CoherentCache<String, Long> other = numbers().get(1);
        one.put("k", 1L);
        three.node(0).cache().put(Bytes.utf8("k"), Bytes.utf8("unnamed"));
        assertEquals(Optional.empty(), other.get("k"));
        other.put("k", 2L);
        assertEquals(Optional.of(1L), one.get("k"));
        assertEquals(
                Optional.of("unnamed"),
                three.node(2).cache().get(Bytes.utf8("k")).map(Bytes::asUtf8));
    }

    @Test
    void keysOfTheUnnamedCacheNeverCollideWithNamedCaches() {
        CoherentCache<String, Long> cache = numbers().get(0);
        cache.put("k", 1L);
        byte[] forged = CacheKeys.named(cache.name(), 1, Bytes.utf8("k")).array();
        String key = new String(forged, java.nio.charset.StandardCharsets.UTF_8);
        three.node(0).cache().put(Bytes.utf8(key), Bytes.utf8("forged"));
        assertEquals(
                Optional.of("forged"),
                three.node(1).cache().get(Bytes.utf8(key)).map(Bytes::asUtf8));
        assertEquals(Optional.of(1L), cache.get("k"));
    }

    @Test
    void aLocalCopyIsReadWithoutTheNetwork() {
        CoherentCache<String, Long> cache = numbers().get(1);
        assertEquals(Optional.empty(), cache.getIfLocal("k"));
        cache.put("k", 5L);
        assertEquals(5L, cache.getIfLocal("k").orElseThrow().value());
        assertEquals(LineState.M, lineState(cache, "k"));
        CacheStatistics statistics = cache.statistics();
        assertEquals(1, statistics.localHits());
        assertEquals(1.0, statistics.hitRatio());
    }

    @Test
    void aValueThatNeverChangesIsDecodedOnceForAllReaders() {
        Codec<StringBuilder> codec = Codec.of(
                "builder",
                text -> text.toString().getBytes(StandardCharsets.UTF_8),
                bytes -> new StringBuilder(new String(bytes, StandardCharsets.UTF_8)));
        for (Codec<StringBuilder> values : List.of(codec, codec.immutable())) {
            List<CoherentCache<String, StringBuilder>> caches = three.open(
                    CacheConfig.builder(three.freshName(), Codec.utf8(), values).build());
            CoherentCache<String, StringBuilder> reader = caches.get(1);
            caches.get(0).put("k", new StringBuilder("first"));
            reader.get("k");
            StringBuilder first = reader.get("k").orElseThrow();
            assertEquals(
                    values.isImmutable(),
                    first == reader.getIfLocal("k").orElseThrow().value());
            caches.get(2).put("k", new StringBuilder("second"));
            assertEquals("second", reader.get("k").orElseThrow().toString());
            assertEquals("second", reader.get("k").orElseThrow().toString());
            caches.get(0).invalidateAll();
            assertEquals(Optional.empty(), reader.get("k"));
            assertEquals(Optional.empty(), reader.getIfLocal("k"));
        }
    }

    private LineState lineState(CoherentCache<String, Long> cache, String key) {
        return three.node(1)
                .internals()
                .lineStatesAsync(cache, key, CallOptions.DEFAULT)
                .toCompletableFuture()
                .join()
                .states()
                .get(three.node(1).cluster().self());
    }

    @Test
    void putIfAbsentShowsWhatIsThereInstead() {
        List<CoherentCache<String, Long>> caches = numbers();
        assertEquals(Optional.empty(), caches.get(0).putIfAbsent("k", 1L));
        assertEquals(Optional.of(1L), caches.get(1).putIfAbsent("k", 2L));
        assertEquals(Optional.of(1L), caches.get(2).get("k"));
    }

    @Test
    void replaceAndRemoveAskForPresenceOrForAVersion() {
        List<CoherentCache<String, Long>> caches = numbers();
        CoherentCache<String, Long> cache = caches.get(0);
        assertFalse(cache.replace("k", 1L));
        assertFalse(cache.remove("k"));
        long first = caches.get(1).put("k", 1L);
        assertTrue(cache.replace("k", 2L));
        assertFalse(cache.replaceIfVersion("k", first, 3L));
        assertFalse(cache.removeIfVersion("k", first));
        long second = cache.getEntry("k").orElseThrow().version();
        assertTrue(caches.get(2).replaceIfVersion("k", second, 3L));
        long third = cache.getEntry("k").orElseThrow().version();
        assertTrue(caches.get(1).removeIfVersion("k", third));
        assertEquals(Optional.empty(), cache.get("k"));
        assertFalse(cache.removeIfVersion("k", third));
        assertTrue(cache.put("k", 4L) > third, "versions grow over a removal");
    }

    @Test
    void concurrentUpdatesOfAllNodesLoseNothing() {
        List<CoherentCache<String, Long>> caches = numbers();
        CallOptions options = CallOptions.DEFAULT.within(Duration.ofSeconds(20));
        List<CompletableFuture<?>> calls = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            for (CoherentCache<String, Long> cache : caches) {
                calls.add(cache.mergeAsync("sum", 1L, Long::sum, PutOptions.DEFAULT, options)
                        .toCompletableFuture());
            }
        }
        CompletableFuture.allOf(calls.toArray(CompletableFuture[]::new)).join();
        assertEquals(Optional.of(300L), caches.get(0).get("sum"));
    }

    @Test
    void computeAndItsSistersDoAsTheJdkMapsDo() {
        CoherentCache<String, Long> cache = numbers().get(2);
        assertEquals(Optional.empty(), cache.compute("k", (k, v) -> v));
        assertEquals(Optional.empty(), cache.computeIfPresent("k", (k, v) -> 1L));
        assertEquals(Optional.empty(), cache.computeIfAbsent("k", k -> null));
        assertEquals(Optional.of(1L), cache.computeIfAbsent("k", k -> 1L));
        assertEquals(Optional.of(1L), cache.computeIfAbsent("k", k -> 2L));
        assertEquals(Optional.of(2L), cache.computeIfPresent("k", (k, v) -> v + 1));
        assertEquals(Optional.of(3L), cache.compute("k", (k, v) -> v + 1));
        assertEquals(Optional.of(13L), cache.merge("k", 10L, Long::sum));
        assertEquals(Optional.empty(), cache.merge("k", 10L, (a, b) -> null));
        assertEquals(Optional.empty(), cache.get("k"));
    }

    @Test
    void aFunctionThatFailsChangesNothingAndItsExceptionIsTheCause() {
        CoherentCache<String, Long> cache = numbers().get(0);
        cache.put("k", 1L);
        ArithmeticException thrown = new ArithmeticException("no");
        ComputeFailedException failed = assertThrows(
                ComputeFailedException.class,
                () -> cache.compute("k", (k, v) -> {
                    throw thrown;
                }));
        assertEquals(thrown, failed.getCause());
        assertEquals(Optional.of(1L), cache.get("k"));
    }

    @Test
    void aFunctionCanCallTheCacheButNotWriteItsOwnKey() {
        List<CoherentCache<String, Long>> caches = numbers();
        CoherentCache<String, Long> cache = caches.get(0);
        cache.put("price", 3L);
        assertEquals(
                Optional.of(6L),
                caches.get(1)
                        .compute(
                                "sum",
                                (k, v) -> cache.put("seen", 1L) > 0
                                        ? 2 * cache.get("price").orElseThrow()
                                        : null));
        assertEquals(Optional.of(1L), caches.get(2).get("seen"));
        for (Function<CoherentCache<String, Long>, Object> write :
                List.<Function<CoherentCache<String, Long>, Object>>of(
                        c -> c.put("sum", 1L), c -> c.remove("sum"), c -> c.merge("sum", 1L, Long::sum))) {
            BadRequestException refused = assertThrows(
                    BadRequestException.class, () -> cache.compute("sum", (k, v) -> (Long) write.apply(cache)));
            assertTrue(refused.getMessage().contains("return the new value instead"), refused.getMessage());
        }
        assertEquals(
                Optional.of(6L), cache.compute("sum", (k, v) -> cache.get("sum").orElseThrow()));
    }

    @Test
    void aFunctionsNestedFailureIsTheCauseOfItsFailure() {
        CoherentCache<String, Long> cache = numbers().get(0);
        CoherentCache<String, Long> closed = three.node(0)
                .cache(CacheConfig.builder(three.freshName(), Codec.utf8(), Codec.longs())
                        .build());
        closed.close();
        ComputeFailedException failed =
                assertThrows(ComputeFailedException.class, () -> cache.compute("k", (k, v) -> closed.put("k", 1L)));
        assertInstanceOf(CacheClosedException.class, failed.getCause());
        assertEquals(Optional.empty(), cache.get("k"));
    }

    @Test
    void aClosedCacheRefusesALoadingReadOfALocalValue() {
        CoherentCache<String, Long> cache = numbers().get(0);
        cache.put("k", 1L);
        assertEquals(1L, cache.get("k", key -> 2L));
        cache.close();
        assertThrows(CacheClosedException.class, () -> cache.get("k", key -> 2L));
    }

    @Test
    void aRepeatedUpdateWithItsIdempotencyKeyHasOneEffect() {
        List<CoherentCache<String, Long>> caches = numbers();
        CallOptions options = CallOptions.DEFAULT.idempotent("once");
        for (CoherentCache<String, Long> cache : caches) {
            CacheEntry<Long> entry = cache.mergeAsync("k", 1L, Long::sum, PutOptions.DEFAULT, options)
                    .toCompletableFuture()
                    .join()
                    .orElseThrow();
            assertEquals(1L, entry.value());
        }
        long version = caches.get(0)
                .putAsync("p", 7L, PutOptions.DEFAULT, options)
                .toCompletableFuture()
                .join();
        assertEquals(
                version,
                caches.get(1)
                        .putAsync("p", 7L, PutOptions.DEFAULT, options)
                        .toCompletableFuture()
                        .join());
        CompletionException other = assertThrows(
                CompletionException.class,
                () -> caches.get(2)
                        .putAsync("p", 8L, PutOptions.DEFAULT, options)
                        .toCompletableFuture()
                        .join());
        assertEquals("idempotency-mismatch", ((SinkronException) other.getCause()).code());
    }

    @Test
    void anEntryEndsWithItsTimeToLiveAtEveryNode() throws Exception {
        List<CoherentCache<String, Long>> caches = numbers();
        caches.get(0).put("ever", 1L, Duration.ZERO);
        caches.get(0).put("later", 1L, Duration.ofHours(1));
        assertTrue(caches.get(1).getEntry("later").orElseThrow().expiresAtMillis() > 0);
        assertEquals(0, caches.get(1).getEntry("ever").orElseThrow().expiresAtMillis());
        caches.get(0).put("k", 1L, Duration.ofMillis(300));
        for (CoherentCache<String, Long> cache : caches) {
            Poll.until(() -> cache.get("k").isEmpty());
        }
        assertEquals(Optional.of(1L), caches.get(2).get("ever"));
    }

    @Test
    void aBulkCallHasOneEndForEachKeyAndALimit() {
        List<CoherentCache<String, Long>> caches = numbers();
        Map<String, Long> entries = new LinkedHashMap<>();
        IntStream.range(0, CoherentCache.MAX_BULK_KEYS).forEach(i -> entries.put("k" + i, (long) i));
        assertEquals(
                CoherentCache.MAX_BULK_KEYS,
                caches.get(0).putAll(entries).orThrow().size());
        BulkResult<String, Optional<CacheEntry<Long>>> read = caches.get(1).getAll(List.of("k7", "none", "k7", "k9"));
        assertEquals(List.of("k7", "none", "k9"), List.copyOf(read.orThrow().keySet()));
        assertEquals(9L, read.results().get("k9").orElseThrow().value());
        assertEquals(Optional.empty(), read.results().get("none"));
        assertEquals(
                Map.of("k7", true, "none", false),
                caches.get(2).removeAll(List.of("k7", "none")).orThrow());
        entries.put("one too many", 1L);
        assertThrows(BadRequestException.class, () -> caches.get(0).putAll(entries));
    }

    @Test
    void aBulkCallReturnsResultsAndFailures() {
        CoherentCache<String, Long> cache = numbers().get(0);
        cache.put("a", 1L);
        String tooLong = "x".repeat(513);
        BulkResult<?, ?> removed = assertThrows(
                        BulkWriteException.class, () -> cache.removeAll(List.of("a", "", tooLong, "b")))
                .result();
        assertEquals(Map.of("a", true, "b", false), removed.results());
        assertEquals(List.of("", tooLong), List.copyOf(removed.failures().keySet()));
        assertFalse(removed.isComplete());
        BadRequestException first = assertThrows(BadRequestException.class, removed::orThrow);
        assertEquals(1, first.getSuppressed().length);
    }

    @Test
    void aCodecsExceptionNamesCacheAndKeyAndHasNoEffect() {
        Codec<String> failing = Codec.of(
                "failing",
                text -> {
                    if (text.startsWith("bad")) {
                        throw new IllegalStateException("cannot");
                    }
                    return text.getBytes(StandardCharsets.UTF_8);
                },
                bytes -> {
                    String text = new String(bytes, StandardCharsets.UTF_8);
                    if (text.startsWith("unreadable")) {
                        throw new IllegalStateException("cannot either");
                    }
                    return text;
                });
        CoherentCache<String, String> cache = three.node(0)
                .cache(CacheConfig.builder(three.freshName(), Codec.utf8(), failing)
                        .build());
        CodecException encoding = assertThrows(CodecException.class, () -> cache.put("k1", "bad"));
        assertEquals(
                new CacheRefusal.CodecFailed(
                        cache.name(), "failing", "value", "k1", "java.lang.IllegalStateException: cannot"),
                encoding.refusal());
        assertInstanceOf(IllegalStateException.class, encoding.getCause());
        assertEquals(Optional.empty(), cache.get("k1"));
        assertThrows(CodecException.class, () -> cache.compute("k1", (k, v) -> "bad"));
        cache.put("k2", "unreadable");
        assertThrows(CodecException.class, () -> cache.get("k2"));
        assertTrue(cache.remove("k2"), "what can't be read can be removed");
    }

    @Test
    void aBulkCallWithAMissingValueCallsNothing() {
        CoherentCache<String, Long> cache = numbers().get(0);
        Map<String, Long> entries = new LinkedHashMap<>();
        entries.put("a", 1L);
        entries.put("b", null);
        assertThrows(NullPointerException.class, () -> cache.putAll(entries));
        assertEquals(Optional.empty(), cache.get("a"));
    }

    @Test
    void hitsShareOneResultUntilTheValueChangesAndEachCountsOnce() {
        var caches = numbers();
        CoherentCache<String, Long> cache = caches.get(1);
        caches.get(0).put("k", 5L);
        cache.get("k"); // fetches the line
        cache.get("k"); // keeps the decoded value
        long before = cache.statistics().localHits();
        assertSame(cache.get("k"), cache.get("k"));
        assertEquals(5L, cache.get("k", key -> -1L));
        assertEquals(before + 3, cache.statistics().localHits());
        caches.get(0).put("k", 6L);
        assertEquals(6L, cache.get("k", key -> -1L));
    }

    @Test
    void aReplacementRefusesASecondVersionInItsOptions() {
        CoherentCache<String, String> cache =
                three.open(CacheConfig.builder(three.freshName()).build()).get(0);
        long version = cache.put("k", "old");
        PutOptions other = PutOptions.DEFAULT.ifVersion(version + 1);
        CompletionException refused = assertThrows(
                CompletionException.class,
                () -> cache.replaceIfVersionAsync("k", version, "new", other, CallOptions.DEFAULT)
                        .join());
        assertInstanceOf(BadRequestException.class, refused.getCause());
        assertEquals(Optional.of("old"), cache.get("k"));
    }
}
