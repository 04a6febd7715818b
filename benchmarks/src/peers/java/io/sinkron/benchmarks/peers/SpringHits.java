package io.sinkron.benchmarks.peers;

import io.sinkron.benchmarks.report.Contender;
import io.sinkron.benchmarks.report.Hits;
import io.sinkron.spring.SinkronAutoConfiguration;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.caffeine.CaffeineCacheManager;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;

/** Hits of a method with Spring's {@code @Cacheable}. Both caches return the object that the method has returned. */
@NullMarked
public abstract class SpringHits extends Hits.LocalHits {
    private SpringHits(AnnotationConfigApplicationContext app) {
        super(app.getBean(Catalog.class)::find, app);
    }

    private static AnnotationConfigApplicationContext start(Class<?> caches) {
        AnnotationConfigApplicationContext app = new AnnotationConfigApplicationContext();
        // The report's own system properties begin with "sinkron", too.
        app.getEnvironment().getPropertySources().remove(StandardEnvironment.SYSTEM_PROPERTIES_PROPERTY_SOURCE_NAME);
        app.getEnvironment()
                .getPropertySources()
                .addFirst(new MapPropertySource(
                        "hits", Map.of("sinkron.caches.work.values", "local", "sinkron.allow-single-node", "true")));
        app.register(Catalog.class, caches);
        app.refresh();
        for (long key = 0; key < Contender.KEYS; key++) {
            app.getBean(Catalog.class).find(key);
        }
        return app;
    }

    /** The application. */
    @EnableCaching
    public static class Catalog {
        private final AtomicInteger loads = new AtomicInteger();

        /** Fails after each key was loaded once, so that no miss counts as a hit. */
        @Cacheable("work")
        public String find(Long key) {
            if (loads.incrementAndGet() > Contender.KEYS) {
                throw new IllegalStateException("no hit");
            }
            return "x".repeat(Contender.VALUE_BYTES) + key;
        }
    }

    /** With the starter's cache manager and a node in memory. */
    public static final class OfSinkron extends SpringHits {
        /** Starts the application and fills the cache. */
        public OfSinkron() {
            super(start(SinkronAutoConfiguration.class));
        }
    }

    /** With Spring's cache manager for Caffeine. */
    public static final class OfCaffeine extends SpringHits {
        /** Starts the application and fills the cache. */
        public OfCaffeine() {
            super(start(Caffeines.class));
        }
    }

    static class Caffeines {
        /** Bounded and counting, as the starter's caches are. */
        @Bean
        CacheManager cacheManager() {
            CaffeineCacheManager manager = new CaffeineCacheManager();
            manager.setCacheSpecification("maximumSize=16384,recordStats");
            return manager;
        }
    }
}
