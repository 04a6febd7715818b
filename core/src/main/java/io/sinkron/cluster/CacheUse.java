package io.sinkron.cluster;

import org.jspecify.annotations.NullMarked;

/**
 * The size of one cache in main memory, which is the replicated state or an external store. Writes of the last second
 * may be missing. Immutable.
 *
 * <pre>{@code
 * for (CacheUse cache : node.cluster().status().state().caches()) {
 *     System.out.println(cache.name() + ": " + cache.bytes() + " bytes, " + cache.evictions() + " evictions");
 * }
 * }</pre>
 *
 * @param name the cache's name; empty for the cache without a name
 * @param entries its entries. An expired one leaves the sizes after about a minute in the replicated state, and after
 *     an eighth of its time to live in Redis
 * @param bytes their keys and values, and about 220 bytes for each
 * @param loadedBytes the room that its loaded values take. In Redis that is somewhat more than their part of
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
