package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Codec;
import io.sinkron.Sinkron;
import io.sinkron.cache.CoherentCache;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.integration.support.locks.LockRegistry;
import org.springframework.scheduling.annotation.Scheduled;

/** Several services on one cluster use the same names. */
@Timeout(120)
class NamespaceTest {
    private final Sinkron node = Sinkron.inMemory();
    private final List<ConfigurableApplicationContext> services = new ArrayList<>();

    @EnableCaching
    static class Service {
        private static final String YEARLY = "0 0 0 1 1 *";

        @Cacheable(cacheNames = "texts", key = "'footer'")
        public String footer(Supplier<String> source) {
            return source.get();
        }

        @CacheEvict(cacheNames = "texts", allEntries = true)
        public void changed() {}

        @Scheduled(cron = YEARLY)
        @RunOnce("archive")
        public void named(List<String> runs) {
            runs.add("named");
        }

        @Scheduled(cron = YEARLY)
        @RunOnce
        public void unnamed(List<String> runs) {
            runs.add("unnamed");
        }

        @Scheduled(cron = YEARLY)
        @RunOnce(value = "close-books", untilDone = true, maxAttempts = "1")
        public void untilDone(List<String> runs) {
            runs.add("untilDone");
        }

        @WithLock("'stock'")
        public String lockName() {
            return CurrentLock.get().name();
        }
    }

    @AfterEach
    void stop() {
        services.forEach(ConfigurableApplicationContext::close);
        node.close();
    }

    private ConfigurableApplicationContext start(String namespace) {
        services.add(Apps.start(
                node,
                Service.class,
                "spring.application.name=" + namespace,
                "sinkron.namespace=${spring.application.name}",
                "sinkron.caches.texts.max-entries=7"));
        return services.get(services.size() - 1);
    }

    private static Cache cache(ConfigurableApplicationContext service, String name) {
        return service.getBean(CacheManager.class).getCache(name);
    }

    private static CoherentCache<?, ?> stored(Cache cache) {
        return (CoherentCache<?, ?>) cache.getNativeCache();
    }

    @Test
    void onlyInstancesOfOneServiceShareValuesAndEvictions() {
        Service sales = start("sales").getBean(Service.class);
        Service replica = start("sales").getBean(Service.class);
        Service support = start("support").getBean(Service.class);
        assertEquals("buy", sales.footer(() -> "buy"));
        assertEquals("ask", support.footer(() -> "ask"));
        assertEquals("buy", replica.footer(TwoInstances.hit()));

        replica.changed();
        assertEquals("buy more", sales.footer(() -> "buy more"));
        assertEquals("ask", support.footer(TwoInstances.hit()));
    }

    @Test
    void aCacheKeepsItsNameAndItsOptionsWithinTheApplication() {
        Cache texts = cache(start("sales"), "texts");
        assertEquals("texts", texts.getName());
        assertEquals("sales:texts", stored(texts).name());
        assertEquals(7, stored(texts).config().maxEntries());
        assertEquals("texts", stored(cache(start(""), "texts")).name());
    }

    @Test
    void namesThatAreShortenedOrHaveDotsStayApart() {
        var sales = start("sales");
        var europe = start("sales.eu");
        String tooLong = "n".repeat(64);
        cache(sales, tooLong).put(1, "one");
        cache(sales, "eu.rates").put(1, "one");
        assertNull(cache(europe, tooLong).get(1));
        assertNull(cache(europe, "rates").get(1));
    }

    private static List<String> runJobs(ConfigurableApplicationContext service) {
        List<String> runs = new ArrayList<>();
        service.getBean(Service.class).named(runs);
        service.getBean(Service.class).unnamed(runs);
        service.getBean(Service.class).untilDone(runs);
        return runs;
    }

    @Test
    void eachServiceRunsItsJobsOnceForATick() {
        List<String> all = List.of("named", "unnamed", "untilDone");
        assertEquals(all, runJobs(start("sales")));
        assertEquals(all, runJobs(start("support")));
        assertEquals(List.of(), runJobs(start("sales")));
    }

    private static boolean getsShedLock(ConfigurableApplicationContext service) {
        return service.getBean(LockProvider.class)
                .lock(new LockConfiguration(Instant.now(), "archive", Duration.ofHours(1), Duration.ZERO))
                .isPresent();
    }

    @Test
    void eachServiceHasItsOwnLocksOfShedLock() {
        assertTrue(getsShedLock(start("sales")));
        assertTrue(getsShedLock(start("support")));
        assertFalse(getsShedLock(start("sales")));
        assertTrue(Apps.isHeld(node, "sales:archive"));
    }

    @Test
    void queuesAndOtherLocksKeepTheirNames() {
        var sales = start("sales");
        assertEquals("stock", sales.getBean(Service.class).lockName());
        assertTrue(sales.getBean(LockRegistry.class).obtain("shelf").tryLock());
        assertTrue(Apps.isHeld(node, "shelf"));
        sales.getBean(QueueSender.class).send("mails", "hello");
        assertEquals(
                1,
                node.queue("mails", Codec.utf8())
                        .receive(1, Duration.ofSeconds(30))
                        .size());
    }

    @Test
    void aWrongNamespaceFailsTheStart() {
        for (String wrong : List.of("sales:", "n".repeat(65), "${no.such.property}")) {
            Apps.refused(List.of(node, "sinkron.namespace=" + wrong), "sinkron.namespace", wrong, "at most 64");
        }
    }
}
