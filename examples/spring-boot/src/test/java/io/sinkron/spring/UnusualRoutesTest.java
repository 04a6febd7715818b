package io.sinkron.spring;

import static io.sinkron.spring.TwoInstances.hit;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Sinkron;
import io.sinkron.cache.CoherentCache;
import io.sinkron.spring.CacheRoute.Shop;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import javax.cache.annotation.CacheKey;
import javax.cache.annotation.CacheResult;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.AnnotationCacheOperationSource;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.Caching;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.concurrent.ConcurrentMapCacheManager;
import org.springframework.cache.interceptor.CacheInterceptor;
import org.springframework.cache.interceptor.CacheOperation;
import org.springframework.cache.interceptor.CacheResolver;
import org.springframework.cache.interceptor.LoggingCacheErrorHandler;
import org.springframework.cache.transaction.TransactionAwareCacheManagerProxy;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Decorators that do more than delegate, and interceptors that the starter didn't make. */
@Timeout(120)
class UnusualRoutesTest {
    private static Sinkron node;

    private String namespace;

    @EnableCaching
    static class Mixed {
        @Bean(defaultCandidate = false)
        static CacheManager maps() {
            return new ConcurrentMapCacheManager();
        }

        @Bean(defaultCandidate = false)
        static CacheResolver tenants(CacheManager manager) {
            return call -> List.of(
                    manager.getCache(((CacheOperation) call.getOperation()).getCacheResolver() + call.getArgs()[0]));
        }

        @Caching(
                cacheable = {
                    @Cacheable(cacheNames = "two", key = "#p0", cacheManager = "maps"),
                    @Cacheable(cacheNames = "two", key = "#p0", cacheManager = "cacheManager")
                })
        public Long inBoth(String key, Supplier<Long> source) {
            return source.get();
        }

        @Cacheable(key = "'k'", cacheResolver = "tenants", condition = "#p1 > 0", unless = "#result > 9")
        public Long ofTenant(String tenant, long value) {
            return value;
        }

        @CacheEvict(cacheNames = "two", allEntries = true, beforeInvocation = true, cacheManager = "cacheManager")
        public void clearAndFail() {
            throw new ArithmeticException();
        }

        @Cacheable(cacheNames = "lists", key = "#p0")
        public Integer drain(List<String> key) {
            key.clear();
            return 1;
        }

        @CacheResult(cacheName = "results", exceptionCacheName = "failures")
        public Long orFailure(@CacheKey String key, Supplier<Long> source) {
            return source.get();
        }

        @CacheResult(cacheName = "results", skipGet = true)
        public Long refresh(@CacheKey String key, Long value) {
            return value;
        }
    }

    @BeforeAll
    static void start() {
        node = Sinkron.inMemory();
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @BeforeEach
    void separate(TestInfo test) {
        namespace = "sinkron.namespace=n" + test.getDisplayName().hashCode();
    }

    private static Cache cache(ConfigurableApplicationContext app, String name) {
        return app.getBean("cacheManager", CacheManager.class).getCache(name);
    }

    private ConfigurableApplicationContext decoratedBy(MethodInterceptor decorator) {
        return CacheRoute.DEFAULT.start(
                node, namespace, CacheRoute.replaced(real -> CacheRoute.decorated(real, decorator)));
    }

    private static void assertDropsAnOutdatedLoad(Shop shop) {
        shop.price("k", () -> {
            shop.evict("k");
            return 1L;
        });
        assertEquals(2, shop.price("k", () -> 2L));
        assertEquals(2, shop.price("k", hit()));
    }

    @Test
    void anOperationThatNamesABeanKeepsAllItsAttributes() {
        try (var app = Apps.start(node, namespace, Mixed.class)) {
            Mixed mixed = app.getBean(Mixed.class);
            Cache map = app.getBean("maps", CacheManager.class).getCache("two");
            mixed.inBoth("k", () -> 1L);
            assertEquals(1, map.get("k", Long.class));
            assertEquals(1, cache(app, "two").get("k", Long.class));
            assertThrows(ArithmeticException.class, mixed::clearAndFail);
            assertEquals(1, map.get("k", Long.class));
            assertNull(cache(app, "two").get("k"));

            assertEquals(
                    List.of(0L, 10L, 2L, 2L),
                    List.of(0L, 10L, 2L, 3L).stream()
                            .map(value -> mixed.ofTenant("A", value))
                            .toList());
            assertEquals(2, cache(app, "tenantsA").get("k", Long.class));
        }
    }

    @Test
    void aDecoratorsOwnPutIntoAnotherCacheIsStored() {
        AtomicReference<Cache> index = new AtomicReference<>();
        try (var app = decoratedBy(call -> {
            if (call.getMethod().getName().equals("put") && call.getArguments()[1] instanceof Long price) {
                index.get().put(price, call.getArguments()[0]);
            }
            return call.proceed();
        })) {
            index.set(cache(app, "index"));
            app.getBean(Shop.class).price("tea", () -> 7L);
            assertEquals("tea", index.get().get(7L, String.class));
        }
    }

    @Test
    void aResultIsStoredUnderTheKeyThatWasRead() {
        try (var app = Apps.start(node, namespace, Mixed.class)) {
            app.getBean(Mixed.class).drain(new ArrayList<>(List.of("a")));
            assertEquals(1, cache(app, "lists").get(List.of("a"), Integer.class));
            assertNull(cache(app, "lists").get(List.of()));
        }
    }

    @Test
    void jcacheKeepsExceptionsAndSkipsReads() {
        try (var app = Apps.start(node, namespace, Mixed.class)) {
            Mixed mixed = app.getBean(Mixed.class);
            assertThrows(
                    ArithmeticException.class,
                    () -> mixed.orFailure("k", () -> Math.multiplyExact(Long.MAX_VALUE, 2L)));
            assertThrows(ArithmeticException.class, () -> mixed.orFailure("k", hit()));
            mixed.refresh("k", 2L);
            assertEquals(2, mixed.orFailure("k", hit()));
        }
    }

    @Test
    void aDecoratorMayStoreAFurtherKey() {
        try (var app = decoratedBy(call -> {
            if (call.getMethod().getName().equals("put")) {
                ((Cache) call.getThis()).put("last", call.getArguments()[0]);
            }
            return call.proceed();
        })) {
            assertDropsAnOutdatedLoad(app.getBean(Shop.class));
            assertEquals("k", cache(app, "prices").get("last", String.class));
        }
    }

    @Test
    void aDecoratorMayPutIfAbsent() {
        try (var app = decoratedBy(call -> call.getMethod().getName().equals("put")
                ? ((Cache) call.getThis()).putIfAbsent(call.getArguments()[0], call.getArguments()[1])
                : call.proceed())) {
            assertDropsAnOutdatedLoad(app.getBean(Shop.class));
        }
    }

    @Test
    void aDecoratorMayLetAHitExpire() {
        AtomicBoolean expires = new AtomicBoolean();
        try (var app = decoratedBy(call -> {
            Object result = call.proceed();
            return call.getMethod().getName().equals("get") && expires.getAndSet(false) ? null : result;
        })) {
            Shop shop = app.getBean(Shop.class);
            shop.price("k", () -> 0L);
            expires.set(true);
            shop.price("k", () -> 1L);
            assertEquals(1, shop.price("k", hit()));
            expires.set(true);
            assertDropsAnOutdatedLoad(shop);
        }
    }

    /** Reads on another thread, as a time limiter does, and adds a prefix to each key. */
    private static Object readElsewhere(MethodInvocation call) throws Throwable {
        Object[] arguments = call.getArguments();
        if (arguments.length > 0) {
            arguments[0] = "tenant:" + arguments[0];
        }
        Cache cache = (Cache) call.getThis();
        return switch (call.getMethod().getName()) {
            case "get" -> Apps.inThread(() -> cache.get(arguments[0])).join();
            case "retrieve" -> Apps.inThread(() -> cache.retrieve(arguments[0]).join());
            default -> call.proceed();
        };
    }

    @Test
    void aDecoratorMayReadOnAnotherThread() {
        try (var app = decoratedBy(UnusualRoutesTest::readElsewhere)) {
            Shop shop = app.getBean(Shop.class);
            shop.price("plain", () -> 1L);
            assertEquals(1, shop.price("plain", hit()));
            shop.later("future", () -> CompletableFuture.completedFuture(1L)).join();
            assertEquals(1, shop.later("future", hit()).join());

            shop.price("evicted", () -> {
                shop.evict("evicted");
                return 1L;
            });
            assertEquals(2, shop.price("evicted", () -> 2L));
            shop.price("put", () -> shop.save("put", 2L) - 1);
            assertEquals(2, shop.price("put", hit()));
        }
    }

    @Test
    void aLoadThatIsReadOnAnotherThreadIsCachedOnlyAtTheCommit() {
        try (var app = decoratedBy(UnusualRoutesTest::readElsewhere)) {
            Shop shop = app.getBean(Shop.class);
            TransactionTemplate transaction = new TransactionTemplate(new FakeTransactions());
            transaction.executeWithoutResult(status -> {
                shop.price("k", () -> 1L);
                status.setRollbackOnly();
            });
            transaction.executeWithoutResult(status -> {
                assertEquals(2, shop.price("k", () -> 2L));
                shop.price("evicted", () -> {
                    Apps.inThread(() -> cache(app, "prices").evictIfPresent("evicted"))
                            .join();
                    return 1L;
                });
            });
            assertEquals(2, shop.price("k", hit()));
            assertEquals(2, shop.price("evicted", () -> 2L));
        }
    }

    @Test
    void aDecoratorMaySkipTheReadToRefreshAValue() {
        AtomicBoolean skips = new AtomicBoolean();
        try (var app = decoratedBy(
                call -> call.getMethod().getName().equals("get") && skips.getAndSet(false) ? null : call.proceed())) {
            Shop shop = app.getBean(Shop.class);
            shop.price("k", () -> 0L);
            skips.set(true);
            shop.price("k", () -> 1L);
            assertEquals(1, shop.price("k", hit()));
            skips.set(true);
            assertDropsAnOutdatedLoad(shop);
        }
    }

    @Test
    void aPutThatADecoratorHoldsBackEndsWithItsSavepoint() {
        try (var app = CacheRoute.PROXY_UNDER_DECORATOR.start(node, namespace)) {
            new TransactionTemplate(new FakeTransactions()).executeWithoutResult(status -> {
                app.getBean(Shop.class).save("undone", 1L);
                TransactionSynchronizationManager.getSynchronizations().forEach(each -> each.savepointRollback(this));
                app.getBean(Shop.class).save("kept", 1L);
            });
            assertNull(cache(app, "prices").get("undone"));
            assertEquals(1, cache(app, "prices").get("kept", Long.class));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aChangeThatADecoratorHoldsBackOvertakesNoLaterOne(boolean isKept) {
        try (var app = CacheRoute.PROXY_UNDER_DECORATOR.start(
                node, namespace, "sinkron.caches.prices.keep-loaded=" + isKept)) {
            new TransactionTemplate(new FakeTransactions()).executeWithoutResult(_ -> {
                app.getBean(Shop.class).save("evicted", 1L);
                app.getBean(Shop.class).evict("put");
                cache(app, "prices").evict("evicted");
                cache(app, "prices").put("put", 2L);
            });
            assertNull(cache(app, "prices").get("evicted"));
            assertEquals(isKept ? Long.valueOf(2) : null, cache(app, "prices").get("put", Long.class));
        }
    }

    private static long expiry(ConfigurableApplicationContext app, String key) {
        @SuppressWarnings("unchecked")
        var entries = (CoherentCache<String, ?>) cache(app, "prices").getNativeCache();
        return entries.getEntry('"' + key + '"').orElseThrow().expiresAtMillis();
    }

    @Test
    void aDecoratorThatHoldsBackAPutMayAskForTheName() {
        MethodInterceptor naming = call -> {
            assertEquals("prices", ((Cache) call.getThis()).getName().replaceAll(".*:", ""));
            return call.proceed();
        };
        Object route =
                CacheRoute.replaced(real -> CacheRoute.decorated(new TransactionAwareCacheManagerProxy(real), naming));
        try (var app = CacheRoute.DEFAULT.start(node, namespace, route)) {
            Shop shop = app.getBean(Shop.class);
            TransactionTemplate transaction = new TransactionTemplate(new FakeTransactions());
            transaction.executeWithoutResult(status -> shop.price("loaded", () -> 1L));
            assertEquals(1, shop.price("loaded", hit()));
            assertNotEquals(0, expiry(app, "loaded"), "a load expires, unlike a direct put");
            transaction.executeWithoutResult(status -> shop.price("k", () -> {
                Apps.inThread(() -> cache(app, "prices").evictIfPresent("k")).join();
                return 1L;
            }));
            assertEquals(2, shop.price("k", () -> 2L));
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"TRANSACTION_PROXY", "PROXY_UNDER_DECORATOR"})
    void aRollbackBehindTheTransactionProxyLeavesTheOnlyCopyOfAValue(CacheRoute route) {
        try (var app = route.start(node, namespace, "sinkron.caches.prices.keep-loaded=true")) {
            Shop shop = app.getBean(Shop.class);
            shop.save("put", 1L);
            shop.save("evicted", 1L);
            new TransactionTemplate(new FakeTransactions()).executeWithoutResult(status -> {
                shop.save("put", 2L);
                shop.evict("evicted");
                status.setRollbackOnly();
            });
            assertEquals(1, shop.price("put", hit()));
            assertEquals(1, shop.price("evicted", hit()));
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"TRANSACTION_PROXY", "PROXY_UNDER_DECORATOR"})
    void aRollbackToASavepointUndoesOnlyTheLaterPutsThatTheProxyHoldsBack(CacheRoute route) {
        try (var app = route.start(node, namespace, "sinkron.caches.prices.keep-loaded=true")) {
            Shop shop = app.getBean(Shop.class);
            shop.save("before", 1L);
            shop.save("within", 1L);
            new TransactionTemplate(new FakeTransactions()).executeWithoutResult(status -> {
                shop.save("before", 2L);
                TransactionSynchronizationManager.getSynchronizations().forEach(each -> each.savepoint(this));
                shop.save("within", 2L);
                TransactionSynchronizationManager.getSynchronizations().forEach(each -> each.savepointRollback(this));
            });
            assertEquals(2, shop.price("before", hit()));
            assertEquals(1, shop.price("within", hit()));
        }
    }

    @EnableCaching
    static class Child {}

    @Test
    void aStartingChildContextDoesNotEvictTheOnlyCopyOfAValue() {
        try (var parent = CacheRoute.DEFAULT.start(node, namespace, "sinkron.caches.prices.keep-loaded=true");
                var child = new AnnotationConfigApplicationContext()) {
            parent.getBean(Shop.class).save("only", 1L);
            child.setParent(parent);
            child.register(Child.class, Shop.class);
            child.addApplicationListener((ApplicationListener<ContextRefreshedEvent>) refreshed -> {
                Shop shop = child.getBean(Shop.class);
                assertThrows(
                        ArithmeticException.class,
                        () -> shop.price("absent", () -> {
                            throw new ArithmeticException();
                        }));
                shop.save("only", 2L);
            });
            String refusal =
                    assertThrows(RuntimeException.class, child::refresh).getMessage();
            assertTrue(refusal.contains("@EnableAutoConfiguration"), refusal);
            assertEquals(1, parent.getBean(Shop.class).price("only", hit()));
        }
    }

    @Test
    void aChildContextUsesItsParentsCaches() {
        try (var parent = CacheRoute.DEFAULT.start(node, namespace);
                var child = new AnnotationConfigApplicationContext()) {
            child.setParent(parent);
            child.register(Child.class, Shop.class);
            child.refresh();
            assertDropsAnOutdatedLoad(child.getBean(Shop.class));
        }
    }

    static class Results {
        @CacheResult(cacheName = "results")
        public Long result(@CacheKey String key, Supplier<Long> source) {
            return source.get();
        }
    }

    @Test
    void aChildContextMayCallCachedMethodsWhileItStarts() {
        try (var parent = CacheRoute.DEFAULT.start(node, namespace);
                var child = new AnnotationConfigApplicationContext()) {
            Runnable warmUp = () -> {
                Shop shop = child.getBean(Shop.class);
                shop.price("early", () -> {
                    shop.evict("early");
                    return 1L;
                });
                shop.later("future", () -> CompletableFuture.completedFuture(1L))
                        .join();
                child.getBean(Results.class).result("early", () -> 1L);
            };
            child.setParent(parent);
            child.register(Child.class, Shop.class, Results.class);
            child.registerBean(InitializingBean.class, () -> warmUp::run);
            child.addApplicationListener((ApplicationListener<ContextRefreshedEvent>) refreshed -> warmUp.run());
            child.refresh();

            assertEquals(2, child.getBean(Shop.class).price("early", () -> 2L));
            assertDropsAnOutdatedLoad(child.getBean(Shop.class));
            Results results = child.getBean(Results.class);
            results.result("k", () -> {
                cache(parent, "results").clear();
                return 1L;
            });
            assertEquals(2, results.result("k", () -> 2L));
            assertEquals(2, results.result("k", hit()));
        }
    }

    @Test
    void aChildContextWithTheStarterCachesOnAnyThreadWhileItStarts() {
        try (var parent = CacheRoute.DEFAULT.start(node, namespace);
                var child = new AnnotationConfigApplicationContext()) {
            child.setParent(parent);
            child.register(Child.class, Shop.class, Apps.Starter.class);
            child.addApplicationListener((ApplicationListener<ContextRefreshedEvent>) refreshed -> Apps.inThread(
                            () -> child.getBean(Shop.class).price("early", () -> 1L))
                    .join());
            child.refresh();
            assertEquals(1, child.getBean(Shop.class).price("early", hit()));
            assertDropsAnOutdatedLoad(child.getBean(Shop.class));
        }
    }

    @Test
    void anInterceptorThatIsNoBeanIsRefusedAndCachesNothingUnguarded() {
        try (var app = CacheRoute.DEFAULT.start(node, namespace)) {
            CacheInterceptor interceptor = new CacheInterceptor();
            interceptor.setCacheOperationSource(new AnnotationCacheOperationSource());
            interceptor.setCacheManager(app.getBean("cacheManager", CacheManager.class));
            interceptor.afterSingletonsInstantiated();
            ProxyFactory proxy = new ProxyFactory(new Shop());
            proxy.addAdvice(interceptor);
            Shop shop = (Shop) proxy.getProxy();

            String refusal = assertThrows(IllegalStateException.class, () -> shop.price("k", hit()))
                    .getMessage();
            assertTrue(refusal.contains("'prices'") && refusal.contains("singleton bean"), refusal);
            assertThrows(IllegalStateException.class, () -> shop.later("k", hit()));
            assertEquals(1, shop.once("once", () -> 1L));
            assertEquals(1, shop.once("once", hit()));

            interceptor.setErrorHandler(new LoggingCacheErrorHandler());
            assertEquals(1, shop.price("k", () -> 1L));
            assertNull(cache(app, "prices").get("k"));
        }
    }
}
