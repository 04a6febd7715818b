package io.sinkron.spring.cache;

import io.sinkron.Bytes;
import io.sinkron.cache.CacheConfig;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The options with which one of Spring's caches opens.
 *
 * @param config the options of the coherent cache behind it
 * @param type the class of the values, if the application has named one
 * @param areValuesLocal whether all values stay in their process
 */
@NullMarked
public record CacheSetup(
        CacheConfig<String, Bytes> config, @Nullable Class<?> type, boolean areValuesLocal) {}
