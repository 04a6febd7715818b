package io.sinkron.benchmarks.peers;

import io.sinkron.benchmarks.report.Hits;
import io.sinkron.spring.SinkronAutoConfiguration;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.caffeine.CaffeineCacheManager;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;

/** Hits of {@code @Cacheable} with typical values and keys. A contender's argument is its row in the contest, from 1. */
@NullMarked
public abstract class SpringValues extends Hits.LocalHits {
    private static final int ENTRIES = 256;

    /** This row has so many lists that most of them exceed the starter's budget for templates. */
    private static final int CROWDED_ROW = 7;

    private static final int CROWDED_ENTRIES = 8_192;
    private static final int ELEMENTS = 20;
    private static final String DESCRIPTION = "A short description of the product, as a list shows it";
    private static final BigDecimal PRICE = new BigDecimal("19.99");
    private static final List<String> TAGS = List.of("new", "sale");

    @SuppressWarnings("ReferenceEquality") // the hit of a local value is the very object of its miss
    private static Function<Long, ?> filled(Shop shop, int row, boolean isShared) {
        LongFunction<?> method = List.<LongFunction<?>>of(
                        shop::immutables,
                        shop::bean,
                        shop::beans,
                        shop::withLists,
                        id -> shop.byTwo("acme", id),
                        id -> shop.byRecord(new Query("acme", id)),
                        shop::beans)
                .get(row - 1);
        int entries = row == CROWDED_ROW ? CROWDED_ENTRIES : ENTRIES;
        shop.allowLoads(entries);
        for (long id = 0; id < entries; id++) {
            Object miss = method.apply(id);
            if (isShared && method.apply(id) == miss) {
                throw new IllegalStateException("the value is not shared");
            }
        }
        if (row == CROWDED_ROW) {
            // The caller has too few keys to reach all entries.
            AtomicLong next = new AtomicLong();
            return key -> method.apply(next.getAndIncrement() % CROWDED_ENTRIES);
        }
        return key -> method.apply(key % ENTRIES);
    }

    private SpringValues(AnnotationConfigApplicationContext app, int row, boolean isShared) {
        super(filled(app.getBean(Shop.class), row, isShared), app);
    }

    /** With the starter's cache manager and a node in memory. */
    public static final class OfSinkron extends SpringValues {
        /** Starts the application and fills the cache. */
        public OfSinkron(int row) {
            super(SpringHits.start(Shop.class, SinkronAutoConfiguration.class), row, true);
        }
    }

    /** With Spring's cache manager for Caffeine. */
    public static final class OfCaffeine extends SpringValues {
        /** Starts the application and fills the cache. */
        public OfCaffeine(int row) {
            super(SpringHits.start(Shop.class, ExpiringCaffeines.class), row, false);
        }
    }

    static class ExpiringCaffeines {
        /** Bounded, expiring and counting, as the starter's cache is. */
        @Bean
        CaffeineCacheManager cacheManager() {
            CaffeineCacheManager manager = new CaffeineCacheManager();
            manager.setCacheSpecification("maximumSize=16384,expireAfterWrite=1h,recordStats");
            return manager;
        }
    }

    /** A key. */
    public record Query(String tenant, long id) {}

    /** A value that is immutable if its list is. */
    public record Item(
            long id,
            String sku,
            String name,
            String description,
            BigDecimal price,
            int stock,
            boolean isActive,
            long changedMillis,
            List<String> tags) {
        static Item of(long id, List<String> tags) {
            return new Item(id, "SKU-" + id, "Product " + id, DESCRIPTION, PRICE, 12, true, id, tags);
        }
    }

    /** A mutable value with the same fields. */
    public static final class Product {
        public long id;
        public String sku = "";
        public String name = "";
        public String description = DESCRIPTION;
        public BigDecimal price = BigDecimal.ZERO;
        public int stock = 12;
        public boolean isActive = true;
        public long changedMillis;
        public List<String> tags = new ArrayList<>();

        static Product of(long id) {
            Product product = new Product();
            product.id = id;
            product.sku = "SKU-" + id;
            product.name = "Product " + id;
            product.price = PRICE;
            product.changedMillis = id;
            product.tags.addAll(TAGS);
            return product;
        }
    }

    /** The application. It fails after each entry was loaded once, so that no miss counts as a hit. */
    @EnableCaching
    public static class Shop {
        private final AtomicInteger loadsLeft = new AtomicInteger();

        public void allowLoads(int count) {
            loadsLeft.set(count);
        }

        @Cacheable("shop")
        public List<Item> immutables(long id) {
            return list(i -> Item.of(id + i, TAGS));
        }

        @Cacheable("shop")
        public Product bean(long id) {
            return loaded(Product.of(id));
        }

        @Cacheable("shop")
        public List<Product> beans(long id) {
            return list(i -> Product.of(id + i));
        }

        @Cacheable("shop")
        public List<Item> withLists(long id) {
            return list(i -> Item.of(id + i, new ArrayList<>(TAGS)));
        }

        @Cacheable("shop")
        public Item byTwo(String tenant, long id) {
            return loaded(Item.of(id, TAGS));
        }

        @Cacheable("shop")
        public Item byRecord(Query query) {
            return loaded(Item.of(query.id(), TAGS));
        }

        private <T> List<T> list(LongFunction<T> element) {
            return loaded(LongStream.range(0, ELEMENTS).mapToObj(element).toList());
        }

        private <T> T loaded(T value) {
            if (loadsLeft.decrementAndGet() < 0) {
                throw new IllegalStateException("no hit");
            }
            return value;
        }
    }
}
