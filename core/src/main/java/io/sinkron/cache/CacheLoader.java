package io.sinkron.cache;

import org.jspecify.annotations.Nullable;

/**
 * Loads the absent keys of a {@link CoherentCache}, such as from a database. It is called once for all nodes, however many ask for a key at the same time. Runs on the cache's {@linkplain CacheConfig.Builder#executor executor}, where it may block. Thread-safe.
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
