package io.sinkron.machine.cache;

import io.sinkron.cluster.CacheUse;
import io.sinkron.common.CacheKeys;
import io.sinkron.spi.MemoryUsage;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The index that eviction uses for a {@link MemoryTable}. It tracks the size of each cache, the order in which its
 * entries would be evicted, and the <em>dead</em> keys, which are tombstones that only keep older values from being
 * written back.
 *
 * <p>The sizes and the dead keys follow from the table's content, so they are equal at all replicas. The order and the
 * eviction counts may differ between replicas: no command depends on them, and they are not in snapshots. Not
 * thread-safe.
 */
@NullMarked
final class MemoryIndex {
    private final Map<String, Cache> caches = new TreeMap<>();
    private final NavigableSet<StoredKey> dead =
            new TreeSet<>(Comparator.<StoredKey>comparingLong(stored -> stored.value.version())
                    .thenComparing(stored -> stored.key));
    private long deadBytes;
    private long loadedBytes;
    private long lastOrder;

    private static final class Cache {
        final Order loaded = new Order();
        final Order put = new Order();

        /** The cache's eviction options; null if the table has no descriptor for the cache. */
        @Nullable
        Retention retention;

        long entries;
        long evictions;

        long evictableBytes() {
            return retention != null && retention.keepsLoaded() ? 0 : loaded.bytes;
        }

        Order orderOf(StoredKey stored) {
            return CacheKeys.isLoaded(stored.key, stored.value.value()) ? loaded : put;
        }
    }

    /** A doubly linked list of entries in eviction order, oldest first. */
    private static final class Order {
        @Nullable
        StoredKey oldest;

        @Nullable
        StoredKey newest;

        long bytes;

        void add(StoredKey stored, long order) {
            stored.order = order;
            stored.older = newest;
            if (newest == null) {
                oldest = stored;
            } else {
                newest.newer = stored;
            }
            newest = stored;
            bytes += stored.bytes();
        }

        void remove(StoredKey stored) {
            if (stored.older == null) {
                oldest = stored.newer;
            } else {
                stored.older.newer = stored.newer;
            }
            if (stored.newer == null) {
                newest = stored.older;
            } else {
                stored.newer.older = stored.older;
            }
            stored.older = null;
            stored.newer = null;
            bytes -= stored.bytes();
        }
    }

    /** Adds a key to the index. Call it after the key's value has changed. */
    void add(StoredKey stored) {
        if (stored.value.deleted()) {
            deadBytes += stored.value.isDead() && dead.add(stored) ? stored.bytes() : 0;
            return;
        }
        Cache cache = caches.computeIfAbsent(CacheKeys.region(stored.key), name -> new Cache());
        loadedBytes -= cache.evictableBytes();
        if (!CacheKeys.isGenerationKey(stored.key)) {
            cache.entries++;
            cache.orderOf(stored).add(stored, ++lastOrder);
        } else {
            cache.retention = Retention.of(stored.value.value());
        }
        loadedBytes += cache.evictableBytes();
    }

    /**
     * Removes a key from the index. Call it before the key's value changes, or before the key leaves the table.
     *
     * @param isEvicted whether the change is an eviction
     */
    void remove(StoredKey stored, boolean isEvicted) {
        if (stored.value.deleted()) {
            deadBytes -= dead.remove(stored) ? stored.bytes() : 0;
            return;
        }
        String name = CacheKeys.region(stored.key);
        Cache cache = caches.computeIfAbsent(name, first -> new Cache());
        loadedBytes -= cache.evictableBytes();
        if (CacheKeys.isGenerationKey(stored.key)) {
            cache.retention = null;
        } else {
            cache.entries--;
            cache.evictions += isEvicted ? 1 : 0;
            cache.orderOf(stored).remove(stored);
        }
        loadedBytes += cache.evictableBytes();
        if (cache.entries == 0 && cache.retention == null) {
            caches.remove(name);
        }
    }

    /** Moves an entry to the newest end of its list, so that it is evicted last. */
    void spare(StoredKey stored) {
        Cache cache = caches.get(CacheKeys.region(stored.key));
        if (cache != null && !stored.value.deleted() && !CacheKeys.isGenerationKey(stored.key)) {
            cache.orderOf(stored).remove(stored);
            cache.orderOf(stored).add(stored, ++lastOrder);
        }
    }

    /**
     * Returns the bytes of the values that loaders have produced, except in caches with the option {@code keepLoaded}.
     */
    long loadedBytes() {
        return loadedBytes;
    }

    /** Returns the dead key with the lowest version; null if there is none. */
    @Nullable
    StoredKey firstDead() {
        return dead.isEmpty() ? null : dead.first();
    }

    MemoryUsage.Dead dead() {
        return dead.isEmpty()
                ? MemoryUsage.Dead.NONE
                : new MemoryUsage.Dead(
                        deadBytes,
                        dead.first().value.version(),
                        dead.last().value.version());
    }

    List<CacheUse> caches() {
        List<CacheUse> uses = new ArrayList<>(caches.size());
        caches.forEach((name, cache) -> {
            Retention retention = cache.retention == null ? Retention.DEFAULT : cache.retention;
            uses.add(new CacheUse(
                    name,
                    cache.entries,
                    cache.loaded.bytes + cache.put.bytes,
                    cache.loaded.bytes,
                    retention.boundBytes(),
                    retention.keepsLoaded(),
                    cache.evictions));
        });
        return uses;
    }

    /** Returns a cache's oldest entries, the oldest first. */
    List<MemoryUsage.Entry> oldest(String name, boolean onlyLoaded, int limit) {
        Cache cache = caches.get(name);
        StoredKey loaded = cache == null ? null : cache.loaded.oldest;
        StoredKey put = cache == null || onlyLoaded ? null : cache.put.oldest;
        List<MemoryUsage.Entry> oldest = new ArrayList<>();
        while (oldest.size() < limit) {
            StoredKey next;
            if (loaded != null && (put == null || loaded.order < put.order)) {
                next = loaded;
                loaded = loaded.newer;
            } else if (put != null) {
                next = put;
                put = put.newer;
            } else {
                break;
            }
            oldest.add(new MemoryUsage.Entry(next.key, next.value.version(), next.bytes()));
        }
        return oldest;
    }
}
