package io.sinkron.spring.cache;

import io.sinkron.Bytes;
import io.sinkron.cache.CacheEntry;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.util.ConcurrentLruCache;

/**
 * The values of one cache that stay in this process. Each object is valid while its key's entry in the cluster has the
 * same <i>basis</i>, which is the entry's version. A <i>token</i> is an entry that names its basis instead, so that the
 * basis survives when a load's mark becomes the token, and when a read renews the token. An entry for
 * direct reads names its basis too. Thread-safe.
 */
@NullMarked
final class LocalObjects {
    /** Begins no JSON, so release 0.2.0 counts a token as absent. */
    private static final byte TOKEN = '!';

    private static final int TOKEN_BYTES = 1 + Long.BYTES;

    private final ConcurrentLruCache<Object, AtomicReference<@Nullable Kept>> objects;

    private record Kept(long basis, @Nullable Object value) implements Cache.ValueWrapper {
        @Override
        public @Nullable Object get() {
            return value;
        }
    }

    LocalObjects(int maxEntries) {
        objects = new ConcurrentLruCache<>(maxEntries, key -> new AtomicReference<>());
    }

    static Bytes token(long basis) {
        return Bytes.wrap(
                ByteBuffer.allocate(TOKEN_BYTES).put(TOKEN).putLong(basis).array());
    }

    static boolean isToken(Bytes stored) {
        return stored.size() == TOKEN_BYTES && stored.at(0) == TOKEN;
    }

    static long basis(CacheEntry<Bytes> entry) {
        Bytes stored = entry.value();
        if (!isToken(stored)) {
            long named = StoredJson.basis(stored);
            return named != StoredJson.FOR_ALL ? named : entry.version();
        }
        long basis = 0;
        for (int i = 1; i < TOKEN_BYTES; i++) {
            basis = (basis << 8) | (stored.at(i) & 0xff);
        }
        return basis;
    }

    /** Returns the key's object if it is valid for this entry. */
    Cache.@Nullable ValueWrapper find(CacheKey key, CacheEntry<Bytes> entry) {
        // The map makes a place for each key that it is asked for, and shared values need none.
        Kept kept = isToken(entry.value()) || objects.contains(place(key))
                ? objects.get(place(key)).get()
                : null;
        return kept != null && kept.basis() == basis(entry) ? kept : null;
    }

    void keep(CacheKey key, long basis, @Nullable Object value) {
        objects.get(place(key)).set(new Kept(basis, value));
    }

    void forget(CacheKey key) {
        objects.remove(place(key));
    }

    /** Most keys are told apart by their text, which a hit finds faster than the record around it. */
    private static Object place(CacheKey key) {
        return key.fields() == CacheKey.NO_FIELDS ? key.text() : key;
    }

    void clear() {
        objects.clear();
    }
}
