package io.sinkron.spring;

import static io.sinkron.spring.Apps.PATIENCE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.SinkronException;
import io.sinkron.spring.CacheRoute.Item;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.aop.MethodBeforeAdvice;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.cache.Cache;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.CachePut;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.test.util.ReflectionTestUtils;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.reactive.AbstractReactiveTransactionManager;
import org.springframework.transaction.reactive.GenericReactiveTransaction;
import org.springframework.transaction.reactive.TransactionSynchronizationManager;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.transaction.support.ResourceHolderSupport;
import reactor.core.publisher.Mono;

/** A cache with {@code keep-loaded}. {@link RandomDatabaseTest} covers its races, rollbacks and full clusters. */
@Timeout(120)
class OnlyCopiesTest {
    private static TwoInstances apps;
    private static Cache here;
    private static Cache there;

    private final String key = UUID.randomUUID().toString();

    @EnableCaching
    static class Tokens {
        @Cacheable(cacheNames = "tokens", key = "#p0")
        public String load(String key) {
            return "loaded";
        }

        @CachePut(cacheNames = "tokens", key = "#p0")
        public Object put(String key, Object value) {
            return value;
        }

        @CachePut(cacheNames = "tokens", key = "#p0")
        public Mono<String> putLater(String key, String value) {
            return Mono.just(value);
        }

        @CacheEvict(cacheNames = "tokens", key = "#p0")
        public CompletableFuture<String> evictLater(String key) {
            return CompletableFuture.completedFuture(key);
        }
    }

    /** Binds a resource to each transaction, as the managers of R2DBC and MongoDB do. */
    @SuppressWarnings("serial")
    static class Reactive extends AbstractReactiveTransactionManager {
        static class Connection {
            final ResourceHolderSupport holder = new ResourceHolderSupport() {};
        }

        @Override
        protected Object doGetTransaction(TransactionSynchronizationManager manager) {
            return new Connection();
        }

        @Override
        protected Mono<Void> doBegin(
                TransactionSynchronizationManager manager, Object transaction, TransactionDefinition definition) {
            return Mono.fromRunnable(() -> manager.bindResource(this, ((Connection) transaction).holder));
        }

        @Override
        protected Mono<Void> doCommit(TransactionSynchronizationManager manager, GenericReactiveTransaction status) {
            return Mono.empty();
        }

        @Override
        protected Mono<Void> doRollback(TransactionSynchronizationManager manager, GenericReactiveTransaction status) {
            return Mono.empty();
        }
    }

    @BeforeAll
    static void start() {
        apps = TwoInstances.start(
                Tokens.class, Reactive.class, "sinkron.cache-defaults.keep-loaded=true", "sinkron.required=false");
        here = apps.here("tokens");
        there = apps.there("tokens");
    }

    @AfterAll
    static void stop() {
        apps.close();
    }

    private static TransactionalOperator reactively() {
        return TransactionalOperator.create(apps.second().getBean(Reactive.class));
    }

    private static Tokens client() {
        return apps.second().getBean(Tokens.class);
    }

    @Test
    void aValueThatCannotBeSharedIsRefusedBeforeTheCommit() {
        here.put(key, "old");
        Runnable local = () -> {};
        List<Runnable> puts = List.of(
                () -> here.put(key, local),
                () -> here.putIfAbsent("absent", local),
                () -> client().put(key, CacheRoute.User.admin()));
        for (Runnable put : puts) {
            String refusal =
                    assertThrows(IllegalArgumentException.class, put::run).getMessage();
            assertTrue(refusal.contains("sinkron.caches[tokens].values=local"), refusal);
        }
        apps.inTransaction(() -> assertThrows(IllegalArgumentException.class, puts.getFirst()::run));
        assertEquals("old", there.get(key, String.class));
    }

    @Test
    void aKeyThatTheTransactionHasEvictedIsAbsentForItsPut() {
        here.put(key, "old");
        apps.inTransaction(() -> {
            here.evict(key);
            assertNull(here.putIfAbsent(key, "new"));
            assertEquals(
                    "old", Apps.inThread(() -> there.get(key, String.class)).join());
        });
        assertEquals("new", there.get(key, String.class));

        assertThrows(
                ArithmeticException.class,
                () -> apps.inTransaction(() -> {
                    here.evict(key);
                    assertNull(here.putIfAbsent(key, "undone"));
                    throw new ArithmeticException();
                }));
        assertEquals("new", there.get(key, String.class));
    }

    @Test
    void anUnreadableValueIsAnErrorForADirectReadAndAMissForAMethod() {
        apps.here("items").put(key, new Item("tea"));
        Cache items = apps.there("items");
        assertThrows(IllegalStateException.class, () -> items.get(key));
        assertThrows(IllegalStateException.class, () -> items.get(key, () -> "loaded"));
        assertThrows(RuntimeException.class, () -> items.retrieve(key).join());
        assertEquals(new Item("tea"), items.get(key, Item.class));

        here.put(key, new Item("tea"));
        assertEquals("loaded", client().load(key));
    }

    @Test
    void marksAndTokensCountAsAbsent() {
        for (Bytes entry : List.of(Bytes.EMPTY, Bytes.utf8("!12345678"))) {
            apps.entries("tokens").put('"' + key + '"', entry);
            assertNull(there.get(key));
            assertFalse(there.evictIfPresent(key));
            apps.entries("tokens").put('"' + key + '"', entry);
            assertNull(there.putIfAbsent(key, "first"));
            assertEquals("first", here.putIfAbsent(key, "second").get());
            assertTrue(there.evictIfPresent(key));
        }
    }

    @Test
    void evictIfPresentReportsAValueThatAnotherInstancePutsMeanwhile() {
        Object store = ReflectionTestUtils.getField(here, "store");
        Object real = here.getNativeCache();
        ProxyFactory entries = new ProxyFactory(real);
        entries.addAdvice((MethodBeforeAdvice) (method, _, _) -> {
            if (method.getName().matches("(remove|compute).*")) {
                Apps.inThread(() -> client().put(key, "new")).join();
            }
        });
        here.put(key, "old");
        ReflectionTestUtils.setField(store, "entries", entries.getProxy());
        try {
            assertTrue(here.evictIfPresent(key));
        } finally {
            ReflectionTestUtils.setField(store, "entries", real);
        }
        assertNull(there.get(key));
    }

    /** A member reads a key and writes its mark in two steps. */
    @Test
    void theMarkOfALoadReplacesNoPut() {
        Object store = ReflectionTestUtils.getField(here, "store");
        ProxyFactory entries = new ProxyFactory(here.getNativeCache());
        entries.addAdvice((MethodBeforeAdvice) (method, arguments, _) -> {
            if (method.getName().equals("putAsync") && arguments[1].equals(Bytes.EMPTY)) {
                Apps.inThread(() -> client().put(key, "revoked")).join();
            }
        });
        Object real = here.getNativeCache();
        ReflectionTestUtils.setField(store, "entries", entries.getProxy());
        try {
            apps.first().getBean(Tokens.class).load(key);
        } finally {
            ReflectionTestUtils.setField(store, "entries", real);
        }
        assertEquals("revoked", here.get(key, String.class));
    }

    @Test
    void aTransactionsChangesWaitForTheCommitAndKeepTheirOrder() {
        here.put(key, "old");
        apps.inTransaction(() -> {
            here.put("early", "cleared");
            here.clear();
            here.put("late", "stays");
            assertNull(here.get(key));
            assertEquals(
                    "old", Apps.inThread(() -> there.get(key, String.class)).join());
        });
        assertNull(there.get(key));
        assertNull(there.get("early"));
        assertEquals("stays", there.get("late", String.class));
    }

    @Test
    void aReactiveRollbackLeavesTheOldValue() {
        here.put(key, "old");
        reactively()
                .execute(status -> client().putLater(key, "new").doOnNext(_ -> status.setRollbackOnly()))
                .blockLast(PATIENCE);
        assertEquals("old", here.get(key, String.class));
        reactively().transactional(client().putLater(key, "new")).block(PATIENCE);
        assertEquals("new", here.get(key, String.class));
    }

    @Test
    @Tag("slow")
    void callsThrowInAnOutageAndOnlyTheFailedEvictionsAreRepeated() {
        List<String> evicted = IntStream.range(0, 1_100).mapToObj(i -> key + i).toList();
        List.of(key, "put again", evicted.getFirst(), evicted.getLast()).forEach(each -> here.put(each, "old"));
        apps.cluster().isolate("second");
        try {
            Apps.await(
                    "the client notices",
                    () -> !apps.cluster().node("second").cluster().isReady());
            List<Runnable> calls = List.of(
                    () -> there.get("absent"),
                    () -> there.put(key, "old"),
                    () -> there.evict("put again"),
                    () -> there.clear(),
                    () -> TwoInstances.transaction(apps.second()).executeWithoutResult(_ -> there.put(key, "old")),
                    () -> reactively()
                            .transactional(client().putLater(key, "old"))
                            .block(PATIENCE));
            List<CompletableFuture<String>> evictions =
                    evicted.stream().map(client()::evictLater).toList();
            calls.stream()
                    .map(call -> Apps.inThread(() -> assertThrows(SinkronException.class, call::run)))
                    .toList()
                    .forEach(CompletableFuture::join);
            evictions.forEach(eviction -> assertThrows(RuntimeException.class, eviction::join));
        } finally {
            apps.cluster().heal();
        }
        apps.cluster().node("second").awaitReady(PATIENCE);
        there.put("put again", "new");
        Apps.await("the evictions are repeated", () -> evicted.stream().allMatch(each -> here.get(each) == null));
        assertEquals("old", here.get(key, String.class));
        assertEquals("new", here.get("put again", String.class));
    }
}
