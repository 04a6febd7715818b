package io.sinkron.spring.cache;

import io.sinkron.Bytes;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;

/**
 * Spares the hits of one cache from decoding a value again that nobody can change. A kept value is used only while its
 * entry has the same bytes, so it is never older than the entry.
 *
 * <p>It has the bounds of the cache's copies, with each value counted at the size of its JSON. The oldest values leave
 * first. Thread-safe, and a hit takes no lock.
 */
@NullMarked
final class DecodedValues {
    private final int maxEntries;
    private final long maxBytes;
    private final Map<String, Decoded> values = new ConcurrentHashMap<>();
    private final Set<String> oldestFirst = new LinkedHashSet<>();
    private long bytes;

    private static final class Decoded implements Cache.ValueWrapper {
        private final Type type;
        private final Object value;
        private volatile Bytes stored;

        Decoded(Bytes stored, Type type, Object value) {
            this.stored = stored;
            this.type = type;
            this.value = value;
        }

        @Override
        public Object get() {
            return value instanceof ArrayList<?> list ? new ArrayList<>(list) : value;
        }
    }

    DecodedValues(int maxEntries, long maxBytes) {
        this.maxEntries = maxEntries;
        this.maxBytes = maxBytes;
    }

    /** Returns the value that these bytes have given as this type, or null if it isn't kept. */
    @SuppressWarnings("ReferenceEquality") // a copy returns the same object until its entry changes
    Cache.@Nullable ValueWrapper find(String key, Bytes stored, @Nullable Type type) {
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
        return decoded;
    }

    /**
     * Keeps a value if it is immutable throughout. An {@code ArrayList} of such values is kept too, and each hit gets a
     * list of its own with the same elements.
     */
    void offer(String key, Bytes stored, Type type, Object value) {
        if (value.getClass() == ArrayList.class) {
            List<?> list = (List<?>) value;
            if (list.stream().allMatch(PlainData::isImmutable)) {
                keep(key, new Decoded(stored, type, new ArrayList<>(list)));
            }
        } else if (PlainData.isImmutable(value)) {
            keep(key, new Decoded(stored, type, value));
        }
    }

    private synchronized void keep(String key, Decoded decoded) {
        forget(key);
        values.put(key, decoded);
        oldestFirst.add(key);
        bytes += decoded.stored.size();
        while (values.size() > maxEntries || bytes > maxBytes) {
            forget(oldestFirst.iterator().next());
        }
    }

    synchronized void forget(String key) {
        Decoded decoded = values.remove(key);
        if (decoded != null) {
            oldestFirst.remove(key);
            bytes -= decoded.stored.size();
        }
    }

    synchronized void clear() {
        values.clear();
        oldestFirst.clear();
        bytes = 0;
    }
}
