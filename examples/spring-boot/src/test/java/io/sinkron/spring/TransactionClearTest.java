package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.sinkron.cache.PutOptions;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.support.AopUtils;
import org.springframework.cache.CacheManager;
import org.springframework.test.util.ReflectionTestUtils;

/** The record that a transaction writes when it clears a cache. Only an unconditional one can be shared with other clears. */
class TransactionClearTest {
    private static final List<String> WRITES = new CopyOnWriteArrayList<>();
    private static TwoInstances apps;

    @BeforeAll
    static void start() {
        apps = TwoInstances.start(CacheShortcutsTest.Rates.class);
        apps.there("rates");
        Object log = ReflectionTestUtils.getField(
                ReflectionTestUtils.getField(apps.second().getBean(CacheManager.class), "evictions"), "first");
        Object real = ReflectionTestUtils.getField(log, "records");
        ProxyFactory records = new ProxyFactory();
        records.setTargetClass(CacheShortcutsTest.Observed.class);
        records.addAdvice((MethodInterceptor) call -> {
            if (call.getMethod().getName().startsWith("put")) {
                boolean isConditional =
                        ((PutOptions) call.getArguments()[2]).ifVersion().isPresent();
                WRITES.add(call.getMethod().getName() + (isConditional ? " if unchanged" : ""));
            }
            return AopUtils.invokeJoinpointUsingReflection(real, call.getMethod(), call.getArguments());
        });
        ReflectionTestUtils.setField(log, "records", records.getProxy());
    }

    @AfterAll
    static void stop() {
        apps.close();
    }

    /** Runs a transaction at the client, and returns the calls that wrote its records. */
    private static List<String> recordsOf(Runnable work) {
        WRITES.clear();
        TwoInstances.transaction(apps.second()).executeWithoutResult(status -> work.run());
        return List.copyOf(WRITES);
    }

    @Test
    void aClearWithoutLaterPutsWritesAnOrdinaryRecord() {
        apps.here("rates").put("EUR", "old");

        List<String> records = recordsOf(() -> {
            apps.there("rates").put("USD", "before the clear");
            apps.there("rates").clear();
            apps.there("rates").evict("CHF");
        });

        assertEquals(List.of("putDirectly"), records);
        assertNull(apps.here("rates").get("EUR"));
        assertNull(apps.here("rates").get("USD"));
    }

    @Test
    void aClearThatAPutFollowsWritesAConditionalRecord() {
        List<String> records = recordsOf(() -> {
            apps.there("rates").clear();
            apps.there("rates").put("GBP", "after the clear");
        });

        assertEquals("putDirectly if unchanged", records.get(0));
        assertEquals("after the clear", apps.here("rates").get("GBP", String.class));
    }

    @Test
    void anOlderTransactionNoticesTheOrdinaryRecord() {
        CacheShortcutsTest.Rates rates = apps.first().getBean(CacheShortcutsTest.Rates.class);

        apps.inTransaction(() -> {
            Apps.inThread(() -> recordsOf(apps.there("rates")::clear)).join();
            rates.rate("JPY", () -> "from an old snapshot");
        });

        assertEquals("new", rates.rate("JPY", () -> "new"));
    }
}
