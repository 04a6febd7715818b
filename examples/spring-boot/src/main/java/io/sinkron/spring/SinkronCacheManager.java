package io.sinkron.spring;

import io.sinkron.Bytes;
import io.sinkron.Sinkron;
import io.sinkron.cache.CacheConfig;
import io.sinkron.spring.SinkronProperties.CacheOptions;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.interceptor.CacheAspectSupport;
import org.springframework.cache.interceptor.CacheResolver;
import org.springframework.cache.interceptor.SimpleCacheResolver;

/** Opens a coherent cache for each name, with its options from the properties. Thread-safe. */
@NullMarked
final class SinkronCacheManager implements CacheManager {
    private final Sinkron node;
    private final Codecs codecs;
    private final CacheSettings settings;
    private final boolean isRequired;
    private final @Nullable EvictionLog evictions;
    private final Map<String, SinkronCache> caches = new ConcurrentHashMap<>();
    private final List<Consumer<SinkronCache>> observers = new ArrayList<>();

    SinkronCacheManager(Sinkron node, Codecs codecs, CacheSettings settings, boolean isRequired) {
        this.node = node;
        this.codecs = codecs;
        this.settings = settings;
        this.isRequired = isRequired;
        this.evictions = Transactions.ARE_PRESENT ? new EvictionLog(node) : null;
        settings.names().forEach(name -> Property.set("caches." + name, name, this::open));
    }

    private synchronized SinkronCache open(String name) {
        SinkronCache cache = caches.get(name);
        if (cache == null) {
            CacheConfig<String, Bytes> config =
                    settings.config(name, node.cluster().status().level());
            CacheValues values = new CacheValues(
                    name,
                    settings.<Class<?>>option(name, CacheOptions::type),
                    settings.option(name, CacheOptions::values) == SinkronProperties.Values.LOCAL,
                    config.maxBytes() / 2,
                    codecs);
            cache = new SinkronCache(
                    new CacheStore(node, node.cache(config), values, evictions, isRequired), node.locks());
            caches.put(name, cache);
            for (Consumer<SinkronCache> observer : observers) {
                observer.accept(cache);
            }
        }
        return cache;
    }

    /** Passes each cache to the observer: those that are open, and later each new one. */
    synchronized void observe(Consumer<SinkronCache> observer) {
        observers.add(observer);
        caches.values().forEach(observer);
    }

    /** Makes the aspect give each call of an annotated method its own view of this manager's caches. */
    void serve(CacheAspectSupport aspect) {
        CacheResolver own = aspect.getCacheResolver();
        CacheResolver resolver = own != null ? own : new SimpleCacheResolver(this);
        aspect.setCacheResolver(call -> {
            Collection<? extends Cache> resolved = resolver.resolveCaches(call);
            List<Cache> views = new ArrayList<>(resolved.size());
            for (Cache cache : resolved) {
                views.add(cache instanceof SinkronCache coherent ? coherent.viewFor(call, aspect) : cache);
            }
            return views;
        });
    }

    @Override
    public Cache getCache(String name) {
        SinkronCache cache = caches.get(name);
        return cache != null ? cache : open(name);
    }

    @Override
    public Collection<String> getCacheNames() {
        return new TreeSet<>(caches.keySet());
    }
}
