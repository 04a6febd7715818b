package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.FreePorts;
import io.sinkron.Sinkron;
import io.sinkron.spring.AddedStarterTest.Prices;
import io.sinkron.transport.netty.NettyTransport;
import java.io.IOException;
import java.io.Serializable;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.beans.factory.UnsatisfiedDependencyException;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.cache.autoconfigure.JCacheManagerCustomizer;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.concurrent.ConcurrentMapCacheManager;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;
import org.springframework.data.redis.cache.RedisCacheConfiguration;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.test.context.ContextConfiguration;
import org.springframework.test.context.TestContextManager;
import org.springframework.test.context.bean.override.convention.TestBean;

/** Which application gets which cache manager, and what the log tells it. */
@Timeout(120)
@Tag("slow")
class ProviderChoiceTest {
    private static final String TYPE = "spring.cache.type=sinkron";

    private static Sinkron server;
    private static String cluster;
    private static String redisAddress;

    record Price(long cents) {}

    record Article(Price price) implements Serializable {}

    public static class Articles {
        @Cacheable("articles")
        public Article article() {
            return new Article(new Price(250));
        }
    }

    static class OwnCacheManager extends ConcurrentMapCacheManager {}

    static class Own {
        @Bean
        CacheManager cacheManager() {
            return new OwnCacheManager();
        }
    }

    static class OwnPrimary {
        @Bean
        @Primary
        CacheManager everything() {
            return new OwnCacheManager();
        }
    }

    static class Second {
        @Bean
        CacheManager templates() {
            return new OwnCacheManager();
        }
    }

    static class Qualified {
        @Bean(defaultCandidate = false)
        CacheManager templates() {
            return new OwnCacheManager();
        }
    }

    record NeedsRedis(RedisCacheManager caches) {}

    @BeforeAll
    static void startCluster() throws IOException {
        String address = "127.0.0.1:" + FreePorts.next();
        server = Sinkron.builder()
                .node("n1")
                .members("n1=" + address)
                .transport(NettyTransport.create())
                .volatileLog()
                .start();
        cluster = "sinkron.servers=" + address;
        redisAddress = "spring.data.redis.port=" + FreePorts.next();
    }

    @AfterAll
    static void stopCluster() {
        server.close();
    }

    /**
     * A change of a manager in this table would break an application. A "!" marks a warning. No cache is called, so nothing connects to a Redis.
     */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # class path | the application has            | alone    | as a client
            SIMPLE       | ''                             | Sinkron  | Sinkron
            CAFFEINE     | ''                             | Sinkron  | Sinkron
            CAFFEINE     | spec                           | Sinkron  | Sinkron
            CAFFEINE     | builder                        | Caffeine | refused
            CAFFEINE     | builder cache-defaults         | refused  | refused
            CAFFEINE     | builder =sinkron               | Sinkron  | Sinkron
            CAFFEINE     | builder =caffeine              | Caffeine | Caffeine
            JCACHE       | ''                             | Sinkron  | Sinkron
            JCACHE       | customizer                     | JCache   | refused
            REDIS        | ''                             | Sinkron  | Sinkron
            REDIS        | time-to-live                   | Sinkron  | Sinkron
            REDIS        | key-prefix                     | Redis    | refused
            REDIS        | address configuration          | Redis    | refused
            REDIS        | address                        | Redis    | Sinkron
            REDIS        | address unserializable-field   | Redis    | Sinkron
            REDIS        | address unserializable-value   | Sinkron  | Sinkron
            REDIS        | address spec                   | Redis    | Sinkron
            REDIS        | address node-customizer        | Sinkron  | Sinkron
            REDIS        | address own                    | Own      | Own
            REDIS        | address own =sinkron           | Own!     | Own!
            SIMPLE       | primary                        | Own      | Own
            SIMPLE       | second                         | Own      | Own!
            SIMPLE       | second =sinkron                | Own!     | Own!
            SIMPLE       | second cache-defaults          | Own!     | Own!
            SIMPLE       | second =simple                 | Own      | Own
            SIMPLE       | qualified =sinkron             | Sinkron  | Sinkron
            CAFFEINE     | =caffeine                      | Caffeine | Caffeine
            REDIS        | address =redis                 | Redis    | Redis
            CAFFEINE     | =none                          | NoOp     | NoOp
            REDIS        | address configuration =sinkron | Sinkron  | Sinkron
            CAFFEINE     | off                            | Caffeine | Caffeine
            SIMPLE       | off own =sinkron               | Own      | Own
            """)
    void theChoiceIsFrozen(AddedStarterTest.Provider provider, String has, String alone, String asClient) {
        assertEquals(alone, manager(provider, has + " caching"));
        assertEquals(asClient, manager(provider, has + " caching cluster"));
        String withoutCaching = alone.startsWith("Own") || has.contains("qualified") ? "Own" : "none";
        assertEquals(withoutCaching, manager(provider, has));
        assertEquals(withoutCaching, manager(provider, has + " cluster"));
    }

    private static String manager(AddedStarterTest.Provider provider, String has) {
        Object[] parts = Stream.of(has.split(" ", -1))
                .filter(word -> !word.isEmpty())
                .map(ProviderChoiceTest::part)
                .toArray();
        try (Logs logs = new Logs();
                var app = AddedStarterTest.startWithOnly(provider, parts)) {
            CacheManager manager = app.getBeanProvider(CacheManager.class).getIfAvailable();
            return (manager == null
                            ? "none"
                            : manager.getClass().getSimpleName().replace("CacheManager", ""))
                    + "!".repeat(logs.with("WARN", "spring.cache.type").size());
        } catch (IllegalStateException refused) {
            assertTrue(refused.getMessage().contains("spring.cache.type=sinkron"), refused::toString);
            return "refused";
        }
    }

    private static Object part(String word) {
        return switch (word) {
            case "caching" -> Prices.class;
            case "cluster" -> cluster;
            case "off" -> "sinkron.enabled=false";
            case "spec" -> "spring.cache.caffeine.spec=maximumSize=100";
            case "builder" -> AddedStarterTest.Expiry.class;
            case "cache-defaults" -> "sinkron.cache-defaults.time-to-live=1h";
            case "customizer" -> (JCacheManagerCustomizer) _ -> {};
            case "node-customizer" -> (SinkronCustomizer) builder -> {};
            case "time-to-live" -> "spring.cache.redis.time-to-live=1h";
            case "key-prefix" -> "spring.cache.redis.key-prefix=shop:";
            case "address" -> redisAddress;
            case "configuration" -> RedisCacheConfiguration.defaultCacheConfig();
            case "unserializable-field" -> Articles.class;
            case "unserializable-value" -> AddedStarterTest.Catalog.class;
            case "own" -> Own.class;
            case "primary" -> OwnPrimary.class;
            case "second" -> Second.class;
            case "qualified" -> Qualified.class;
            default -> {
                assertTrue(word.startsWith("="), word);
                yield "spring.cache.type" + word;
            }
        };
    }

    @Test
    void aStartThatFailsForTheReplacedManagerTellsHowToKeepIt() {
        for (Object wish : List.of(cluster, TYPE, server)) {
            try (Logs logs = new Logs()) {
                Object[] parts = {NeedsRedis.class, Prices.class, part("address"), wish};
                assertThrows(
                        UnsatisfiedDependencyException.class,
                        () -> AddedStarterTest.startWithOnly(AddedStarterTest.Provider.REDIS, parts));
                assertEquals(1, logs.with("spring.cache.type=redis").size(), logs::toString);
            }
        }
    }

    @Test
    void switchedOffWithItsTypeTheStarterLeavesCachesInMemory() {
        for (AddedStarterTest.Provider provider : AddedStarterTest.Provider.values()) {
            try (var app = AddedStarterTest.startWithOnly(provider, Prices.class, TYPE, part("off"), part("address"))) {
                assertInstanceOf(ConcurrentMapCacheManager.class, app.getBean(CacheManager.class));
                assertEquals(1, app.getBean(Prices.class).price("tea", new AtomicInteger(1)));
                assertEquals(1, app.getBean(Prices.class).price("tea", new AtomicInteger(2)));
                assertEquals(Map.of(), app.getBeansOfType(Sinkron.class));
                assertEquals(
                        provider == AddedStarterTest.Provider.JCACHE ? 1 : 0,
                        app.getBeansOfType(javax.cache.CacheManager.class).size());
            }
        }
    }

    /** {@code @MockitoBean} replaces a bean in the same way. */
    @ContextConfiguration(classes = {Prices.class, Apps.Starter.class})
    static class Replacing {
        @TestBean
        CacheManager caches;

        @Autowired
        Prices prices;

        static CacheManager caches() {
            return new OwnCacheManager();
        }
    }

    @Test
    void aTestCanReplaceTheManager() throws Exception {
        Replacing test = new Replacing();
        TestContextManager spring = new TestContextManager(Replacing.class);
        spring.prepareTestInstance(test);
        try {
            assertInstanceOf(OwnCacheManager.class, test.caches)
                    .getCache("prices")
                    .put("tea", 7);
            assertEquals(7, test.prices.price("tea", new AtomicInteger(1)));
        } finally {
            spring.getTestContext().markApplicationContextDirty(null);
        }
    }
}
