package io.sinkron.spring.cache;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.cache.CacheMeterBinder;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.NullMarked;

/** Micrometer's standard cache meters for one cache, with the tags that Spring Boot uses for other providers. */
@NullMarked
public final class CacheMeters extends CacheMeterBinder<SinkronCache> {
    private CacheMeters(SinkronCache cache) {
        super(cache, cache.getName(), Tags.of("cache.manager", "cacheManager", "name", cache.getName()));
    }

    /** Registers the meters of each cache of a manager, including the caches that open later. */
    public static void bind(SinkronCacheManager manager, MeterRegistry registry) {
        manager.observe(cache -> new CacheMeters(cache).bindTo(registry));
    }

    private long read(ToLongFunction<SinkronCache> number) {
        SinkronCache cache = getCache();
        return cache == null ? 0 : number.applyAsLong(cache);
    }

    @Override
    protected Long size() {
        return read(cache -> cache.getNativeCache().statistics().size());
    }

    @Override
    protected long hitCount() {
        return read(cache -> cache.counters().hits().sum());
    }

    @Override
    protected Long missCount() {
        return read(cache -> cache.counters().misses().sum());
    }

    @Override
    protected Long evictionCount() {
        return read(cache -> cache.getNativeCache().statistics().evictions());
    }

    @Override
    protected long putCount() {
        return read(cache -> cache.counters().puts().sum());
    }

    @Override
    protected void bindImplementationSpecificMetrics(MeterRegistry registry) {
        // No further meters are needed, because the node's own meters cover the implementation.
    }
}
