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
 * Holds the values of one cache that stay in this process, because they can't be shared exactly as JSON, or because the
 * cache is configured not to share them. Thread-safe.
 *
 * <p>Evictions by other instances must still invalidate these objects. Each object is therefore stored with a number,
 * its <i>basis</i>, and is valid only while the key's entry in the cluster has the same basis.
 *
 * <p>An entry's basis is its version, unless the entry stores a basis explicitly. A {@link StoredJson} entry may store
 * one in its header, and a <i>token</i> is an entry that stores only a basis. An explicit basis keeps the objects valid
 * when only the version changes. That happens when a token replaces the placeholder of a load, or when a read rewrites
 * the token to extend its idle time.
 */
@NullMarked
final class LocalObjects {
    /** The first byte of a token. No JSON begins with it. */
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
        // ConcurrentLruCache.get creates a slot for an absent key, so avoid that call for keys with shared values.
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

    /**
     * Returns the key to use in the map. That is the text alone if it is unambiguous, because a string is faster to
     * look up.
     */
    private static Object place(CacheKey key) {
        return key.fields() == CacheKey.NO_FIELDS ? key.text() : key;
    }

    void clear() {
        objects.clear();
    }
}
