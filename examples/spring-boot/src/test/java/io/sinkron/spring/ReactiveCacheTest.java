package io.sinkron.spring;

import static io.sinkron.spring.Apps.PATIENCE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.sinkron.Sinkron;
import io.sinkron.transport.inmemory.TestCluster;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.CacheConfig;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.CachePut;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.concurrent.ConcurrentMapCacheManager;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/** Cached methods in the reactive transactions of a client, while an instance at a member reads the same keys. */
class ReactiveCacheTest {
    private static final FakeReactiveTransactions TRANSACTIONS = new FakeReactiveTransactions();
    private static final Mono<String> FAILURE = Mono.error(new ArithmeticException());

    private static TestCluster cluster;
    private static ConfigurableApplicationContext client;
    private static ConfigurableApplicationContext member;
    private static Prices here;
    private static Prices there;

    @EnableTransactionManagement(order = 1)
    @EnableCaching(order = 2)
    static class CachesWithinTransactions {
        @Bean(defaultCandidate = false)
        CacheManager maps() {
            return new ConcurrentMapCacheManager();
        }
    }

    @EnableCaching(order = 1)
    @EnableTransactionManagement(order = 2)
    static class CachesAroundTransactions {}

    @CacheConfig(cacheNames = "prices")
    static class Prices {
        @Cacheable(key = "#p0")
        public Mono<String> get(String key, String stored) {
            return Mono.just(stored);
        }

        @Cacheable(key = "#p0", sync = true)
        public Mono<String> getOnce(String key, Mono<String> stored) {
            return stored;
        }

        @Cacheable(key = "#p0", unless = "true")
        public Mono<String> peek(String key) {
            return Mono.just("absent");
        }

        @Cacheable(cacheNames = "local", key = "#p0")
        public Mono<String> getLocal(String key, String stored) {
            return Mono.just(stored);
        }

        @CachePut(key = "#p0")
        public Mono<String> put(String key, String value) {
            return Mono.just(value);
        }

        @CachePut(
                cacheNames = {"local", "unaware"},
                key = "#p0")
        public Mono<String> putElsewhere(String key, String value) {
            return Mono.just(value);
        }

        @CacheEvict
        public Mono<Void> evict(String key) {
            return Mono.empty();
        }

        @CacheEvict(beforeInvocation = true)
        public Mono<Void> evictFirst(String key) {
            return Mono.empty();
        }

        @CacheEvict(key = "#p0", beforeInvocation = true)
        @Cacheable(key = "#p0")
        public Mono<String> refresh(String key, String stored) {
            return Mono.just(stored);
        }

        @CacheEvict(allEntries = true)
        public Mono<Void> clear() {
            return Mono.empty();
        }

        @CacheEvict(cacheManager = "maps", allEntries = true, beforeInvocation = true)
        public Mono<String> clearMap(Mono<String> result) {
            return result;
        }

        @Transactional
        @CacheEvict(key = "#p0")
        public Mono<String> change(String key, Mono<String> work) {
            return work;
        }

        @Transactional(propagation = Propagation.NESTED)
        public Mono<String> withSavepoint(Mono<String> work) {
            return work;
        }

        @WithLock(value = "prices", maxWait = "60s")
        public <T> Mono<T> locked(Supplier<Mono<T>> work) {
            return work.get();
        }
    }

    @BeforeAll
    static void start() {
        cluster = TestCluster.start(1);
        client = instance(cluster.addClient("client"), CachesWithinTransactions.class);
        member = instance(cluster.node("n1"), CachesAroundTransactions.class);
        here = client.getBean(Prices.class);
        there = member.getBean(Prices.class);
    }

    private static ConfigurableApplicationContext instance(Sinkron node, Class<?> order) {
        return Apps.start(
                node,
                order,
                Prices.class,
                TRANSACTIONS,
                "sinkron.caches.prices.max-entries=1000",
                "sinkron.caches.local.values=local",
                "sinkron.caches.unaware.keep-loaded=true",
                "sinkron.caches.unaware.transaction-aware=false");
    }

    @AfterAll
    static void stop() {
        client.close();
        member.close();
        cluster.close();
    }

    @BeforeEach
    void forgetEarlierTests() {
        TRANSACTIONS.ending = Mono.empty();
        // The client makes these changes itself. If it heard of the member's only after a test's transaction had begun,
        // it would have to suspect a conflict, and drop that transaction's put.
        Cache prices = client.getBean(CacheManager.class).getCache("prices");
        prices.evict("tea");
        prices.clear();
    }

    @Test
    void withoutReactiveTransactionsAnEarlyEvictionIsNotRepeatedOverTheLoad() throws Exception {
        try (var app = Apps.start(CachesWithinTransactions.class, Prices.class)) {
            Prices prices = app.getBean(Prices.class);
            Mono<String> refreshed = prices.refresh("k", "new");
            // The read, which doesn't wait for a subscriber here, leaves its placeholder meanwhile.
            Thread.sleep(200);
            assertEquals("new", refreshed.block());
            assertEquals("new", prices.peek("k").block());
        }
    }

    private static Cache cache(String name) {
        return member.getBean(CacheManager.class).getCache(name);
    }

    private static String cached(String key) {
        return cache("prices").get(key, String.class);
    }

    private static <T> Mono<T> transaction(Mono<T> work) {
        return TransactionalOperator.create(TRANSACTIONS).transactional(work);
    }

    private static void commit(Mono<?> work) {
        transaction(work).block(PATIENCE);
    }

    private static void rollBack(Mono<?> work) {
        transaction(work.then(FAILURE))
                .onErrorComplete(ArithmeticException.class)
                .block(PATIENCE);
    }

    /** Lets another caller act while the database is committing. */
    private static void duringTheCommit(Supplier<Mono<?>> other) {
        TRANSACTIONS.ending = Mono.fromFuture(() -> other.get().then().toFuture());
    }

    private static Mono<Void> eviction(String kind) {
        return switch (kind) {
            case "key" -> here.evict("tea");
            case "first" -> here.evictFirst("tea");
            default -> here.clear();
        };
    }

    private static Mono<Void> putAndLoad() {
        return Mono.when(here.put("tea", "new"), here.get("rice", "new"), here.getOnce("salt", Mono.just("new")));
    }

    @Test
    void aRollbackDropsItsPutsAndLoadsButNotItsHits() {
        there.put("milk", "old").block(PATIENCE);
        rollBack(putAndLoad().then(here.get("milk", "new")));
        List.of("tea", "rice", "salt").forEach(key -> assertNull(cached(key), key));
        assertEquals("old", cached("milk"));
    }

    @Test
    void theRollbackOfAReadOnlyTransactionKeepsItsLoads() {
        DefaultTransactionDefinition readOnly = new DefaultTransactionDefinition();
        readOnly.setReadOnly(true);
        TransactionalOperator.create(TRANSACTIONS, readOnly)
                .transactional(putAndLoad().then(FAILURE))
                .onErrorComplete(ArithmeticException.class)
                .block(PATIENCE);
        assertNull(cached("tea"));
        List.of("rice", "salt").forEach(key -> assertEquals("new", cached(key), key));
    }

    /** Spring returns the database connection only after the transaction has completed. */
    @Test
    @Tag("slow")
    void aTransactionThatTimesOutInAnOutageDoesNotWaitForTheCluster() {
        try (var app = Apps.start(
                cluster.addClient("cut"),
                CachesAroundTransactions.class,
                Prices.class,
                TRANSACTIONS,
                "sinkron.caches.prices.timeout=5m")) {
            Prices prices = app.getBean(Prices.class);
            prices.put("tea", "old").block(PATIENCE);
            cluster.isolate("cut");
            try {
                rollBack(prices.evict("tea").timeout(Duration.ofMillis(100), FAILURE.then()));
            } finally {
                cluster.heal();
            }
            Apps.await("the eviction arrives", () -> cached("tea") == null);
        }
    }

    @Test
    void aCommitWritesItsPutsButNotItsLoads() {
        List<String> during = new CopyOnWriteArrayList<>();
        duringTheCommit(() -> Flux.just("tea", "rice", "salt")
                .concatMap(key -> there.peek(key))
                .doOnNext(during::add)
                .then());
        commit(putAndLoad());
        assertEquals(List.of("absent", "absent", "absent"), during);
        assertEquals("new", cached("tea"));
        List.of("rice", "salt").forEach(key -> assertNull(cached(key), key));
    }

    @Test
    void aTransactionReadsItsOwnChangesAndNotWhatOthersLoadMeanwhile() {
        Mono<String> elsewhere = Mono.fromFuture(() -> there.get("tea", "old").toFuture());
        Flux<String> reads =
                Flux.defer(() -> Flux.concat(elsewhere, here.get("tea", "own"), here.getOnce("tea", Mono.just("own"))));
        assertEquals(
                List.of("old", "put", "put", "old", "own", "own"),
                transaction(here.put("tea", "put")
                                .thenMany(reads)
                                .concatWith(here.evict("tea").thenMany(reads))
                                .collectList())
                        .block(PATIENCE));
    }

    @ParameterizedTest
    @ValueSource(strings = {"key", "first", "all"})
    void anEvictionIsRepeatedAfterTheCommit(String kind) {
        duringTheCommit(() -> there.get("tea", "old"));
        commit(here.put("tea", "draft").then(eviction(kind)));
        assertNull(cached("tea"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"key", "first", "all"})
    void aCommittedPutAfterAnEvictionStays(String kind) {
        commit(eviction(kind).then(here.put("tea", "new")));
        assertEquals("new", cached("tea"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"key", "all"})
    void aPutThatAnotherCallerHasEvictedLeavesNoValue(String kind) {
        duringTheCommit(() -> there.evict("tea").then(Mono.defer(() -> there.get("tea", "old"))));
        commit(eviction(kind).then(here.put("tea", "new")));
        assertNull(cached("tea"));
    }

    @Test
    void aClearAndRefillKeepsEveryPutAndNoOldValue() {
        Flux<String> keys = Flux.range(0, 150).map(i -> "key" + i);
        duringTheCommit(() -> there.get("tea", "old"));
        commit(here.clear().thenMany(keys.flatMap(key -> here.put(key, "new"))).then());
        assertNull(cached("tea"));
        keys.toIterable().forEach(key -> assertEquals("new", cached(key), key));
    }

    @Test
    void aCommittedLocalValueEndsTheOldObjectsOfOtherInstances() {
        duringTheCommit(() -> there.getLocal("tea", "old"));
        commit(here.putElsewhere("tea", "new"));
        assertEquals("new", here.getLocal("tea", "loaded").block(PATIENCE));
        assertEquals("loaded", there.getLocal("tea", "loaded").block(PATIENCE));
    }

    @Test
    void aCacheThatIsNotTransactionAwareKeepsARolledBackValue() {
        rollBack(here.putElsewhere("rice", "new"));
        assertEquals("new", cache("unaware").get("rice", String.class));
        assertEquals("loaded", here.getLocal("rice", "loaded").block(PATIENCE));
    }

    @Test
    void aCacheThatIsNotTransactionAwareKeepsTheLaterOfTwoConcurrentPuts() {
        duringTheCommit(() -> there.putElsewhere("salt", "later"));
        commit(here.putElsewhere("salt", "earlier"));
        assertEquals("later", cache("unaware").get("salt", String.class));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aTransactionalMethodEvictsAfterItsCommitInBothOrdersOfTheAdvice(int failures) {
        duringTheCommit(() -> there.get("tea", "old"));
        for (Prices prices : List.of(here, there)) {
            AtomicInteger attempts = new AtomicInteger();
            prices.change("tea", Mono.defer(() -> attempts.getAndIncrement() < failures ? FAILURE : Mono.just("done")))
                    .retry(failures)
                    .block(PATIENCE);
            assertNull(cached("tea"));
        }
    }

    @Test
    void eachSubscriptionBelongsToItsOwnTransaction() {
        Mono<String> put = here.put("tea", "new");
        commit(put);
        assertEquals("new", cached("tea"));
        rollBack(put);
        assertNull(cached("tea"));
        there.get("tea", "old").block(PATIENCE);
        commit(put);
        assertNull(cached("tea"), "the value is older than the rollback's eviction");
    }

    @Test
    void aRollbackToASavepointEvictsItsValues() {
        commit(here.withSavepoint(here.put("tea", "new").then(FAILURE))
                .onErrorComplete(ArithmeticException.class)
                .then(here.withSavepoint(here.put("rice", "new"))));
        assertNull(cached("tea"));
        assertEquals("new", cached("rice"));
    }

    @Test
    void aLoadThatOutlivesItsCancelledTransactionIsEvicted() {
        Sinks.One<String> stored = Sinks.one();
        var caller = transaction(here.getOnce("tea", stored.asMono())).subscribe();
        Apps.await("the load runs", () -> stored.currentSubscriberCount() == 1);
        caller.dispose();
        stored.tryEmitValue("new");
        // This call waits for the first load.
        there.getOnce("tea", Mono.just("old")).block(PATIENCE);
        Apps.await("the value is evicted", () -> !"new".equals(cached("tea")));
    }

    @Test
    void theNextHolderOfALockFindsNoValueOfACancelledTransaction() {
        AtomicBoolean hasPut = new AtomicBoolean();
        var caller = transaction(here.locked(() -> here.put("tea", "new"))
                        .doOnNext(value -> hasPut.set(true))
                        .then(Mono.never()))
                .subscribe();
        Apps.await("the put has returned", hasPut::get);
        CompletableFuture<String> next =
                there.locked(() -> there.get("tea", "old")).toFuture();
        caller.dispose();
        assertEquals("old", next.join());
    }

    @Test
    void aMethodWithAnotherProvidersCacheReturnsItsOwnResult() {
        assertSame(FAILURE, here.clearMap(FAILURE));
    }

    @Test
    @Tag("slow")
    void theRollbackOfMorePutsThanATransactionListsClearsTheCache() {
        there.put("milk", "old").block(PATIENCE);
        transaction(Flux.range(0, 16_385)
                        .flatMap(i -> there.put("key" + i, "new"), 64)
                        .then(FAILURE))
                .onErrorComplete(ArithmeticException.class)
                .block(PATIENCE.multipliedBy(5));
        List.of("milk", "key0", "key16384").forEach(key -> assertNull(cached(key), key));
    }

    @Test
    @Tag("slow")
    void aCommitSucceedsInAnOutageAndItsEvictionsFollowLater() {
        try (var app = instance(cluster.addClient("away"), CachesAroundTransactions.class)) {
            Prices prices = app.getBean(Prices.class);
            duringTheCommit(() -> there.get("key899", "old").doOnNext(old -> cluster.isolate("away")));
            try {
                commit(Flux.range(0, 900)
                        .flatMap(i -> prices.evict("key" + i), 64)
                        .then());
            } finally {
                cluster.heal();
            }
            Apps.await("the eviction arrives", () -> cached("key899") == null);
        }
    }
}
