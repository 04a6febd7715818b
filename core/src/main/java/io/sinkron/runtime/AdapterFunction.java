package io.sinkron.runtime;

import java.util.function.BiFunction;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Marks a {@code compute} function that one of Sinkron's own adapters passes to a cache. Such a function runs on the
 * node's shared threads even if the application has configured an executor, because all threads of that executor may be
 * blocked in calls to the adapter.
 */
@NullMarked
@FunctionalInterface
public interface AdapterFunction<K, V> extends BiFunction<K, V, V> {
    @Override
    V apply(K key, @Nullable V present);
}
