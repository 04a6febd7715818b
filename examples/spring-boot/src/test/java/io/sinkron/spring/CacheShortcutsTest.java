package io.sinkron.spring;

import static io.sinkron.spring.TwoInstances.hit;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.sinkron.FreePorts;
import io.sinkron.Refusal;
import io.sinkron.Sinkron;
import io.sinkron.StateFullException;
import io.sinkron.UnavailableException;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.Durability;
import io.sinkron.runtime.AdapterCache;
import io.sinkron.transport.netty.NettyTransport;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.support.AopUtils;
import org.springframework.cache.Cache;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.CachePut;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.test.util.ReflectionTestUtils;

/** The annotations at a client, which save round trips with {@link AdapterCache}. */
class CacheShortcutsTest {
    private final List<String> calls = new CopyOnWriteArrayList<>();
    private volatile boolean isFillRefused;

    @EnableCaching
    static class Rates {
        @Cacheable(cacheNames = "rates", key = "#p0")
        public String rate(String currency, Supplier<String> source) {
            return source.get();
        }

        @Cacheable(cacheNames = "rates", key = "#p0")
        public CompletableFuture<String> rateLater(String currency) {
            return CompletableFuture.completedFuture("loaded");
        }

        @Cacheable(cacheNames = "rates", key = "#p0")
        public Runnable unserializable(String currency) {
            return () -> {};
        }

        @CachePut(cacheNames = "rates", key = "#p0")
        public String put(String currency, String rate) {
            return rate;
        }

        @CacheEvict("rates")
        public void evict(String currency) {}
    }

    /** A proxy of the interfaces alone would count as a wrapper, and get the ordinary calls. */
    abstract static class Observed implements CoherentCache<Object, Object>, AdapterCache<Object, Object> {}

    private void observe(Cache cache) {
        ProxyFactory entries = new ProxyFactory();
        Object real = cache.getNativeCache();
        entries.setTargetClass(Observed.class);
        entries.addAdvice((MethodInterceptor) call -> {
            String name = call.getMethod().getName();
            boolean isFill = name.equals("putDirectly");
            if (name.matches("(getOrMark|put|remove|reserve).*")) {
                calls.add(isFill && call.getArguments()[3].equals(true) ? "putDirectly (may be lost)" : name);
            }
            return isFill && isFillRefused
                    ? CompletableFuture.failedFuture(new UnavailableException(new Refusal.Unavailable("cut off", 1)))
                    : AopUtils.invokeJoinpointUsingReflection(real, call.getMethod(), call.getArguments());
        });
        ReflectionTestUtils.setField(ReflectionTestUtils.getField(cache, "store"), "entries", entries.getProxy());
    }

    private void assertCalls(String expected, Runnable work) {
        calls.clear();
        work.run();
        assertEquals(expected, String.join(", ", calls));
    }

    @Test
    void onlyLoadsArePutDirectlyAndTheirCallsWaitForThat() {
        try (TwoInstances apps = TwoInstances.start(Rates.class)) {
            observe(apps.there("rates"));
            Rates rates = apps.second().getBean(Rates.class);

            assertCalls("getOrMark, putDirectly (may be lost)", () -> rates.rate("EUR", () -> "loaded"));
            assertEquals("loaded", apps.first().getBean(Rates.class).rate("EUR", hit()));
            assertCalls(
                    "getOrMarkAsync, putDirectly (may be lost)",
                    () -> rates.rateLater("USD").join());
            assertCalls("getOrMark, putDirectly", () -> rates.unserializable("CHF"));
            assertCalls("", () -> apps.there("rates").get("JPY"));
            assertCalls("getOrMarkAsync, reserve, putAsync", () -> rates.put("EUR", "changed"));
            assertCalls("reserve, removeAsync", () -> rates.evict("EUR"));
            assertCalls(
                    "removeAsync, getOrMarkAsync, reserve, putAsync",
                    () -> TwoInstances.transaction(apps.second())
                            .executeWithoutResult(status -> rates.put("GBP", "1")));

            isFillRefused = true;
            assertThrows(UnavailableException.class, () -> rates.rate("EUR", () -> "loaded"));
        }
    }

    @Test
    @Tag("slow")
    void theLargestValuesAndAFullStoreWorkOverTcp(@TempDir Path data) throws Exception {
        String address = "127.0.0.1:" + FreePorts.next();
        try (Sinkron member = Sinkron.builder()
                        .node("a")
                        .members("a=" + address)
                        .transport(NettyTransport.create())
                        .dataDirectory(data)
                        .stateBudget(64 << 20)
                        .start();
                Sinkron client = Sinkron.client().servers(address).start();
                var here = Apps.start(
                        client, TwoInstances.Database.class, Rates.class, "sinkron.cache-defaults.timeout=1m");
                var there = Apps.start(
                        member, TwoInstances.Database.class, Rates.class, "sinkron.cache-defaults.timeout=1m")) {
            Rates rates = here.getBean(Rates.class);
            Rates others = there.getBean(Rates.class);
            String large = "x".repeat((4 << 20) - 100);
            rates.rate("large", () -> large);
            assertEquals(large.length(), others.rate("large", hit()).length());
            rates.put("large", large + "y");
            assertEquals(large.length() + 1, others.rate("large", hit()).length());
            rates.evict("large");
            assertEquals("small", others.rate("large", () -> "small"));

            rates.rate("too large", () -> large + large);
            assertNotNull(rates.rate("too large", hit()), "it stays a local object");

            CoherentCache<String, String> ballast = member.cache(CacheConfig.builder("ballast")
                    .durability(Durability.WRITE_THROUGH)
                    .timeout(Apps.PATIENCE)
                    .build());
            assertThrows(StateFullException.class, () -> {
                for (int i = 0; i < 100; i++) {
                    ballast.put("k" + i, large);
                }
            });
            assertEquals("1", rates.rate("new", () -> "1"));
            assertEquals("loaded", rates.rateLater("new").join());
            rates.put("large", "a longer value");
            assertEquals("a longer value", others.rate("large", () -> "a longer value"));
            rates.evict("large");
            assertEquals("2", others.rate("large", () -> "2"));

            ballast.invalidateAll();
            Apps.await(
                    "loads are stored again", () -> rates.rate("new", () -> "3").equals(others.rate("new", () -> "4")));
        }
    }
}
