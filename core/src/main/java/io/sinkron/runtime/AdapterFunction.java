package io.sinkron.runtime;

import java.util.function.BiFunction;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A function of {@code compute} that one of Sinkron's own adapters gives to a cache. It runs on the node's shared
 * threads even if the application has set an executor, because the adapter's callers may occupy that executor.
 */
@NullMarked
@FunctionalInterface
public interface AdapterFunction<K, V> extends BiFunction<K, V, V> {
    @Override
    V apply(K key, @Nullable V present);
}
