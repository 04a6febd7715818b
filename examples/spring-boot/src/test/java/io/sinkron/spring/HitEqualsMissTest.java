package io.sinkron.spring;

import static io.sinkron.spring.RandomValues.describe;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.Codec;
import io.sinkron.Effort;
import io.sinkron.cache.CoherentCache;
import io.sinkron.spring.RandomValues.Item;
import io.sinkron.spring.RandomValues.Order;
import io.sinkron.spring.RandomValues.Reduced;
import io.sinkron.transport.inmemory.TestCluster;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.CachePut;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.data.domain.Page;
import org.springframework.data.domain.PageImpl;
import org.springframework.data.domain.PageRequest;
import reactor.core.publisher.Mono;

/** A cached method returns what it would return without the cache, whatever the value is. */
@Timeout(120)
class HitEqualsMissTest {
    private static TestCluster cluster;
    private static List<ConfigurableApplicationContext> apps;
    private static Shop first;
    private static Shop second;

    private final String id = UUID.randomUUID().toString();

    @EnableCaching
    static class Shop {
        @Cacheable(cacheNames = "values", key = "#p0")
        public Order order(String id, Supplier<Order> source) {
            return source.get();
        }

        @Cacheable(cacheNames = "values", key = "#p0", sync = true)
        public List<Order> orders(String id, Supplier<List<Order>> source) {
            return source.get();
        }

        @Cacheable(cacheNames = "values", key = "#p0")
        public Item item(String id, Supplier<Item> source) {
            return source.get();
        }

        @Cacheable(cacheNames = "values", key = "#p0")
        public Mono<Item> later(String id, Supplier<Item> source) {
            return Mono.fromSupplier(source);
        }

        @Cacheable(cacheNames = "values", key = "#p0", sync = true)
        public CompletableFuture<Item> laterOnce(String id, Supplier<Item> source) {
            return Apps.inThread(source);
        }

        @Cacheable(cacheNames = "values", key = "#p0")
        public Object any(String id, Supplier<Object> source) {
            return source.get();
        }

        @Cacheable(cacheNames = "values", key = "#p0", sync = true)
        public Object anyOnce(String id, Supplier<Object> source) {
            return source.get();
        }

        @Cacheable(cacheNames = "pages", key = "#p0")
        public Page<String> page(String id, Supplier<Page<String>> source) {
            return source.get();
        }

        @Cacheable(cacheNames = "local", key = "#p0")
        public String local(String id, Supplier<String> source) {
            return source.get();
        }

        @Cacheable(cacheNames = "idle", key = "#p0")
        public Object idle(String id, Supplier<Object> source) {
            return source.get();
        }

        @CachePut(cacheNames = "values", key = "#p0")
        public Reduced reduce(String id, Reduced item) {
            return item;
        }

        @CacheEvict("values")
        public void evict(String id) {}

        @CacheEvict(cacheNames = "values", allEntries = true)
        public void evictAll() {}
    }

    @BeforeAll
    static void start() {
        cluster = TestCluster.start(1);
        apps = Stream.of(cluster.node("n1"), cluster.addClient("shop"))
                .map(node -> Apps.start(
                        node,
                        Shop.class,
                        "sinkron.caches.values.load-timeout=2m",
                        "sinkron.caches.values.max-size=1MB",
                        "sinkron.caches.idle.max-idle=1h",
                        "sinkron.caches.local.values=local",
                        "sinkron.caches.local.max-entries=8"))
                .toList();
        first = apps.get(0).getBean(Shop.class);
        second = apps.get(1).getBean(Shop.class);
    }

    @AfterAll
    static void stop() {
        apps.forEach(ConfigurableApplicationContext::close);
        cluster.close();
    }

    private static <T> Supplier<T> hit() {
        return Assertions::fail;
    }

    private static Item blocked() {
        Item item = new Item();
        item.isBlocked = true;
        return item;
    }

    private static Cache cache(String name) {
        return apps.get(0).getBean(CacheManager.class).getCache(name);
    }

    /** Opens a cache as release 0.2.0 does. */
    private static CoherentCache<String, Bytes> entries(String name) {
        return cluster.node("n1").cache(name, Codec.utf8(), Codec.of("spring-json", Bytes::array, Bytes::wrap));
    }

    private interface Method<T> {
        T call(Shop at, String key, Supplier<T> source);
    }

    /** Returns whether the value was shared. */
    private <T> boolean check(long seed, Method<T> method, Function<RandomValues, T> shape) {
        String key = UUID.randomUUID().toString();
        String expected = describe(shape.apply(new RandomValues(seed)));
        AtomicInteger loads = new AtomicInteger();
        Supplier<T> source = () -> {
            loads.incrementAndGet();
            return shape.apply(new RandomValues(seed));
        };
        for (Shop at : List.of(first, first, second, second, first)) {
            assertEquals(expected, describe(method.call(at, key, source)), "seed " + seed);
        }
        assertTrue(loads.get() <= 2, "seed " + seed + " loaded " + loads + " times");
        return loads.get() == 1;
    }

    @Test
    void everyHitOfARandomValueEqualsItsMissAtEveryInstance() {
        int seeds = Effort.scale(150);
        int shared = 0;
        for (long seed = Effort.firstSeed(); seed < Effort.firstSeed() + seeds; seed++) {
            boolean isShared = switch ((int) (seed % 5)) {
                case 0 -> check(seed, Shop::order, values -> values.order(2));
                case 1 -> check(seed, Shop::orders, values -> values.list(() -> values.order(0), 2));
                case 2 -> check(seed, Shop::item, RandomValues::item);
                case 3 -> check(seed, (at, key, source) -> at.later(key, source).block(), RandomValues::item);
                default -> check(seed, Shop::any, values -> values.note(2));
            };
            shared += isShared ? 1 : 0;
        }
        assertTrue(shared > seeds / 3 && shared < seeds * 9 / 10, shared + " of " + seeds + " values were shared");
    }

    @Test
    void aPageStaysLocalAndOneLineSaysWhy() {
        try (Logs logs = new Logs()) {
            for (String key : List.of(id, id + 2)) {
                Page<String> page = new PageImpl<>(List.of("tea"), PageRequest.of(0, 1), 9);
                assertSame(page, first.page(key, () -> page));
                assertSame(page, first.page(key, hit()));
            }
            assertEquals(1, logs.with("INFO Cache 'pages'", "PageImpl").size(), logs::toString);
        }
    }

    @Test
    @SuppressWarnings("ReferenceEquality") // asks for the same instance
    void noValueFailsOrIsConsumed() {
        Iterator<String> once = List.of("a").iterator();
        List<Object> deep = new ArrayList<>();
        for (int i = 0; i < 20_000; i++) {
            deep = new ArrayList<>(List.of(deep));
        }
        Object throwing = new Object() {
            @SuppressWarnings({"unused", "EffectivelyPrivate"})
            public String getName() {
                throw new IllegalStateException("not loaded");
            }
        };
        List<Object> values = List.of(
                once,
                deep,
                throwing,
                Stream.of(1),
                String.class,
                (Runnable) () -> {},
                "x".repeat(600_000),
                Collections.unmodifiableList(new RandomValues.Lazy<>()));
        for (BiFunction<String, Supplier<Object>, Object> method :
                List.<BiFunction<String, Supplier<Object>, Object>>of(first::any, first::anyOnce)) {
            for (Object value : values) {
                String key = UUID.randomUUID().toString();
                assertTrue(value == method.apply(key, () -> value));
                assertTrue(value == method.apply(key, hit()));
            }
        }
        assertTrue(once.hasNext());
    }

    @Test
    void aValueBeyondTheClustersLimitStaysLocal() {
        String large = "x".repeat(5_000_000);
        assertSame(large, first.idle(id, () -> large));
        assertSame(large, first.idle(id, hit()));
    }

    @Test
    void aChangeAnywhereEndsAllLocalObjects() {
        List<Runnable> changes = List.of(
                () -> second.evict(id),
                second::evictAll,
                () -> entries("values").remove('"' + id + '"'));
        for (Runnable change : changes) {
            Item here = first.item(id, HitEqualsMissTest::blocked);
            Item there = second.item(id, HitEqualsMissTest::blocked);
            assertNotSame(here, there);
            assertSame(here, first.item(id, hit()));
            assertSame(there, second.item(id, hit()));
            change.run();
            // The second load makes a new token, which the first instance's old object must not match.
            assertNotSame(there, second.item(id, HitEqualsMissTest::blocked));
            assertNotSame(here, first.item(id, HitEqualsMissTest::blocked));
        }
    }

    @Test
    void anEvictionBeatsTheLoadOfALocalObject() {
        Item old = first.item(id, () -> {
            second.evict(id);
            second.item(id, HitEqualsMissTest::blocked);
            return blocked();
        });
        assertNotSame(old, first.item(id, HitEqualsMissTest::blocked));
    }

    @Test
    void aLocalObjectOutlivesTheRenewalOfItsToken() {
        Item item = blocked();
        first.idle(id, () -> item);
        String key = '"' + id + '"';
        entries("idle").put(key, entries("idle").get(key).orElseThrow());
        assertSame(item, first.idle(id, hit()));
    }

    @Test
    void syncLoadsALocalValueOnceForEachInstance() {
        for (boolean isAsync : List.of(false, true)) {
            AtomicInteger loads = new AtomicInteger();
            CountDownLatch calls = new CountDownLatch(6);
            Supplier<Item> source = () -> {
                loads.incrementAndGet();
                Apps.await("all have called", () -> calls.getCount() == 0);
                return blocked();
            };
            Stream.of(first, second, first, second, first, second)
                    .map(at -> Apps.inThread(() -> {
                        calls.countDown();
                        return isAsync ? at.laterOnce(id + 1, source).join() : at.anyOnce(id, source::get);
                    }))
                    .toList()
                    .forEach(read -> assertTrue(((Item) read.join()).isBlocked));
            assertEquals(2, loads.get());
        }
    }

    @Test
    void aValueThatWasPutAsASubclassIsNeverReadAsItsBaseClass() {
        first.reduce(id, new Reduced());
        assertEquals(Reduced.class, first.item(id, hit()).getClass());
        assertEquals(Reduced.class, second.item(id, Reduced::new).getClass());
    }

    @Test
    void localValuesAreNotSharedAndAreBounded() {
        assertEquals("here", first.local(id, () -> "here"));
        assertEquals("there", second.local(id, () -> "there"));
        assertEquals("here", first.local(id, hit()));
        assertNull(first.local(id + "null", () -> null));
        assertNull(first.local(id + "null", hit()));
        for (int i = 0; i < 20; i++) {
            first.local(id + i, () -> "other");
        }
        assertEquals("again", first.local(id, () -> "again"));
    }

    /** Release 0.2.0 decodes each entry whole, and counts a failure as a miss. */
    @Test
    void theReleaseBeforeReadsSharedValuesAndMissesTokens() throws Exception {
        Codec<Item> json = apps.get(0).getBean(Codecs.class).json(Item.class);
        Item item = new Item();
        item.codes = List.of(7L);
        first.item(id, () -> item);
        assertEquals(
                List.of(7L),
                json.decode(entries("values").get('"' + id + '"').orElseThrow().array()).codes);

        first.item(id + 1, HitEqualsMissTest::blocked);
        String key = '"' + id + 1 + '"';
        byte[] token = entries("values").get(key).orElseThrow().array();
        assertThrows(Exception.class, () -> json.decode(token));
        entries("values").put(key, Bytes.wrap(json.encode(blocked())));
        assertTrue(first.item(id + 1, HitEqualsMissTest::blocked).isBlocked, "its own entry lacks the field");
    }

    @Test
    void aLocalObjectCanBePutAndReadWithoutAnnotations() {
        Item item = blocked();
        cache("direct").put(id, item);
        assertSame(item, cache("direct").get(id).get());
        assertSame(item, cache("direct").get(id, Item.class));
        assertSame(item, cache("direct").putIfAbsent(id, blocked()).get());
        assertThrows(IllegalStateException.class, () -> cache("direct").get(id, String.class));
    }
}
