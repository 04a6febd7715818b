package io.sinkron.spring;

import static io.sinkron.spring.Apps.PATIENCE;
import static io.sinkron.spring.TwoInstances.hit;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.Sinkron;
import io.sinkron.cache.CoherentCache;
import io.sinkron.spring.CacheRoute.Item;
import io.sinkron.spring.CacheRoute.Shop;
import io.sinkron.spring.CacheRoute.User;
import io.sinkron.transport.inmemory.TestCluster;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.transaction.support.TransactionTemplate;
import reactor.core.publisher.Mono;

/** Checks each promise of spring-caches.md on each {@link CacheRoute}, with one instance at a member and one at a client. */
@Timeout(300)
@Tag("slow")
class CacheRoutesTest {
    private static final FakeReactiveTransactions REACTIVE = new FakeReactiveTransactions();
    private static final Map<CacheRoute, Pair> PAIRS = new EnumMap<>(CacheRoute.class);

    private static TestCluster cluster;

    private record Pair(ConfigurableApplicationContext first, ConfigurableApplicationContext second) {
        Shop here() {
            return first.getBean(Shop.class);
        }

        Shop there() {
            return second.getBean(Shop.class);
        }

        void inTransaction(Consumer<TransactionStatus> work) {
            new TransactionTemplate(first.getBean(FakeTransactions.class)).executeWithoutResult(work);
        }

        Cache cache(String name) {
            return first.getBean("cacheManager", CacheManager.class).getCache(name);
        }
    }

    /** What a promise needs of a route. */
    private enum Needs {
        NOTHING,
        /** JCache's annotations have no attribute or result type for it. */
        SPRINGS_ANNOTATIONS,
        /** Only the default route stores values as the method's return type. */
        TYPES,
        /** Spring's transaction proxy holds puts back until the commit, unless the starter can remove it. */
        IMMEDIATE_PUTS
    }

    private record Promise(String text, Needs needs, Consumer<Pair> check) {
        @Override
        public String toString() {
            return text;
        }
    }

    private static Promise promise(String text, Consumer<Pair> check) {
        return new Promise(text, Needs.NOTHING, check);
    }

    private static Promise ofSpring(String text, Consumer<Pair> check) {
        return new Promise(text, Needs.SPRINGS_ANNOTATIONS, check);
    }

    private static final List<Promise> PROMISES = List.of(
            promise("a result is a hit at all instances, until it is evicted", at -> {
                at.here().price("k", () -> 1L);
                assertEquals(1, at.here().price("k", hit()));
                assertEquals(1, at.there().price("k", hit()));
                at.there().evict("k");
                assertEquals(2, at.here().price("k", () -> 2L));
                at.there().clear();
                assertEquals(3, at.here().price("k", () -> 3L));
            }),
            promise("a load that overlaps an eviction is not cached", at -> {
                at.here().price("k", () -> oldAfter(() -> at.there().evict("k")));
                assertEquals(2, at.there().price("k", () -> 2L));
            }),
            promise("a load that overlaps a put is not cached", at -> {
                at.here().price("k", () -> oldAfter(() -> at.there().save("k", 2L)));
                assertEquals(2, at.there().price("k", hit()));
            }),
            promise("a put that overlaps another change evicts its key", at -> {
                for (Consumer<Shop> change :
                        List.<Consumer<Shop>>of(shop -> shop.evict("k"), Shop::clear, shop -> shop.save("k", 2L))) {
                    at.here().refresh("k", () -> oldAfter(() -> change.accept(at.there())));
                    assertNull(at.cache("prices").get("k"));
                    at.here().save("k", 1L, () -> oldAfter(() -> change.accept(at.there())));
                    assertNull(at.cache("prices").get("k"));
                }
            }),
            ofSpring("the same holds for futures, Monos and synchronized loads", at -> {
                Runnable eviction = () -> at.there().evict("k");
                at.here()
                        .later("k", () -> Apps.inThread(() -> oldAfter(eviction)))
                        .join();
                assertNull(at.cache("prices").get("k"));
                at.here()
                        .mono("k", Mono.fromFuture(() -> Apps.inThread(() -> oldAfter(eviction))))
                        .block(PATIENCE);
                assertNull(at.cache("prices").get("k"));
                at.here().once("k", () -> oldAfter(eviction));
                assertNull(at.cache("prices").get("k"));
            }),
            ofSpring("an asynchronous result arrives after the cache has been written", at -> {
                at.here()
                        .later("k", () -> CompletableFuture.completedFuture(1L))
                        .join();
                assertEquals(1, at.there().once("k", hit()));
                at.there().saveMono("k", 2L).block(PATIENCE);
                assertEquals(2, at.here().price("k", hit()));
            }),
            ofSpring("an expression that reads another key leaves the result under its own", at -> {
                at.here().peeking("k", () -> 1L);
                assertEquals(1, at.there().price("k", hit()));
                assertNull(at.cache("prices").get("other"));
            }),
            ofSpring("an expression that reads the same key doesn't hide an eviction", at -> {
                at.here().peeking("other", () -> oldAfter(() -> at.there().evict("other")));
                assertNull(at.cache("prices").get("other"));
            }),
            promise("a record is shared", at -> {
                at.here().item("record", () -> new Item("tea"));
                assertEquals(new Item("tea"), at.there().item("record", hit()));
            }),
            promise("each instance loads a list at most once", at -> {
                AtomicInteger loads = new AtomicInteger();
                for (int call = 0; call < 10; call++) {
                    (call % 2 == 0 ? at.here() : at.there())
                            .list("turns", () -> List.of(new Item("" + loads.incrementAndGet())));
                }
                assertTrue(loads.get() <= 2, loads::toString);
            }),
            new Promise("a list of records is shared", Needs.TYPES, at -> {
                at.here().list("shared", () -> List.of(new Item("tea")));
                assertEquals(List.of(new Item("tea")), at.there().list("shared", hit()));
            }),
            new Promise("an entry of another type is a miss", Needs.TYPES, at -> {
                at.cache("items").put("text", "tea");
                assertEquals(new Item("rice"), at.there().item("text", () -> new Item("rice")));
            }),
            promise("a value that JSON changes stays local", at -> {
                User admin = at.here().user("ann", User::admin);
                assertEquals("admin", at.there().user("ann", User::admin).role);
                assertEquals(admin, at.here().user("ann", hit()));
            }),
            promise("a hit on a shared value is a copy", at -> {
                at.here().user("bob", User::new);
                assertNotSame(at.there().user("bob", hit()), at.there().user("bob", hit()));
            }),
            promise("a result of another version is a miss", at -> {
                at.here().versioned("k", () -> 1L);
                assertEquals(2, at.there().versioned("k", () -> 2L));
            }),
            promise("results expire after an hour, and direct puts don't", at -> {
                at.here().price("loaded", () -> 1L);
                at.here().save("put", 1L);
                at.cache("prices").put("direct", 1L);
                at.inTransaction(status -> {
                    at.here().price("loaded later", () -> 1L);
                    at.here().save("put later", 1L);
                    at.cache("prices").put("direct later", 1L);
                });
                for (String when : List.of("", " later")) {
                    assertTrue(expiresInAnHour(at, "loaded" + when));
                    assertTrue(expiresInAnHour(at, "put" + when));
                    assertEquals(0, expiry(at, "direct" + when));
                }
            }),
            promise("other callers see a transaction's values only after its commit", at -> {
                for (boolean commits : List.of(false, true)) {
                    at.inTransaction(status -> {
                        at.here().price("loaded", () -> 1L);
                        at.here().save("put", 1L);
                        oldAfter(() -> assertNull(at.cache("prices").get("loaded")));
                        oldAfter(() -> assertNull(at.cache("prices").get("put")));
                        if (!commits) {
                            status.setRollbackOnly();
                        }
                    });
                    assertEquals(commits, at.cache("prices").get("loaded") != null);
                    assertEquals(commits, at.cache("prices").get("put") != null);
                }
            }),
            new Promise(
                    "a transaction reads its own values",
                    Needs.IMMEDIATE_PUTS,
                    at -> at.inTransaction(status -> {
                        at.here().price("loaded", () -> 1L);
                        at.here().save("put", 1L);
                        for (String key : List.of("loaded", "put")) {
                            assertEquals(1, at.here().price(key, hit()));
                            assertEquals(1, at.cache("prices").get(key, Long.class));
                            assertEquals(1L, at.cache("prices").get(key).get());
                        }
                    })),
            promise("a transaction's change removes the old value at once, and again at its end", at -> {
                for (Consumer<Shop> change :
                        List.<Consumer<Shop>>of(shop -> shop.evict("k"), Shop::clear, shop -> shop.save("k", 2L))) {
                    at.here().save("k", 1L);
                    at.inTransaction(status -> {
                        change.accept(at.here());
                        oldAfter(() -> assertEquals(0, at.there().price("k", () -> 0L)));
                        assertEquals(2, at.here().price("k", () -> 2L));
                    });
                    assertEquals(2, at.there().price("k", () -> 2L));
                }
            }),
            promise("a value from an old snapshot is not cached", at -> {
                at.inTransaction(status -> {
                    oldAfter(() -> at.there().evict("k"));
                    at.here().price("k", () -> 1L);
                });
                assertEquals(2, at.there().price("k", () -> 2L));
            }),
            promise("a load that overlaps an eviction is not cached if its cache ignores transactions", at -> {
                at.inTransaction(status -> at.here()
                        .unaware("k", () -> oldAfter(() -> at.cache("unaware").evict("k"))));
                assertEquals(2, at.there().unaware("k", () -> 2L));
            }),
            ofSpring("other callers see a reactive transaction's put only after its commit", at -> {
                for (boolean commits : List.of(false, true)) {
                    TransactionalOperator.create(REACTIVE)
                            .execute(status -> {
                                if (!commits) {
                                    status.setRollbackOnly();
                                }
                                return at.here()
                                        .saveMono("put", 1L)
                                        .then(at.here().mono("put", Mono.just(2L)))
                                        .doOnNext(own -> assertEquals(1, own))
                                        .then(at.here().mono("loaded", Mono.just(1L)))
                                        .doOnNext(loaded ->
                                                assertNull(at.cache("prices").get("put")));
                            })
                            .blockLast(PATIENCE);
                    assertEquals(commits, at.cache("prices").get("put") != null);
                    assertNull(at.cache("prices").get("loaded"));
                }
            }));

    @BeforeAll
    static void start() {
        cluster = TestCluster.start(1);
        Sinkron client = cluster.addClient("second");
        for (CacheRoute route : CacheRoute.values()) {
            PAIRS.put(route, new Pair(instance(route, cluster.node("n1"), 1), instance(route, client, 2)));
        }
    }

    private static ConfigurableApplicationContext instance(CacheRoute route, Sinkron node, int number) {
        return route.start(
                node,
                FakeTransactions.class,
                REACTIVE,
                "sinkron.namespace=" + route,
                "sinkron.required=" + (number == 1),
                "sinkron.caches.versioned.version=" + number,
                "sinkron.caches.unaware.transaction-aware=false");
    }

    @AfterAll
    static void stop() {
        PAIRS.values().forEach(pair -> {
            pair.first().close();
            pair.second().close();
        });
        cluster.close();
    }

    /** Makes a change on another thread, and returns the value that a load has read before it. */
    private static long oldAfter(Runnable change) {
        return Apps.inThread(() -> {
                    change.run();
                    return 1L;
                })
                .join();
    }

    @SuppressWarnings("unchecked")
    private static long expiry(Pair at, String key) {
        return ((CoherentCache<String, Bytes>) at.cache("prices").getNativeCache())
                .getEntry('"' + key + '"')
                .orElseThrow()
                .expiresAtMillis();
    }

    private static boolean expiresInAnHour(Pair at, String key) {
        long left = expiry(at, key) - cluster.node("n1").cluster().status().clusterTimeMillis();
        return Duration.ofMillis(left).minusHours(1).abs().toMinutes() < 5;
    }

    static Stream<Arguments> promisesOnRoutes() {
        return Stream.of(CacheRoute.values())
                .flatMap(route -> PROMISES.stream()
                        .filter(promise -> switch (promise.needs()) {
                            case NOTHING -> true;
                            case SPRINGS_ANNOTATIONS -> !route.isJCache();
                            case TYPES -> route.isTyped();
                            case IMMEDIATE_PUTS -> !route.holdsPutsBack();
                        })
                        .map(promise -> Arguments.of(route, promise)));
    }

    @ParameterizedTest
    @MethodSource("promisesOnRoutes")
    void eachRouteKeepsEachPromise(CacheRoute route, Promise promise) {
        Pair pair = PAIRS.get(route);
        pair.cache("prices").invalidate();
        // Let both instances read the records of the earlier changes. One that heard of them only after a call had
        // begun would take them for that call's rivals.
        for (var app : List.of(pair.first(), pair.second())) {
            new TransactionTemplate(app.getBean(FakeTransactions.class))
                    .executeWithoutResult(_ -> app.getBean(Shop.class).price("k", () -> 0L));
            ((CoherentCache<?, ?>) pair.cache("prices").getNativeCache()).invalidateAll();
        }
        promise.check().accept(pair);
    }

    /** One outage serves all routes, because it takes seconds. */
    @Test
    void anOutageEvictsWhatWasMissedAndNothingElse() {
        for (Pair pair : PAIRS.values()) {
            pair.here().save("stays", 1L);
            pair.here().save("missed", 1L);
        }
        cluster.isolate("second");
        try {
            Apps.await(
                    "the client notices",
                    () -> !cluster.node("second").cluster().isReady());
            for (Pair pair : PAIRS.values()) {
                pair.there().evict("missed");
                for (int key = 0; key < 1_100; key++) {
                    assertEquals(2, pair.there().price("read " + key, () -> 2L));
                }
            }
        } finally {
            cluster.heal();
        }
        PAIRS.forEach((route, pair) -> {
            Apps.await(
                    route + " uses its cache again",
                    () -> pair.there()
                            .price("back", () -> 1L)
                            .equals(pair.there().price("back", () -> 2L)));
            assertNull(pair.cache("prices").get("missed"), route::toString);
            assertNotNull(pair.cache("prices").get("stays"), route::toString);
        });
    }
}
