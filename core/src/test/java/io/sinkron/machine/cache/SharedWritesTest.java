package io.sinkron.machine.cache;

import static io.sinkron.cache.Durability.BACKED_UP;
import static io.sinkron.cache.Durability.WRITE_THROUGH;
import static io.sinkron.machine.cache.CacheAnswer.Updated.Effect.KEPT;
import static io.sinkron.machine.cache.CacheAnswer.Updated.Effect.REMOVED;
import static io.sinkron.machine.cache.CacheRequest.ANY_VERSION;
import static io.sinkron.machine.cache.CacheRequest.IF_ABSENT;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Answer;
import io.sinkron.Bytes;
import io.sinkron.Refusal;
import io.sinkron.cache.Durability;
import io.sinkron.common.CacheKeys;
import io.sinkron.machine.cache.CacheAnswer.Updated;
import io.sinkron.machine.cache.CacheAnswer.Updated.Effect;
import io.sinkron.machine.cache.CacheAnswer.VersionMismatch;
import io.sinkron.machine.cache.CacheAnswer.Written;
import io.sinkron.machine.cache.CacheRequest.DirectPut;
import io.sinkron.machine.cache.CacheRequest.Remember;
import io.sinkron.machine.cache.CacheRequest.Update;
import io.sinkron.machine.cache.CacheRequest.Updater;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Writes that wait in a row at a real client. The first call of a row is sent at once, so nothing shares it. The others
 * wait behind it.
 */
class SharedWritesTest {
    private static final Bytes DESCRIPTOR = CacheKeys.generationKey("c");

    private static final CacheRequest PUT = Party.put(Bytes.utf8("1"), ANY_VERSION, BACKED_UP);
    private static final CacheRequest RECORD = record("7");
    private static final CacheRequest REMOVE = update(Replica.KEY, new Updater.Removal(), BACKED_UP);
    private static final CacheRequest CLEAR = update(DESCRIPTOR, new Updater.Clear(), WRITE_THROUGH);
    private static final CacheRequest NEXT_GENERATION =
            update(DESCRIPTOR, (present, millis) -> new Updater.Change.NextGeneration("utf8"), WRITE_THROUGH);

    private final ManualClients all = new ManualClients();
    private final Party.Client client = all.client();

    /** A write that can be shared, and another node's write of the same key. */
    enum Eviction {
        REMOVAL(REMOVE, PUT),
        RESERVED_REMOVAL(REMOVE, PUT),
        DIRECT_PUT(RECORD, PUT),
        CLEARING(CLEAR, NEXT_GENERATION);

        @SuppressWarnings("ImmutableEnumChecker") // requests are immutable
        final CacheRequest own;

        @SuppressWarnings("ImmutableEnumChecker")
        final CacheRequest other;

        Eviction(CacheRequest own, CacheRequest other) {
            this.own = own;
            this.other = other;
        }
    }

    private static CacheRequest record(String value) {
        return new DirectPut(Party.put(Bytes.utf8(value), ANY_VERSION, BACKED_UP), false);
    }

    private static CacheRequest update(Bytes key, Updater updater, Durability durability) {
        return new Update(key, updater, 100, durability, Optional.empty());
    }

    private static long version(Answer answer) {
        return answer instanceof Written written
                ? written.version()
                : assertInstanceOf(Updated.class, answer).version();
    }

    private static Effect effect(Answer answer) {
        return assertInstanceOf(Updated.class, answer).effect();
    }

    private List<Long> begin(CacheRequest... requests) {
        all.attempts = 0;
        return Stream.of(requests).map(request -> all.begin(client, request)).toList();
    }

    private List<Answer> finish(List<Long> calls) {
        all.settle();
        return calls.stream().map(all.answers::get).toList();
    }

    private List<Answer> row(CacheRequest... requests) {
        return finish(begin(requests));
    }

    private long mark() {
        return version(all.call(client, Party.GET_OR_MARK));
    }

    private Bytes value() {
        return assertInstanceOf(CacheAnswer.Value.class, all.call(all.second, Party.GET))
                .value();
    }

    @Test
    void removalsShareOneWriteAndOnlyTheFirstFindsTheKey() {
        List<Answer> answers = row(PUT, REMOVE, REMOVE, REMOVE);

        assertEquals(
                List.of(REMOVED, KEPT, KEPT),
                answers.stream().skip(1).map(SharedWritesTest::effect).toList());
        assertEquals(2, all.attempts);
    }

    @Test
    void clearsShareOneWriteAndAllLearnItsGeneration() {
        List<Answer> answers = row(NEXT_GENERATION, CLEAR, CLEAR);

        assertTrue(version(answers.get(1)) > version(answers.get(0)));
        assertEquals(answers.get(1), answers.get(2));
        assertEquals(2, all.attempts);
    }

    @Test
    void clearsOfAnAbsentCacheDoNotCreateIt() {
        row(CLEAR, CLEAR, CLEAR).forEach(answer -> assertEquals(KEPT, effect(answer)));

        assertInstanceOf(CacheAnswer.NoSuchKey.class, all.call(all.second, new CacheRequest.Get(DESCRIPTOR)));
    }

    @Test
    void directPutsShareAWriteOnlyIfTheyAreEqual() {
        List<Answer> answers = row(PUT, RECORD, RECORD, record("8"));

        assertEquals(version(answers.get(1)), version(answers.get(2)));
        assertEquals(3, all.attempts);
        assertEquals(Bytes.utf8("8"), value());
    }

    @Test
    void aRemovalDoesNotShareALessDurableOne() {
        row(PUT, REMOVE, update(Replica.KEY, new Updater.Removal(), WRITE_THROUGH));

        assertEquals(3, all.attempts);
    }

    @Test
    void ordinaryPutsAndUpdatesAreNotShared() {
        List<Answer> answers = row(PUT, PUT, PUT, Party.INCREMENT, Party.INCREMENT);

        assertEquals(
                5, answers.stream().map(SharedWritesTest::version).distinct().count());
        assertEquals(Bytes.utf8("3"), value());
    }

    @ParameterizedTest
    @EnumSource
    void aCallDoesNotShareAWriteThatWasSentBeforeItBegan(Eviction eviction) {
        evictAgainAfterAnotherWrite(eviction, all::settle);
    }

    @ParameterizedTest
    @EnumSource
    void aCallDoesNotShareAWriteThatIsRetriedAfterItBegan(Eviction eviction) {
        evictAgainAfterAnotherWrite(eviction, () -> all.failOver(client));
    }

    /**
     * An eviction takes effect, but its answer is delayed. Another node writes the key, and then the client evicts the
     * key again. The second eviction must come after that write, however the first one gets its answer.
     */
    private void evictAgainAfterAnotherWrite(Eviction eviction, Runnable deliverAnswer) {
        all.call(all.second, eviction.other);
        if (eviction == Eviction.RESERVED_REMOVAL) {
            all.call(client, Party.RESERVE);
        }
        long first = all.begin(client, eviction.own);
        all.settleUntil(LoanMessage.Answered.class::isInstance);
        long between = all.begin(all.second, eviction.other);
        all.pass(1_500);
        long versionBetween = version(all.answers.get(between));
        assertNull(all.answers.get(first));

        long second = all.begin(client, eviction.own);
        all.paused.clear();
        deliverAnswer.run();
        all.pass(1_500);

        assertTrue(version(all.answers.get(second)) > versionBetween, "the other node's write has survived");
    }

    @Test
    void callsThatWaitedForTheFirstAttemptShareTheAnswerToItsRetry() {
        List<Long> calls = begin(RECORD, REMOVE, REMOVE);
        all.settleUntil(
                message -> message instanceof LoanMessage.Answered answered && answered.answer() instanceof Updated);
        all.paused.clear();

        all.failOver(client);
        all.pass(1_500);

        List<Answer> answers = finish(calls);
        assertEquals(List.of(REMOVED, KEPT), List.of(effect(answers.get(1)), effect(answers.get(2))));
        assertEquals(3, all.attempts);
    }

    @Test
    void sharingStopsAtAPutInBetween() {
        List<Answer> answers = row(PUT, REMOVE, REMOVE, PUT, REMOVE);

        assertEquals(REMOVED, effect(answers.get(4)));
        assertInstanceOf(CacheAnswer.NoSuchKey.class, all.call(all.second, Party.GET));
        assertEquals(4, all.attempts);
    }

    @Test
    void aWriteWithAnIdempotencyKeyIsNotShared() {
        CacheRequest removeOnce = new Update(
                Replica.KEY, new Updater.Removal(), 100, BACKED_UP, Optional.of(new Remember("remove:order", 1)));
        all.call(client, PUT);
        all.call(client, removeOnce);
        long mark = mark();

        // Both removals are repetitions. They report the first call's result, and leave the mark in place.
        List<Answer> answers = row(Party.fill(mark - 1), removeOnce, removeOnce, Party.fill(mark));

        assertEquals(List.of(REMOVED, REMOVED), List.of(effect(answers.get(1)), effect(answers.get(2))));
        assertEquals(Party.LOADED, value());
    }

    @Test
    void theCallBehindARefusalMakesItsOwnAttempt() {
        all.first.replica.node.context.fullAt = 1_000;
        List<Long> calls = begin(REMOVE, RECORD, RECORD);
        all.settleUntil(
                message -> message instanceof LoanMessage.Answered answered && answered.answer() instanceof Refusal);
        all.first.replica.node.context.fullAt = 0;
        all.paused.clear();

        List<Answer> answers = finish(calls);

        assertInstanceOf(Refusal.StateFull.class, answers.get(1));
        assertInstanceOf(Written.class, answers.get(2));
    }

    @Test
    void anUnknownOutcomeDecidesNothing() {
        Answer unknown = new Refusal.OutcomeUnknown("by the test");

        assertNull(SharedWrites.answerTo(REMOVE, REMOVE, unknown));
        assertNull(SharedWrites.answerTo(Party.fill(5), REMOVE, unknown));
    }

    @Test
    void theCallBehindACancelledOneMakesItsOwnAttempt() {
        List<Long> calls = begin(PUT, REMOVE, REMOVE);
        all.settleUntil(message -> message instanceof LoanMessage.Decide && all.answers.containsKey(calls.get(0)));
        client.cache.cancel(calls.get(1), all.now);
        all.paused.clear();
        all.pass(100);

        List<Answer> answers = finish(calls);

        assertInstanceOf(Refusal.Cancelled.class, answers.get(1));
        assertEquals(REMOVED, effect(answers.get(2)));
    }

    @Test
    void aRemovalRefusesTheFillsBehindItAndSharingContinues() {
        long mark = mark();

        List<Answer> answers = row(PUT, REMOVE, Party.fill(mark), REMOVE);

        assertEquals(new VersionMismatch(Replica.KEY, 0), answers.get(2));
        assertEquals(2, all.attempts);
    }

    @Test
    void onlyTheFirstOfEqualFillsSucceeds() {
        long mark = mark();

        List<Answer> answers = row(Party.fill(mark - 1), Party.fill(mark), Party.fill(mark));

        assertEquals(new VersionMismatch(Replica.KEY, version(answers.get(1))), answers.get(2));
        assertEquals(2, all.attempts);
    }

    @Test
    void aMismatchRefusesOnlyTheFillsThatNeedAnotherVersion() {
        long mark = mark();
        CacheRequest outdated = Party.fill(mark - 1);

        List<Answer> answers = row(outdated, outdated, outdated, Party.fill(mark));

        assertEquals(new VersionMismatch(Replica.KEY, mark), answers.get(2));
        assertInstanceOf(Written.class, answers.get(3));
        assertEquals(3, all.attempts);
    }

    @Test
    void aFillOfAnAbsentKeySucceedsBehindARemoval() {
        row(PUT, REMOVE, Party.fill(IF_ABSENT));

        assertEquals(Party.LOADED, value());
    }
}
