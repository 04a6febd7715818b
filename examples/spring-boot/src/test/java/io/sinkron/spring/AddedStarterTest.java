package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.github.benmanes.caffeine.cache.Caffeine;
import io.sinkron.FreePorts;
import io.sinkron.Sinkron;
import io.sinkron.spring.cache.SinkronCacheManager;
import io.sinkron.transport.netty.NettyTransport;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import javax.cache.configuration.MutableConfiguration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.cache.autoconfigure.CacheAutoConfiguration;
import org.springframework.boot.cache.autoconfigure.CacheManagerCustomizer;
import org.springframework.boot.cache.autoconfigure.JCacheManagerCustomizer;
import org.springframework.boot.context.annotation.Configurations;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.caffeine.CaffeineCacheManager;
import org.springframework.cache.concurrent.ConcurrentMapCacheManager;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;

/** An application that works with one of Spring Boot's cache providers gets the starter, and nothing else changes. */
@Timeout(120)
@Tag("slow")
class AddedStarterTest {
    private static final String WITHOUT = "sinkron.enabled=false";

    private static Sinkron server;
    private static String cluster;

    /** The class path of an application: the packages of the providers that Spring Boot prefers are hidden. */
    enum Provider {
        JCACHE("jcache"),
        REDIS("redis", "javax.cache"),
        CAFFEINE("caffeine", "javax.cache", "org.springframework.data.redis"),
        SIMPLE("simple", "javax.cache", "org.springframework.data.redis", "com.github.benmanes.caffeine");

        private final String type;
        private final String hidden;

        Provider(String type, String... hidden) {
            this.type = type;
            this.hidden = String.join(" ", hidden);
        }

        ClassLoader classPath() {
            return hidden.isEmpty() ? getClass().getClassLoader() : new FilteredClassLoader(hidden.split(" ", -1));
        }
    }

    @EnableCaching
    public static class Prices {
        @Cacheable(cacheNames = "prices", key = "#p0")
        public int price(String article, AtomicInteger database) {
            return database.get();
        }

        @CacheEvict("prices")
        public void changed(String article) {}
    }

    record Article(String name) {}

    public static class Catalog {
        @Cacheable("articles")
        public List<Article> articles() {
            return List.of(new Article("tea"));
        }
    }

    static class Expiry {
        @Bean
        Caffeine<Object, Object> expiry() {
            return Caffeine.newBuilder().expireAfterWrite(Duration.ofHours(1));
        }
    }

    /** Hands the JCache manager on, as generated applications do for Hibernate. */
    record Regions(javax.cache.CacheManager manager) {}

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
    }

    @AfterAll
    static void stopCluster() {
        server.close();
    }

    /** Starts an application from properties, classes and beans, with Spring Boot's configuration of caches. */
    private static ConfigurableApplicationContext start(Provider provider, Object... parts) {
        return startWithOnly(
                provider,
                Stream.concat(Stream.of(Prices.class), Stream.of(parts)).toArray());
    }

    static ConfigurableApplicationContext startWithOnly(Provider provider, Object... parts) {
        AnnotationConfigApplicationContext app = new AnnotationConfigApplicationContext();
        app.setClassLoader(provider.classPath());
        List<Class<?>> automatic = new ArrayList<>(List.of(
                SinkronAutoConfiguration.class,
                SwitchedOffAutoConfiguration.class,
                AopAutoConfiguration.class,
                CacheAutoConfiguration.class));
        if (provider == Provider.REDIS) {
            automatic.add(DataRedisAutoConfiguration.class);
            TestPropertyValues.of("spring.data.redis.client-type=jedis").applyTo(app);
        }
        for (Object part : parts) {
            if (part instanceof String property) {
                TestPropertyValues.of(property).applyTo(app);
            } else if (part instanceof Class<?> type) {
                app.register(type);
            } else {
                app.getBeanFactory().registerSingleton("own", part);
            }
        }
        for (Class<?> type : Configurations.getClasses(AutoConfigurations.of(automatic.toArray(Class<?>[]::new)))) {
            app.registerBean(type.getName(), type);
        }
        app.refresh();
        return app;
    }

    private static List<Integer> answers(ConfigurableApplicationContext app) {
        Prices prices = app.getBean(Prices.class);
        String article = UUID.randomUUID().toString();
        AtomicInteger database = new AtomicInteger(100);
        int miss = prices.price(article, database);
        database.set(200);
        // Spring Data's cache for Redis may write in the background.
        Apps.await(
                "it is cached",
                () -> app.getBean(CacheManager.class).getCache("prices").get(article) != null);
        int hit = prices.price(article, database);
        prices.changed(article);
        Apps.await(
                "it is evicted",
                () -> app.getBean(CacheManager.class).getCache("prices").get(article) == null);
        return List.of(miss, hit, prices.price(article, database));
    }

    private static Object[] with(Object[] parts, Object more) {
        return Stream.concat(Stream.of(parts), Stream.of(more)).toArray();
    }

    /** Compares the application without the starter, with it, and with it and a cluster. */
    private static void compare(Provider provider, String setting, Object... parts) {
        Set<String> beans;
        Class<?> manager;
        try (var before = start(provider, with(parts, WITHOUT))) {
            beans = new TreeSet<>(List.of(before.getBeanDefinitionNames()));
            manager = before.getBean(CacheManager.class).getClass();
            assertEquals(List.of(100, 100, 200), answers(before));
        }
        try (Logs logs = new Logs();
                var alone = start(provider, parts)) {
            assertEquals(Set.of(), missing(beans, alone));
            assertSame(manager, alone.getBean(CacheManager.class).getClass());
            assertEquals(List.of(100, 100, 200), answers(alone));
            assertEquals(
                    1,
                    logs.with("INFO", "stay with the provider '" + provider.type, setting)
                            .size(),
                    logs::toString);
        }
        beans.removeIf(name -> name.contains("EntityManagerFactoryDependsOn"));
        assertRefused(provider, setting, with(parts, cluster));
        try (Logs logs = new Logs();
                var client = start(provider, with(with(parts, cluster), "spring.cache.type=sinkron"))) {
            assertEquals(Set.of(), missing(beans, client));
            assertInstanceOf(SinkronCacheManager.class, client.getBean(CacheManager.class));
            assertEquals(List.of(100, 100, 200), answers(client));
            assertEquals(1, logs.with("Spring's caches").size(), logs::toString);
            assertEquals(List.of(), logs.with("WARN", "spring.cache.type"));
        }
    }

    private static void assertRefused(Provider provider, String setting, Object... parts) {
        String refusal = assertThrows(IllegalStateException.class, () -> start(provider, parts))
                .getMessage();
        assertTrue(refusal.contains(setting) && refusal.contains("spring.cache.type=" + provider.type), refusal);
    }

    private static Set<String> missing(Set<String> beans, ConfigurableApplicationContext app) {
        Set<String> missing = new TreeSet<>(beans);
        missing.removeIf(app::containsBean);
        return missing;
    }

    @Test
    void theSimpleProviderWithACustomizer() {
        compare(Provider.SIMPLE, "the bean own", (CacheManagerCustomizer<ConcurrentMapCacheManager>)
                it -> it.setAllowNullValues(false));
    }

    @Test
    void caffeineWithAnExpiryFromABean() {
        compare(Provider.CAFFEINE, "the bean expiry", Expiry.class);
        try (var app = start(Provider.CAFFEINE, Expiry.class, "sinkron.members=")) {
            var prices = (com.github.benmanes.caffeine.cache.Cache<?, ?>)
                    app.getBean(CaffeineCacheManager.class).getCache("prices").getNativeCache();
            assertEquals(
                    Duration.ofHours(1),
                    prices.policy().expireAfterWrite().orElseThrow().getExpiresAfter());
        }
    }

    @Test
    void jcacheWithACustomizerAndABeanThatInjectsItsManager() {
        JCacheManagerCustomizer regions = manager -> {
            if (manager.getCache("prices") == null) {
                manager.createCache("prices", new MutableConfiguration<>());
            }
        };
        compare(Provider.JCACHE, "the bean own", regions, Regions.class);
        try (var app = start(Provider.JCACHE, regions, Regions.class, "spring.cache.type=sinkron")) {
            assertInstanceOf(SinkronCacheManager.class, app.getBean(CacheManager.class));
            assertNotNull(app.getBean(Regions.class).manager().getCache("prices"));
        }
    }

    @Test
    void redisStaysSharedBetweenInstances(@TempDir Path directory) throws Exception {
        int port = FreePorts.next();
        Process redis = startRedis(port, directory);
        String address = "spring.data.redis.port=" + port;
        try {
            compare(Provider.REDIS, "spring.cache.redis.key-prefix", address, "spring.cache.redis.key-prefix=shop");
            try (var first = start(Provider.REDIS, address);
                    var second = start(Provider.REDIS, address)) {
                assertInstanceOf(JedisConnectionFactory.class, first.getBean(RedisConnectionFactory.class));
                first.getBean(Prices.class).price("tea", new AtomicInteger(100));
                var elsewhere = Objects.requireNonNull(
                        second.getBean(CacheManager.class).getCache("prices"));
                Apps.await("the other instance has the value", () -> elsewhere.get("tea") != null);
            }
            // Redis's cache can't store these records, so this application has its Redis for something else.
            assertTakenOver(Provider.REDIS, address, Catalog.class);
        } finally {
            redis.destroyForcibly().waitFor();
        }
    }

    private static Process startRedis(int port, Path directory) {
        Process redis;
        try {
            redis = new ProcessBuilder("redis-server", "--bind", "127.0.0.1", "--port", "" + port, "--save", "")
                    .directory(directory.toFile())
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                    .start();
        } catch (IOException absent) {
            return Assumptions.abort("this needs redis-server on the path");
        }
        Apps.await("Redis listens", () -> {
            assertTrue(redis.isAlive(), "Redis has ended");
            try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
                return socket.isConnected();
            } catch (IOException notYet) {
                return false;
            }
        });
        return redis;
    }

    private static void assertTakenOver(Provider provider, Object... parts) {
        try (Logs logs = new Logs();
                var app = start(provider, parts)) {
            assertInstanceOf(SinkronCacheManager.class, app.getBean(CacheManager.class));
            assertEquals(
                    1, logs.with("INFO", "spring.cache.type=" + provider.type).size(), logs::toString);
        }
    }

    @Test
    void aProviderThatIsOnlyOnTheClassPathChangesNothing() {
        assertTakenOver(Provider.JCACHE, Regions.class);
        assertTakenOver(Provider.CAFFEINE, "spring.cache.caffeine.spec=maximumSize=5");
        // Nothing connects to Redis here.
        assertTakenOver(Provider.REDIS, "spring.cache.redis.time-to-live=1m");
    }

    @Test
    void aPropertyOrABeanOfSinkronBesideAConfiguredProviderNeedsAChoice() {
        SinkronCustomizer customizer = builder -> {};
        for (Object wish : List.of("sinkron.cache-defaults.max-entries=5", customizer, server)) {
            assertRefused(Provider.CAFFEINE, "the bean expiry", Expiry.class, wish);
        }
    }
}
