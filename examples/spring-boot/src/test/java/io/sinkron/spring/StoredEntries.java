package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.sinkron.release.Archives;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.DayOfWeek;
import java.time.LocalDate;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.ConfigurableApplicationContext;

/**
 * An application whose caches have one of each kind of key and value. Run it once for a release, with the release's
 * classes before the test classes; the argument is the folder for the archive that {@link ReleasedStarterTest} opens.
 * The names of the key classes are part of the stored keys.
 */
final class StoredEntries {
    static final String ARCHIVE = "caches.zip";

    /** Results expire after an hour by default, and an archive is read for years. */
    static final String FOR_EVER = "sinkron.cache-defaults.time-to-live=0";

    private StoredEntries() {}

    record Product(String id, long cents, List<String> tags) {}

    record Shelf(String row, int place) {}

    /** Its text hides a field, so its entries store a digest of the key. */
    record Account(String name, int tenant) {
        @Override
        public String toString() {
            return name;
        }
    }

    @EnableCaching
    static class Catalog {
        private final List<String> loads = new CopyOnWriteArrayList<>();

        public List<String> loads() {
            return loads;
        }

        private <T> T loaded(String name, T value) {
            loads.add(name);
            return value;
        }

        @Cacheable("products")
        public Product product(String id) {
            return loaded("product " + id, id.equals("absent") ? null : stored(id));
        }

        @CacheEvict("products")
        public void evict(String id) {}

        @Cacheable(cacheNames = "synchronized", sync = true)
        public Product once(String id) {
            return loaded("once", stored(id));
        }

        @Cacheable("later")
        public CompletableFuture<Product> later(String id) {
            return CompletableFuture.completedFuture(loaded("later", stored(id)));
        }

        @Cacheable("optional")
        public Optional<Product> maybe(String id) {
            return Optional.of(loaded("maybe", stored(id)));
        }

        @Cacheable("lists")
        public List<Product> all() {
            return loaded("all", List.of(stored("apple"), stored("pear")));
        }

        @Cacheable("pairs")
        public long sum(long left, long right) {
            return loaded("sum", left + right);
        }

        /** JSON can't carry this value, so the cluster keeps a token for it. */
        @Cacheable("local")
        public Supplier<String> greeting(String name) {
            return loaded("greeting", () -> "hello " + name);
        }

        @Cacheable("digests")
        public int tenant(Account account) {
            return loaded("tenant " + account.tenant(), account.tenant());
        }

        @Cacheable("versioned")
        public Product versioned(String id) {
            return loaded("versioned", stored(id));
        }

        @Cacheable("keys")
        public String name(Object key) {
            return loaded("name " + key, key.getClass().isRecord() ? "shelf" : "grüße");
        }
    }

    private static Product stored(String id) {
        return new Product(id, 120, List.of("fruit"));
    }

    static ConfigurableApplicationContext start(Path directory) {
        return Apps.start(
                Catalog.class,
                "sinkron.allow-single-node=true",
                "sinkron.data-directory=" + directory,
                "sinkron.log-segment-size=1MB",
                FOR_EVER,
                "sinkron.caches.products.max-entries=100",
                "sinkron.caches.versioned.version=2");
    }

    /** Calls every method, and checks what it returns. */
    static void readAll(Catalog catalog) {
        assertEquals(stored("apple"), catalog.product("apple"));
        assertNull(catalog.product("absent"));
        assertEquals(stored("apple"), catalog.once("apple"));
        assertEquals(stored("apple"), catalog.later("apple").join());
        assertEquals(Optional.of(stored("apple")), catalog.maybe("apple"));
        assertEquals(List.of(stored("apple"), stored("pear")), catalog.all());
        assertEquals(5, catalog.sum(2, 3));
        assertEquals("shelf", catalog.name(new Shelf("a", 1)));
        for (Object key : List.of(
                7,
                "a \"quoted\" text",
                "long ".repeat(100),
                new UUID(1, 2),
                DayOfWeek.MONDAY,
                LocalDate.of(2026, 1, 2),
                List.of("a", 1),
                Set.of("a", "b"),
                Map.of("a", 1))) {
            assertEquals("grüße", catalog.name(key));
        }
    }

    public static void main(String[] arguments) throws Exception {
        Path directory = Files.createTempDirectory("archive");
        try (ConfigurableApplicationContext app = start(directory)) {
            readAll(app.getBean(Catalog.class));
            assertEquals(
                    "hello anna", app.getBean(Catalog.class).greeting("anna").get());
            assertEquals(1, app.getBean(Catalog.class).tenant(new Account("anna", 1)));
            assertEquals(stored("apple"), app.getBean(Catalog.class).versioned("apple"));
        }
        Archives.pack(directory, Path.of(arguments[0], ARCHIVE));
    }
}
