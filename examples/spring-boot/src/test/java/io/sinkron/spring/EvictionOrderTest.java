package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.sinkron.Sinkron;
import java.util.concurrent.CompletableFuture;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.Test;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.test.util.ReflectionTestUtils;

/**
 * A put and an eviction both write their record first. A removal that didn't wait for its record would overtake a put
 * that an event loop has started before it, and the evicted value would stay.
 */
class EvictionOrderTest {
    @EnableCaching
    static class Caching {}

    @Test
    void anEvictionRemovesItsEntryOnlyAfterItsRecordIsWritten() {
        try (Sinkron node = Sinkron.inMemory();
                var app = Apps.start(node, TwoInstances.Database.class, Caching.class)) {
            CacheManager manager = app.getBean(CacheManager.class);
            Cache cache = manager.getCache("rates");
            cache.put("EUR", "old");
            CompletableFuture<Void> isRecording = new CompletableFuture<>();
            CompletableFuture<Void> mayEnd = new CompletableFuture<>();
            Object log = ReflectionTestUtils.getField(ReflectionTestUtils.getField(manager, "evictions"), "first");
            ProxyFactory records = new ProxyFactory(ReflectionTestUtils.getField(log, "records"));
            records.addAdvice((MethodInterceptor) call -> {
                Object result = call.proceed();
                return call.getMethod().getName().equals("putAsync")
                        ? ((CompletableFuture<?>) result).thenCompose(version -> {
                            isRecording.complete(null);
                            return mayEnd.thenApply(none -> version);
                        })
                        : result;
            });
            ReflectionTestUtils.setField(log, "records", records.getProxy());

            CompletableFuture<Boolean> eviction = Apps.inThread(() -> cache.evictIfPresent("EUR"));
            isRecording.join();
            try {
                assertNotNull(cache.get("EUR"));
            } finally {
                mayEnd.complete(null);
            }
            eviction.join();
            assertNull(cache.get("EUR"));
        }
    }
}
