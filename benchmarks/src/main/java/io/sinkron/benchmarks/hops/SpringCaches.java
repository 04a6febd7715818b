package io.sinkron.benchmarks.hops;

import io.sinkron.Bytes;
import io.sinkron.Codec;
import io.sinkron.NodeId;
import io.sinkron.Sinkron;
import io.sinkron.cache.CacheConfig;
import io.sinkron.spring.cache.CacheRoutes;
import io.sinkron.spring.cache.CacheSetup;
import io.sinkron.spring.cache.SinkronCacheManager;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.cache.annotation.AnnotationCacheOperationSource;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.CachePut;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.interceptor.CacheInterceptor;
import tools.jackson.databind.json.JsonMapper;

/** Spring's cache annotations over the starter's cache manager, without an application context and its threads. */
@NullMarked
final class SpringCaches {
    private static final String NAME = "shop";

    private static final CacheConfig<String, Bytes> ENTRIES = CacheConfig.builder(
                    NAME, Codec.utf8(), CacheConfig.unnamed().values())
            .build();

    private SpringCaches() {}

    /** A bean whose methods take no time. */
    public static class Shop {
        /** Returns a cached value. */
        @Cacheable(NAME)
        public String price(String id) {
            return id;
        }

        /** Replaces a value. */
        @CachePut(NAME)
        public String save(String id) {
            return id;
        }

        /** Evicts a value. */
        @CacheEvict(NAME)
        public void change(String id) {}
    }

    static Shop shop(Sinkron node) {
        JsonMapper json = new JsonMapper();
        SinkronCacheManager manager = new SinkronCacheManager(
                node,
                type -> Codec.of(
                        "json", json::writeValueAsBytes, bytes -> json.readValue(bytes, json.constructType(type))),
                name -> new CacheSetup(ENTRIES, null, false, true, null, "", false),
                true);
        CacheInterceptor interceptor = new CacheInterceptor();
        interceptor.setCacheOperationSource(new AnnotationCacheOperationSource());
        new CacheRoutes(new DefaultListableBeanFactory(), manager, List.of(interceptor)).afterPropertiesSet();
        interceptor.afterSingletonsInstantiated();
        ProxyFactory proxies = new ProxyFactory(new Shop());
        proxies.addAdvice(interceptor);
        return (Shop) proxies.getProxy();
    }

    static NodeId homeOf(Sinkron node, String key) {
        // The starter stores a key of type String in quotes.
        return node.internals().lineStates(node.cache(ENTRIES), '"' + key + '"').home();
    }
}
