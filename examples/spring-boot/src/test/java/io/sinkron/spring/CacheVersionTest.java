package io.sinkron.spring;

import static io.sinkron.spring.TwoInstances.hit;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.sinkron.Sinkron;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.CachePut;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.ConfigurableApplicationContext;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.json.JsonMapper;

/** Instances with different values of the cache option {@code version} use one cache. */
@Timeout(120)
class CacheVersionTest {
    private static Sinkron node;
    private static ConfigurableApplicationContext unset;
    private static ConfigurableApplicationContext first;
    private static ConfigurableApplicationContext second;
    private static ConfigurableApplicationContext secondToo;

    private final String id = UUID.randomUUID().toString();

    record Customer(String mailAddress) {}

    record Unknown(int number) {}

    @EnableCaching
    static class Shop {
        @Cacheable(cacheNames = "texts", key = "#p0")
        public String plain(String id, Supplier<String> source) {
            return source.get();
        }

        @Cacheable(cacheNames = "texts", key = "#p0", sync = true)
        public String once(String id, Supplier<String> source) {
            return source.get();
        }

        @Cacheable(cacheNames = "texts", key = "#p0")
        public CompletableFuture<String> later(String id, Supplier<String> source) {
            return CompletableFuture.completedFuture(source.get());
        }

        @Cacheable(cacheNames = "texts", key = "#p0", cacheManager = "cacheManager")
        public String byManager(String id, Supplier<String> source) {
            return source.get();
        }

        @CachePut(cacheNames = "texts", key = "#p0")
        public String save(String id, String text) {
            return text;
        }

        @Cacheable(cacheNames = "exempt", key = "#p0")
        public String exempt(String id, Supplier<String> source) {
            return source.get();
        }

        @Cacheable(cacheNames = "objects", key = "#p0")
        public Object any(String id, Supplier<Object> source) {
            return source.get();
        }

        @Cacheable("customers")
        public Customer customer(String id) {
            return new Customer("ann@example.com");
        }
    }

    private interface Call {
        String at(ConfigurableApplicationContext app, String key, Supplier<String> source);
    }

    @BeforeAll
    static void start() {
        node = Sinkron.inMemory();
        unset = Apps.start(node, Shop.class, TwoInstances.Database.class);
        // These two texts have the same hashCode.
        first = instance("Aa");
        second = instance("BB");
        secondToo = instance("BB");
    }

    private static ConfigurableApplicationContext instance(String version) {
        return Apps.start(
                node,
                Shop.class,
                TwoInstances.Database.class,
                "sinkron.cache-defaults.version=" + version,
                "sinkron.caches.exempt.version=");
    }

    @AfterAll
    static void stop() {
        List.of(unset, first, second, secondToo).forEach(ConfigurableApplicationContext::close);
        node.close();
    }

    private static Shop shop(ConfigurableApplicationContext app) {
        return app.getBean(Shop.class);
    }

    private static Cache cache(ConfigurableApplicationContext app, String name) {
        return app.getBean(CacheManager.class).getCache(name);
    }

    @Test
    void everyKindOfMethodGetsOnlyTheResultsOfItsOwnVersion() {
        List<Call> calls = List.of(
                (app, key, source) -> shop(app).plain(key, source),
                (app, key, source) -> shop(app).once(key, source),
                (app, key, source) -> shop(app).later(key, source).join(),
                (app, key, source) -> shop(app).byManager(key, source));
        for (Call call : calls) {
            for (String old : Arrays.asList("old", null)) {
                for (var before : List.of(unset, first)) {
                    String key = UUID.randomUUID().toString();
                    assertEquals(old, call.at(before, key, () -> old));
                    assertEquals(old, call.at(before, key, hit()));
                    assertEquals("new", call.at(second, key, () -> "new"));
                    assertEquals("new", call.at(secondToo, key, hit()));
                    assertEquals(old, call.at(before, key, () -> old));
                }
            }
        }
    }

    @Test
    void aTransactionWritesWithItsVersion() {
        TwoInstances.transaction(second).executeWithoutResult(status -> {
            shop(second).save(id, "put");
            shop(second).plain(id + "loaded", () -> "loaded");
        });
        assertEquals("own", shop(first).plain(id, () -> "own"));
        assertEquals("own", shop(unset).plain(id + "loaded", () -> "own"));
    }

    @Test
    void aChangedJsonNameLosesNoField() {
        shop(first).customer(id);
        JsonMapper snakeCase = JsonMapper.builder()
                .propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
                .build();
        try (Logs logs = new Logs();
                var next = Apps.start(node, Shop.class, snakeCase, "sinkron.caches.customers.version=2")) {
            assertEquals("ann@example.com", shop(next).customer(id).mailAddress());
            assertEquals(List.of(), logs.with("WARN"));
        }
    }

    @Test
    void evictionsAndPutsCrossVersions() {
        for (var other : List.of(unset, first)) {
            for (Runnable change : List.<Runnable>of(
                    () -> cache(other, "texts").evict(id),
                    () -> cache(other, "texts").clear(),
                    () -> shop(other).save(id, "theirs"))) {
                shop(second).save(id, "old");
                assertEquals("old", shop(secondToo).plain(id, hit()));
                change.run();
                assertEquals("new", shop(secondToo).plain(id, () -> "new"));
            }
        }
    }

    @Test
    void anEvictionWinsAgainstALoadThatReplacesAnotherVersion() {
        shop(first).save(id, "theirs");
        shop(second).plain(id, () -> {
            cache(first, "texts").evict(id);
            return "old";
        });
        assertEquals("new", shop(second).plain(id, () -> "new"));
    }

    @Test
    void aLocalObjectEndsWithTheEntryOfAnotherVersion() {
        Object local = new Object();
        shop(first).any(id, () -> "same");
        shop(second).any(id, () -> local);
        assertSame(local, shop(second).any(id, hit()));
        cache(first, "objects").evict(id);
        shop(first).any(id, () -> "same");
        assertEquals("new", shop(second).any(id, () -> "new"));
    }

    @Test
    void directCallsIgnoreTheVersion() {
        for (String code : Arrays.asList("4711", null)) {
            for (var writer : List.of(unset, first)) {
                cache(writer, "codes").put(id, code);
                for (var reader : List.of(unset, first, second)) {
                    Cache codes = cache(reader, "codes");
                    assertEquals(code, codes.get(id).get());
                    assertEquals(code, codes.get(id, String.class));
                    assertEquals(code, codes.get(id, () -> "loaded"));
                    assertEquals(code, ((Cache.ValueWrapper) codes.retrieve(id).join()).get());
                    assertEquals(code, codes.putIfAbsent(id, "other").get());
                }
            }
        }
    }

    @Test
    void putIfAbsentKeepsAValueOfAnUnknownClassAsWithoutAVersion() {
        for (var writer : List.of(unset, first)) {
            cache(writer, "unknown").put(id, new Unknown(1));
            assertEquals(
                    Map.of("number", 1),
                    cache(second, "unknown").putIfAbsent(id, "text").get());
        }
    }

    @Test
    void aDirectPutWarmsTheMethodsOfItsOwnVersion() {
        cache(second, "texts").put(id, "warm");
        assertEquals("warm", shop(secondToo).plain(id, hit()));
        assertEquals("own", shop(first).plain(id, () -> "own"));
    }

    @Test
    void anEmptyVersionExemptsACacheFromTheDefault() {
        shop(first).exempt(id, () -> "kept");
        assertEquals("kept", shop(second).exempt(id, hit()));
        assertEquals("kept", shop(unset).exempt(id, hit()));
    }
}
