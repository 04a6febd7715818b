package io.sinkron.spring;

import static io.sinkron.spring.TwoInstances.hit;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.Codec;
import java.nio.ByteBuffer;
import java.sql.Timestamp;
import java.time.DayOfWeek;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.interceptor.SimpleKey;
import org.springframework.data.domain.PageRequest;
import org.springframework.data.domain.Sort;

/** Any object can be a key, and no key gets another key's value. */
@Timeout(120)
class CacheKeysTest {
    private static final String LONG_NAME =
            "com.example.shop.catalog.repository.ProductRepository.productsByCategoryAndOwner";

    private static TwoInstances apps;
    private static Clinic first;
    private static Clinic second;

    private final String name = UUID.randomUUID().toString();

    /** Has no text. Its {@code equals} ignores one field, and its hash code differs from process to process. */
    static class Filter {
        final String name;
        final long owner;
        final DayOfWeek day = DayOfWeek.MONDAY;
        final UUID request = UUID.randomUUID();

        Filter(String name, long owner) {
            this.name = name;
            this.owner = owner;
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Filter filter
                    && filter.name.equals(name)
                    && owner == filter.owner
                    && day == filter.day;
        }

        @Override
        public int hashCode() {
            return Objects.hash(name, owner, day);
        }
    }

    /** Its text is meant for people. */
    static class Pet extends Filter {
        Pet(String name, long owner) {
            super(name, owner);
        }

        @Override
        public String toString() {
            return name;
        }
    }

    /** Has a short text and no {@code equals}, as many entities do. */
    static class Entity {
        final String name;
        final Object owner;

        Entity(String name, Object owner) {
            this.name = name;
            this.owner = owner;
        }

        @Override
        public String toString() {
            return name;
        }
    }

    record Visit(Pet pet) {}

    @EnableCaching
    static class Clinic {
        @Cacheable(cacheNames = "visits", key = "#p0")
        public String visits(Object key, Supplier<String> source) {
            return source.get();
        }

        @Cacheable(cacheNames = "visits", key = "#p0", sync = true)
        public String visitsOnce(Object key, Supplier<String> source) {
            return source.get();
        }

        @Cacheable(cacheNames = "visits", key = "#p0", sync = true)
        public CompletableFuture<String> visitsLater(Object key, Supplier<String> source) {
            return CompletableFuture.completedFuture(source.get());
        }

        @CacheEvict(cacheNames = "visits", key = "#p0")
        public void evict(Object key) {}

        @Cacheable(cacheNames = LONG_NAME, key = "#p0", sync = true)
        public String product(String id, Supplier<String> source) {
            return source.get();
        }
    }

    @BeforeAll
    static void start() {
        apps = TwoInstances.start(Clinic.class);
        first = apps.first().getBean(Clinic.class);
        second = apps.second().getBean(Clinic.class);
    }

    @AfterAll
    static void stop() {
        apps.close();
    }

    @Test
    void eachKindOfKeyGetsItsOwnValueAndIsEvictedEverywhere() {
        List<IntFunction<Object>> kinds = List.of(
                owner -> new Filter(name, owner),
                owner -> new Pet(name, owner),
                owner -> new Entity(name, owner),
                owner -> new Entity(name + "nested", List.of(new Filter("Max", owner))),
                owner -> new Visit(new Pet(name, owner)),
                owner -> new SimpleKey(name, new Pet("Max", owner)),
                owner -> Map.of(name, Map.entry("pet", new Pet("Max", owner))),
                owner -> List.of(name, ByteBuffer.wrap(new byte[] {(byte) owner})),
                owner -> List.of(name, Timestamp.from(Instant.ofEpochSecond(1, owner))),
                owner -> List.of(name, PageRequest.of(owner, 5, Sort.by("name"))),
                owner -> name + (char) (Character.MIN_HIGH_SURROGATE + owner));
        for (IntFunction<Object> key : kinds) {
            String kind = "kind " + kinds.indexOf(key);
            assertEquals("one", first.visits(key.apply(1), () -> "one"), kind);
            assertEquals("one", second.visits(key.apply(1), () -> "loaded again"), kind);
            assertEquals("two", first.visitsOnce(key.apply(2), () -> "two"), kind);
            assertEquals(
                    "three", second.visitsLater(key.apply(3), () -> "three").join(), kind);
            assertEquals("one", first.visits(key.apply(1), () -> "loaded again"), kind);
            assertEquals("two", first.visits(key.apply(2), () -> "loaded again"), kind);
            assertNull(apps.there("visits").get(key.apply(4), String.class), kind);
            second.evict(key.apply(2));
            assertEquals("new", first.visits(key.apply(2), () -> "new"), kind);
        }
    }

    @Test
    void anObjectWithoutTextAndEqualsIsEqualToItselfAlone() {
        class Warehouse {}
        Entity cyclic = new Entity(name, new Object[1]);
        ((Object[]) cyclic.owner)[0] = cyclic;
        Function<Integer, Runnable> lambda = number -> () -> assertTrue(number > 0);
        List<Object> keys = List.of(
                new Warehouse(), new Warehouse(), new Object(), new Object(), cyclic, lambda.apply(1), lambda.apply(2));
        keys.forEach(key -> first.visits(key, () -> "of " + keys.indexOf(key)));
        keys.forEach(key -> assertEquals("of " + keys.indexOf(key), first.visits(key, hit())));
        second.evict(new Warehouse());
        assertEquals("new", first.visits(keys.get(1), () -> "new"));
    }

    @Test
    void aTransactionKeepsKeysWithTheSameTextApart() {
        apps.inTransaction(() -> {
            assertEquals("one", first.visits(new Pet(name, 1), () -> "one"));
            assertEquals("two", first.visits(new Pet(name, 2), () -> "two"));
            apps.here("visits").put(new Pet(name, 3), "three");
            assertNull(apps.here("visits").get(new Pet(name, 4)));
        });
        assertEquals("three", second.visits(new Pet(name, 3), hit()));
        assertEquals("one", second.visits(new Pet(name, 1), () -> "one"));
    }

    @Test
    void olderReleasesReadAndEvictTheSameEntry() throws Exception {
        String text = Pet.class.getName() + '"' + name + '"';
        Codec<String> json = apps.first().getBean(Codecs.class).json(String.class);
        first.visits(new Pet(name, 1), () -> "one");
        assertEquals(
                "one",
                json.decode(apps.entries("visits").get(text).orElseThrow().array()));
        first.visits(new Pet(name, 2), () -> "two");

        apps.entries("visits").put(text, Bytes.wrap(json.encode("of an unknown owner")));
        assertEquals("of an unknown owner", apps.there("visits").get(new Pet(name, 1), String.class));
        assertEquals("two again", first.visits(new Pet(name, 2), () -> "two again"));
        assertEquals("two again", second.visits(new Pet(name, 2), hit()));
    }

    @Test
    void aCacheMayHaveAnyName() {
        first.product(name, () -> "tea");
        assertEquals("tea", second.product(name, hit()));
        assertEquals(LONG_NAME, apps.here(LONG_NAME).getName());
        assertNull(apps.here("org" + LONG_NAME).get(name, String.class));
    }
}
