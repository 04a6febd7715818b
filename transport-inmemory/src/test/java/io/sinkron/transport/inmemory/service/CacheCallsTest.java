package io.sinkron.transport.inmemory.service;

import static io.sinkron.CallOptions.DEFAULT;
import static io.sinkron.transport.inmemory.service.InterceptedNode.UNAVAILABLE;
import static io.sinkron.transport.inmemory.service.InterceptedNode.assertAbout;
import static io.sinkron.transport.inmemory.service.InterceptedNode.assertGaps;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.BadRequestException;
import io.sinkron.Bytes;
import io.sinkron.CallOptions;
import io.sinkron.CancelledException;
import io.sinkron.Codec;
import io.sinkron.FullBudget;
import io.sinkron.IndeterminateException;
import io.sinkron.NodeId;
import io.sinkron.Refusal;
import io.sinkron.SinkronException;
import io.sinkron.Subscription;
import io.sinkron.UnavailableException;
import io.sinkron.cache.CacheClosedException;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CacheEntry;
import io.sinkron.cache.CacheEvent;
import io.sinkron.cache.CacheMismatchException;
import io.sinkron.cache.CacheStatistics;
import io.sinkron.cache.CacheWriter;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.ComputeFailedException;
import io.sinkron.cache.LoadFailedException;
import io.sinkron.cache.PutOptions;
import io.sinkron.cache.WriterFailedException;
import io.sinkron.cluster.NodeEvent;
import io.sinkron.common.CacheKeys;
import io.sinkron.machine.cache.CacheAnswer;
import io.sinkron.machine.cache.CacheDescriptor;
import io.sinkron.machine.cache.CacheRequest;
import io.sinkron.machine.cache.CacheRequest.Await;
import io.sinkron.machine.cache.CacheRequest.Claim;
import io.sinkron.machine.cache.CacheRequest.Fulfil;
import io.sinkron.machine.cache.CacheRequest.ListKeys;
import io.sinkron.machine.cache.CacheRequest.Listen;
import io.sinkron.machine.cache.CacheRequest.Put;
import io.sinkron.machine.cache.CacheRequest.Sweep;
import io.sinkron.machine.cache.CacheRequest.Unclaim;
import io.sinkron.machine.cache.CacheRequest.Update;
import io.sinkron.machine.cache.LineState;
import io.sinkron.machine.cache.Versions;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.node.Call;
import io.sinkron.service.CacheLine;
import io.sinkron.transport.inmemory.service.InterceptedNode.Rule;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The steps of a cache's calls, when one of them is refused, overtaken or late. */
@Tag("slow")
class CacheCallsTest {
    private static final Refusal FULL = new Refusal.StateFull(1 << 20);

    @RegisterExtension
    private final InterceptedNode node = new InterceptedNode();

    private final List<String> stored = new ArrayList<>();

    private CoherentCache<String, String> open(UnaryOperator<CacheConfig.Builder<String, String>> options) {
        CoherentCache<String, String> cache =
                node.sinkron.cache(options.apply(CacheConfig.builder("c")).build());
        node.await(cache.whenOpen());
        return cache;
    }

    private CoherentCache<String, String> open() {
        return open(options -> options);
    }

    private CoherentCache<String, String> withWriter(Runnable code) {
        return withWriter(options -> options, code);
    }

    private CoherentCache<String, String> withWriter(
            UnaryOperator<CacheConfig.Builder<String, String>> more, Runnable code) {
        return open(options -> more.apply(options).writeTimeout(ofSeconds(3)).writer(new CacheWriter<>() {
            @Override
            public void write(String key, String value, long version) {
                code.run();
                stored.add(key + "=" + value);
            }

            @Override
            public void delete(String key, long version) {
                write(key, "", version);
            }
        }));
    }

    private static void assertRefusal(String code, String detail, SinkronException failure) {
        assertEquals(code, failure.refusal().code());
        assertTrue(failure.refusal().detail().contains(detail), failure::getMessage);
    }

    // Opening and generations

    @Test
    void aFoundingWhoseAnswerIsLostDoesNotFailTheOpening() {
        node.loseAnswers(Update.class).once();
        open().put("k", "v");
        node.answer(Update.class, UNAVAILABLE);
        node.failure(
                UnavailableException.class,
                node.sinkron.cache("other", Codec.utf8(), Codec.utf8()).whenOpen());
    }

    @Test
    void theDescriptorThatADestructionAtTheFirstLevelLeavesIsFoundedAgain() {
        open();
        CacheRequest.Updater founding = node.calls(Update.class).get(0).updater();
        Function<String, CacheRequest.Updater.Change> over = format -> founding.apply(
                Optional.of(new CacheRequest.Updater.Present(new CacheDescriptor(5, format).encode(), 5, 0)), 0);
        assertInstanceOf(CacheRequest.Updater.Change.NextGeneration.class, over.apply(""));
        assertInstanceOf(CacheRequest.Updater.Change.Keep.class, over.apply("any"));
    }

    @Test
    void aDestructionWaitsForTheOpening() {
        Rule late = node.holdCalls(Update.class).once();
        CoherentCache<String, String> cache = node.sinkron.cache("c", Codec.utf8(), Codec.utf8());
        CompletableFuture<Void> destroyed = cache.destroyAsync(DEFAULT);
        node.pass(1_000);
        late.end();
        node.await(destroyed);
        assertRefusal("cache-closed", "'c' is closed", assertThrows(CacheClosedException.class, () -> cache.get("k")));
        Stream.<Executable>of(
                        () -> cache.getEntry("k"),
                        () -> cache.getIfLocal("k"),
                        () -> cache.get("k", key -> ""),
                        () -> node.sinkron.internals().lineState(cache, "k"),
                        () -> cache.listen(event -> {}),
                        () -> cache.put("k", ""))
                .forEach(call -> assertThrows(CacheClosedException.class, call));
        node.sinkron.cache("c", Codec.utf8(), Codec.longs()).put("k", 1L);
        assertRefusal(
                "cache-mismatch", "is already in use with", assertThrows(CacheMismatchException.class, this::open));
    }

    @Test
    void aWriteThatEmptyingOvertakesGoesIntoTheNewGeneration() {
        CoherentCache<String, String> cache = open();
        node.during(Put.class, cache::invalidateAll);
        cache.put("k", "v");
        assertEquals(Optional.of("v"), cache.get("k"));
        assertEquals(2, node.calls(Put.class).size());
    }

    @Test
    void aWriteGoesUnguardedAfterThreeRefusalsInOneGeneration() {
        CoherentCache<String, String> cache = open();
        IntStream.range(0, 3)
                .forEach(refusal ->
                        node.answer(Put.class, new CacheAnswer.Outdated()).once());
        int before = node.requests(CacheRequest.Guarded.class);
        cache.put("k", "v");
        assertEquals(before + 3, node.requests(CacheRequest.Guarded.class));
        assertEquals(4, node.calls(Put.class).size());
    }

    @Test
    void emptyingWhoseStampIsLostHasNoEffect() {
        CoherentCache<String, String> cache = open();
        node.loseAnswers(LockCommand.PassTime.class);
        assertThrows(UnavailableException.class, cache::invalidateAll);
    }

    @ParameterizedTest
    @CsvSource({"-1000, 0", "1000, 20"})
    void emptyingPausesOnlyIfItsVersionIsAheadOfTheTime(long leadMillis, long pauseMillis) {
        CoherentCache<String, String> cache = open();
        long version = (node.sinkron.cluster().status().clusterTimeMillis() + leadMillis) * Versions.PER_MILLI;
        node.answer(
                Update.class,
                new CacheAnswer.Updated(
                        Bytes.EMPTY, CacheAnswer.Updated.Effect.REMOVED, Optional.empty(), version, 0, false));
        node.holdCalls(Sweep.class);
        cache.invalidateAll();
        assertEquals((double) pauseMillis, (double) (node.millis() - Collections.max(node.times(Update.class))), 2);
    }

    // Collecting

    /** Returns how many searches begin within this time. */
    private int searchesWithin(long millis) {
        int before = node.calls(ListKeys.class).size();
        node.pass(millis);
        return node.calls(ListKeys.class).size() - before;
    }

    @Test
    void anEmptiedCacheIsSweptPageByPageAtOnceAndAgainAfterTheWriteBacks() {
        CoherentCache<String, String> cache = open();
        assertEquals(1, searchesWithin(10_000));
        node.answer(Sweep.class, new CacheAnswer.Swept(1, "next")).once();
        node.answer(Sweep.class, new CacheAnswer.Swept(1, "")).once();
        cache.invalidateAll();
        assertEquals(0, searchesWithin(10_000));
        assertEquals(
                List.of("", "next", ""),
                node.calls(Sweep.class).stream().map(Sweep::cursor).toList());
        assertGaps(node.times(Sweep.class), 5, 2_000);
    }

    @ParameterizedTest
    @ValueSource(classes = {Sweep.class, Update.class})
    void twoSearchesFollowAStepOfEmptyingThatFails(Class<?> step) {
        CoherentCache<String, String> cache = open();
        node.pass(3_000);
        node.loseAnswers(step).once();
        var _ = cache.invalidateAllAsync(DEFAULT);
        assertEquals(2, searchesWithin(10_000));
    }

    @Test
    void searchesReplaceSweepsBeyondSixteenAtATime() {
        CoherentCache<String, String> cache = open();
        node.pass(3_000);
        Rule slow = node.holdCalls(Sweep.class);
        IntStream.range(0, 18).forEach(i -> cache.invalidateAll());
        assertEquals(16, node.calls(Sweep.class).size());
        slow.end();
        assertEquals(2, searchesWithin(10_000));
        cache.invalidateAll();
        assertEquals(33, node.calls(Sweep.class).size());
    }

    @Test
    void theCollectorEndsWithItsNode() {
        open();
        node.reportStop();
        node.pass(10_000);
        int timers = node.timers();
        node.pass(60_000);
        assertEquals(timers, node.timers());
    }

    @Test
    void aSearchRunsAloneAndIsRepeatedAfterAFailure() {
        CoherentCache<String, String> cache = open();
        node.answer(ListKeys.class, UNAVAILABLE).once();
        Rule slow = node.holdCalls(ListKeys.class);
        assertEquals(2, searchesWithin(5_000));
        node.loseAnswers(Sweep.class).once();
        cache.invalidateAll();
        assertEquals(0, searchesWithin(3_000));
        slow.end();
        assertEquals(2, searchesWithin(10_000));
    }

    @Test
    void aSearchRemovesTheEntriesOfEarlierGenerationsOnly() {
        CoherentCache<String, String> cache = open();
        cache.put("old", "v");
        node.pass(3_000);
        node.answer(Sweep.class, UNAVAILABLE).once();
        cache.invalidateAll();
        cache.put("new", "v");
        node.pass(10_000);
        List<Sweep> sweeps = node.calls(Sweep.class);
        assertEquals(
                Set.of(Bytes.utf8("old")),
                sweeps.stream()
                        .skip(1)
                        .map(sweep -> CacheKeys.visible(sweep.from()))
                        .collect(Collectors.toSet()));
    }

    // Loading

    @Test
    void aLoadClaimsItsKeyForItsTimeoutAndTwoSecondsAndLeavesItsFailureThere() {
        CoherentCache<String, String> cache = open(options -> options.loadTimeout(ofSeconds(7)));
        LoadFailedException failed = assertThrows(
                LoadFailedException.class,
                () -> cache.get("k", key -> {
                    node.pass(300);
                    throw new IOException("x".repeat(500));
                }));
        assertRefusal("load-failed", "Loading the key k of the cache 'c' failed: java.io.IOException", failed);
        assertTrue(failed.isRetryable());
        assertEquals(9_000, node.calls(Claim.class).get(0).claimMillis());
        assertEquals(
                200,
                node.calls(Unclaim.class)
                        .get(0)
                        .result()
                        .orElseThrow()
                        .failure()
                        .length());
        CacheStatistics statistics = cache.statistics();
        assertEquals(List.of(1L, 1L, 1L), List.of(statistics.misses(), statistics.loads(), statistics.loadFailures()));
        assertAbout(300, statistics.loadNanos() / 1_000_000);
        assertEquals(0, node.warnings(""));
    }

    @ParameterizedTest
    @ValueSource(classes = {Claim.class, Fulfil.class})
    void aValueWithoutRoomReachesItsReaderAndLeavesNoClaim(Class<?> refused) {
        CoherentCache<String, String> cache =
                open(options -> options.timeToLive(ofSeconds(50)).loader(key -> "loaded"));
        node.answer(refused, FULL);
        CacheEntry<String> entry = cache.getEntry("k").orElseThrow();
        assertEquals("loaded", entry.value());
        assertEquals(
                50_000.0,
                (double) (entry.expiresAtMillis()
                        - node.sinkron.cluster().status().clusterTimeMillis()),
                500);
        assertEquals(refused == Fulfil.class ? 1 : 0, node.calls(Unclaim.class).size());
        assertEquals(Optional.empty(), cache.getIfLocal("k"));
    }

    @Test
    void aLoadThatEmptyingOvertakesBeforeItsClaimBeginsAgainAndAfterItIsNotKept() {
        CoherentCache<String, String> cache = open();
        node.answer(Claim.class, new CacheAnswer.Outdated()).once();
        assertEquals("kept", cache.get("first", key -> "kept"));
        assertEquals("old", cache.get("second", key -> {
            cache.invalidateAll();
            return "old";
        }));
        assertEquals(Optional.empty(), cache.get("second"));
    }

    @Test
    void aReaderThatJoinsALoadReadsItsValueItselfBecauseThatMayBeOvertaken() {
        CoherentCache<String, String> cache = open(options -> options.loader(key -> "loaded"));
        cache.put("other", "v");
        Rule claims = node.holdCalls(Claim.class);
        CompletableFuture<?> first = cache.getAsync("k", DEFAULT);
        claims.awaitUse();
        CompletableFuture<Optional<CacheEntry<String>>> joined = cache.getAsync("k", DEFAULT);
        node.pass(100);
        assertEquals(1, node.calls(Claim.class).size());
        cache.put("k", "older");
        Rule answers = node.holdAnswers(Claim.class);
        claims.end();
        answers.awaitUse();
        cache.put("k", "newer");
        answers.end();
        node.await(first);
        assertEquals("newer", node.await(joined).orElseThrow().value());
    }

    @Test
    void aWaiterWhoseWaitEndsAtOncePausesBeforeItClaimsAgain() {
        CoherentCache<String, String> cache = open();
        Rule foreign = node.answer(Claim.class, new CacheAnswer.BeingLoaded(Bytes.EMPTY, 1, 700));
        node.answer(Await.class, new CacheAnswer.Awaited(Bytes.EMPTY, false));
        CompletableFuture<String> value = node.begin(() -> cache.get("k", key -> "loaded"));
        node.pass(100);
        foreign.end();
        assertEquals("loaded", node.await(value));
        assertEquals(20, node.calls(Await.class).size(), 2);
        assertAbout(700, node.timeoutMillis(Await.class));
    }

    @Test
    void aLoaderRunsOnTheExecutorIfItsCallerHasGone() {
        CoherentCache<String, String> cache = open();
        Thread caller = Thread.currentThread();
        Rule late = node.holdAnswers(Claim.class);
        var _ = node.begin(() -> {
            late.awaitUse();
            caller.interrupt();
            return true;
        });
        assertRefusal(
                "cancelled",
                "may still take effect",
                assertThrows(CancelledException.class, () -> cache.get("k", key -> "loaded")));
        assertTrue(Thread.interrupted());
        late.end();
        node.pass(100);
        assertEquals(Optional.of("loaded"), cache.get("k"));
    }

    // Writing through

    @Test
    void aWriterThatTakesTooLongFailsItsCall() {
        CoherentCache<String, String> cache = withWriter(() -> node.pass(3_500));
        WriterFailedException withdrawn = assertThrows(WriterFailedException.class, () -> cache.put("k", "v"));
        assertRefusal("writer-failed", "it took longer than PT3S; the cache does not keep the value", withdrawn);
        assertRefusal("writer-failed", "of the key k of", withdrawn);
        assertTrue(withdrawn.isRetryable());
        assertEquals(Refusal.Effect.UNKNOWN, withdrawn.refusal().effect());
        assertEquals(1, cache.statistics().writerFailures());
    }

    @Test
    void aStoredWriteIsUnknownUntilItIsPublished() {
        CoherentCache<String, String> cache = withWriter(() -> {});
        Rule outage = node.answer(CacheRequest.Fulfil.class, UNAVAILABLE);
        assertThrows(IndeterminateException.class, () -> cache.put("k", "v"));
        assertEquals(List.of("k=v"), stored);
        outage.end();
        node.pass(500);
        assertEquals(Optional.of("v"), cache.get("k"));
    }

    @Test
    void dataThatAFullClusterRefusesAfterTheWriterIsUnknownAndFreesItsKey() {
        CoherentCache<String, String> cache = withWriter(() -> {});
        node.answer(CacheRequest.Fulfil.class, FULL).once();
        assertRefusal(
                "outcome-unknown",
                "The cache's writer has stored the value",
                assertThrows(IndeterminateException.class, () -> cache.put("k", "v")));
        cache.put("k", "w");
        assertEquals(List.of("k=v", "k=w"), stored);
    }

    @Test
    void aClaimLastsForTheLoadAndTheWriteOfItsCall() {
        CoherentCache<String, String> cache = withWriter(options -> options.loader(key -> null), () -> {});
        cache.put("put", "v");
        cache.merge("merged", "v", String::concat);
        assertEquals(
                List.of(5_000L, 15_000L),
                node.calls(Claim.class).stream().map(Claim::claimMillis).toList());
    }

    @Test
    void onlyAnUpdateWithAnEffectReachesTheWriter() {
        CoherentCache<String, String> cache = withWriter(options -> options.loader(key -> null), () -> {});
        assertFalse(cache.replace("k", "absent"));
        long version = cache.put("k", "a");
        assertEquals(Optional.of("a"), cache.putIfAbsent("k", "present"));
        assertFalse(cache.removeIfVersion("k", version + 1) || cache.replaceIfVersion("k", version + 1, "other"));
        assertEquals(Optional.of("ab"), cache.merge("k", "b", String::concat));
        assertEquals(Optional.empty(), cache.computeIfPresent("k", (key, old) -> null));
        assertEquals(Optional.empty(), cache.compute("k", (key, old) -> null));
        assertEquals(List.of("k=a", "k=ab", "k="), stored);
    }

    // Reading

    @Test
    void aBulkReadOfKeysThatAreKnownToBeAbsentMakesNoCall() {
        CoherentCache<String, String> cache = open();
        cache.put("present", "v");
        List<String> keys = List.of("a", "b");
        cache.getAll(keys);
        int calls = node.calls(CacheRequest.class).size();
        long misses = cache.statistics().misses();

        cache.getAll(keys);
        assertEquals(calls, node.calls(CacheRequest.class).size());
        assertEquals(misses + 2, cache.statistics().misses());
    }

    @Test
    void anIdleEntryIsRenewedByOneWriteAtATime() {
        CoherentCache<String, String> cache = open(options -> options.maxIdle(ofSeconds(10)));
        long version = cache.put("k", "v");
        int updates = node.calls(Update.class).size();
        node.pass(4_000);
        assertEquals(version, cache.getEntry("k").orElseThrow().version());
        node.pass(2_000);
        Rule late = node.holdCalls(Update.class);
        assertTrue(cache.getIfLocal("k").isPresent());
        assertEquals(version, cache.getEntry("k").orElseThrow().version());
        assertEquals(updates + 1, node.calls(Update.class).size());
        late.end();
        node.pass(6_000);
        CacheEntry<String> renewed = cache.getEntry("k").orElseThrow();
        assertEquals(updates + 2, node.calls(Update.class).size());
        assertEquals(renewed, cache.getIfLocal("k").orElseThrow());
        assertEquals(5, cache.statistics().localHits());
    }

    @Test
    void anIdleEntryIsDecodedOnceBetweenItsRenewalsUntilItsLifeEnds() {
        CoherentCache<String, String> cache =
                open(options -> options.maxIdle(ofSeconds(10)).timeToLive(ofSeconds(40)));
        cache.put("k", "v");
        for (int round = 1; round <= 7; round++) {
            assertEquals(Optional.of("v"), cache.get("k"));
            assertSame(cache.get("k").orElseThrow(), cache.get("k").orElseThrow());
            assertEquals(3L * round, cache.statistics().hits());
            node.pass(6_000);
        }
        assertEquals(Optional.empty(), cache.get("k"));
    }

    @Test
    void aHitThatStartsARefreshCountsOnce() {
        CoherentCache<String, String> cache =
                open(options -> options.loader(key -> "v").refreshAfter(ofSeconds(5)));
        assertEquals(cache.get("k"), cache.get("k"));
        node.pass(6_000);
        long hits = cache.statistics().hits();
        assertEquals(Optional.of("v"), cache.get("k"));
        assertEquals(hits + 1, cache.statistics().hits());
    }

    @Test
    void aReadWhoseRenewalIsOvertakenKeepsItsOwnVersion() {
        CoherentCache<String, String> cache = open(options -> options.maxIdle(ofSeconds(10)));
        long version = cache.put("k", "v");
        node.pass(6_000);
        node.during(Update.class, () -> cache.put("k", "later"));
        CacheEntry<String> read = cache.getEntry("k").orElseThrow();
        assertEquals(List.of("v", version), List.of(read.value(), read.version()));
        assertEquals(Optional.of("later"), cache.get("k"));
    }

    @Test
    void statisticsCountEachReadOnceAndTheCacheHasRoomForAllItsEntries() {
        CoherentCache<String, String> cache = open(options -> options.maxEntries(3));
        cache.putAll(Map.of("a", "1", "b", "2", "c", "3"));
        assertEquals(Optional.of("1"), cache.get("a"));
        assertSame(cache.get("a"), cache.get("a"));
        assertEquals("1", cache.get("a", key -> "unused"));
        assertEquals(3, cache.getAll(List.of("a", "b", "c")).results().size());
        assertEquals(new CacheStatistics(7, 7, 0, 0, 0, 0, 0, 0, 0, 3, 0), cache.statistics());
        assertEquals(
                List.of(true, true),
                List.of(
                        node.sinkron.internals().lineState(cache, "a") != LineState.I,
                        node.sinkron.internals().lineState(cache, "z") == LineState.I));
        assertEquals(
                node.sinkron.internals().lineState(cache, "a"),
                node.sinkron.internals().lineStates(cache, "a").states().get(NodeId.of("n1")));
        assertEquals(
                List.of("c"),
                node.sinkron.internals().cacheLines(Bytes.EMPTY, 1).stream()
                        .map(CacheLine::cache)
                        .toList());
        assertEquals(
                Map.of("a", true, "z", false),
                cache.removeAll(List.of("a", "z")).results());
    }

    @Test
    void aReadThroughTheNodeIsAHitButNoLocalOneAndALoadIsOneMiss() {
        CoherentCache<String, String> cache =
                open(options -> options.maxEntries(1).loader(key -> "loaded"));
        cache.put("a", "1");
        cache.put("b", "2");
        node.until(() -> node.sinkron.internals().lineState(cache, "a") == LineState.I);
        assertEquals(Optional.of("1"), cache.get("a"));
        node.answer(Claim.class, new CacheAnswer.Outdated()).once();
        assertEquals(Optional.of("loaded"), cache.get("c"));
        CacheStatistics statistics = cache.statistics();
        assertEquals(List.of(1L, 0L, 1L), List.of(statistics.hits(), statistics.localHits(), statistics.misses()));
    }

    @Test
    void cancellingABulkCallCancelsItsKeysCalls() {
        CoherentCache<String, String> cache = open();
        node.holdCalls(Put.class);
        cache.putAllAsync(Map.of("a", "1"), PutOptions.DEFAULT, DEFAULT).cancel(false);
        assertTrue(node.wasCancelled(Put.class));
    }

    @Test
    void oneNullValueRefusesAllEntries() {
        CoherentCache<String, String> cache = open();
        Map<String, String> entries = new TreeMap<>(Map.of("a", "1"));
        entries.put("b", null);
        assertThrows(NullPointerException.class, () -> cache.putAll(entries));
        assertEquals(List.of(), node.calls(Put.class));
        assertEquals(Optional.empty(), cache.get("a"));
    }

    @Test
    void slowFunctionsAreLoggedEverMoreRarely() {
        CoherentCache<String, String> cache = open();
        for (int i = 0; i < 4; i++) {
            cache.compute("k", (key, old) -> {
                node.pass(1_100);
                return "v";
            });
        }
        cache.compute("k", (key, old) -> "quick");
        assertEquals(4, cache.statistics().slowComputes());
        assertEquals(3, node.warnings("its key is locked for only"));
    }

    @Test
    void aFunctionDoesNotRunForACallThatHasEnded() {
        CoherentCache<String, String> cache = open();
        Rule late = node.holdCalls(Update.class);
        cache.computeAsync("k", (key, old) -> String.valueOf(stored.add("ran")), PutOptions.DEFAULT, DEFAULT)
                .cancel(false);
        late.end();
        node.pass(100);
        assertEquals(List.of(), stored);
    }

    @Test
    void theNodeListensFromACachesFirstListenerToItsLast() {
        CoherentCache<String, String> cache = open();
        List<CacheEvent<String>> events = new ArrayList<>();
        Subscription first = cache.listen(event -> {});
        Subscription second = cache.listen(events::add);
        first.close();
        first.close();
        node.pass(500);
        long version = cache.put("k", "v");
        node.pass(500);
        assertEquals(List.of(new CacheEvent.Changed<>("k", version, CacheEvent.ChangeKind.CREATED, false)), events);
        assertEquals(0, second.lost());
        cache.close();
        node.pass(100);
        assertEquals(
                List.of(Set.of("c"), Set.of()),
                node.calls(Listen.class).stream().map(Listen::regions).toList());
        assertEquals(1, node.calls(Call.RemoveRegion.class).size());
        assertFalse(node.hasListeners());
    }

    @Test
    void aLateEventOfAnEarlierGenerationIsDropped() {
        CoherentCache<String, String> cache = open();
        cache.put("old", "v");
        cache.invalidateAll();
        cache.put("new", "v");
        node.pass(1_000);
        List<CacheEvent<String>> events = new ArrayList<>();
        cache.listen(events::add);
        node.calls(Put.class)
                .forEach(
                        put -> node.tell(new NodeEvent.KeyChanged(put.key(), 1, CacheEvent.ChangeKind.CREATED, false)));
        node.pass(100);
        assertEquals(List.of(new CacheEvent.Changed<>("new", 1, CacheEvent.ChangeKind.CREATED, false)), events);
    }

    @Test
    void anOldEntryIsRefreshedOnceAtATimeAndAfterAFailureASecondLater() {
        List<Long> loads = new ArrayList<>();
        CoherentCache<String, String> cache = open(options -> options.timeToLive(ofMinutes(1))
                .refreshAfter(ofSeconds(2))
                .loader(key -> {
                    loads.add(node.millis());
                    node.pass(100);
                    return List.of("first", "", "third").get(loads.size() == 2 ? -1 : loads.size() - 1);
                }));
        node.until(() -> cache.get("k").equals(Optional.of("third")));
        assertGaps(loads, 2_100, 1_100);
        assertEquals(
                List.of(3L, 1L),
                List.of(cache.statistics().loads(), cache.statistics().loadFailures()));
    }

    @Test
    void aRefreshRemovesWhatTheStoreLacksAndGivesWayToAPut() {
        CoherentCache<String, String> cache = open(options -> options.timeToLive(ofMinutes(1))
                .refreshAfter(ofSeconds(2))
                .loader(key -> {
                    node.pass(100);
                    return stored.isEmpty() ? "first" : null;
                }));
        cache.getAll(List.of("gone", "put"));
        stored.add("emptied");
        node.pass(2_500);
        cache.getAll(List.of("gone", "put"));
        cache.put("put", "later");
        node.pass(500);
        assertEquals(Optional.empty(), cache.getIfLocal("gone"));
        assertEquals(Optional.of("later"), cache.get("put"));
    }

    @Test
    void eventsThatTheNodesBufferLosesAreMissedByTheListener() {
        List<CacheEvent<String>> events = new ArrayList<>();
        Subscription subscription = open().listen(events::add);
        node.pass(100);
        node.loseEvents(3);
        node.tell(new NodeEvent.LeaseGained());
        node.tell(new NodeEvent.LeaseGained());
        node.pass(100);
        assertEquals(List.of(new CacheEvent.Missed<>(3)), events);
        assertEquals(3, subscription.lost());
    }

    @Test
    void aFunctionThatFailsIsSlowByItsTimeAlone() {
        CoherentCache<String, String> cache = open();
        for (long millis : List.of(0L, 1_100L)) {
            assertThrows(
                    ComputeFailedException.class,
                    () -> cache.compute("k", (key, old) -> {
                        node.pass(millis);
                        throw new IllegalStateException("by the test");
                    }));
        }
        assertEquals(1, cache.statistics().slowComputes());
    }

    @Test
    void aFunctionMayNotLoadItsOwnKey() {
        CoherentCache<String, String> cache = open();

        assertThrows(BadRequestException.class, () -> cache.compute("k", (key, old) -> cache.get(key, absent -> "v")));
    }

    /** Returns a codec that refuses the text "old". It runs some code before each decoding. */
    private static Codec<String> refusingOld(Runnable before) {
        return Codec.of("new", text -> text.getBytes(UTF_8), bytes -> {
            before.run();
            return Optional.of(new String(bytes, UTF_8))
                    .filter(text -> !text.equals("old"))
                    .orElseThrow();
        });
    }

    @Test
    void anEntryThatDoesNotDecodeIsLoadedAnewByTheCallingThreadAlone() {
        Set<Thread> threads = new HashSet<>();
        CoherentCache<String, String> cache =
                node.sinkron.cache("c", Codec.utf8(), refusingOld(() -> threads.add(Thread.currentThread())));
        cache.put("k", "old");

        String loadedBy = cache.get("k", key -> Thread.currentThread().getName());

        assertEquals(Thread.currentThread().getName(), loadedBy);
        assertEquals(Set.of(Thread.currentThread()), threads);
        assertEquals(1, node.warnings("cannot be decoded"));
    }

    @Test
    void aThreadThatJoinsAReadWhileItsEntryIsLoadedAnewGetsTheNewValue() {
        CompletableFuture<Void> loading = new CompletableFuture<>();
        CoherentCache<String, String> cache =
                node.sinkron.cache(CacheConfig.builder("c", Codec.utf8(), refusingOld(() -> {}))
                        .loader(key -> {
                            loading.complete(null);
                            node.pass(1_000);
                            return "new";
                        })
                        .build());
        cache.put("k", "old");

        var read = cache.getAsync("k", DEFAULT);
        node.await(loading);

        assertEquals("new", read.join().orElseThrow().value());
    }

    @Test
    void aWriteThatWaitsForAnOlderGenerationEndsByItsOwnDeadline() {
        CoherentCache<String, String> ordered = node.sinkron.cache("ordered", Codec.utf8(), Codec.utf8());
        ordered.put("k", "first");
        InterceptedNode.Rule held = node.holdCalls(CacheRequest.Put.class).once();
        CompletableFuture<Long> older = ordered.putAsync("k", "older", PutOptions.DEFAULT, CallOptions.DEFAULT);
        ordered.invalidateAll();
        CompletableFuture<Long> newer = ordered.putAsync("k", "newer", PutOptions.DEFAULT, CallOptions.DEFAULT);
        CompletableFuture<?> hasty = ordered.removeAsync("k", CallOptions.DEFAULT.within(ofMillis(300)));
        assertAbout(300, node.millisOf(() -> node.failure(UnavailableException.class, hasty)));
        FullBudget.during(
                node.sinkron,
                () -> assertAbout(
                        0, node.millisOf(() -> assertThrows(UnavailableException.class, () -> ordered.remove("k")))));
        held.end();
        assertTrue(node.await(older) < node.await(newer));
        assertEquals(Optional.of("newer"), ordered.get("k"));
    }

    @Test
    void aSlowFunctionHoldsUpNoWriteOfTheNextGeneration() {
        CoherentCache<String, String> ordered = node.sinkron.cache("ordered", Codec.utf8(), Codec.utf8());
        CompletableFuture<Void> begun = new CompletableFuture<>();
        var _ = ordered.computeAsync(
                "k",
                (key, old) -> {
                    begun.complete(null);
                    node.pass(4_000);
                    return "slow";
                },
                PutOptions.DEFAULT,
                CallOptions.DEFAULT);
        node.await(begun);
        ordered.invalidateAll();
        assertAbout(0, node.millisOf(() -> ordered.put("k", "quick")));
    }
}
