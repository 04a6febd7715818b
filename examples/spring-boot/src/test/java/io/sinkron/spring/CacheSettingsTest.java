package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Codec;
import io.sinkron.FreePorts;
import io.sinkron.Sinkron;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CoherentCache;
import io.sinkron.release.Archives;
import io.sinkron.release.Baselines;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;

@Timeout(120)
class CacheSettingsTest {
    private static CacheSettings settings(String... properties) {
        Map<String, Object> source = new HashMap<>();
        for (String property : properties) {
            source.put(property.split("=", 2)[0], property.split("=", 2)[1]);
        }
        StandardEnvironment environment = new StandardEnvironment();
        environment.getPropertySources().addFirst(new MapPropertySource("test", source));
        return new CacheSettings(Binder.get(environment).bindOrCreate("sinkron", SinkronProperties.class), environment);
    }

    @Test
    void eachOptionComesFromTheNearestPlaceThatSetsIt() {
        CacheSettings settings = settings(
                "spring.cache.cache-names=listed",
                "spring.cache.caffeine.spec=maximumSize=500, expireAfterWrite=1s,expireAfterAccess=2h,recordStats",
                "spring.cache.redis.time-to-live=90000",
                "sinkron.cache-defaults.max-entries=50",
                "sinkron.cache-defaults.values=local",
                "sinkron.caches.own.max-entries=5",
                "sinkron.caches.own.max-stored-size=1MB");
        CacheConfig<?, ?> other = settings.config("other");
        assertEquals(
                List.of(Duration.ofSeconds(90), Duration.ofHours(2), 50),
                List.of(other.timeToLive(), other.maxIdle(), other.maxEntries()));
        CacheConfig<?, ?> own = settings.config("own");
        assertEquals(
                List.of(Duration.ofSeconds(90), 5, 1L << 20),
                List.of(own.timeToLive(), own.maxEntries(), own.maxStoredBytes().orElseThrow()));
        assertEquals(SinkronProperties.Values.LOCAL, settings.option("own", SinkronProperties.CacheOptions::values));
        assertEquals(Set.of("listed", "own"), settings.names());
    }

    @Test
    void whatCaffeinesSpecHasBeyondSinkronsOptionsIsLogged() {
        try (Logs logs = new Logs()) {
            CacheConfig<?, ?> config = settings(
                            "spring.cache.caffeine.spec=expireAfterWrite=365d,softValues,maximumSize=7")
                    .config("any");
            assertEquals(List.of(Duration.ofDays(30), 7), List.of(config.timeToLive(), config.maxEntries()));
            assertEquals(1, logs.with("WARN", "softValues").size(), logs::toString);
            assertEquals(1, logs.with("WARN", "the nearest value").size(), logs::toString);
        }
    }

    @Test
    void aWrongDefaultAndAnAmbiguousNameAreNamed() {
        Map.of(
                        "sinkron.cache-defaults.max-entries:", List.of("sinkron.cache-defaults.max-entries=0"),
                        "sinkron.caches[a:b]",
                                List.of("sinkron.caches.a:b.timeout=1s", "sinkron.caches.ab.max-idle=1s"))
                .forEach((words, properties) -> {
                    String error = assertThrows(
                                    IllegalStateException.class, () -> settings(properties.toArray(String[]::new)))
                            .getMessage();
                    assertTrue(error.contains(words), error);
                });
    }

    @EnableCaching
    static class Search {
        @Cacheable("results")
        public String result(int query) {
            return "x".repeat(100_000);
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # the application sets                       | minutes until a result expires, or 0 for never
            sinkron.caches.results.max-entries=9         | 60
            sinkron.caches.results.keep-loaded=false     | 60
            sinkron.caches.results.max-idle=1d           | 60
            sinkron.caches.results.time-to-live=2h       | 120
            spring.cache.caffeine.spec=expireAfterWrite=2h | 120
            sinkron.caches.results.time-to-live=0        | 0
            sinkron.cache-defaults.time-to-live=0        | 0
            spring.cache.redis.time-to-live=0            | 0
            sinkron.caches.results.keep-loaded=true      | 0
            """)
    @SuppressWarnings("unchecked")
    void aResultExpiresAfterAnHourUnlessTheApplicationHasChosen(String property, long minutes) {
        try (Sinkron node = Sinkron.inMemory();
                var app = Apps.start(node, Search.class, property)) {
            app.getBean(Search.class).result(1);
            app.getBean(Search.class).result(1);
            var entries = (CoherentCache<String, ?>)
                    app.getBean(CacheManager.class).getCache("results").getNativeCache();
            long end = entries.getEntry("1").orElseThrow().expiresAtMillis();
            long now = node.cluster().status().clusterTimeMillis();
            assertEquals((double) minutes, end == 0 ? 0 : (end - now) / 60_000.0, 2);
        }
    }

    @Test
    void namesKeepTheirCharactersOrTheStartSaysHowToWriteThem() {
        try (Sinkron node = Sinkron.inMemory();
                var app = Apps.start(node, Search.class, (BeanFactoryPostProcessor) beans -> beans.getBean(
                                StandardEnvironment.class)
                        .getPropertySources()
                        .addFirst(new MapPropertySource(
                                "names",
                                Map.of(
                                        "sinkron.caches.user:profile.time-to-live", "1s",
                                        "sinkron.caches[user.roles].time-to-live", "1s"))))) {
            CacheManager manager = app.getBean(CacheManager.class);
            assertEquals(Set.of("user:profile", "user.roles"), manager.getCacheNames());
            for (String name : manager.getCacheNames()) {
                CoherentCache<?, ?> cache =
                        (CoherentCache<?, ?>) manager.getCache(name).getNativeCache();
                assertEquals(Duration.ofSeconds(1), cache.config().timeToLive());
            }
            Apps.refused(List.of(node, "sinkron.caches.user.roles.time-to-live=1s"), "sinkron.caches[user.roles]");
        }
    }

    @Test
    void aCacheKeepsItsOptionsOnDataOfALevelThatHadNone(@TempDir Path directory) throws Exception {
        Archives.unpack(Baselines.files(StoredEntries.ARCHIVE).get(0), directory);
        try (var app = Apps.start(
                StoredEntries.Catalog.class,
                "sinkron.data-directory=" + directory,
                "sinkron.caches.products.keep-loaded=true",
                "sinkron.caches.products.max-stored-size=1MB")) {
            StoredEntries.Catalog catalog = app.getBean(StoredEntries.Catalog.class);
            catalog.evict("apple");
            assertEquals(catalog.product("apple"), catalog.product("apple"));
            assertEquals(List.of("product apple"), catalog.loads());
            Sinkron node = app.getBean(Sinkron.class);
            Apps.await(
                    "keep-loaded",
                    () -> node.cluster().status().state().caches().stream()
                            .anyMatch(use -> use.name().endsWith("products") && use.keepsLoaded()));
        }
    }

    @Test
    void keepLoadedIsUnsetByDefaultAndComesFromTheNearestPlace() {
        assertEquals(Optional.empty(), settings().config("any").keepLoaded());
        CacheSettings settings =
                settings("sinkron.cache-defaults.keep-loaded=true", "sinkron.caches.own.keep-loaded=false");
        assertEquals(Optional.of(true), settings.config("other").keepLoaded());
        assertEquals(Optional.of(false), settings.config("own").keepLoaded());
    }

    @Test
    void writeThroughWithoutKeepLoadedIsWarnedOfOnce() {
        try (Logs logs = new Logs()) {
            CacheSettings settings = settings(
                    "sinkron.caches.unset.durability=write-through",
                    "sinkron.caches.kept.durability=write-through",
                    "sinkron.caches.kept.keep-loaded=true",
                    "sinkron.caches.reloaded.durability=write-through",
                    "sinkron.caches.reloaded.keep-loaded=false",
                    "sinkron.caches.plain.time-to-live=1h");
            settings.names().forEach(name -> settings.setup(name));
            settings("sinkron.caches.own.durability=write-through", "sinkron.cache-defaults.keep-loaded=true");
            assertEquals(1, logs.with("WARN", "keep-loaded").size(), logs::toString);
            assertEquals(1, logs.with("WARN", "sinkron.caches.unset ").size(), logs::toString);

            settings("sinkron.cache-defaults.durability=write-through", "sinkron.caches.plain.time-to-live=1h");
            assertEquals(2, logs.with("WARN", "keep-loaded").size(), logs::toString);
            assertEquals(1, logs.with("WARN", "sinkron.cache-defaults ").size(), logs::toString);
        }
    }

    @Test
    @Tag("slow")
    void onlyKeptEntriesSurviveACrashOfAllMembers(@TempDir Path directory) throws Exception {
        Function<Sinkron, ConfigurableApplicationContext> start = node -> Apps.start(
                node,
                Search.class,
                "sinkron.cache-defaults.durability=write-through",
                "sinkron.cache-defaults.time-to-live=1d",
                "sinkron.caches.revoked.keep-loaded=true");
        List<String> caches = List.of("revoked", "plain");
        withMembers(directory, node -> {
            try (var app = start.apply(node)) {
                caches.forEach(
                        name -> app.getBean(CacheManager.class).getCache(name).put("token", name));
            }
        });
        withMembers(directory, node -> {
            try (var app = start.apply(node)) {
                CacheManager manager = app.getBean(CacheManager.class);
                assertEquals("revoked", manager.getCache("revoked").get("token", String.class));
                assertNull(manager.getCache("plain").get("token", String.class));
            }
        });
    }

    /** Starts three members, passes a client of theirs to the code, and then crashes them. */
    private static void withMembers(Path directory, Consumer<Sinkron> code) throws IOException {
        Map<String, String> addresses = new TreeMap<>();
        for (String name : List.of("n1", "n2", "n3")) {
            addresses.put(name, "127.0.0.1:" + FreePorts.next());
        }
        List<Sinkron> members = new ArrayList<>();
        try {
            for (String name : addresses.keySet()) {
                members.add(Sinkron.builder()
                        .node(name)
                        .members(addresses)
                        .dataDirectory(directory.resolve(name))
                        .logSegmentBytes(1 << 20)
                        .start());
            }
            members.forEach(member -> member.awaitReady(Duration.ofMinutes(1)));
            try (Sinkron client = Sinkron.client()
                    .servers(String.join(",", addresses.values()))
                    .start()) {
                client.awaitReady(Duration.ofMinutes(1));
                code.accept(client);
            }
        } finally {
            members.forEach(Sinkron::halt);
        }
    }

    @Test
    @Tag("slow")
    void cachedValuesLeaveRoomForMessages() {
        try (var app = Apps.start(
                Search.class, "sinkron.state-budget=16MB", "sinkron.cache-defaults.durability=write-through")) {
            for (int query = 0; query < 250; query++) {
                app.getBean(Search.class).result(query);
                app.getBean(Sinkron.class).queue("orders", Codec.utf8()).send("order");
            }
            assertEquals(
                    250,
                    app.getBean(Sinkron.class).queues().status("orders").stats().ready());
        }
    }
}
