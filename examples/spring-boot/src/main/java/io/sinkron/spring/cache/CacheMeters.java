package io.sinkron.spring.cache;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.cache.CacheMeterBinder;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.NullMarked;

/** Spring's meters of one cache, with the tags that Spring Boot gives those of other caches. */
@NullMarked
public final class CacheMeters extends CacheMeterBinder<SinkronCache> {
    private CacheMeters(SinkronCache cache) {
        super(cache, cache.getName(), Tags.of("cache.manager", "cacheManager", "name", cache.getName()));
    }

    /** Registers the meters of each cache of a manager, also of those that open later. */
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
        // The node's own meters have the rest.
    }
}
