package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.Bytes;
import io.sinkron.cache.Durability;
import io.sinkron.cache.PutOptions;
import io.sinkron.transport.inmemory.TestCluster;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.springframework.aop.MethodBeforeAdvice;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.CachePut;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.test.util.ReflectionTestUtils;

/** The steps that the starter shortens to save network hops, observed at its calls of the coherent caches. */
class CacheStepsTest {
    private final List<String> writes = new CopyOnWriteArrayList<>();

    @EnableCaching
    static class Rates {
        @Cacheable(cacheNames = "rates", key = "#p0")
        public String rate(String currency, String row) {
            return row;
        }

        @CachePut(cacheNames = "rates", key = "#p0")
        public String put(String currency) {
            return "changed";
        }
    }

    /** Records each write of an entry of the cache, with its durability. */
    private void recordWrites(Cache cache) {
        Object store = ReflectionTestUtils.getField(cache, "store");
        ProxyFactory entries = new ProxyFactory(ReflectionTestUtils.getField(store, "entries"));
        entries.addAdvice((MethodBeforeAdvice) (method, arguments, target) -> {
            int at = arguments.length - 2;
            if (at > 0 && arguments[at] instanceof PutOptions how && arguments[at - 1] instanceof Bytes entry) {
                writes.add((entry.size() == 0 ? "mark " : "value ")
                        + how.durability().orElse(Durability.BACKED_UP));
            }
        });
        ReflectionTestUtils.setField(store, "entries", entries.getProxy());
    }

    /** {@code LostMarkTest} shows why the mark of a load needs no backup. */
    @Test
    void theMarkOfALoadHasNoBackupAndThatOfACommittedPutHasOne() {
        try (TestCluster cluster = TestCluster.start(1);
                var app = Apps.start(cluster.node("n1"), TwoInstances.Database.class, Rates.class)) {
            recordWrites(app.getBean(CacheManager.class).getCache("rates"));
            Rates rates = app.getBean(Rates.class);
            rates.rate("EUR", "loaded");
            assertEquals(List.of("mark WRITE_BACK", "value BACKED_UP"), writes);

            writes.clear();
            TwoInstances.transaction(app).executeWithoutResult(status -> rates.put("EUR"));
            assertEquals(List.of("mark BACKED_UP", "value BACKED_UP"), writes);
        }
    }

    /** An eviction removes the entry while it writes its record, so a transaction can get between the two. */
    @Test
    void anEvictionRemovesWhatATransactionHasStoredBeforeTheRecordWasWritten() {
        try (TestCluster cluster = TestCluster.start(1);
                var app = Apps.start(cluster.node("n1"), TwoInstances.Database.class, Rates.class)) {
            Rates rates = app.getBean(Rates.class);
            CacheManager manager = app.getBean(CacheManager.class);
            Cache cache = manager.getCache("rates");
            rates.rate("EUR", "old");

            Object log = ReflectionTestUtils.getField(manager, "evictions");
            ProxyFactory records = new ProxyFactory(ReflectionTestUtils.getField(log, "records"));
            records.addAdvice((MethodBeforeAdvice) (method, arguments, target) -> {
                if (method.getName().equals("putAsync")) {
                    Apps.await("the entry is removed", () -> cache.get("EUR") == null);
                    Apps.inThread(() -> TwoInstances.transaction(app).execute(status -> rates.rate("EUR", "old")))
                            .join();
                    writes.add("stored " + rates.rate("EUR", "nothing"));
                }
            });
            ReflectionTestUtils.setField(log, "records", records.getProxy());

            cache.evict("EUR");
            assertEquals(List.of("stored old"), writes);
            assertEquals("new", rates.rate("EUR", "new"));
        }
    }
}
