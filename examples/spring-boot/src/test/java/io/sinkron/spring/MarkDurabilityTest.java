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

/** A mark is written without a backup, and only for an absent key. {@code LostMarkTest} shows why it needs none. */
class MarkDurabilityTest {
    private final List<String> writes = new CopyOnWriteArrayList<>();

    @EnableCaching
    static class Rates {
        @Cacheable(cacheNames = "rates", key = "#p0")
        public String rate(String currency) {
            return "loaded";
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

    @Test
    void aMarkHasNoBackupAndNeverReplacesAValue() {
        try (TestCluster cluster = TestCluster.start(1);
                var app = Apps.start(cluster.node("n1"), TwoInstances.Database.class, Rates.class)) {
            recordWrites(app.getBean(CacheManager.class).getCache("rates"));
            Rates rates = app.getBean(Rates.class);
            rates.rate("EUR");
            assertEquals(List.of("mark WRITE_BACK", "value BACKED_UP"), writes);

            writes.clear();
            rates.put("EUR");
            assertEquals(List.of("value BACKED_UP"), writes);
        }
    }
}
