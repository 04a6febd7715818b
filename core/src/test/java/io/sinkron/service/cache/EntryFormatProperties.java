package io.sinkron.service.cache;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.BadRequestException;
import io.sinkron.Bytes;
import io.sinkron.Codec;
import io.sinkron.CodecException;
import io.sinkron.cache.CacheConfig;
import io.sinkron.machine.cache.CacheAnswer.Value;
import io.sinkron.machine.cache.CacheDescriptor;
import io.sinkron.machine.cache.LineState;
import java.time.Duration;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.LongRange;

/** How keys and values of named caches become bytes, and how long their lines live. */
class EntryFormatProperties {
    private static final int MAX_VALUE_BYTES = 4_096;
    private static final long NOW = 1_000_000;

    private static EntryFormat<String, String> format(long idleMillis) {
        return new EntryFormat<>(
                CacheConfig.builder("c").maxIdle(Duration.ofMillis(idleMillis)).build(), MAX_VALUE_BYTES);
    }

    private static EntryFormat.Stored stored(
            EntryFormat<String, String> format, String value, boolean isLoaded, long ttlMillis, long now) {
        return format.stored(format.encoded("k", value), isLoaded, ttlMillis, now);
    }

    @Property(tries = 300)
    void aValueSurvivesEncodingUnchanged(
            @ForAll @net.jqwik.api.constraints.StringLength(max = 300) String value,
            @ForAll boolean isLoaded,
            @ForAll boolean isIdle,
            @ForAll @LongRange(max = 100_000) long ttl) {
        EntryFormat<String, String> format = format(isIdle ? 500 : 0);
        if (!java.nio.charset.StandardCharsets.UTF_8.newEncoder().canEncode(value)) {
            assertThrows(CodecException.class, () -> stored(format, value, isLoaded, ttl, NOW));
            return;
        }
        EntryFormat.Stored stored = stored(format, value, isLoaded, ttl, NOW);
        assertEquals(value, format.valueOf("k", stored.bytes()));
        assertEquals(value, format(isIdle ? 0 : 500).valueOf("k", stored.bytes()), "at a node without idle times, too");
        assertEquals(isLoaded, EntryFormat.isLoaded(stored.bytes()));
    }

    @Property(tries = 500)
    void aLineThatIsUsedLivesAnIdleTimeAtLeastAndNeverBeyondItsEnd(
            @ForAll @IntRange(min = 10, max = 10_000) int idle,
            @ForAll @LongRange(max = 50_000) long ttl,
            @ForAll @LongRange(max = 60_000) long readAfter) {
        EntryFormat<String, String> format = format(idle);
        EntryFormat.Stored stored = stored(format, "v", false, ttl, NOW);
        long end = ttl == 0 ? Long.MAX_VALUE : NOW + ttl;
        long lineEnd = NOW + stored.lineMillis();
        assertEquals(Math.min(end, NOW + idle + idle / 2), lineEnd);
        long read = NOW + readAfter;
        if (read >= lineEnd) {
            return;
        }
        long renewed = format.renewedMillis(stored.bytes(), lineEnd - read, read);
        long newEnd = renewed == 0 ? lineEnd : read + renewed;
        assertTrue(newEnd >= Math.min(end, read + idle), "an idle time from the read on, or its end");
        assertTrue(newEnd <= Math.min(end, read + idle + idle / 2));
        assertTrue(renewed == 0 || readAfter > idle / 2 - 1, "no write within half an idle time");
    }

    @Property(tries = 200)
    void aRefreshIsDueByTheTimeOfTheLoadWhateverTheOptionsOfWriterAndReader(
            @ForAll boolean isIdle, @ForAll @IntRange(max = 3) int hours, @ForAll @IntRange(max = 3) int readersHours) {
        EntryFormat.Stored stored = stored(format(isIdle ? 500 : 0), "v", true, hours * 3_600_000L, NOW);
        CacheConfig<String, String> reader = CacheConfig.builder("c")
                .loader(key -> key)
                .refreshAfter(Duration.ofSeconds(1))
                .timeToLive(Duration.ofHours(readersHours))
                .build();
        long end = stored.lineMillis() == 0 ? 0 : NOW + stored.lineMillis();
        Value read = new Value(Bytes.utf8("k"), stored.bytes(), 1, LineState.S, true, end);
        assertEquals(NOW + 1_000, new EntryFormat<>(reader, MAX_VALUE_BYTES).refreshMillis(read));
    }

    /** A refresh relies on this to tell a renewed value from a later write of an equal one. */
    @Property
    void aValueHasATimeExactlyIfALaterWriteHasOtherBytes(
            @ForAll boolean isIdle, @ForAll boolean isLoaded, @ForAll boolean expires) {
        EntryFormat<String, String> format = format(isIdle ? 500 : 0);
        long ttl = expires ? 60_000 : 0;
        Bytes first = stored(format, "a longer value", isLoaded, ttl, NOW).bytes();
        Bytes later = stored(format, "a longer value", isLoaded, ttl, NOW + 1).bytes();
        assertEquals(!first.equals(later), EntryFormat.hasTime(first));
    }

    @Example
    void theLongestValueCanBeLoaded() {
        String longest = "x".repeat(MAX_VALUE_BYTES - 9);
        Bytes stored = stored(format(500), longest, true, 5, NOW).bytes();
        assertEquals(MAX_VALUE_BYTES, stored.size());
        assertEquals(longest, format(0).valueOf("k", stored));
    }

    @Example
    void valuesWithoutAnIdleTimeAreNotRenewed() {
        Bytes stored = stored(format(0), "v", false, 0, NOW).bytes();
        assertEquals(0, format(100).renewedMillis(stored, 1, NOW));
    }

    @Example
    void sizesOutOfRangeAreRefused() {
        EntryFormat<String, String> format = format(0);
        assertThrows(BadRequestException.class, () -> format.key(""));
        assertThrows(BadRequestException.class, () -> format.key("x".repeat(513)));
        assertEquals(512, format.key("x".repeat(512)).size());
        assertThrows(BadRequestException.class, () -> stored(format, "x".repeat(MAX_VALUE_BYTES - 8), false, 0, NOW));
        assertEquals(
                MAX_VALUE_BYTES - 8,
                stored(format, "x".repeat(MAX_VALUE_BYTES - 9), false, 0, NOW)
                        .bytes()
                        .size());
    }

    @Example
    void allUnicodeCharactersSurviveEncoding() throws Exception {
        for (String text : java.util.List.of("", "plain", "grün", "\uD83D\uDE00", "\uFFFD", "?\uFFFD\uD83D\uDE00")) {
            assertEquals(text, Codec.utf8().decode(Codec.utf8().encode(text)));
        }
    }

    @Example
    void textThatIsNoTextIsRefusedInsteadOfBeingChanged() throws Exception {
        assertThrows(CodecException.class, () -> format(0).key("\uD800"));
        assertThrows(IllegalArgumentException.class, () -> Codec.utf8().decode(new byte[] {-1}));
        assertThrows(IllegalArgumentException.class, () -> Codec.longs().decode(new byte[5]));
        assertEquals(Long.MIN_VALUE, Codec.longs().decode(Codec.longs().encode(Long.MIN_VALUE)));
    }

    @Property(tries = 200)
    void aDescriptorSurvivesEncodingUnchanged(@ForAll @LongRange(min = 1) long generation) {
        CacheDescriptor descriptor = new CacheDescriptor(generation, "keys=utf8 values=long");
        assertEquals(descriptor, CacheDescriptor.decode(descriptor.encode()));
        assertEquals(
                "",
                CacheDescriptor.decode(new CacheDescriptor(generation, "").encode())
                        .format());
        assertThrows(IllegalStateException.class, () -> CacheDescriptor.decode(Bytes.utf8("something else")));
    }
}
