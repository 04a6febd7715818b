package io.sinkron.spring.cache;

import io.sinkron.Bytes;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.cache.support.SimpleValueWrapper;

/**
 * Remembers decoded values, so that a cache hit needn't decode the same JSON again. A value is used only while its
 * cache entry still has the same bytes, so it is never staler than the entry. When a limit is reached, the oldest
 * values are dropped first. Thread-safe, and a hit takes no lock.
 */
@NullMarked
final class DecodedValues {
    private final int maxEntries;
    private final long maxBytes;
    private final Map<Object, Decoded> values = new ConcurrentHashMap<>();
    private final Set<Object> oldestFirst = new LinkedHashSet<>();
    private volatile long bytes;

    private static final class Decoded {
        private final Type type;
        private final Supplier<?> hits;
        private final long bytes;
        private volatile Bytes stored;

        Decoded(Bytes stored, Type type, Supplier<?> hits, long bytes) {
            this.stored = stored;
            this.type = type;
            this.hits = hits;
            this.bytes = bytes;
        }
    }

    DecodedValues(int maxEntries, long maxBytes) {
        this.maxEntries = maxEntries;
        this.maxBytes = maxBytes;
    }

    /** Returns the value that was decoded from these bytes as this type, or null if none is kept. */
    @SuppressWarnings("ReferenceEquality") // a fast path, because hits usually pass the same Bytes object
    Cache.@Nullable ValueWrapper find(Object key, Bytes stored, @Nullable Type type) {
        Decoded decoded = values.get(key);
        if (decoded == null || !decoded.type.equals(type)) {
            return null;
        }
        if (decoded.stored != stored) {
            if (!decoded.stored.equals(stored)) {
                return null;
            }
            decoded.stored = stored;
        }
        return new SimpleValueWrapper(decoded.hits.get());
    }

    /**
     * Keeps a value if it is immutable throughout. An {@code ArrayList} of such values is kept too, and each hit gets a
     * list of its own with the same elements. The size of the stored bytes counts towards the byte limit.
     *
     * @return whether the value qualified; it may still have been dropped at once because of the limits
     */
    boolean offer(String key, Bytes stored, Type type, Object value) {
        if (value.getClass() == ArrayList.class && ((List<?>) value).stream().allMatch(PlainData::isImmutable)) {
            List<?> elements = new ArrayList<>((List<?>) value);
            keep(key, stored, type, () -> new ArrayList<>(elements), stored.size());
        } else if (PlainData.isImmutable(value)) {
            keep(key, stored, type, () -> value, stored.size());
        } else {
            return false;
        }
        return true;
    }

    long freeBytes() {
        return maxBytes - bytes;
    }

    /** Keeps a supplier that produces the value for each hit on an entry with these bytes. */
    synchronized void keep(Object key, Bytes stored, Type type, Supplier<?> hits, long sizeBytes) {
        forget(key);
        values.put(key, new Decoded(stored, type, hits, sizeBytes));
        oldestFirst.add(key);
        bytes += sizeBytes;
        while (values.size() > maxEntries || bytes > maxBytes) {
            forget(oldestFirst.iterator().next());
        }
    }

    synchronized void forget(Object key) {
        Decoded decoded = values.remove(key);
        if (decoded != null) {
            oldestFirst.remove(key);
            bytes -= decoded.bytes;
        }
    }

    synchronized void clear() {
        values.clear();
        oldestFirst.clear();
        bytes = 0;
    }
}
