package io.sinkron.transport.inmemory.service;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.BadRequestException;
import io.sinkron.CallOptions;
import io.sinkron.CancelledException;
import io.sinkron.Codec;
import io.sinkron.IndeterminateException;
import io.sinkron.Refusal;
import io.sinkron.UnavailableException;
import io.sinkron.cache.CacheClosedException;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CacheWriter;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.Counters;
import io.sinkron.machine.cache.CacheRequest.Update;
import io.sinkron.transport.inmemory.service.InterceptedNode.Rule;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** How the calls of a counter share writes, and how each of them ends. */
class CountersTest {
    private static final int MAX_OPEN_CALLS = 170_000;

    @RegisterExtension
    final InterceptedNode node = new InterceptedNode();

    private boolean isOpen;

    /** Only the first call lets time pass. */
    private CoherentCache<String, Long> cache() {
        CoherentCache<String, Long> cache = node.sinkron.cache("views", Codec.utf8(), Codec.longs());
        if (!isOpen) {
            node.await(cache.whenOpen());
            isOpen = true;
        }
        return cache;
    }

    private Counters<String> counters() {
        return node.sinkron.counters(cache());
    }

    private CompletableFuture<Long> add(long amount) {
        return counters().addAsync("k", amount, CallOptions.DEFAULT);
    }

    private CompletableFuture<Long> add(long amount, long timeoutMillis) {
        return counters().addAsync("k", amount, CallOptions.DEFAULT.within(ofMillis(timeoutMillis)));
    }

    /** Holds the next writes before they reach the node, and so before their function runs. */
    private Rule holdWrites() {
        cache();
        return node.holdCalls(Update.class);
    }

    /** Holds the answers of the next writes, which have then been counted. */
    private Rule holdAnswers() {
        cache();
        return node.holdAnswers(Update.class);
    }

    private int writes() {
        return node.calls(Update.class).size();
    }

    @Test
    void waitingCallsShareOneWriteAndGetTheirOwnResultsInOrder() {
        cache().put("k", 100L);
        int before = writes();
        Rule held = holdWrites();
        List<CompletableFuture<Long>> calls = List.of(add(1), add(-20), add(0), add(300));
        held.end();
        assertEquals(
                List.of(101L, 81L, 81L, 381L), calls.stream().map(node::await).toList());
        assertEquals(before + 1, writes());
        assertEquals(Optional.of(381L), cache().get("k"));
    }

    @Test
    void callsAfterTheFunctionShareTheNextWrite() {
        Rule held = holdAnswers();
        int before = writes();
        CompletableFuture<Long> first = add(1);
        held.awaitUse();
        List<CompletableFuture<Long>> calls = List.of(first, add(10), add(100));
        held.end();
        assertEquals(List.of(1L, 11L, 111L), calls.stream().map(node::await).toList());
        assertEquals(before + 2, writes());
    }

    @Test
    void otherKeysAndCachesDontWait() {
        Rule held = holdWrites().once();
        CompletableFuture<Long> waiting = add(1);
        assertEquals(10, counters().add("other", 10));
        assertEquals(
                100,
                node.sinkron
                        .counters(node.sinkron.cache("clicks", Codec.utf8(), Codec.longs()))
                        .add("k", 100));
        held.end();
        assertEquals(1, node.await(waiting));
    }

    @Test
    void overflowWrapsWithinOneWrite() {
        Rule held = holdWrites();
        List<CompletableFuture<Long>> calls = List.of(add(Long.MAX_VALUE), add(1), add(-1), add(Long.MAX_VALUE));
        held.end();
        assertEquals(
                List.of(Long.MAX_VALUE, Long.MIN_VALUE, Long.MAX_VALUE, -2L),
                calls.stream().map(node::await).toList());
    }

    @Test
    void eachWriteRestartsTheTimeToLiveAndAnExpiredCounterStartsAtZero() {
        Counters<String> counters =
                node.sinkron.counters(node.sinkron.cache(CacheConfig.builder("brief", Codec.utf8(), Codec.longs())
                        .timeToLive(ofSeconds(3))
                        .build()));
        for (int count = 1; count <= 3; count++) {
            assertEquals(count, counters.add("k", 1));
            node.pass(2_000);
        }
        node.pass(2_000);
        assertEquals(1, counters.add("k", 1));
    }

    @Test
    void cancellingTheCallThatStartedAWriteWithdrawsOnlyItsAmount() {
        Rule held = holdWrites();
        CompletableFuture<Long> first = add(1);
        CompletableFuture<String> derived = add(10).thenApply(String::valueOf);
        CompletableFuture<Long> last = add(100);
        first.cancel(false);
        derived.cancel(false);
        held.end();
        assertEquals(100, node.await(last));
    }

    @Test
    void cancellingACountedCallLeavesTheOtherResultsExact() {
        Rule answers = holdAnswers();
        Rule held = holdWrites();
        CompletableFuture<Long> first = add(1);
        CompletableFuture<Long> second = add(10);
        held.end();
        answers.awaitUse();
        first.cancel(false);
        answers.end();
        assertEquals(11, node.await(second));
    }

    @Test
    void aWriteWhoseCallsAreAllCancelledWritesNothingAndHoldsUpNoLaterCall() {
        Rule held = holdWrites().once();
        add(1).cancel(false);
        assertTrue(node.wasCancelled(Update.class));
        assertEquals(10, counters().add("k", 10));
        long version = cache().getEntry("k").orElseThrow().version();
        held.end();
        node.pass(100);
        assertEquals(version, cache().getEntry("k").orElseThrow().version());
    }

    @Test
    void anInterruptEndsOnlyItsOwnCall() {
        Counters<String> counters = counters();
        Rule held = holdWrites();
        CompletableFuture<Long> other = add(1);
        Thread.currentThread().interrupt();
        assertThrows(CancelledException.class, () -> counters.add("k", 10));
        assertTrue(Thread.interrupted());
        held.end();
        assertEquals(1, node.await(other));
        assertEquals(Optional.of(1L), cache().get("k"));
    }

    @Test
    void aWaitingCallIsRefusedAtItsOwnDeadlineAndNotCounted() {
        Rule held = holdWrites();
        CompletableFuture<Long> patient = add(1);
        CompletableFuture<Long> hasty = add(10, 300);
        InterceptedNode.assertAbout(300, node.millisOf(() -> {
            String message = node.failure(UnavailableException.class, hasty).getMessage();
            assertTrue(message.contains("'views'") && message.contains("was not counted"), message);
        }));
        held.end();
        assertEquals(1, node.await(patient));
        assertEquals(Optional.of(1L), cache().get("k"));
    }

    @Test
    void aCountedCallEndsAsUnknownAtItsOwnDeadline() {
        Rule answers = holdAnswers();
        Rule held = holdWrites();
        CompletableFuture<Long> patient = add(1);
        CompletableFuture<Long> hasty = add(10, 300);
        CompletableFuture<Long> last = add(100);
        held.end();
        InterceptedNode.assertAbout(300, node.millisOf(() -> node.failure(IndeterminateException.class, hasty)));
        answers.end();
        assertEquals(
                List.of(1L, 111L), Stream.of(patient, last).map(node::await).toList());
    }

    @Test
    void aWriteWithAShortTimeoutTakesNoPatientCall() {
        cache();
        node.loseAnswers(Update.class).once();
        CompletableFuture<Long> hasty = add(1, 300);
        CompletableFuture<Long> patient = add(10);
        node.failure(IndeterminateException.class, hasty);
        assertEquals(11, node.await(patient));
    }

    @Test
    void aRefusedWriteEndsNoCallThatArrivedAfterIt() {
        cache();
        node.answer(Update.class, InterceptedNode.UNAVAILABLE).once();
        CompletableFuture<Long> refused = add(1);
        CompletableFuture<Long> later = add(10);
        String message = node.failure(UnavailableException.class, refused).getMessage();
        assertTrue(message.contains("by the test") && message.contains("cache 'views'"), message);
        assertEquals(10, node.await(later));
    }

    @Test
    void oneLostAnswerMakesTheWholeBatchUnknownAndIsNotRepeated() {
        cache();
        node.loseAnswers(Update.class).once();
        List<CompletableFuture<Long>> calls = List.of(add(1), add(10));
        calls.forEach(call -> node.failure(IndeterminateException.class, call));
        assertEquals(111, counters().add("k", 100));
    }

    @Test
    void aFunctionThatRunsAgainAddsTheSameBatchToTheNewValue() {
        AtomicBoolean isSlow = new AtomicBoolean();
        Codec<Long> slowOnce = Codec.of(
                "slow",
                value -> {
                    if (isSlow.getAndSet(false)) {
                        node.pass(2_000);
                    }
                    return Codec.longs().encode(value);
                },
                Codec.longs()::decode);
        CoherentCache<String, Long> cache = node.sinkron.cache("slow", Codec.utf8(), slowOnce);
        Counters<String> counters = node.sinkron.counters(cache);
        isSlow.set(true);
        CompletableFuture<Long> first = counters.addAsync("k", 1, CallOptions.DEFAULT);
        node.until(() -> !isSlow.get());
        CompletableFuture<Long> second = counters.addAsync("k", 10, CallOptions.DEFAULT);
        cache.put("k", 1_000L);
        assertEquals(
                List.of(1_001L, 1_011L),
                Stream.of(first, second).map(node::await).toList());
    }

    @Tag("slow")
    @Test
    void aFloodIsRefusedAndTheAdmittedCallsAreCounted() {
        Counters<String> counters = counters();
        Rule held = holdAnswers();
        List<CompletableFuture<Long>> calls = new ArrayList<>(List.of(add(1)));
        held.awaitUse();
        while (calls.size() <= MAX_OPEN_CALLS) {
            calls.add(counters.addAsync("k", 1, CallOptions.DEFAULT));
        }
        assertTrue(calls.get(calls.size() - 1).isDone(), "refusals would pile up in a busy executor");
        assertInstanceOf(
                Refusal.Overloaded.class,
                node.failure(UnavailableException.class, calls.remove(calls.size() - 1))
                        .refusal());
        // Cancelling is much quicker than delivering so many results in the simulator.
        calls.subList(3, calls.size()).forEach(call -> call.cancel(false));
        CompletableFuture<Long> admitted = counters.addAsync("k", 10, CallOptions.DEFAULT);
        held.end();
        assertEquals(13, node.await(admitted));
    }

    /** Its keys are mutable, and their hash codes change with them. */
    private static CacheConfig.Builder<List<String>, Long> withListKeys() {
        Codec<List<String>> keys = Codec.of(
                "list",
                key -> Codec.utf8().encode(key.get(0)),
                bytes -> new ArrayList<>(List.of(Codec.utf8().decode(bytes))));
        return CacheConfig.builder("lists", keys, Codec.longs());
    }

    @Test
    void aKeyMayBeModifiedWhileItsCallWaits() {
        CoherentCache<List<String>, Long> cache =
                node.sinkron.cache(withListKeys().build());
        Counters<List<String>> counters = node.sinkron.counters(cache);
        node.await(cache.whenOpen());
        Rule held = holdAnswers();
        CompletableFuture<Long> first = counters.addAsync(List.of("a"), 1, CallOptions.DEFAULT);
        held.awaitUse();
        List<String> reused = new ArrayList<>(List.of("a"));
        CompletableFuture<Long> second = counters.addAsync(reused, 10, CallOptions.DEFAULT);
        reused.set(0, "b");
        held.end();
        assertEquals(List.of(1L, 11L), Stream.of(first, second).map(node::await).toList());
        assertFalse(cache.get(reused).isPresent());
        assertEquals(111, counters.add(List.of("a"), 100));
    }

    @Test
    void theWriterNeverGetsTheKeyOfACallThatHasEnded() {
        List<String> rows = new ArrayList<>();
        CacheWriter<List<String>, Long> writer = new CacheWriter<>() {
            @Override
            public void write(List<String> key, Long value, long version) {
                rows.add(key + "=" + value);
            }

            @Override
            public void delete(List<String> key, long version) {}
        };
        CoherentCache<List<String>, Long> cache = node.sinkron.cache(
                withListKeys().loader(key -> null).writer(writer).build());
        Counters<List<String>> counters = node.sinkron.counters(cache);
        node.await(cache.whenOpen());
        Rule held = holdWrites();
        List<String> reused = new ArrayList<>(List.of("a"));
        CompletableFuture<Long> cancelled = counters.addAsync(reused, 1, CallOptions.DEFAULT);
        CompletableFuture<Long> other = counters.addAsync(List.of("a"), 10, CallOptions.DEFAULT);
        cancelled.cancel(false);
        reused.set(0, "b");
        held.end();
        assertEquals(10, node.await(other));
        assertEquals(List.of("[a]=10"), rows);
    }

    @Test
    void aKeyCodecThatCannotRestoreItsKeysIsRefused() {
        Codec<String> lossy = Codec.of("lossy", Codec.utf8()::encode, bytes -> "unknown");
        CoherentCache<String, Long> cache = node.sinkron.cache("lossy", lossy, Codec.longs());
        String message = assertThrows(
                        BadRequestException.class,
                        () -> node.sinkron.counters(cache).add("k", 1))
                .getMessage();
        assertTrue(message.contains("'lossy'") && message.contains("decode"), message);
        assertFalse(cache.get("unknown").isPresent());
    }

    @Test
    void badCallsAreRefused() {
        Counters<String> counters = counters();
        assertThrows(BadRequestException.class, () -> counters.add("", 1));
        assertThrows(NullPointerException.class, () -> counters.add(null, 1));
        BadRequestException idempotent =
                node.failure(BadRequestException.class, counters.addAsync("k", 1, CallOptions.DEFAULT.idempotent("i")));
        assertTrue(idempotent.getMessage().contains("mergeAsync"), idempotent::getMessage);
        assertThrows(BadRequestException.class, () -> cache().compute("k", (key, old) -> counters.add(key, 1)));
        assertEquals(Optional.empty(), cache().get("k"));
        cache().close();
        assertThrows(CacheClosedException.class, () -> counters.add("k", 1));
        assertEquals(1, counters().add("k", 1));
    }
}
