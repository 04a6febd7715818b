package io.sinkron.machine.queue;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Answer;
import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.Refusal;
import io.sinkron.cluster.Member;
import io.sinkron.cluster.View;
import io.sinkron.common.DeadLetters;
import io.sinkron.common.FeatureLevel;
import io.sinkron.machine.cluster.Ring;
import io.sinkron.spi.NewMessage;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueOp;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The limits of one broker that owns every queue. The tests give the store's answers. */
class QueueBrokerLimitsTest {
    private static final NodeId SELF = NodeId.of("n1");
    private static final long SECOND = 1_000_000_000L;

    private final QueueTables store = new QueueTables();
    private final List<QueueEffect.Store> underWay = new ArrayList<>();
    private final Map<Long, Answer> ended = new LinkedHashMap<>();
    private QueueBroker broker;
    private long nextCall = 1;
    private long now = -3 * SECOND;

    private static QueueBrokerOptions options(
            int maxCalls, int maxPending, int maxParked, int maxQueues, int maxStoreCalls, int maxBatchBytes) {
        return new QueueBrokerOptions(maxCalls, maxPending, maxParked, maxQueues, maxStoreCalls, 8, maxBatchBytes);
    }

    private void start(QueueBrokerOptions options) {
        start(options, QueueTables::new);
    }

    private void start(QueueBrokerOptions options, Supplier<QueueTables> replica) {
        broker = new QueueBroker(options, SELF, 1, new SplittableRandom(5), replica);
        View view = new View(1, List.of(new Member(SELF, 1, 1)));
        broker.viewActive(view, Ring.of(view, 0), now);
        broker.lease(true, now);
    }

    private long call(String queue, QueueRequest request) {
        broker.call(nextCall, queue, request, now + 5 * SECOND, now);
        turn();
        return nextCall++;
    }

    private void turn() {
        for (QueueEffect effect : broker.effects()) {
            if (effect instanceof QueueEffect.Store call) {
                underWay.add(call);
            } else if (effect instanceof QueueEffect.Complete done) {
                ended.put(done.call(), done.answer());
            }
        }
    }

    private void answerStore() {
        while (!underWay.isEmpty()) {
            QueueEffect.Store call = underWay.remove(0);
            broker.stored(call.operation(), store.execute(call.queue(), call.epoch(), call.operations(), 1_000), now);
            turn();
        }
    }

    private static QueueRequest enqueue(int bytes) {
        NewMessage message = NewMessage.of(Bytes.wrap(new byte[bytes]));
        return new QueueRequest.Operate(
                new QueueOp.Enqueue(List.of(message), Optional.empty(), Bytes.utf8("sixteen bytes ok")));
    }

    private static QueueRequest waiting() {
        return new QueueRequest.Dequeue(1, 2_000, 0, "");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theTransfersOfManyQueuesHoldOnlyAFewPagesAtATime(boolean areTopics) {
        store.raiseLevel(FeatureLevel.HIGHEST);
        start(options(999, 9, 9, 999, 999, 1_000), () -> store);
        List<String> targets = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            String source = "q" + i;
            call(source, enqueue(1_000));
            answerStore();
            if (areTopics) {
                targets.addAll(List.of("a" + i, "b" + i));
                assertEquals(Optional.empty(), store.bindings().change(source, "a" + i, true, 0));
                assertEquals(Optional.empty(), store.bindings().change(source, "b" + i, true, 0));
            } else {
                targets.add(DeadLetters.queueOf(source));
                call(source, new QueueRequest.Dequeue(1, 0, 0, ""));
                answerStore();
            }
        }
        List<Answer> received = List.copyOf(ended.values());
        for (int i = 0; i < 100; i++) {
            if (areTopics) {
                call("q" + i, new QueueRequest.Operate(new QueueOp.Pause(false)));
            } else {
                var delivery = ((QueueAnswer.Received) received.get(2 * i + 1))
                        .deliveries()
                        .getFirst();
                call("q" + i, new QueueRequest.Operate(new QueueOp.Nack(List.of(delivery.receipt()), 0, true, "")));
            }
        }

        long taken = 0;
        long arrived = 0;
        while (!underWay.isEmpty()) {
            QueueEffect.Store call = underWay.removeFirst();
            List<QueueAnswer> answers = store.execute(call.queue(), call.epoch(), call.operations(), 1_000);
            for (int i = 0; i < answers.size(); i++) {
                boolean isLook = areTopics && call.operations().get(i) instanceof QueueOp.TakeMoves;
                taken += !isLook && answers.get(i) instanceof QueueAnswer.Moves page
                        ? page.moves().size()
                        : 0;
                arrived += answers.get(i) instanceof QueueAnswer.Enqueued ? 1 : 0;
            }
            assertTrue(taken - arrived <= 20, taken - arrived + " pages are in transit");
            broker.stored(call.operation(), answers, now);
            turn();
        }
        targets.forEach(to -> assertEquals(1, store.table(to).counted(1_000).ready(), to));
    }

    @Test
    void callsAboveMaxCallsAreRefused() {
        start(options(2, 9, 9, 9, 9, 1_000));
        call("q", enqueue(1));
        call("q", enqueue(1));
        assertEquals(new Refusal.Overloaded("maxCalls", 2), ended.get(call("q", enqueue(1))));
        answerStore();
        assertEquals(3, ended.size());
        call("q", enqueue(1));
        answerStore();
        assertInstanceOf(QueueAnswer.Enqueued.class, ended.get(4L));
    }

    @Test
    void requestsAboveMaxPendingAreRefused() {
        start(options(99, 2, 9, 9, 9, 1_000));
        call("q", enqueue(1));
        call("q", enqueue(1));
        call("q", enqueue(1));
        assertEquals(new Refusal.Overloaded("maxPending", 2), ended.get(call("q", enqueue(1))));
        answerStore();
        assertEquals(4, ended.size());
    }

    @Test
    void waitingConsumersAboveMaxParkedAreRefused() {
        start(options(99, 9, 2, 9, 9, 1_000));
        call("q", waiting());
        answerStore();
        call("r", waiting());
        answerStore();
        long third = call("s", waiting());
        answerStore();
        assertEquals(new Refusal.Overloaded("maxParked", 2), ended.get(third));
        now += 3 * SECOND;
        broker.tick(now);
        turn();
        long fourth = call("s", waiting());
        answerStore();
        assertTrue(!ended.containsKey(fourth), "consumers that have left make room");
    }

    @Test
    void idleQueuesMakeRoomAndBusyOnesDoNot() {
        start(options(99, 9, 9, 2, 9, 1_000));
        call("q", waiting());
        answerStore();
        call("r", new QueueRequest.Dequeue(1, 0, 0, ""));
        answerStore();
        call("s", waiting());
        answerStore();
        assertEquals(
                new Refusal.Overloaded("maxQueues", 2), ended.get(call("t", new QueueRequest.Dequeue(1, 0, 0, ""))));
    }

    @Test
    void callsToTheStoreAreBoundedOverAllQueuesAndOneAtATimeForEach() {
        start(options(99, 9, 9, 99, 3, 1_000));
        for (int i = 0; i < 5; i++) {
            call("q" + i, enqueue(1));
            call("q" + i, enqueue(1));
        }
        assertEquals(
                List.of("q0", "q1", "q2"),
                underWay.stream().map(QueueEffect.Store::queue).toList());
        answerStore();
        assertEquals(10, ended.size());
    }

    @Test
    void aCallToTheStoreIsBoundedByOperationsAndBytes() {
        start(options(99, 99, 9, 9, 9, 1_000));
        call("q", enqueue(1));
        for (int i = 0; i < 20; i++) {
            call("q", i % 2 == 0 ? enqueue(400) : waiting());
        }
        call("q", enqueue(5_000));
        while (!underWay.isEmpty()) {
            QueueEffect.Store call = underWay.remove(0);
            assertTrue(call.operations().size() <= 8, "operations: " + call.operations());
            long bytes = call.operations().stream()
                    .mapToLong(op -> op instanceof QueueOp.Enqueue enqueue
                            ? enqueue.messages().get(0).body().size()
                            : 0)
                    .sum();
            assertTrue(bytes <= 1_000 || bytes == 5_000, "bytes: " + bytes);
            broker.stored(call.operation(), store.execute(call.queue(), call.epoch(), call.operations(), 1_000), now);
            turn();
        }
        assertEquals(22, ended.size());
    }

    @Test
    void anEnqueueThatIsTooLongWithItsHeadersIsRefused() {
        start(QueueBrokerOptions.DEFAULT);
        Map<String, String> headers = new HashMap<>();
        for (int i = 0; i < 9; i++) {
            headers.put("h" + i, "v".repeat(1_000));
        }
        NewMessage message = new NewMessage(Bytes.utf8("x"), headers, 4, 0, 0, Optional.empty(), Optional.empty());
        QueueOp many = new QueueOp.Enqueue(
                Collections.nCopies(1_000, message), Optional.empty(), Bytes.utf8("sixteen bytes ok"));
        Refusal.BadRequest refusal =
                assertInstanceOf(Refusal.BadRequest.class, ended.get(call("q", new QueueRequest.Operate(many))));
        assertEquals("messages", refusal.field());
        assertTrue(refusal.detail().contains("6291456"), refusal.detail());
        QueueOp acks = new QueueOp.Ack(Collections.nCopies(10_000, "r".repeat(1_000)));
        assertInstanceOf(Refusal.BadRequest.class, ended.get(call("q", new QueueRequest.Operate(acks))));
        assertEquals(List.of(), underWay);
    }

    @Test
    void aRequestThatIsTooLongForTheStoreIsRefusedAndTheOthersSucceed() {
        start(options(99, 99, 9, 9, 9, 1_000_000));
        call("q", enqueue(1));
        List<Long> calls = List.of(call("q", enqueue(1)), call("q", enqueue(900)), call("q", enqueue(2)));
        Refusal tooLong = new Refusal.BadRequest("", "the command is too long");
        while (!underWay.isEmpty()) {
            QueueEffect.Store call = underWay.remove(0);
            int bytes = call.operations().stream()
                    .mapToInt(op -> op instanceof QueueOp.Enqueue e
                            ? e.messages().get(0).body().size()
                            : 0)
                    .sum();
            if (bytes > 500) {
                broker.refused(call.operation(), tooLong, now);
            } else {
                broker.stored(
                        call.operation(), store.execute(call.queue(), call.epoch(), call.operations(), 1_000), now);
            }
            turn();
        }
        assertInstanceOf(QueueAnswer.Enqueued.class, ended.get(calls.get(0)));
        assertEquals(tooLong, ended.get(calls.get(1)));
        assertInstanceOf(QueueAnswer.Enqueued.class, ended.get(calls.get(2)));
    }

    @Test
    void callsEndAtTheirDeadlineWithoutAView() {
        broker = new QueueBroker(QueueBrokerOptions.DEFAULT, SELF, 1, new SplittableRandom(5), QueueTables::new);
        long call = call("q", enqueue(1));
        now += 5 * SECOND - 1;
        broker.tick(now);
        turn();
        assertTrue(ended.isEmpty());
        now += 1;
        broker.tick(now);
        turn();
        assertEquals(new Refusal.Unavailable("owner-moving", 200), ended.get(call));
    }

    @Test
    void atTheDeadlineChangesAreIndeterminateAndReadsUnavailable() {
        start(QueueBrokerOptions.DEFAULT);
        long change = call("q", enqueue(1));
        long look = call("r", new QueueRequest.Describe());
        now += 5 * SECOND;
        broker.tick(now);
        turn();
        assertInstanceOf(Refusal.OutcomeUnknown.class, ended.get(change));
        assertInstanceOf(Refusal.Unavailable.class, ended.get(look));
        answerStore();
        assertEquals(2, ended.size(), "late answers complete no call twice");
    }

    @Test
    void waitingReceivesLeaveTheRoomOfOtherCalls() {
        start(options(2, 10, 10, 10, 10, 1 << 20));
        QueueRequest receive = new QueueRequest.Dequeue(1, 3_000, 0, "s");
        call("a", receive);
        call("b", receive);
        assertEquals(new Refusal.Overloaded("maxCalls", 2), ended.get(call("c", receive)));
        long send = call("a", enqueue(1));
        answerStore();
        assertInstanceOf(QueueAnswer.Enqueued.class, ended.get(send));
    }

    @Test
    void theEndsOfSessionsCostLessThanOpeningTheQueuesThatTheyDontConcern() {
        start(QueueBrokerOptions.DEFAULT);
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        long began = threads.getCurrentThreadCpuTime();
        for (int i = 0; i < 3_000; i++) {
            call("tenant-" + i, new QueueRequest.Dequeue(1, 3_000, 0, "s"));
            answerStore();
        }
        long opened = threads.getCurrentThreadCpuTime();
        for (int i = 0; i < 3_000; i++) {
            broker.consumerEnded("stranger-" + i, new Refusal.Cancelled(), now);
        }
        long endsNanos = threads.getCurrentThreadCpuTime() - opened;
        assertTrue(endsNanos <= opened - began, endsNanos + " ns, and " + (opened - began) + " ns for the queues");
        assertEquals(Map.of(), ended);

        broker.consumerEnded("s", new Refusal.Cancelled(), now);
        turn();
        assertEquals(3_000, ended.size());
    }

    @Test
    void theEndOfASessionCostsNothingInAQueueWithOnlyDelayedMessages() {
        NewMessage later = new NewMessage(Bytes.utf8("m"), Map.of(), 4, 60_000, 0, Optional.empty(), Optional.empty());
        QueueOp send = new QueueOp.Enqueue(List.of(later), Optional.empty(), Bytes.utf8("nonce-of-enqueue"));
        store.execute("q", 1, List.of(new QueueOp.Claim(), send), 1_000);
        start(QueueBrokerOptions.DEFAULT);
        broker.adopt(List.of("q"), now);
        turn();
        answerStore();
        broker.consumerEnded("stranger", new Refusal.Cancelled(), now);
        turn();
        assertEquals(List.of(), underWay);
    }

    @Test
    void acknowledgementsHaveRoomBeyondTheLimitsOfSends() {
        start(options(3, 2, 9, 9, 9, 1_000));
        for (int i = 0; i < 4; i++) {
            call("q", enqueue(1));
        }
        long ack = call("q", new QueueRequest.Operate(new QueueOp.Ack(List.of("receipt"))));
        answerStore();
        assertInstanceOf(QueueAnswer.class, ended.get(ack));
    }
}
