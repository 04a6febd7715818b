package io.sinkron.node.entrance;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Answer;
import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.Refusal;
import io.sinkron.cache.Durability;
import io.sinkron.common.CacheKeys;
import io.sinkron.machine.cache.CacheAnswer;
import io.sinkron.machine.cache.CacheRequest;
import io.sinkron.machine.cache.CacheRequest.Updater;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.machine.queue.QueueRequest;
import io.sinkron.node.Call;
import io.sinkron.node.NodeEffect;
import io.sinkron.node.Outputs;
import io.sinkron.spi.QueueOp;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs an entrance before a model of a cluster, which serves calls in order, also those that have timed out. */
class EntranceTest {
    private static final long SECOND = 1_000_000_000L;
    private static final int STEPS_PER_SECOND = 50;
    private static final int MAX_FLYING = 1_000;
    private static final Answer DONE = new CacheAnswer.Awaited(Bytes.EMPTY, true);

    private final Outputs outputs = new Outputs(NodeId.of("n1"));
    private final ArrayDeque<Call> atCluster = new ArrayDeque<>();
    private final List<Long> begun = new ArrayList<>();
    private final Map<Long, Answer> answers = new HashMap<>();
    private final Entrance entrance = new Entrance(MAX_FLYING, outputs, call -> {
        atCluster.add(call);
        begun.add(call.id());
    });

    private boolean isServing = true;
    private long now = Long.MAX_VALUE - 3 * SECOND;
    private long lastId;
    private long timeoutMillis = 5_000;

    EntranceTest() {
        outputs.watch(entrance);
        entrance.at(now);
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 5, 10})
    void aSurgeIsServedAtTheCapacityAndEndsWithoutATrace(int factor) {
        run(30, 100 * factor, 100);
        assertTrue(count(CacheAnswer.Awaited.class) >= 2_700, "served: " + count(CacheAnswer.Awaited.class));
        assertTrue(10 * count(Refusal.OutcomeUnknown.class) < count(Refusal.Overloaded.class));
        assertEquals(begun.stream().sorted().toList(), begun);
        assertTrue(begun.stream().noneMatch(id -> answers.get(id) instanceof Refusal.Overloaded));

        run(5, 50, 100);
        long failed = count(Refusal.class);
        run(10, 50, 100);
        assertEquals(failed, count(Refusal.class));
        assertEquals(0, outputs.openCalls());
        assertEquals(now + SECOND, entrance.deadline(now + SECOND));
    }

    /** A limit that reached the full capacity here would starve callers whose latency has merely risen. */
    @Test
    void aSurgeWithAShortTimeoutIsServedAtAboutHalfTheCapacity() {
        timeoutMillis = 400;
        run(5, 1_000, 500);
        long before = count(CacheAnswer.Awaited.class);
        run(4, 1_000, 500);

        assertTrue(count(CacheAnswer.Awaited.class) - before >= 900);
    }

    @Test
    void aBurstOfWritesStartsSlowlyAndSpeedsUpWithTheAnswers() {
        for (int i = 0; i < 3_000; i++) {
            entrance.enter(put("k" + i, 5));
        }
        assertEquals(256, begun.size());
        run(1, 0, 5_000);
        assertEquals(3_000, count(CacheAnswer.Awaited.class));
    }

    @Test
    void largeWritesWaitWhileSixteenMebibytesAreInFlight() {
        Bytes value = Bytes.utf8("x".repeat(1 << 19));
        for (int i = 0; i < 50; i++) {
            Bytes key = Bytes.utf8("k" + i);
            entrance.enter(cache(new CacheRequest.Put(key, value, -1, 0, Durability.BACKED_UP, Optional.empty()), 5));
        }
        assertEquals(32, begun.size());
        run(1, 0, 100);
        assertEquals(50, count(CacheAnswer.Awaited.class));
    }

    @Test
    void aHotKeyMayUseThreeQuartersOfTheRoom() {
        for (int i = 0; i < MAX_FLYING; i++) {
            entrance.enter(put("hot", 5));
        }
        assertEquals(256 * 3 / 4, begun.size());
    }

    @Test
    void aSlowSpellRefusesNothing() {
        run(4, 500, 50);
        run(2, 500, 5_000);
        assertEquals(lastId, count(CacheAnswer.Awaited.class));
    }

    @Test
    void aSurgeThatBeginsDuringAStallIsServedAfterIt() {
        run(8, 200, 0);
        run(30, 200, 100);
        long before = count(CacheAnswer.Awaited.class);
        run(5, 200, 100);
        assertEquals(500, count(CacheAnswer.Awaited.class) - before);
    }

    @Test
    void aBacklogThatHasShedItsLastCallKeepsItsLimitForAWhile() {
        run(10, 500, 10);
        run(5, 0, 0);
        assertEquals(0, outputs.openCalls());
        begun.clear();
        run(1, 100, 0);
        assertTrue(begun.size() < 50, begun.size() + " have begun");

        run(11, 0, 0);
        begun.clear();
        run(1, 100, 0);
        assertEquals(100, begun.size());
    }

    @Test
    void aNodeThatIsCutOffLetsCallsWaitUntilTheirDeadlines() {
        isServing = false;
        run(20, 100, 0);
        assertEquals(0, count(Refusal.Overloaded.class));
        assertTrue(outputs.openCalls() >= 498);
    }

    @Test
    void aCrowdedBacklogTurnsAwayOnlyItsOwnImpatientCalls() {
        run(5, 5_000, 100);
        assertEquals(Optional.empty(), entrance.refusal(put("k", 5), now));
        run(1, 5_000, 100);
        assertTrue(entrance.refusal(put("k", 5), now).isPresent());
        assertEquals(Optional.empty(), entrance.refusal(put("k", 60), now));
        assertEquals(Optional.empty(), entrance.refusal(cache(new CacheRequest.Get(Bytes.utf8("k")), 5), now));
        run(5, 0, 100);
        assertEquals(Optional.empty(), entrance.refusal(put("k", 5), now));
    }

    @Test
    void aHotKeyLeavesRoomForOthersAndForCleanups() {
        for (int i = 0; i < 2 * MAX_FLYING; i++) {
            entrance.enter(put("hot", 5));
        }
        assertFalse(begins(put("hot", 5)));
        assertTrue(begins(put("other", 5)));
        Updater.Cleanup cleanup = (present, millis) -> new Updater.Change.Remove();
        assertTrue(begins(cache(
                new CacheRequest.Update(Bytes.utf8("hot"), cleanup, 1, Durability.BACKED_UP, Optional.empty()), 5)));
    }

    @Test
    void severalHotKeysTogetherLeaveRoomForOthers() {
        for (int i = 0; i < 2 * MAX_FLYING; i++) {
            entrance.enter(put("hot" + i % 3, 5));
        }
        assertTrue(begins(put("other", 5)));
    }

    @Test
    void aKeyBesideAnImportBeginsItsWaitingWritesInOneTurn() {
        for (int i = 0; i < 2_000; i++) {
            entrance.enter(put(i >= 500 && i % 100 == 99 ? "progress" : "k" + i, 60));
        }
        run(1, 0, 500);

        assertTrue(begun.contains(lastId));
        assertFalse(begun.contains(lastId - 1));
    }

    @Test
    void theTimeoutOfAnImpatientCallCostsNoPatientOne() {
        for (int i = 0; i < 6_000; i++) {
            entrance.enter(put("k" + i, 5));
        }
        entrance.enter(put("impatient", 1));
        run(3, 0, 0);
        run(2, 0, 6_000);

        assertEquals(6_000, count(CacheAnswer.Awaited.class));
    }

    @Test
    void aFullQueueHoldsUpNeitherItsConsumersNorOtherQueues() {
        for (int i = 0; i < MAX_FLYING; i++) {
            assertTrue(begins(queue("q", new QueueOp.Purge())));
        }
        assertFalse(begins(queue("q", new QueueOp.Purge())));
        assertTrue(begins(queue("q", new QueueOp.Ack(List.of("receipt")))));
        assertTrue(begins(new Call.Queue(++lastId, now + SECOND, "q", new QueueRequest.Dequeue(1, 0, 0, ""))));
        assertTrue(begins(queue("other", new QueueOp.Purge())));
    }

    @Test
    void loadsNeverWaitButHoldBackFurtherMisses() {
        for (int i = 0; i <= MAX_FLYING; i++) {
            assertTrue(begins(cache(new CacheRequest.Claim(Bytes.utf8("k" + i), 1, 0), 5)));
        }
        assertFalse(begins(cache(new CacheRequest.Get(Bytes.utf8("k")), 5)));
    }

    @Test
    void onlyCallsThatKeepOrEndWorkOvertakeAFlood() {
        LockCommand open = new LockCommand.OpenSession("s", 1_000, "", NodeId.of("n1"));

        assertTrue(CallKind.isUrgent(new Call.KeepAlive(1, now, "s")));
        assertTrue(CallKind.isUrgent(queue("q", new QueueOp.Ack(List.of("receipt")))));
        assertTrue(CallKind.isUrgent(new Call.Replicate(1, now, new LockCommand.CloseSession("s"), 0)));
        assertTrue(CallKind.isUrgent(new Call.Replicate(1, now, open, 0, true)));
        assertFalse(CallKind.isUrgent(new Call.Replicate(1, now, open, 0)));
        assertFalse(CallKind.isUrgent(queue("q", new QueueOp.Purge())));
        assertFalse(CallKind.isUrgent(put("k", 5)));
    }

    @Test
    void missesAndLookupsHaveTheirOwnBacklogsAndWaitsHaveNone() {
        Bytes key = Bytes.utf8("k");

        assertEquals(CallKind.READ, CallKind.of(cache(new CacheRequest.GetOrMark(key, key, 1), 5)));
        assertEquals(CallKind.LOOKUP, CallKind.of(cache(new CacheRequest.Get(CacheKeys.generationKey("c")), 5)));
        assertEquals(CallKind.EXEMPT, CallKind.of(cache(new CacheRequest.Await(key, 1), 5)));
    }

    @Test
    void aCallLendsItsPlaceWhileItsFunctionRuns() {
        run(1, MAX_FLYING + 50, 0);
        entrance.computes(1);
        entrance.advance(true);
        assertEquals(MAX_FLYING + 1, begun.size());

        entrance.computed(1);
        outputs.waits(2);
        entrance.advance(true);
        assertEquals(MAX_FLYING + 1, begun.size());
    }

    @Test
    void aCrowdIsTurnedAwayEvenIfTheNodeHasLostItsLease() {
        isServing = false;
        run(6, 5_000, 0);

        assertTrue(entrance.refusal(put("k", 5), now).isPresent());
    }

    @Test
    void aCallThatWaitsByDesignFreesItsPlace() {
        run(1, MAX_FLYING + 50, 0);
        outputs.waits(1);
        assertEquals(now, entrance.deadline(now + SECOND));
        entrance.advance(true);
        assertEquals(MAX_FLYING + 1, begun.size());
    }

    @Test
    void aStopBeginsTheWaitingCallsInOrderExceptCancelledOnes() {
        run(1, 2 * MAX_FLYING, 0);
        entrance.cancel(1);
        entrance.cancel(lastId);
        entrance.flush();
        collect();
        assertEquals(LongStream.range(1, lastId).boxed().toList(), begun);
        assertInstanceOf(Refusal.Cancelled.class, answers.get(lastId));
        assertEquals(1, answers.size());
    }

    @ParameterizedTest
    @ValueSource(ints = {10, 1_000, 6_000})
    void aBurstToManyQueuesStaysWithinTheNodesRoomAndKeepsEachOrder(int queues) {
        for (int i = 0; i < 12_000; i++) {
            entrance.enter(queue("q" + i % queues, new QueueOp.Purge()));
        }
        entrance.cancel(5_000);
        entrance.cancel(11_000);
        Map<String, Long> last = new HashMap<>();
        while (!atCluster.isEmpty()) {
            assertTrue(atCluster.size() < 4 * MAX_FLYING);
            Call.Queue call = (Call.Queue) atCluster.remove();
            assertEquals(call.id(), last.merge(call.queue(), call.id(), Math::max));
            end(call, DONE);
            advanceWhileDue();
        }
        assertEquals(11_998, begun.size());
        assertEquals(0, outputs.openCalls());
    }

    @Test
    void queuesThatGetNoAnswersLeaveRoomForAnother() {
        for (int i = 0; i < 12_000; i++) {
            entrance.enter(queue("stuck" + i % 300, new QueueOp.Purge()));
        }
        advanceWhileDue();

        assertTrue(begins(queue("healthy", new QueueOp.Purge())));
    }

    private void advanceWhileDue() {
        for (int turns = 0; entrance.deadline(now + SECOND) == now; turns++) {
            assertTrue(turns < 100, "the entrance spins");
            entrance.advance(true);
        }
    }

    private boolean begins(Call call) {
        entrance.enter(call);
        entrance.advance(true);
        return begun.contains(call.id());
    }

    private void run(int seconds, int offered, int capacity) {
        for (int step = 0; step < seconds * STEPS_PER_SECOND; step++) {
            for (int i = 0; i < offered / STEPS_PER_SECOND; i++) {
                entrance.enter(put("k" + lastId, (double) timeoutMillis / 1_000));
            }
            now += SECOND / STEPS_PER_SECOND;
            entrance.at(now);
            for (int i = 0; i < capacity / STEPS_PER_SECOND && !atCluster.isEmpty(); i++) {
                end(atCluster.remove(), DONE);
            }
            atCluster.stream()
                    .takeWhile(call -> now - call.deadlineNanos() >= 0)
                    .forEach(call -> end(call, new Refusal.OutcomeUnknown("too late")));
            entrance.advance(isServing);
            collect();
        }
    }

    private void end(Call call, Answer answer) {
        if (!answers.containsKey(call.id())) {
            outputs.complete(call.id(), answer);
        }
    }

    private void collect() {
        for (NodeEffect effect : outputs.take()) {
            NodeEffect.Complete done = (NodeEffect.Complete) effect;
            assertFalse(answers.containsKey(done.call()), "a call ends once");
            answers.put(done.call(), done.answer());
        }
    }

    private long count(Class<?> type) {
        return answers.values().stream().filter(type::isInstance).count();
    }

    private Call put(String key, double seconds) {
        return cache(
                new CacheRequest.Put(Bytes.utf8(key), Bytes.EMPTY, -1, 0, Durability.BACKED_UP, Optional.empty()),
                seconds);
    }

    private Call cache(CacheRequest request, double seconds) {
        return new Call.Cache(++lastId, now + (long) (seconds * SECOND), request);
    }

    private Call queue(String name, QueueOp operation) {
        return new Call.Queue(++lastId, now + SECOND, name, new QueueRequest.Operate(operation));
    }
}
