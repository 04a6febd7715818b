package io.sinkron.spring;

import static io.sinkron.spring.TwoInstances.hit;
import static io.sinkron.spring.TwoInstances.transaction;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.sinkron.CommonPool;
import java.util.List;
import java.util.UUID;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.cache.Cache;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.CachePut;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;

/** What a transaction puts into a cache. */
@Timeout(120)
class CacheTransactionsTest {
    private static TwoInstances apps;
    private static Rates first;
    private static Rates second;

    private final String id = UUID.randomUUID().toString();

    @EnableCaching
    static class Rates {
        @Cacheable(cacheNames = "rates", key = "#p0")
        public String rate(String currency, Supplier<String> source) {
            return source.get();
        }

        @Cacheable(cacheNames = "rates", key = "#p0", sync = true)
        public String rateOnce(String currency, Supplier<String> source) {
            return source.get();
        }

        @Cacheable(cacheNames = "history", key = "#p0")
        public String history(String currency, Supplier<String> source) {
            return source.get();
        }

        @CachePut(
                cacheNames = {"rates", "history"},
                key = "#p0")
        public String put(String currency, String rate) {
            return rate;
        }

        @CacheEvict(cacheNames = "rates", allEntries = true)
        public void clear() {}
    }

    @BeforeAll
    static void start() {
        apps = TwoInstances.start(
                Rates.class, "sinkron.caches.logins.transaction-aware=false", "sinkron.caches.rates.max-entries=50");
        first = apps.first().getBean(Rates.class);
        second = apps.second().getBean(Rates.class);
    }

    @AfterAll
    static void stop() {
        apps.close();
    }

    private static void elsewhere(Runnable work) {
        Apps.inThread(() -> {
                    work.run();
                    return null;
                })
                .join();
    }

    /** There are so many keys that some of them share a record in the log of evictions. */
    @Test
    void allPutsThatFollowAClearStay() {
        int keys = 150;
        first.put(id, "before the transaction");
        apps.inTransaction(() -> {
            first.put(id + "early", "before the clear");
            first.clear();
            for (int key = 0; key < keys; key++) {
                first.put("currency " + key, "rate " + key);
            }
            first.put(id + "evicted", "after the clear");
            apps.here("rates").evict(id + "evicted");
            assertNull(apps.here("rates").putIfAbsent(id + "absent", "stays"));
        });
        for (int key = 0; key < keys; key++) {
            assertEquals("rate " + key, second.rate("currency " + key, () -> "lost"));
            assertEquals("rate " + key, second.history("currency " + key, () -> "lost"));
        }
        assertEquals("stays", second.rate(id + "absent", hit()));
        List.of(id, id + "early", id + "evicted")
                .forEach(key -> assertNull(apps.there("rates").get(key), key));
    }

    @Test
    void aPutAfterAClearStillGivesWayToAnotherInstancesChange() {
        for (Runnable change :
                List.<Runnable>of(second::clear, () -> apps.there("rates").evict(id))) {
            apps.inTransaction(() -> {
                first.clear();
                first.put(id, "from an old snapshot");
                elsewhere(change);
            });
            assertEquals("new", second.rate(id, () -> "new"));
        }
    }

    @Test
    void aTransactionAloneReadsItsOwnPutAndARollbackDropsIt() {
        Cache rates = apps.here("rates");
        transaction(apps.first()).executeWithoutResult(status -> {
            rates.clear();
            rates.put(id, "mine");
            assertEquals(
                    List.of("mine", "mine", "mine", "mine", "mine", "mine", "mine"),
                    List.of(
                            rates.get(id).get(),
                            rates.get(id, String.class),
                            rates.get(id, () -> "loaded"),
                            ((Cache.ValueWrapper) rates.retrieve(id).join()).get(),
                            rates.putIfAbsent(id, "second").get(),
                            first.rate(id, hit()),
                            first.rateOnce(id, hit())));
            elsewhere(() -> assertNull(rates.get(id)));
            status.setRollbackOnly();
        });
        assertNull(rates.get(id));
    }

    @Test
    void aDirectPutGivesWayToAnotherPutAndToAnEviction() {
        apps.inTransaction(() -> {
            apps.here("rates").put(id, "mine");
            elsewhere(() -> apps.there("rates").put(id, "theirs"));
        });
        assertNull(apps.there("rates").get(id), "the order of the two commits is unknown");

        apps.inTransaction(() -> {
            apps.here("rates").put(id, "from an old snapshot");
            elsewhere(() -> apps.there("rates").evict(id));
        });
        assertNull(apps.there("rates").get(id));
    }

    @Test
    void aCacheThatIgnoresTransactionsCountsFailedLogins() {
        for (int failures = 1; failures <= 3; failures++) {
            transaction(apps.first()).executeWithoutResult(status -> {
                int count = apps.here("logins").get(id, () -> 0) + 1;
                apps.here("logins").put(id, count);
                elsewhere(() -> assertEquals(count, apps.there("logins").get(id, Integer.class)));
                status.setRollbackOnly();
            });
            assertEquals(failures, apps.there("logins").get(id, Integer.class));
        }
    }

    /** Such a task would join the transaction after its commit, and its writes would be lost. */
    @Test
    void aWaitingCallRunsNoOtherTaskOfTheCommonPool() throws Exception {
        CommonPool.assertNoTaskRunsInside(number -> {
            first.rateOnce(id, () -> "loaded");
            apps.inTransaction(() -> apps.here("rates").evict(id + number));
        });
    }
}
