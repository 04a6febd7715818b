package io.sinkron;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.sinkron.cache.CacheEvent;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.PutOptions;
import io.sinkron.cache.VersionMismatchException;
import io.sinkron.machine.cache.LineState;
import io.sinkron.service.CacheLine;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The cache without a name does what every other cache does, except that it can't be emptied. */
@Timeout(30)
@Tag("slow")
class UnnamedCacheTest {
    private static final Bytes KEY = Bytes.utf8("k");
    private static final Bytes VALUE = Bytes.utf8("v");
    private static final Bytes OTHER = Bytes.utf8("other");

    private Sinkron node;
    private CoherentCache<Bytes, Bytes> cache;

    @BeforeEach
    void start() {
        node = Sinkron.inMemory();
        cache = node.cache();
    }

    @AfterEach
    void stop() {
        node.close();
    }

    @Test
    void allCallersGetTheSameCache() {
        assertSame(cache, node.cache());
        assertEquals("", cache.name());
    }

    @Test
    void valuesAreWrittenComputedAndRemoved() {
        assertEquals(Optional.empty(), cache.putIfAbsent(KEY, VALUE));
        assertEquals(Optional.of(VALUE), cache.putIfAbsent(KEY, OTHER));
        assertEquals(Optional.of(OTHER), cache.merge(KEY, OTHER, (old, given) -> given));
        assertEquals(Optional.of(OTHER), cache.get(KEY));
        cache.remove(KEY);
        assertEquals(VALUE, cache.get(KEY, key -> VALUE));
        assertEquals(1, cache.statistics().loads());
    }

    @Test
    void aHitReturnsTheSameEntryToAllReaders() {
        long version = cache.put(KEY, VALUE);
        assertSame(cache.getIfLocal(KEY).orElseThrow(), cache.getEntry(KEY).orElseThrow());
        assertEquals(version, cache.getEntry(KEY).orElseThrow().version());
        long hits = cache.statistics().localHits();
        cache.getIfLocal(KEY);
        assertEquals(hits + 1, cache.statistics().localHits());
        cache.put(KEY, OTHER);
        assertEquals(OTHER, cache.getIfLocal(KEY).orElseThrow().value());
    }

    @Test
    void anExpiredValueIsAbsent() throws Exception {
        cache.put(KEY, VALUE, Duration.ofMillis(200));
        assertEquals(VALUE, cache.getIfLocal(KEY).orElseThrow().value());
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(10);
        while (cache.getIfLocal(KEY).isPresent() && System.nanoTime() - end < 0) {
            TimeUnit.MILLISECONDS.sleep(5);
        }
        assertEquals(Optional.empty(), cache.getIfLocal(KEY));
        assertEquals(Optional.empty(), cache.get(KEY));
    }

    @Test
    void keysMayBeginWithAZeroByte() {
        Bytes key = Bytes.wrap(new byte[] {0, 1, 'a', 0, 0, 0, 0, 0, 0, 0, 1, 'k'});
        cache.put(key, VALUE);
        assertEquals(VALUE, cache.getIfLocal(key).orElseThrow().value());
        assertEquals(
                Optional.empty(),
                node.cache("a", Codec.sharedBytes(), Codec.sharedBytes()).get(KEY));
        assertEquals(
                List.of(key),
                node.internals().cacheLines(Bytes.EMPTY, 10).stream()
                        .filter(line -> line.cache().isEmpty())
                        .map(CacheLine::key)
                        .toList());
    }

    @Test
    void aConditionalPutReportsTheVersionThatItMet() {
        PutOptions ifAbsent = PutOptions.DEFAULT.ifVersion(0);
        long version = cache.putAsync(KEY, VALUE, ifAbsent, CallOptions.DEFAULT).join();
        CompletionException refused = assertThrows(
                CompletionException.class,
                () -> cache.putAsync(KEY, OTHER, ifAbsent, CallOptions.DEFAULT).join());
        assertEquals(
                version,
                assertInstanceOf(VersionMismatchException.class, refused.getCause())
                        .version());
        assertEquals(Optional.of(VALUE), cache.get(KEY));
        CompletionException misplaced = assertThrows(
                CompletionException.class,
                () -> cache.replaceAsync(KEY, OTHER, ifAbsent, CallOptions.DEFAULT)
                        .join());
        assertInstanceOf(IllegalArgumentException.class, misplaced.getCause());
        assertEquals(
                OptionalLong.empty(),
                cache.replaceIfVersionAsync(KEY, version + 1, OTHER, PutOptions.DEFAULT, CallOptions.DEFAULT)
                        .join());
    }

    @Test
    void aRepeatedRemovalHasOneEffectAndBelongsToItsVersion() {
        long version = cache.put(KEY, VALUE);
        CallOptions once = CallOptions.DEFAULT.idempotent("once");
        assertEquals(true, cache.removeIfVersionAsync(KEY, version, once).join());
        cache.put(KEY, OTHER);
        assertEquals(true, cache.removeIfVersionAsync(KEY, version, once).join());
        assertEquals(Optional.of(OTHER), cache.get(KEY));
        CompletionException refused = assertThrows(
                CompletionException.class, () -> cache.removeAsync(KEY, once).join());
        assertInstanceOf(IdempotencyMismatchException.class, refused.getCause());
    }

    @Test
    void listenersHearOfItsKeys() throws Exception {
        BlockingQueue<CacheEvent<Bytes>> events = new LinkedBlockingQueue<>();
        try (Subscription subscription = cache.listen(events::add)) {
            CacheEvent<Bytes> event = null;
            for (int i = 0; event == null && i < 200; i++) {
                cache.put(KEY, Bytes.utf8("v" + i));
                event = events.poll(50, TimeUnit.MILLISECONDS);
            }
            assertEquals(KEY, assertInstanceOf(CacheEvent.Changed.class, event).key());
            assertEquals(0, subscription.lost());
        }
    }

    @Test
    void copiesHaveStatesAndCanBeListed() {
        assertEquals(LineState.I, node.internals().lineState(cache, KEY));
        cache.put(KEY, VALUE);
        assertFalse(node.internals().lineState(cache, KEY) == LineState.I);
        assertEquals(1, node.internals().lineStates(cache, KEY).states().size());
        CacheLine line = node.internals().cacheLines(Bytes.EMPTY, 1).get(0);
        assertEquals(KEY, line.key());
        assertEquals(List.of(), node.internals().cacheLines(line.id(), 1));
        assertEquals(1, node.metrics().cache().size());
    }

    @Test
    void itCantBeEmptied() {
        cache.put(KEY, VALUE);
        assertThrows(UnsupportedOperationException.class, cache::invalidateAll);
        assertThrows(UnsupportedOperationException.class, cache::destroy);
        assertEquals(Optional.of(VALUE), cache.get(KEY));
    }
}
