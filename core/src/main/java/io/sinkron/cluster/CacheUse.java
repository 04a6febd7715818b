package io.sinkron.cluster;

import org.jspecify.annotations.NullMarked;

/**
 * The size of one cache in the cluster's shared store, which is either the replicated state or an external store.
 * Writes of the last second may be missing. Immutable.
 *
 * <pre>{@code
 * for (CacheUse cache : node.cluster().status().state().caches()) {
 *     System.out.println(cache.name() + ": " + cache.bytes() + " bytes, " + cache.evictions() + " evictions");
 * }
 * }</pre>
 *
 * @param name the cache's name; empty for the cache without a name
 * @param entries the number of its entries. In the replicated state, an expired entry is still counted for about a
 *     minute
 * @param bytes the size of its keys and values, plus about 220 bytes per entry
 * @param loadedBytes the space used by values from a loader. In Redis, this is somewhat more than their share of
 *     {@code bytes}
 * @param maxStoredBytes its {@linkplain io.sinkron.cache.CacheConfig.Builder#maxStoredBytes bound};
 *     {@link Long#MAX_VALUE} for none
 * @param keepsLoaded whether it {@linkplain io.sinkron.cache.CacheConfig.Builder#keepLoaded keeps loaded values}
 * @param evictions how many entries the cluster has evicted. With the replicated store each member counts from its own
 *     start
 */
@NullMarked
public record CacheUse(
        String name,
        long entries,
        long bytes,
        long loadedBytes,
        long maxStoredBytes,
        boolean keepsLoaded,
        long evictions) {}
