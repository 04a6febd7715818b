package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.sinkron.Sinkron;
import io.sinkron.outbox.OutboxRelay;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.locks.Lock;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.Advisor;
import org.springframework.aop.ClassFilter;
import org.springframework.aop.support.AopUtils;
import org.springframework.aop.support.ComposablePointcut;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.concurrent.ConcurrentMapCacheManager;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Role;
import org.springframework.integration.support.locks.LockRegistry;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.support.TransactionTemplate;

/** An application's aspect matches every bean of the starter. Those that users call take its advice, and no others. */
@Timeout(120)
class AspectsTest {
    private static final Set<String> CALLS = ConcurrentHashMap.newKeySet();
    private static final BlockingQueue<String> HANDLED = new LinkedBlockingQueue<>();

    static class Aspect {
        @Bean
        @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
        static Advisor everything() {
            ClassFilter ofSinkron = type -> type.getName().startsWith("io.sinkron.")
                    && !type.getName().startsWith(AspectsTest.class.getName())
                    && !type.getName().startsWith(Apps.class.getName());
            return new DefaultPointcutAdvisor(new ComposablePointcut(ofSinkron), (MethodInterceptor) call -> {
                CALLS.add(call.getMethod().getName());
                return call.proceed();
            });
        }
    }

    @EnableCaching
    @EnableScheduling
    @ImportAutoConfiguration({OutboxAutoConfiguration.class, SwitchedOffAutoConfiguration.class})
    static class Shop {
        @QueueListener("orders")
        @WithLock("orders")
        public void take(List<String> order) {
            HANDLED.add(order.get(0) + " under " + CurrentLock.get().name());
        }

        @Scheduled(fixedRate = 100)
        @RunOnce("report")
        public void report() {
            CALLS.add("the job");
        }

        @Cacheable("prices")
        public long price(String product) {
            return System.nanoTime();
        }

        @CacheEvict("prices")
        public void reprice(String product) {}
    }

    private static Set<String> advisedBeans(ConfigurableApplicationContext app) {
        return Stream.of(app.getBeanDefinitionNames())
                .filter(name -> AopUtils.isAopProxy(app.getBean(name)) && !name.endsWith("Shop"))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void everyServiceWorks(boolean proxiesClasses) throws InterruptedException {
        CALLS.clear();
        var database = new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
        var manager = new DataSourceTransactionManager(database);
        try (var app = Apps.start(
                Aspect.class,
                Shop.class,
                database,
                manager,
                "sinkron.outbox.create-tables=true",
                "spring.aop.proxy-target-class=" + proxiesClasses)) {
            assertEquals(
                    new TreeSet<>(Set.of(
                            "cacheManager",
                            "sinkron",
                            "sinkronCacheMeters",
                            "sinkronCodecs",
                            "sinkronHealthIndicator",
                            "sinkronLockProvider",
                            "sinkronLockRegistry",
                            "sinkronMetrics",
                            "sinkronOutboxMetrics",
                            "sinkronOutboxRelay",
                            "sinkronOutboxSender",
                            "sinkronQueueSender")),
                    advisedBeans(app));

            new TransactionTemplate(manager).executeWithoutResult(status -> {
                app.getBean(QueueSender.class).send("orders", List.of("tea"));
                app.getBean(OutboxSender.class).send("orders", List.of("tea"));
            });
            assertEquals(List.of("tea under orders", "tea under orders"), List.of(HANDLED.take(), HANDLED.take()));
            Apps.await(
                    "the relay has counted",
                    () -> app.getBean(OutboxRelay.class).sent() == 2);
            Apps.await("the job has run", () -> CALLS.contains("the job"));

            Shop shop = app.getBean(Shop.class);
            long price = shop.price("tea");
            assertEquals(price, shop.price("tea"));
            shop.reprice("tea");
            assertTrue(shop.price("tea") != price);
            assertNotNull(app.getBean(CacheManager.class).getCache("prices"));

            Lock lock = app.getBean(LockRegistry.class).obtain("stock");
            assertTrue(lock.tryLock());
            assertTrue(Apps.isHeld(app.getBean(Sinkron.class), "stock"));
            lock.unlock();
            var shed = new LockConfiguration(Instant.now(), "shed", Apps.PATIENCE, Duration.ZERO);
            app.getBean(LockProvider.class).lock(shed).orElseThrow().unlock();

            SimpleMeterRegistry meters = new SimpleMeterRegistry();
            app.getBeansOfType(MeterBinder.class).values().forEach(binder -> binder.bindTo(meters));
            assertNotNull(meters.find("cache.gets").tag("cache", "prices").meter());
            assertTrue(CALLS.containsAll(Set.of("send", "json", "getCache", "obtain", "lock", "locks", "sent")));
        }
    }

    @Test
    void anApplicationStartsWithAnotherCacheProviderOrWithoutSinkron() {
        try (var app = Apps.start(Aspect.class, Shop.class, "sinkron.enabled=false", "spring.cache.type=sinkron")) {
            assertEquals(Set.of(), advisedBeans(app));
        }
        try (var app =
                Apps.start(Aspect.class, Shop.class, new ConcurrentMapCacheManager(), "sinkron.required=false")) {
            assertTrue(advisedBeans(app).contains("sinkron"));
        }
    }
}
