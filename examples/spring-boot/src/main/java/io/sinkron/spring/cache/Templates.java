package io.sinkron.spring.cache;

import io.sinkron.Bytes;
import java.lang.reflect.Type;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;

/**
 * Keeps a {@link Template} for the mutable values that are hit repeatedly. All caches of a manager share one budget: 1 %
 * of the heap, and at most 16 MiB. An outdated template is never used, and stays until another needs its room.
 *
 * <p>Making a template costs as much as a few decodings, so an entry gets one only after {@link #HITS} hits. Once the
 * budget is nearly used up, the threshold rises to {@link #HITS_WHEN_FULL}. Otherwise a large working set would keep
 * making templates that are displaced before they are used. Thread-safe.
 */
@NullMarked
final class Templates {
    static final int HITS = 8;
    static final int HITS_WHEN_FULL = 128;

    private static final int HITS_AFTER_REFUSAL = 1_024;
    private static final long MAX_BYTES = 16 << 20;
    private static final int COUNTER_BYTES = 64;
    private static final int ENTRY_BYTES = 256;

    private final long maxTemplateBytes;
    private final long maxCounters;
    private final DecodedValues kept;

    /**
     * How often each entry was decoded, by a hash of its cache, key and bytes. A collision is harmless, because it only
     * makes a template appear earlier or later.
     */
    private final Map<Integer, Integer> counters = new ConcurrentHashMap<>();

    private record Key(String cache, String key) {}

    /** One template may take an eighth of the budget, and the counters take a sixteenth. */
    Templates(long heapBytes) {
        long budget = Math.min(MAX_BYTES, heapBytes / 100);
        maxTemplateBytes = budget / 8;
        maxCounters = budget / 16 / COUNTER_BYTES;
        kept = new DecodedValues(Integer.MAX_VALUE, budget - budget / 16);
    }

    /**
     * Returns a new copy of the value that was decoded from these bytes as this type, or null if it has no template.
     */
    Cache.@Nullable ValueWrapper find(String cache, String key, Bytes stored, @Nullable Type type) {
        return kept.find(new Key(cache, key), stored, type);
    }

    /**
     * Counts one decoding of an entry, and makes a template once the entry has been decoded often enough. The decoding
     * must be {@linkplain JacksonCodec pure}, and the application must not have received the value yet, because it
     * could modify it.
     */
    void offer(String cache, String key, Bytes stored, Type type, Object value) {
        if (stored.size() > maxTemplateBytes) {
            return;
        }
        if (counters.size() >= maxCounters) {
            counters.clear();
        }
        int hash = Objects.hash(cache, key, stored);
        if (counters.merge(hash, 1, Integer::sum) < (kept.freeBytes() < maxTemplateBytes ? HITS_WHEN_FULL : HITS)) {
            return;
        }
        // Delay the next attempt, in case no template can be made. This also keeps concurrent hits from making the same
        // one.
        counters.put(hash, -HITS_AFTER_REFUSAL);
        Template template = Template.of(value);
        if (template != null) {
            long bytes = ENTRY_BYTES + 2L * key.length() + stored.size() + Template.estimateBytes(value);
            if (bytes <= maxTemplateBytes) {
                kept.keep(new Key(cache, key), stored, type, template, bytes);
                counters.remove(hash);
            }
        }
    }
}
