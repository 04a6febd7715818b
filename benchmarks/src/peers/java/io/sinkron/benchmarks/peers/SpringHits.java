package io.sinkron.benchmarks.peers;

import io.sinkron.benchmarks.report.Contender;
import io.sinkron.benchmarks.report.Hits;
import io.sinkron.spring.SinkronAutoConfiguration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.caffeine.CaffeineCacheManager;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;

/** Hits of a method with Spring's {@code @Cacheable}: of a text that stays local, and of a shared list of records. */
@NullMarked
public abstract class SpringHits extends Hits.LocalHits {
    private static final int LISTS = 16;
    private static final int ROWS = 1_000;

    private SpringHits(AnnotationConfigApplicationContext app, Function<Catalog, Function<Long, ?>> method) {
        super(filled(method.apply(app.getBean(Catalog.class))), app);
    }

    private static Function<Long, ?> filled(Function<Long, ?> method) {
        for (long key = 0; key < Contender.KEYS; key++) {
            var _ = method.apply(key);
        }
        return method;
    }

    private static Function<Long, ?> texts(Catalog catalog) {
        return catalog::find;
    }

    private static Function<Long, ?> lists(Catalog catalog) {
        return key -> catalog.rows(key % LISTS);
    }

    /** A list that stayed local, such as without Jackson, would be fast for the wrong reason. */
    @SuppressWarnings("ReferenceEquality") // the hit of a local value is the very object of its miss
    private static Function<Long, ?> sharedLists(Catalog catalog) {
        List<Row> miss = catalog.rows(0L);
        if (catalog.rows(0L) == miss) {
            throw new IllegalStateException("the list is not shared");
        }
        return lists(catalog);
    }

    static AnnotationConfigApplicationContext start(Class<?> caches) {
        return start(Catalog.class, caches);
    }

    static AnnotationConfigApplicationContext start(Class<?> application, Class<?> caches) {
        AnnotationConfigApplicationContext app = new AnnotationConfigApplicationContext();
        // The report's own system properties begin with "sinkron", too.
        app.getEnvironment().getPropertySources().remove(StandardEnvironment.SYSTEM_PROPERTIES_PROPERTY_SOURCE_NAME);
        app.getEnvironment()
                .getPropertySources()
                .addFirst(new MapPropertySource(
                        "hits",
                        Map.of(
                                "sinkron.caches.work.values", "local",
                                "sinkron.caches.shop.time-to-live", "1h",
                                "sinkron.allow-single-node", "true")));
        app.register(application, caches);
        app.refresh();
        return app;
    }

    /** An element of a cached list. */
    public record Row(long id, String name, String city, long cents) {}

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

        /** Returns an immutable list, and fails after each list was loaded once. */
        @Cacheable("rows")
        public List<Row> rows(Long key) {
            if (loads.incrementAndGet() > LISTS) {
                throw new IllegalStateException("no hit");
            }
            return LongStream.range(0, ROWS)
                    .mapToObj(row -> new Row(row, "name " + row, "city " + key, row * 100))
                    .toList();
        }
    }

    /** With the starter's cache manager and a node in memory. */
    public static final class OfSinkron extends SpringHits {
        /** Starts the application and fills the cache. */
        public OfSinkron() {
            super(start(SinkronAutoConfiguration.class), SpringHits::texts);
        }
    }

    /** With Spring's cache manager for Caffeine. */
    public static final class OfCaffeine extends SpringHits {
        /** Starts the application and fills the cache. */
        public OfCaffeine() {
            super(start(Caffeines.class), SpringHits::texts);
        }
    }

    /** Lists of records with the starter's cache manager, which shares them as JSON. */
    public static final class ListsOfSinkron extends SpringHits {
        /** Starts the application and fills the cache. */
        public ListsOfSinkron() {
            super(start(SinkronAutoConfiguration.class), SpringHits::sharedLists);
        }
    }

    /** Lists of records with Spring's cache manager for Caffeine. */
    public static final class ListsOfCaffeine extends SpringHits {
        /** Starts the application and fills the cache. */
        public ListsOfCaffeine() {
            super(start(Caffeines.class), SpringHits::lists);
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
