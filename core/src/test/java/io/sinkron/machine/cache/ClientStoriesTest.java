package io.sinkron.machine.cache;

import static io.sinkron.cache.Durability.BACKED_UP;
import static io.sinkron.cache.Durability.WRITE_THROUGH;
import static io.sinkron.machine.cache.Party.GET;
import static io.sinkron.machine.cache.Party.INCREMENT;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Answer;
import io.sinkron.Bytes;
import io.sinkron.Refusal;
import io.sinkron.cache.PartitionPolicy;
import io.sinkron.cache.ReadMode;
import io.sinkron.common.CacheKeys;
import io.sinkron.machine.cache.CacheAnswer.Updated;
import io.sinkron.machine.cache.CacheRequest.Get;
import io.sinkron.machine.cache.CacheRequest.Guarded;
import io.sinkron.machine.cache.CacheRequest.Put;
import io.sinkron.machine.cache.CacheRequest.Remember;
import io.sinkron.machine.cache.CacheRequest.Update;
import io.sinkron.machine.cache.CacheRequest.Updater.Change;
import io.sinkron.machine.cache.LoanMessage.Answered;
import io.sinkron.machine.cache.LoanMessage.Decided;
import io.sinkron.spi.MemoryValue;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What the search of clients doesn't reach: limits, guards, functions, listeners, and the time that things take. */
class ClientStoriesTest {
    private static final Bytes DESCRIPTOR = CacheKeys.generationKey("c");

    private final ManualClients all = new ManualClients();
    private final Party.Client client = all.client();

    private static Put put(Bytes key, String value, Optional<Remember> remember) {
        return new Put(key, Bytes.utf8(value), CacheRequest.ANY_VERSION, 0, BACKED_UP, remember);
    }

    private static Update update(Bytes key, Change change) {
        return new Update(key, (present, millis) -> change, 100, WRITE_THROUGH, Optional.empty());
    }

    private static int count(Answer answer) {
        return Party.count(
                answer instanceof Updated updated
                        ? updated.value().orElseThrow()
                        : ((CacheAnswer.Value) answer).value());
    }

    /** Makes a write whose answer the client doesn't get. */
    private long unanswered(CacheRequest write) {
        long call = all.begin(client, write);
        all.settleUntil(Answered.class::isInstance);
        return call;
    }

    private void failOver() {
        all.paused.remove(client);
        all.failOver(client);
        all.pass(1_500);
    }

    private long generation() {
        return ((Updated) all.call(client, update(DESCRIPTOR, new Change.NextGeneration("f")))).version();
    }

    @Test
    void aSilentClientIsWaitedForOnceAndKeepsItsOtherCopies() {
        List<Bytes> keys = List.of(Bytes.utf8("a"), Bytes.utf8("b"), Bytes.utf8("c"));
        keys.forEach(key -> all.call(client, put(key, "old", Optional.empty())));
        all.paused.add(client);

        long first = all.begin(all.second, put(keys.get(0), "new", Optional.empty()));
        all.pass(900);
        assertNull(all.answers.get(first));
        all.pass(100);
        assertInstanceOf(CacheAnswer.Written.class, all.answers.get(first));
        assertInstanceOf(CacheAnswer.Written.class, all.call(all.second, put(keys.get(1), "new", Optional.empty())));

        all.paused.clear();
        all.pass(100);
        assertNull(client.lines().read(keys.get(0), () -> all.now));
        assertNull(client.lines().read(keys.get(1), () -> all.now));
        assertNotNull(client.lines().read(keys.get(2), () -> all.now));
    }

    @Test
    void aSilentClientHoldsALineOnceHoweverManyWritesItHasBegun() {
        for (int i = 0; i < 50; i++) {
            all.begin(client, INCREMENT);
        }
        all.paused.add(client);
        all.settle();

        all.pass(100);

        assertEquals(1, count(all.call(all.first, INCREMENT)));
    }

    @Test
    void aClientThatClosesDelaysNoWriter() {
        all.call(client, INCREMENT);
        client.cache.close(all.now);
        all.pass(100);
        all.paused.add(client);

        assertEquals(2, count(all.call(all.second, INCREMENT)));
    }

    @Test
    void staleValuesOutlastTheConnectionUntilTheNextLease() {
        Party reader = all.client(CacheOptions.DEFAULT.withPartitionPolicy(PartitionPolicy.SERVE_STALE));
        all.call(reader, INCREMENT);
        all.paused.add(all.second);

        all.failOver(reader);
        assertTrue(reader.lines()
                .read(Replica.KEY, ReadMode.STALE_OK, () -> all.now)
                .isStale());
        assertNull(reader.lines().read(Replica.KEY, () -> all.now));

        all.paused.clear();
        all.settle();
        assertNull(reader.lines().read(Replica.KEY, ReadMode.STALE_OK, () -> all.now));
    }

    @Test
    void anIdleClientLetsItsLeaseEndAndAReadBringsItBack() {
        all.call(client, INCREMENT);
        for (int i = 0; i < 3; i++) {
            all.pass(9_000);
            assertNotNull(client.lines().read(Replica.KEY, () -> all.now));
        }

        all.pass(12_000);
        assertEquals(Replica.FAR, client.deadline());
        assertNull(
                client.lines().read(Replica.KEY, ReadMode.STALE_OK, () -> all.now), "no stale value without a fault");

        all.pass(100);
        assertNotNull(client.lines().read(Replica.KEY, () -> all.now));
    }

    @Test
    void aFastClockIsSetBackByTheNextLease() {
        long minute = 60_000_000_000L;
        client.take(new Party.Call(1, GET), 0);
        client.take(new Party.Receive(0, new LoanMessage.Lease(1, 5_000)), 0);
        client.take(new Party.Tick(), minute);

        client.take(new Party.Receive(0, new LoanMessage.Lease(1, 59_000)), minute);

        assertEquals(59_001, client.lines().clusterMillis(minute));
    }

    @Test
    void aMemberThatStopsLendsUntilItsCopiesAreBack() {
        all.call(client, INCREMENT);
        all.paused.add(client);
        all.first.replica.node.close(0, Replica.FAR, all.now);
        all.pass(100);
        assertTrue(all.first.replica.node.isLending());

        all.paused.clear();
        all.settle();

        assertFalse(all.first.replica.node.isLending());
        assertEquals(-1, client.shown());
    }

    @Test
    void aWriteWhoseAnswerIsLostIsFoundBehindFifteenOtherWriters() {
        long call = unanswered(INCREMENT);
        all.pass(1_000);
        for (int i = 0; i < MemoryValue.MAX_RECENT - 1; i++) {
            Party other = all.client();
            all.call(other, INCREMENT);
            all.call(other, INCREMENT);
        }

        failOver();

        Updated answer = (Updated) all.answers.get(call);
        assertEquals(
                List.of(1, Updated.Effect.CREATED, false), List.of(count(answer), answer.effect(), answer.repeated()));
        assertEquals(31, count(all.call(client, GET)));
    }

    @Test
    void aWriteWhoseKeyIsDisplacedEndsAsUnknownAndIsNotRepeated() {
        long call = unanswered(INCREMENT);
        all.pass(1_000);
        for (int i = 0; i < MemoryValue.MAX_RECENT; i++) {
            all.call(all.client(), INCREMENT);
        }

        failOver();

        assertInstanceOf(Refusal.OutcomeUnknown.class, all.answers.get(call));
        assertEquals(17, count(all.call(client, GET)));
    }

    @Test
    void aClientsKeyIsForgottenAfterAMinuteAndThenProvesNothing() {
        long call = unanswered(update(Replica.KEY, new Change.Replace(Bytes.utf8("1"), 0)));
        all.memory.passed(MemoryTable.LATE_MILLIS);
        assertEquals(List.of(), all.memory.value(Replica.KEY).recent());
        all.first.replica.node.evict(Replica.KEY, all.now);
        all.now += MemoryTable.LATE_MILLIS * 1_000_000;

        failOver();

        assertInstanceOf(Refusal.OutcomeUnknown.class, all.answers.get(call));
    }

    @Test
    void theWritesOfOneClientDisplaceNoKeyOfTheApplication() {
        Put keyed = put(Replica.KEY, "0", Optional.of(new Remember("put:order", 1)));
        Answer first = all.call(client, keyed);
        for (int i = 0; i < 40; i++) {
            all.call(client, INCREMENT);
        }

        assertEquals(first, all.call(client, keyed));
        assertEquals(40, count(all.call(client, GET)));
    }

    @Test
    void aMemberThatWasLeftMakesNoWriteLate() {
        long call = all.begin(client, INCREMENT);
        all.settleUntil(Decided.class::isInstance);
        all.failOver(client);
        all.paused.clear();
        all.first.take(new Party.Tick(), all.now += 1_000_000_000L);

        all.pass(2_000);

        assertEquals(1, count(all.answers.get(call)));
        assertEquals(1, count(all.call(all.first, GET)));
    }

    @Test
    void aGuardedWriteIsFoundThoughTheNextMemberHasNoDescriptor() {
        Bytes key = CacheKeys.named("c", generation(), Replica.KEY);
        long call = unanswered(new Guarded(put(key, "v", Optional.empty()), DESCRIPTOR));
        long version = all.first.lines().get(key).value.version();

        failOver();

        assertEquals(new CacheAnswer.Written(key, version), all.answers.get(call));
    }

    @Test
    @Timeout(value = 10, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void aGuardedWriteIsFoundThoughTheNextMemberHasNoRoomForTheDescriptorBesideIt() {
        Bytes key = CacheKeys.named("c", generation(), Replica.KEY);
        all.second.replica.node.region(0, new CacheRequest.CacheRegion("c", 1, 1 << 20), all.now);
        long call = unanswered(new Guarded(put(key, "v", Optional.empty()), DESCRIPTOR));
        long version = all.first.lines().get(key).value.version();

        failOver();

        assertEquals(new CacheAnswer.Written(key, version), all.answers.get(call));
    }

    @Test
    void aWriteInDoubtIsNotRepeatedInTheNextGeneration() {
        Bytes key = CacheKeys.named("c", generation(), Replica.KEY);
        long call = unanswered(new Guarded(put(key, "v", Optional.empty()), DESCRIPTOR));
        all.begin(all.second, update(DESCRIPTOR, new Change.NextGeneration("f")));
        all.pass(1_500);

        failOver();

        assertInstanceOf(Refusal.OutcomeUnknown.class, all.answers.get(call));
    }

    @Test
    void aFullClusterTakesAWriteThatNeedsNoRoom() {
        all.call(all.first, INCREMENT);
        all.first.replica.node.fullAt(1_000);

        assertEquals(2, count(all.call(client, INCREMENT)));
        assertInstanceOf(Refusal.StateFull.class, all.call(client, put(Replica.KEY, "100", Optional.empty())));
    }

    @Test
    void removingAnAbsentKeyWritesNothing() {
        all.call(client, update(Replica.KEY, new Change.Remove()));

        assertEquals(MemoryValue.ABSENT, all.first.replica.line().value);
    }

    private static Update slowIncrement() {
        Change function = new Change.Compute((present, millis, end) ->
                end.accept(((Update) INCREMENT).updater().apply(present, millis)));
        return update(Replica.KEY, function);
    }

    @Test
    void aSlowFunctionLetsTheClientsNextWritePassAndRunsAgain() {
        long slow = all.begin(client, slowIncrement());
        long next = all.begin(client, INCREMENT);
        all.pass(1_100);
        assertEquals(1, count(all.answers.get(next)));

        all.compute(client);
        all.compute(client);

        assertEquals(2, count(all.answers.get(slow)));
    }

    @Test
    void aFunctionRunsOnceOverAFailOver() {
        long call = all.begin(client, slowIncrement());
        all.settle();
        failOver();

        all.compute(client);

        assertEquals(1, count(all.answers.get(call)));
        assertEquals(List.of(), all.functions);
    }

    @Test
    void aListenerGoesOnAtTheNextMemberWhichTellsNoOneElse() {
        all.call(client, new CacheRequest.Listen(Set.of("")));
        long before = ((Updated) all.call(all.second, INCREMENT)).version();
        failOver();

        long after = ((Updated) all.call(all.first, INCREMENT)).version();

        assertEquals(
                List.of(before, after),
                all.changes.stream().map(CacheEffect.Changed::version).toList());
    }

    @Test
    void largeValuesAfterSmallOnesOverflowNoConnection() {
        String large = "v".repeat(300_000);
        List<Bytes> keys =
                IntStream.range(0, 40).mapToObj(i -> Bytes.utf8("k" + i)).toList();
        keys.forEach(key -> all.call(all.second, put(key, large, Optional.empty())));
        IntStream.range(0, 20).forEach(i -> all.call(client, INCREMENT));

        List<Long> reads =
                keys.stream().map(key -> all.begin(client, new Get(key))).toList();
        all.settleUntil(Answered.class::isInstance);
        assertTrue(largeValuesOnTheirWay() * large.length() <= 4 << 20);
        all.paused.clear();
        all.settle();
        reads.forEach(read -> assertEquals(
                large, ((CacheAnswer.Value) all.answers.get(read)).value().asUtf8()));

        IntStream.range(0, 20).forEach(i -> all.call(client, INCREMENT));
        Change replace = new Change.Replace(Bytes.utf8(large), 0);
        List<Long> writes = keys.stream()
                .map(key -> all.begin(client, update(Bytes.utf8("new " + key.asUtf8()), replace)))
                .toList();
        all.paused.add(client);
        all.settle();
        all.paused.clear();
        all.settleUntil(Decided.class::isInstance);
        assertTrue(largeValuesOnTheirWay() * large.length() <= 4 << 20);
        all.paused.clear();
        all.settle();
        // The member refuses values of more than 100 bytes, so all have reached it.
        writes.forEach(write -> assertInstanceOf(Refusal.BadRequest.class, all.answers.get(write)));
    }

    private long largeValuesOnTheirWay() {
        return all.onConnections().stream()
                .filter(message -> message instanceof Decided
                        || (message instanceof Answered answered && answered.answer() instanceof CacheAnswer.Value))
                .count();
    }

    @Test
    void aMemberLendsABoundedNumberOfCopies() {
        // The member's table has 1 MiB.
        Loans loans = all.first.replica.node.controller.loans;
        List<Bytes> keys = Stream.of("a", "b", "c", "d").map(Bytes::utf8).toList();
        keys.forEach(key -> all.call(all.first, new Get(key)));
        int most = (1 << 20) / 4 / LoanTable.ENTRY_BYTES;
        int lent = 0;
        for (int i = 0; i < most + 10; i++) {
            loans.lend(i / 4, keys.get(i % 4), 0);
            lent = Math.max(lent, (int) StateEncoder.peek(loans, "lentCopies"));
        }

        assertTrue(lent > most * 0.98 && lent < most, "lent: " + lent);
    }
}
