package io.sinkron.transport.inmemory.promise;

import static io.sinkron.transport.inmemory.sim.SimulatedNodes.assertBetween;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.CallOptions;
import io.sinkron.Effort;
import io.sinkron.Finding;
import io.sinkron.FindingCode;
import io.sinkron.SinkronException;
import io.sinkron.UnavailableException;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CacheLoader;
import io.sinkron.cache.CacheWriter;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.LoadFailedException;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.net.http.HttpTimeoutException;
import java.nio.channels.ClosedByInterruptException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Loads that are slow, interrupted, too large to keep, or cut short by a close. */
class LoadPromisesTest {
    private static final Duration SECOND = Duration.ofSeconds(1);
    private static final Duration MINUTE = Duration.ofMinutes(1);
    private static final Duration QUERY = Duration.ofMillis(400);
    private static final String LARGE = "x".repeat(5_000);
    private static final int CLIENT = 3;

    private SimulatedNodes cluster = new SimulatedNodes(Memory.REPLICATED);
    private final AtomicInteger loads = new AtomicInteger();

    @AfterEach
    void stop() {
        cluster.close();
    }

    private static CacheConfig.Builder<String, String> config() {
        return CacheConfig.builder("c");
    }

    private CoherentCache<String, String> open(int host, CacheConfig.Builder<String, String> config) {
        if (host == CLIENT) {
            cluster.addClient();
        }
        return cluster.call(host, () -> {
            CoherentCache<String, String> cache = cluster.node(host).cache(config.build());
            cache.whenOpen().get();
            return cache;
        });
    }

    private CacheLoader<String, String> taking(int host, Duration time, String value) {
        return key -> {
            loads.incrementAndGet();
            cluster.sleep(host, time);
            return value;
        };
    }

    private static List<String> keys(int count) {
        return IntStream.range(0, count).mapToObj(i -> "k" + i).toList();
    }

    @Test
    @Tag("slow")
    void loadersOfOneColdCacheReadAnother() {
        var customers = open(0, CacheConfig.builder("customers").loader(taking(0, Duration.ofMillis(20), "anna")));
        var orders = open(0, config().loader(key -> {
            cluster.sleep(0, Duration.ofMillis(20));
            return customers.get(key).orElseThrow();
        }));
        assertEquals(Map.of(), cluster.call(0, () -> orders.getAll(keys(400)).failures()));
    }

    @Test
    void loadersThatOccupyAllTheirThreadsAreInterrupted() {
        AtomicInteger running = new AtomicInteger();
        var cache = open(0, config().loadTimeout(SECOND.multipliedBy(2)).loader(key -> {
            running.incrementAndGet();
            try {
                return taking(0, MINUTE, "late").load(key);
            } finally {
                running.decrementAndGet();
            }
        }));
        var _ = cluster.begin(0, () -> cache.getAll(keys(100)));
        cluster.pass(SECOND);
        assertEquals(SlowCode.BOUND, running.get());
        cluster.pass(SECOND.plus(QUERY));
        assertEquals(0, running.get());
    }

    /** Opens caches whose loaders share a database, and notes the most queries that it has had at once. */
    private List<CoherentCache<String, String>> onOneDatabase(int count, Duration query, AtomicInteger most) {
        AtomicInteger running = new AtomicInteger();
        CacheLoader<String, String> loader = key -> {
            most.accumulateAndGet(running.incrementAndGet(), Math::max);
            try {
                return taking(0, query, "row").load(key);
            } finally {
                running.decrementAndGet();
            }
        };
        return keys(count).stream()
                .map(name ->
                        open(0, CacheConfig.builder(name).refreshAfter(SECOND).loader(loader)))
                .toList();
    }

    @Test
    @Tag("slow")
    void aBurstInSeveralCachesSharesTheSpareThreads() {
        AtomicInteger most = new AtomicInteger();
        onOneDatabase(3, Duration.ofMillis(200), most).stream()
                .map(cache -> cluster.begin(0, () -> cache.getAll(keys(130)).failures()))
                .toList()
                .forEach(failures -> assertEquals(Map.of(), cluster.await(failures)));
        assertTrue(most.get() <= 3 * 8 + 64, most::toString);
    }

    @Test
    @Tag("slow")
    void refreshesShareTheSpareThreadsHoweverLongTheyWait() {
        AtomicInteger most = new AtomicInteger();
        var caches = onOneDatabase(3, SECOND.multipliedBy(4), most);
        cluster.run(0, () -> caches.forEach(cache -> keys(60).forEach(key -> cache.get(key, absent -> "old"))));
        cluster.pass(SECOND.multipliedBy(2));
        cluster.run(0, () -> caches.forEach(cache -> keys(60).forEach(cache::get)));
        cluster.pass(SECOND.multipliedBy(11));
        assertEquals(180, loads.get());
        assertTrue(most.get() <= 3 * 8 + 64, most::toString);
    }

    @Test
    @Tag("slow")
    void aBurstBesideAHungCacheGetsSpareThreadsOfItsOwn() {
        var hung = open(0, CacheConfig.builder("hung").loader(taking(0, MINUTE, "never")));
        var healthy = open(0, config().loader(taking(0, Duration.ofMillis(200), "row")));
        var _ = cluster.begin(0, () -> hung.getAll(keys(100)));
        cluster.pass(SECOND.multipliedBy(2));
        assertEquals(Map.of(), cluster.call(0, () -> healthy.getAll(keys(1_000)).failures()));
    }

    @ParameterizedTest
    @ValueSource(classes = {SocketTimeoutException.class, HttpTimeoutException.class, ConnectException.class})
    void aSocketsTimeoutIsSharedAlthoughItsCatchBlockSetsTheFlag(Class<? extends IOException> type) {
        readersBehind(key -> {
                    Thread.currentThread().interrupt();
                    throw new IllegalStateException(
                            type.getConstructor(String.class).newInstance("no answer"));
                })
                .forEach(reader -> assertThrows(LoadFailedException.class, () -> cluster.await(reader)));
    }

    @Test
    void aLoaderThatSetsTheFlagAtEachFailureRunsThreeTimesAtMost() {
        var cache = open(0, config());
        CacheLoader<String, String> failing = key -> {
            String answer = taking(0, QUERY, "503").load(key);
            Thread.currentThread().interrupt();
            throw new IOException(answer);
        };
        IntStream.range(0, 10)
                .mapToObj(reader -> cluster.begin(0, () -> cache.get("k", failing)))
                .toList()
                .forEach(read -> assertThrows(SinkronException.class, () -> cluster.await(read)));
        assertEquals(3, loads.get());
    }

    @Test
    @Tag("slow")
    void refreshesDoNotWaitForTheLoadsOfAnotherCache() {
        AtomicInteger most = new AtomicInteger();
        var refreshed = onOneDatabase(1, SECOND.multipliedBy(2), most).get(0);
        var cold = open(0, config().loader(taking(0, MINUTE, "late")));
        cluster.run(0, () -> keys(60).forEach(key -> refreshed.get(key, absent -> "old")));
        var _ = cluster.begin(0, () -> cold.getAll(keys(100)));
        cluster.pass(SECOND.multipliedBy(2));
        cluster.run(0, () -> keys(60).forEach(refreshed::get));
        cluster.pass(SECOND.multipliedBy(2));
        assertEquals(60, most.get());
    }

    private List<Finding> warnings(int host) {
        return cluster.node(host).cluster().findings().stream()
                .filter(finding -> FindingCode.CACHE_THREADS_BUSY.matches(finding))
                .toList();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, CLIENT})
    void loadsThatWaitAtTheBoundAreAWarningForAsLong(int host) {
        var cache = open(host, config().loadTimeout(MINUTE).loader(taking(host, SECOND.multipliedBy(20), "v")));
        var _ = cluster.begin(host, () -> cache.getAll(keys(SlowCode.BOUND)));
        cluster.pass(SECOND.multipliedBy(2));
        assertEquals(List.of(), warnings(host));

        var unusedRead = cluster.begin(host, () -> cache.get("one more"));
        cluster.pass(SECOND.multipliedBy(16));
        Finding warning = warnings(host).get(0);
        assertTrue(warning.message().startsWith("loads of the cache 'c' wait"), warning::toString);
        assertTrue(warning.action().contains("`executor`"), warning::toString);
        cluster.pass(SECOND.multipliedBy(14));
        assertEquals(List.of(), warnings(host));
    }

    @Test
    void theWarningEndsWithItsCache() {
        var cache = open(0, config().loader(taking(0, MINUTE, "v")));
        var _ = cluster.begin(0, () -> cache.getAll(keys(SlowCode.BOUND + 1)));
        cluster.until(() -> !warnings(0).isEmpty());
        cluster.run(0, cache::close);
        cluster.pass(SECOND);
        assertEquals(List.of(), warnings(0));
    }

    /** Returns readers that join the first reader's load, come later at its node, and wait at another node. */
    private List<CompletableFuture<String>> readersBehind(CacheLoader<String, String> end) {
        var here = open(0, config());
        var there = open(1, config());
        // Another node's copy delays the claim, so the second reader joins before the loader runs.
        assertEquals(Optional.empty(), cluster.call(1, () -> there.get("k")));
        assertEquals(Optional.empty(), cluster.call(0, () -> here.get("k")));
        CacheLoader<String, String> first = key -> {
            cluster.sleep(0, SECOND);
            return end.load(key);
        };
        List<CompletableFuture<String>> readers = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            int reader = i;
            readers.add(cluster.begin(
                    0, () -> here.get("k", key -> loads.compareAndSet(0, reader + 1) ? first.load(key) : "v")));
        }
        cluster.pass(QUERY);
        var _ = readers.remove(loads.get() - 1);
        readers.add(cluster.begin(0, () -> here.get("k", key -> "v")));
        readers.add(cluster.begin(1, () -> there.get("k", key -> "v")));
        return readers;
    }

    @ParameterizedTest
    @ValueSource(strings = {"bare", "cause", "flag", "flag and null"})
    void anInterruptedLoaderFailsItsOwnCallerAlone(String sign) {
        CacheLoader<String, String> interrupted = key -> {
            if (sign.startsWith("flag")) {
                Thread.currentThread().interrupt();
            }
            return switch (sign) {
                case "bare" -> throw new InterruptedException();
                case "cause" -> throw new IllegalStateException(new IOException(new InterruptedException()));
                case "flag" -> throw new ClosedByInterruptException();
                default -> null;
            };
        };
        readersBehind(interrupted).forEach(reader -> assertEquals("v", cluster.await(reader)));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theTimeoutOfASocketOrOfTheLoadIsShared(boolean isOfLoad) {
        CacheLoader<String, String> late = key -> {
            if (isOfLoad) {
                cluster.sleep(0, MINUTE);
            }
            throw new SocketTimeoutException();
        };
        readersBehind(late).forEach(reader -> assertThrows(LoadFailedException.class, () -> cluster.await(reader)));
    }

    @ParameterizedTest
    @CsvSource({"0, false", "0, true", "3, false", "3, true"})
    void aClosingNodeGivesItsLoadsBack(int host, boolean isCacheClosed) {
        var closing = open(host, config().loader(taking(host, MINUTE, "old")));
        var staying = open(1, config().loader(key -> "new"));
        // The second reader waits at the closing node, and must not take the claim over.
        for (int i = 0; i < 2; i++) {
            var _ = cluster.begin(host, () -> closing.get("k"));
            cluster.pass(QUERY);
        }
        var read = cluster.begin(1, () -> staying.get("k"));
        if (isCacheClosed) {
            cluster.run(host, closing::close);
        }
        cluster.pass(QUERY);
        Duration began = cluster.now();
        close(host);
        assertEquals(Optional.of("new"), cluster.await(read));
        assertBetween(Duration.ZERO, SECOND, cluster.now().minus(began));
        assertEquals(1, loads.get());
    }

    private void close(int host) {
        var _ = cluster.begin(host, () -> cluster.node(host).shutdown(SECOND.multipliedBy(5)));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, CLIENT})
    void aClosingNodeGivesItsRefreshesBack(int host) {
        var closing = open(host, config().refreshAfter(SECOND).loader(taking(host, MINUTE, "never")));
        var staying = open(1, config().refreshAfter(SECOND).loader(key -> "new"));
        cluster.run(1, () -> staying.get("k", key -> "old"));
        cluster.pass(SECOND.multipliedBy(2));
        cluster.run(host, () -> closing.get("k"));
        cluster.until(() -> loads.get() == 1);
        // This node has seen the claim, so it outlives its holder.
        cluster.run(1, () -> staying.get("k"));
        cluster.pass(QUERY);
        close(host);
        cluster.pass(SECOND);
        cluster.run(1, () -> staying.get("k"));
        cluster.pass(QUERY);
        assertEquals(Optional.of("new"), cluster.call(1, () -> staying.get("k")));
    }

    @Test
    void aClosingNodeKeepsTheClaimOfARemoval() {
        var closing = open(CLIENT, config().writer(new CacheWriter<>() {
            @Override
            public void write(String key, String value, long version) {}

            @Override
            public void delete(String key, long version) throws InterruptedException {
                cluster.sleep(CLIENT, MINUTE);
            }
        }));
        var staying = open(1, config().loader(key -> "about to be deleted"));
        var _ = cluster.begin(CLIENT, () -> closing.remove("k"));
        cluster.pass(QUERY);
        close(CLIENT);
        assertThrows(UnavailableException.class, () -> cluster.run(1, () -> staying.get("k")));
    }

    @Test
    void aReadThatEndsDuringALoadNamesBothTimeouts() {
        var caches = List.of(open(0, config().loader(taking(0, MINUTE, "v"))), open(1, config().loader(key -> "v")));
        CallOptions brief = CallOptions.DEFAULT.within(SECOND);
        for (int host : List.of(0, 0, 1)) {
            var late = cluster.call(
                    host,
                    () -> caches.get(host).getAllAsync(List.of("k"), brief).get());
            assertEquals(
                    "Unavailable: the read's timeout of PT1S has passed, but the load of the key k of the cache 'c'"
                            + " continues, within its loadTimeout of PT10S; read again, or raise timeout",
                    late.failures().get("k").getMessage());
        }
        cluster.isolate(1);
        cluster.pass(SECOND.multipliedBy(3));
        var cutOff = assertThrows(
                UnavailableException.class,
                () -> cluster.run(1, () -> caches.get(1).get("other")));
        assertFalse(cutOff.getMessage().contains("loadTimeout"), cutOff::getMessage);
    }

    private CoherentCache<String, String> tooSmall(int host) {
        return open(host, config().maxStoredBytes(4_096).loader(taking(host, QUERY, LARGE)));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, CLIENT})
    void theReadersOfOneNodeShareALoadThatIsNotKept(int host) {
        var cache = tooSmall(host);
        List<CompletableFuture<Optional<String>>> readers = new ArrayList<>();
        for (int i = 1; i <= 12; i++) {
            readers.add(cluster.begin(host, () -> cache.get("k")));
            cluster.pass(Duration.ofMillis(i % 4 == 0 ? 100 : 0));
        }
        readers.forEach(reader -> assertEquals(Optional.of(LARGE), cluster.await(reader)));
        assertEquals(1, loads.get());
        cluster.run(host, () -> cache.get("k"));
        assertEquals(2, loads.get());
    }

    static LongStream seeds() {
        return LongStream.range(0, Effort.scale(8)).map(i -> Effort.firstSeed() + i);
    }

    /**
     * Nodes compete for each claim and don't take turns, so one of them may lose until its readers time out. But the
     * loads follow each other, one at a time, and each serves the readers at its node.
     */
    @ParameterizedTest
    @Tag("slow")
    @MethodSource("seeds")
    void loadsContinueWhileAllKeepReadingAValueThatIsNotKept(long seed) {
        cluster.close();
        cluster = new SimulatedNodes(Memory.REPLICATED, options -> options, seed);
        var caches = IntStream.rangeClosed(0, CLIENT).mapToObj(this::tooSmall).toList();
        Duration began = cluster.now();
        Duration timeout = caches.get(0).config().timeout();
        AtomicInteger served = new AtomicInteger();
        IntStream.range(0, 16)
                .mapToObj(reader -> cluster.begin(reader % 4, () -> {
                    while (cluster.now().compareTo(began.plusSeconds(12)) < 0) {
                        Duration asked = cluster.now();
                        try {
                            assertEquals(
                                    Optional.of(LARGE), caches.get(reader % 4).get("k"));
                            served.incrementAndGet();
                        } catch (UnavailableException late) {
                            assertBetween(
                                    timeout,
                                    timeout.plusMillis(50),
                                    cluster.now().minus(asked));
                        }
                    }
                    return true;
                }))
                .toList()
                .forEach(cluster::await);
        long most = cluster.now().minus(began).dividedBy(QUERY) + 1;
        String counts = loads + " loads of " + most + " have served " + served + " reads";
        assertTrue(loads.get() <= most && loads.get() >= 0.85 * most, counts);
        assertTrue(served.get() >= 2 * loads.get(), counts);
    }

    @Test
    void aReaderGetsNoLoadFromBeforeARemoval() {
        var cache = tooSmall(0);
        var _ = cluster.begin(0, () -> cache.get("k", taking(0, SECOND, "old" + LARGE)));
        cluster.pass(QUERY);
        var waiting = cluster.begin(0, () -> cache.get("k"));
        cluster.pass(QUERY);
        cluster.run(0, () -> cache.remove("k"));
        assertEquals(Optional.of(LARGE), cluster.call(0, () -> cache.get("k")));
        assertEquals(Optional.of(LARGE), cluster.await(waiting));
    }
}
