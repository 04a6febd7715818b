package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Finding;
import io.sinkron.FindingCode;
import io.sinkron.FreePorts;
import io.sinkron.ServiceKind;
import io.sinkron.Sinkron;
import io.sinkron.UnavailableException;
import io.sinkron.spi.QueueStore;
import io.sinkron.spi.contract.TableQueueStore;
import io.sinkron.transport.inmemory.TestCluster;
import io.sinkron.transport.netty.NettyTransport;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.CachePut;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.transaction.support.TransactionTemplate;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/** An instance whose cluster is slow or away, beside one that reaches it. */
@Timeout(120)
class OutageTest {
    private static final IntSupplier HIT = Assertions::fail;

    /** The manual's limit, beyond which an instance clears the cache. */
    private static final int MAX_MISSED_KEYS = 1_000;

    private static TestCluster cluster;
    private static ConfigurableApplicationContext served;
    private static ConfigurableApplicationContext optional;
    private static Prices there;
    private static Prices here;

    @EnableCaching
    static class Prices {
        @Cacheable(cacheNames = "prices", key = "#p0")
        public int price(int id, IntSupplier source) {
            return source.getAsInt();
        }

        @Cacheable(cacheNames = "prices", key = "#p0", sync = true)
        public int priceOnce(int id, IntSupplier source) {
            return source.getAsInt();
        }

        @Cacheable(cacheNames = "prices", key = "#p0", sync = true)
        public CompletableFuture<Integer> priceLater(int id, IntSupplier source) {
            return CompletableFuture.completedFuture(source.getAsInt());
        }

        @Cacheable(cacheNames = "prices", key = "#p0")
        public Mono<Integer> load(int id, Mono<Integer> source) {
            return source;
        }

        @CachePut(cacheNames = "prices", key = "#p0")
        public Mono<Integer> save(int id, Mono<Integer> source) {
            return source;
        }

        @CacheEvict(cacheNames = "prices", key = "#p0")
        public Mono<Integer> evict(int id, Mono<Integer> source) {
            return source;
        }

        @CacheEvict(cacheNames = "prices", key = "#p0")
        public CompletableFuture<Integer> evictLater(int id, CompletableFuture<Integer> source) {
            return source;
        }

        @CacheEvict("prices")
        public void evict(int id) {}
    }

    @BeforeAll
    static void start() {
        cluster = TestCluster.start(1);
        served = Apps.start(cluster.node("n1"), Prices.class);
        optional = Apps.start(
                cluster.addClient("shop"), Prices.class, "sinkron.required=false", "sinkron.cache-defaults.timeout=1m");
        there = served.getBean(Prices.class);
        here = optional.getBean(Prices.class);
    }

    @AfterEach
    void heal() {
        cluster.heal();
        AtomicInteger loads = new AtomicInteger();
        Apps.await("the cache is in use", () -> here.price(0, loads::incrementAndGet) == here.price(0, () -> -1));
    }

    @AfterAll
    static void stop() {
        optional.close();
        served.close();
        cluster.close();
    }

    private static ReadinessState readiness(ConfigurableApplicationContext app) {
        AvailabilityChangeEvent.publish(app, ReadinessState.ACCEPTING_TRAFFIC);
        return app.getBean(ApplicationAvailability.class).getReadinessState();
    }

    /** The caches' timeout is a minute, so calls that waited would exceed the test's. */
    @Test
    void anInstanceWorksWithoutTheClusterAndMakesUpForItsEvictions() {
        Sinkron node = cluster.node("shop");
        there.price(1, () -> 10);
        there.price(2, () -> 10);
        assertEquals(10, here.price(1, HIT));
        served.getBean(CacheManager.class).getCache("many").put(-1, "old");
        try (var strict = Apps.start(node, Prices.class, "sinkron.cache-defaults.timeout=1m");
                var unwatched = Apps.start(node, Prices.class, "management.health.sinkron.enabled=false")) {
            cluster.isolate("shop");
            Apps.await("the client knows", () -> !node.cluster().isReady());
            assertEquals(ReadinessState.REFUSING_TRAFFIC, readiness(strict));
            for (var app : List.of(optional, unwatched)) {
                assertEquals(ReadinessState.ACCEPTING_TRAFFIC, readiness(app));
            }
        }

        here.evict(1);
        assertEquals(11, here.save(2, Mono.just(11)).block());
        assertEquals(11, here.price(1, () -> 11));
        assertEquals(12, here.priceOnce(1, () -> 12));
        assertEquals(13, here.priceLater(1, () -> 13).join());
        assertEquals(14, here.load(1, Mono.just(14)).block());
        for (int key = 0; key <= MAX_MISSED_KEYS; key++) {
            optional.getBean(CacheManager.class).getCache("many").evict(key);
        }
        assertThrows(
                UnavailableException.class,
                () -> new TransactionTemplate(new FakeTransactions())
                        .executeWithoutResult(
                                status -> optional.getBean(QueueSender.class).send("orders", "lost")));
        assertEquals(10, there.price(1, HIT));

        cluster.heal();
        Apps.await("the cache is in use", () -> {
            AtomicInteger loads = new AtomicInteger();
            int price = here.price(1, () -> {
                loads.incrementAndGet();
                return 15;
            });
            assertEquals(15, price, "the instance has read what it had evicted");
            return loads.get() == 0;
        });
        assertEquals(15, there.price(1, HIT));
        assertEquals(11, there.price(2, () -> 11));
        Apps.await(
                "too many keys have cleared the cache",
                () -> served.getBean(CacheManager.class).getCache("many").get(-1) == null);
    }

    static class Sender {
        Sender(QueueSender sender) {}
    }

    static class Unknown {
        Unknown(Sinkron node) {}
    }

    @Test
    void readinessFollowsTheServicesThatTheApplicationUses() throws IOException {
        AtomicReference<List<Finding>> findings = new AtomicReference<>(List.of());
        QueueStore table = new TableQueueStore();
        QueueStore store = (QueueStore) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {QueueStore.class},
                (proxy, method, arguments) ->
                        method.getName().equals("findings") ? findings.get() : method.invoke(table, arguments));
        try (Sinkron node = Sinkron.builder()
                        .node("n1")
                        .volatileLog()
                        .queueStore(store)
                        .start();
                var caching = Apps.start(node, Prices.class);
                var sending = Apps.start(node, Sender.class);
                var unknown = Apps.start(node, Unknown.class);
                var told = Apps.start(node, Unknown.class, "sinkron.readiness=locks")) {
            node.awaitReady(Apps.PATIENCE);
            findings.set(List.of(FindingCode.REDIS_AWAY.finding("Redis does not answer")));
            Apps.await("the queues are away", () -> !node.cluster().isReady(ServiceKind.QUEUES));
            assertEquals(
                    List.of(true, false, false, true),
                    Stream.of(caching, sending, unknown, told)
                            .map(app -> readiness(app) == ReadinessState.ACCEPTING_TRAFFIC)
                            .toList());
            NodeHealth.Report health = caching.getBean(NodeHealth.class).report();
            assertEquals("UP", health.status());
            assertTrue(health.details().toString().contains("Redis does not answer"), health::toString);
        }
    }

    @Test
    void noWriteBlocksAnEventLoopAndItsResultWaitsForIt() {
        Scheduler loop = Schedulers.newSingle("loop", true);
        try {
            there.price(4, () -> 40);
            there.price(5, () -> 50);
            there.price(6, () -> 60);
            CompletableFuture<Integer> answer = new CompletableFuture<>();
            AtomicInteger subscribed = new AtomicInteger();
            Supplier<Mono<Integer>> source =
                    () -> Mono.fromFuture(answer).doOnRequest(n -> subscribed.incrementAndGet());
            List<CompletableFuture<Integer>> results = List.of(
                    here.load(3, source.get()).toFuture(),
                    here.save(4, source.get()).toFuture(),
                    here.evict(5, source.get()).toFuture(),
                    here.evictLater(6, answer));
            Apps.await("all wait for their source", () -> subscribed.get() == 3);

            cluster.pause("n1");
            loop.schedule(() -> answer.complete(7));
            assertTrue(Mono.just(true).publishOn(loop).block(Apps.PATIENCE.dividedBy(2)));
            results.subList(1, 4).forEach(result -> assertFalse(result.isDone()));
            cluster.heal();
            results.forEach(result -> assertEquals(7, result.join()));
            for (int id = 3; id <= 6; id++) {
                assertEquals(7, there.price(id, () -> 7));
            }
        } finally {
            loop.dispose();
        }
    }

    @Test
    @Tag("slow")
    void anApplicationStartsBeforeItsClusterAndUsesItLater() throws IOException {
        String address = "127.0.0.1:" + FreePorts.next();
        try (var app = Apps.start(
                Prices.class,
                "sinkron.servers=" + address,
                "sinkron.required=false",
                "sinkron.ready-timeout=10ms",
                "sinkron.queues.orders.max-deliveries=7")) {
            Prices prices = app.getBean(Prices.class);
            assertEquals(1, prices.price(1, () -> 1));
            try (Sinkron server = Sinkron.builder()
                    .node("n1")
                    .members("n1=" + address)
                    .transport(NettyTransport.create())
                    .volatileLog()
                    .start()) {
                Apps.await("it caches", () -> prices.price(1, () -> 2) == prices.price(1, () -> 3));
                app.getBean(QueueSender.class).send("orders", "first");
                Apps.await(
                        "the queue has its settings",
                        () -> server.queues()
                                        .status("orders")
                                        .stats()
                                        .settings()
                                        .maxDeliveries()
                                == 7);
            }
        }
    }
}
