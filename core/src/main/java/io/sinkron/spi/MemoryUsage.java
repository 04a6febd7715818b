package io.sinkron.spi;

import io.sinkron.Answer;
import io.sinkron.Bytes;
import io.sinkron.cluster.CacheUse;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * What main memory, the cache's shared store, contains after a {@link MemoryUpkeep}. A <em>horizon</em> is a version up
 * to which the store may forget deleted keys: see {@link MemoryUpkeep#horizon}. Immutable.
 *
 * @param caches the size of each cache that has entries or a descriptor (the record of its settings)
 * @param dead the tombstones of deleted keys that a horizon would remove early, to free their space
 * @param oldest the eviction candidates that the upkeep asked for, oldest first
 * @param usedBytes the size of everything in the store, including data other than caches
 * @param maxBytes the size at which the store refuses data; 0 if it has no such limit
 * @param expired how much of each cache in {@code caches} has expired, for the caches that have expired entries
 * @param waiting the removed or expired keys that the store must keep, even beyond their usual retention time, until a
 *     horizon reaches their versions
 */
@NullMarked
public record MemoryUsage(
        List<CacheUse> caches,
        Dead dead,
        List<Entry> oldest,
        long usedBytes,
        long maxBytes,
        List<Expired> expired,
        Waiting waiting)
        implements Answer {
    /** The usage of a store that doesn't track its size. Nothing is evicted from such a store. */
    public static final MemoryUsage UNKNOWN =
            new MemoryUsage(List.of(), Dead.NONE, List.of(), 0, Long.MAX_VALUE, List.of(), Waiting.NONE);

    /**
     * Creates a usage report with immutable copies of the lists.
     *
     * @param caches the caches that have entries or a descriptor
     * @param dead the tombstones that a horizon would remove
     * @param oldest the entries that were asked for, the oldest first
     * @param usedBytes the size of everything in the store
     * @param maxBytes the size at which the store refuses data; 0 if it has no such limit
     * @param expired the parts of {@code caches} that have expired
     * @param waiting the version range of the keys that the store must keep until a horizon reaches them
     */
    public MemoryUsage {
        caches = List.copyOf(caches);
        oldest = List.copyOf(oldest);
        expired = List.copyOf(expired);
    }

    /**
     * The keys that the store can't forget yet, because no horizon has reached them: see
     * {@link MemoryStore#keepUntilHorizon}.
     *
     * @param lowestVersion no such key has a lower version; 0 if there is none
     * @param highestVersion no such key has a higher version; 0 if there is none
     */
    public record Waiting(long lowestVersion, long highestVersion) {
        /** Indicates that no key is waiting for a horizon. */
        public static final Waiting NONE = new Waiting(0, 0);
    }

    /**
     * The entries of a cache that have expired, but that the store hasn't removed yet. They still use space, so they
     * count towards eviction, but the cache's reported size excludes them.
     *
     * @param cache the cache's name
     * @param entries their part of {@link CacheUse#entries}
     * @param bytes their part of {@link CacheUse#bytes}
     * @param loadedBytes their part of {@link CacheUse#loadedBytes}
     */
    public record Expired(String cache, long entries, long bytes, long loadedBytes) {}

    /**
     * The {@linkplain MemoryValue#isDead dead} keys: tombstones whose only purpose is to make the store reject older
     * values.
     *
     * @param bytes their size
     * @param lowestVersion the lowest of their versions; 0 if there is no dead key
     * @param highestVersion the highest of their versions; 0 if there is no dead key
     */
    public record Dead(long bytes, long lowestVersion, long highestVersion) {
        /** No key is dead. */
        public static final Dead NONE = new Dead(0, 0, 0);
    }

    /**
     * A candidate for eviction. The cluster evicts it only if its value still has this version. If the upkeep has set
     * {@link MemoryUpkeep#onlyLoaded}, the value must also be one that a cache's loader produced.
     *
     * @param key the key in main memory
     * @param version the version of its value
     * @param bytes the entry's size, as counted in {@link CacheUse#loadedBytes} if {@code onlyLoaded} is set, and
     *     otherwise as counted in {@link CacheUse#bytes}
     */
    public record Entry(Bytes key, long version, long bytes) {}
}
