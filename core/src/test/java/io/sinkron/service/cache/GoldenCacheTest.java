package io.sinkron.service.cache;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.CodecException;
import io.sinkron.cache.CacheConfig;
import io.sinkron.formats.Golden;
import io.sinkron.machine.cache.CacheDescriptor;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** The lines of named caches are written as the frozen encodings say. */
class GoldenCacheTest {
    private static final CacheDescriptor DESCRIPTOR = new CacheDescriptor(3, "format");

    private static EntryFormat<String, String> format(long idleMillis) {
        return new EntryFormat<>(
                CacheConfig.builder("c").maxIdle(Duration.ofMillis(idleMillis)).build(), 1_000);
    }

    private static byte[] stored(EntryFormat<String, String> format, boolean isLoaded) {
        return format.stored(format.encoded("k", "value"), isLoaded, 5, 1_000)
                .bytes()
                .array();
    }

    @Test
    void descriptorsAndEntries() throws Exception {
        Golden descriptors = new Golden("cache-descriptors");
        descriptors.add("CacheDescriptor", DESCRIPTOR.encode().array());
        descriptors.check((name, bytes, level) -> assertEquals(DESCRIPTOR, CacheDescriptor.decode(Bytes.wrap(bytes))));
        Golden entries = new Golden("cache-entries");
        entries.add("written", stored(format(0), false));
        entries.add("idle", stored(format(500), false));
        entries.add("loaded-with-time", stored(format(0), true));
        entries.add("idle-with-time", stored(format(500), true));
        entries.add(
                "claimed",
                format(0)
                        .marked(Bytes.wrap(stored(format(0), false)), 13_000)
                        .orElseThrow()
                        .array());
        entries.check((name, bytes, level) -> assertEquals("value", format(0).valueOf("k", Bytes.wrap(bytes))));
    }

    @Test
    void anEntryOfALaterReleaseIsNotTakenForAnother() {
        byte[] later = stored(format(0), false);
        later[0] |= 8;
        CodecException refusal =
                assertThrows(CodecException.class, () -> format(0).valueOf("k", Bytes.wrap(later)));
        assertTrue(refusal.getMessage().contains("written by a later release"), refusal.getMessage());
    }
}
