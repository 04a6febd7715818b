package io.sinkron.cache;

import org.jspecify.annotations.Nullable;

/**
 * Loads the absent keys of a {@link CoherentCache}, such as from a database. It is called once for all nodes, however many ask for a key at the same time. Runs on the cache's {@linkplain CacheConfig.Builder#executor executor}, where it may block. Thread-safe.
 *
 * <ul>
 *   <li>A loaded value expires after an hour, unless the cache {@linkplain CacheConfig.Builder#timeToLive says otherwise}.
 *   <li>If the key is written while the loader runs, the written value stays. If it is removed, it is loaded again.
 *   <li>If only the time of the read ends, the load goes on, and its value is stored for later reads.
 *   <li>If the node closes while the loader runs, the value isn't stored, and another node can load the key at once.
 *   <li>A value above the cache's {@code maxStoredBytes} isn't kept. The readers that wait at one node share one load,
 *       and the nodes load in turn, in no particular order, so a read may time out. Raise the limit, or don't cache
 *       that value.
 *   <li>An entry that the codec can't decode is loaded anew, with a warning in the log.
 *   <li>Loaded values share half of the cluster's budget. In Redis they share half of {@code maxmemory}, or half of the
 *       budget if Redis has no limit. When they need room, the cache that has most of them loses its oldest ones.
 *   <li>Once other data takes about three quarters of the room, loaded values aren't kept. A reader then waits for
 *       no loader that is already running.
 *   <li>An update such as {@code merge} turns a loaded value into one that stays, unless the cache has a {@link CacheWriter}. {@link
 *       PutOptions#asLoaded} does the opposite for a value that you have loaded yourself.
 *   <li>After a failed {@linkplain CacheConfig.Builder#refreshAfter refresh}, the node logs a warning, and a read tries
 *       again a second later. A node runs up to 64 refreshes of a cache at once.
 * </ul>
 *
 * @param <K> keys
 * @param <V> values
 */
@SuppressWarnings("exports") // the annotations are for compilers, which ignore a missing one
@FunctionalInterface
public interface CacheLoader<K, V> {
    /**
     * Loads a key. A load that takes longer than {@link CacheConfig#loadTimeout} is interrupted, and its result is
     * discarded. The interrupt flag is cleared afterwards.
     *
     * @param key the absent key
     * @return the value; null if there is none: then the key is absent
     * @throws Exception the load has failed: the read ends with {@link LoadFailedException}, whose cause it is
     */
    @Nullable
    V load(K key) throws Exception;
}
