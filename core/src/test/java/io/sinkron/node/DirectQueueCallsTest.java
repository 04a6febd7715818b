package io.sinkron.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Answer;
import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.Refusal;
import io.sinkron.common.FeatureLevel;
import io.sinkron.machine.cluster.Ring;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.machine.queue.Bindings;
import io.sinkron.machine.queue.QueueMessage;
import io.sinkron.machine.queue.QueueReply;
import io.sinkron.machine.queue.QueueRequest;
import io.sinkron.machine.raft.RaftMessage;
import io.sinkron.machine.raft.RaftOptions;
import io.sinkron.node.state.SnapshotResult;
import io.sinkron.queue.MessageState;
import io.sinkron.spi.Message;
import io.sinkron.spi.NewMessage;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueAnswer.Delivery;
import io.sinkron.spi.QueueOp;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Calls to replicated queues that skip the owner: what they cost, and what the owner still does for them. */
class DirectQueueCallsTest {
    private static final long MILLI = 1_000_000;
    private static final long SECOND = 1_000 * MILLI;
    private static final QueueRequest RECEIVE = new QueueRequest.Dequeue(1, 0, 0, "");
    private static final QueueRequest WAIT = new QueueRequest.Dequeue(1, 20_000, 0, "");

    private NodeGroup group;
    private NodeId leader;
    private NodeId owner;
    private NodeId caller;
    private String queue;
    private String otherQueue;
    private Predicate<Message> lost = message -> false;
    private int requestsToOwners;
    private long lastCall = 1_000_000;

    /** Starts three nodes: the leader, the owner of both queues, and the caller. */
    private void start(UnaryOperator<NodeOptions> options) {
        group = new NodeGroup(3, options);
        leader = group.leader();
        group.advance(SECOND);
        List<NodeId> followers =
                ClientGroup.MEMBERS.stream().filter(id -> !id.equals(leader)).toList();
        owner = followers.get(0);
        caller = followers.get(1);
        Ring ring = Ring.of(group.node(leader).status().active(), 0);
        List<String> names = IntStream.range(0, 100)
                .mapToObj(i -> "q" + i)
                .filter(name -> ring.owner(name).equals(owner))
                .toList();
        queue = names.get(0);
        otherQueue = names.get(1);
        group.lose(message -> {
            requestsToOwners +=
                    message instanceof QueueMessage.Requests to ? to.requests().size() : 0;
            return lost.test(message);
        });
    }

    /** Starts the nodes and creates both queues. They are empty, and no consumer has waited. */
    private void startUnawaited(UnaryOperator<NodeOptions> options) {
        start(options);
        for (String name : List.of(queue, otherQueue)) {
            ask(caller, name, send("first"));
            ask(caller, name, ack(ask(caller, name, RECEIVE)));
        }
        group.advance(SECOND);
        requestsToOwners = 0;
    }

    private void startUnawaited() {
        startUnawaited(options -> options);
    }

    private QueueRequest send(String body) {
        return send(body, 0, Optional.empty());
    }

    private QueueRequest send(String body, long delayMillis, Optional<String> ofGroup) {
        NewMessage message = new NewMessage(Bytes.utf8(body), Map.of(), 4, delayMillis, 0, Optional.empty(), ofGroup);
        Bytes nonce = Bytes.wrap(ByteBuffer.allocate(16).putLong(++lastCall).array());
        return new QueueRequest.Operate(
                new QueueOp.Enqueue(List.of(message), Optional.of(QueueOp.Remember.BY_NONCE), nonce));
    }

    private static QueueRequest ack(Answer received) {
        return new QueueRequest.Operate(new QueueOp.Ack(List.of(only(received).receipt())));
    }

    private static Delivery only(Answer received) {
        List<Delivery> all =
                assertInstanceOf(QueueAnswer.Received.class, received).deliveries();
        assertEquals(1, all.size());
        return all.get(0);
    }

    private static String body(Delivery delivery) {
        return new String(delivery.body().array(), StandardCharsets.UTF_8);
    }

    /** Hands a call to a node without running its turn. */
    private long begin(NodeId at, String name, QueueRequest request) {
        group.step(at, new Call.Queue(++lastCall, group.now() + 30 * SECOND, name, request));
        return lastCall;
    }

    private long call(NodeId at, QueueRequest request) {
        return group.queue(at, queue, request, 30 * SECOND);
    }

    private Answer answer(long call) {
        return group.answer(call).orElseThrow();
    }

    private Answer ask(NodeId at, String name, QueueRequest request) {
        return answer(group.queue(at, name, request, SECOND));
    }

    private Answer ask(NodeId at, QueueRequest request) {
        return ask(at, queue, request);
    }

    private long index() {
        return group.node(leader).status().commitIndex();
    }

    private List<String> ready() {
        Answer page =
                ask(leader, new QueueRequest.Operate(new QueueOp.Peek(MessageState.READY, Optional.empty(), 100)));
        return assertInstanceOf(QueueAnswer.Peeked.class, page).messages().stream()
                .map(DirectQueueCallsTest::body)
                .toList();
    }

    @Test
    void aCycleTakesThreeEntriesAndNoRequestToTheOwner() {
        startUnawaited();
        long before = index();
        assertInstanceOf(QueueAnswer.Enqueued.class, ask(caller, send("m")));
        assertEquals(new QueueAnswer.Acked(1, List.of()), ask(caller, ack(ask(caller, RECEIVE))));
        assertEquals(3, index() - before);
        assertEquals(0, requestsToOwners);
    }

    @Test
    void aMemberThatHasMissedABindingNeitherReceivesFromTheTopicNorDropsItsQueue() {
        startUnawaited();
        ask(caller, send("m"));
        group.cut(caller);
        assertEquals(new QueueAnswer.Purged(0), ask(leader, new QueueRequest.ChangeBinding(otherQueue, true)));
        long receive = call(caller, RECEIVE);
        long drop = group.queue(caller, otherQueue, new QueueRequest.Operate(new QueueOp.Drop()), 30 * SECOND);
        group.heal(caller);
        group.advance(3 * SECOND);
        assertEquals(Bindings.notForConsumers(queue), answer(receive));
        assertInstanceOf(Refusal.BadRequest.class, answer(drop));
        assertEquals("m", body(only(ask(caller, otherQueue, RECEIVE))));
    }

    @Test
    void aBindingWaitsForFeatureLevelNine() {
        start(options -> options.withLevel(FeatureLevel.V8));
        assertEquals(
                FeatureLevel.tooLow("topic", FeatureLevel.V9, FeatureLevel.V8),
                ask(caller, new QueueRequest.ChangeBinding(otherQueue, true)));
        assertEquals(new QueueReply.BindingList(Map.of()), ask(caller, new QueueRequest.ListBindings(true)));
        assertEquals(0, requestsToOwners);
    }

    @Test
    void idsAreNotForgottenBelowFeatureLevelNine() {
        start(options -> options.withLevel(FeatureLevel.V8));
        long before = index();
        assertEquals(
                FeatureLevel.tooLow("ids", FeatureLevel.V9, FeatureLevel.V8),
                ask(caller, new QueueRequest.Operate(new QueueOp.ForgetIds(List.of("id")))));
        assertEquals(List.of(before, 0L), List.of(index(), (long) requestsToOwners));
    }

    @Test
    void theCallsOfOneTurnShareOneEntry() {
        startUnawaited();
        Stream.of("a", "b").forEach(body -> ask(caller, send(body)));
        Answer first = ask(caller, RECEIVE);
        long before = index();
        long ack = begin(caller, queue, ack(first));
        long send = begin(caller, otherQueue, send("other"));
        long next = begin(caller, queue, WAIT);
        begin(caller, queue, send("c"));
        begin(caller, queue, send("d"));
        group.settle();
        assertEquals(1, index() - before);
        assertEquals(new QueueAnswer.Acked(1, List.of()), answer(ack));
        assertInstanceOf(QueueAnswer.Enqueued.class, answer(send));
        assertEquals("b", body(only(answer(next))));
        assertEquals(List.of("c", "d"), ready());
    }

    @Test
    void anEmptyReceiveWritesNoEntry() {
        startUnawaited();
        long before = index();
        for (NodeId at : ClientGroup.MEMBERS) {
            assertEquals(List.of(), ((QueueAnswer.Received) ask(at, RECEIVE)).deliveries());
            assertTrue(group.answer(call(at, WAIT)).isEmpty());
        }
        assertEquals(before, index());
    }

    @Test
    void aReceiveFindsAnAcknowledgedMessageThatItsNodeAndTheOwnerLack() {
        startUnawaited();
        group.cut(owner);
        assertInstanceOf(QueueAnswer.Enqueued.class, ask(caller, send("m")));
        group.heal(owner);
        long receive = call(owner, RECEIVE);
        group.advance(SECOND);
        assertEquals("m", body(only(answer(receive))));
    }

    @Test
    void aWaitingConsumerGetsADirectSendAndLaterOnesWithTheirOwnEntry() {
        startUnawaited();
        for (int entries : List.of(2, 1, 1)) {
            long waiting = call(leader, WAIT);
            long before = index();
            ask(caller, send("m"));
            assertEquals("m", body(only(answer(waiting))));
            assertEquals(entries, index() - before);
            ask(leader, ack(answer(waiting)));
        }
    }

    @Test
    void noConsumerWaitsWhileAMessageIsReady() {
        startUnawaited();
        Random random = new Random(1);
        List<Long> waiting = new ArrayList<>();
        Queue<Answer> held = new ArrayDeque<>();
        int ready = 0;
        for (int round = 0; round < 1_000; round++) {
            for (int i = random.nextInt(4); i >= 0; i--) {
                NodeId at = ClientGroup.MEMBERS.get(random.nextInt(3));
                int dice = random.nextInt(3);
                if (dice == 0 && ready < 2) {
                    begin(at, queue, send("m"));
                    ready++;
                } else if (dice == 1 && waiting.size() < 2) {
                    waiting.add(begin(at, queue, WAIT));
                } else if (!held.isEmpty()) {
                    begin(at, queue, ack(held.remove()));
                }
            }
            group.settle();
            for (Long receive : List.copyOf(waiting)) {
                if (group.answer(receive).isPresent()) {
                    waiting.remove(receive);
                    held.add(answer(receive));
                    ready--;
                }
            }
            assertTrue(ready == 0 || waiting.isEmpty(), "round " + round);
        }
    }

    @Test
    void aDirectAckDoesNotCancelTheWakeOfASendAtTheOwner() {
        start(options -> options);
        long first = call(caller, WAIT);
        ask(caller, send("a"));
        begin(leader, queue, ack(answer(first)));
        long second = begin(owner, queue, WAIT);
        call(owner, send("b"));
        assertEquals("b", body(only(answer(second))));
    }

    @Test
    void anAckThatFreesItsGroupDeliversWithItsOwnEntry() {
        start(options -> options);
        long waiting = call(caller, WAIT);
        Stream.of("a", "b").forEach(body -> ask(leader, send(body, 0, Optional.of("g"))));
        long next = call(caller, WAIT);
        long before = index();
        ask(caller, ack(answer(waiting)));
        assertEquals("b", body(only(answer(next))));
        assertEquals(1, index() - before);
    }

    @Test
    void aReceiveThatLosesTheRaceWaitsAtTheOwner() {
        startUnawaited();
        ask(caller, send("a"));
        long winner = begin(caller, queue, WAIT);
        long loser = call(caller, WAIT);
        assertEquals("a", body(only(answer(winner))));
        assertTrue(group.answer(loser).isEmpty());
        ask(leader, send("b"));
        assertEquals("b", body(only(answer(loser))));
    }

    @Test
    void theOwnerEndsTheDelayAndTheDeliveryThatOthersBegan() {
        startUnawaited();
        ask(caller, send("now"));
        ask(caller, new QueueRequest.Dequeue(1, 0, 2_000, ""));
        long first = call(leader, WAIT);
        long second = call(leader, WAIT);
        ask(caller, send("later", 500, Optional.empty()));
        group.advance(600 * MILLI);
        assertEquals("later", body(only(answer(first))));
        group.advance(1_500 * MILLI);
        assertEquals("now", body(only(answer(second))));
    }

    @Test
    void theEndOfASessionReturnsItsDirectDeliveries() {
        startUnawaited();
        ask(caller, send("m"));
        group.call(caller, new LockCommand.OpenSession("s", 60_000, "", caller));
        only(ask(caller, new QueueRequest.Dequeue(1, 0, 0, "s")));
        assertEquals(0, requestsToOwners);
        group.call(leader, new LockCommand.CloseSession("s"));
        assertEquals(List.of("m"), ready());
    }

    @Test
    void aReceiveBehindTheEndOfItsSessionDeliversNothing() {
        startUnawaited();
        ask(caller, send("m"));
        group.call(caller, new LockCommand.OpenSession("s", 60_000, "", caller));
        group.step(caller, new Call.Replicate(++lastCall, group.now() + SECOND, new LockCommand.CloseSession("s"), 0));
        // The caller can't give the message back.
        lost = message -> message instanceof QueueMessage.Requests;
        assertInstanceOf(Refusal.class, ask(caller, new QueueRequest.Dequeue(1, 0, 0, "s")));
        assertEquals("m", body(only(ask(owner, RECEIVE))));
    }

    @Test
    void aCancelledReceiveGivesItsMessageBackUncounted() {
        startUnawaited();
        ask(caller, send("m"));
        lost = message -> message instanceof RaftMessage.Proposals;
        long receive = call(caller, WAIT);
        group.step(caller, new Input.Cancel(receive));
        lost = message -> false;
        group.advance(3 * SECOND);
        assertInstanceOf(Refusal.Cancelled.class, answer(receive));
        assertEquals(1, requestsToOwners, "the give-back");
        assertEquals(1, only(ask(leader, RECEIVE)).deliveries());
    }

    @Test
    void sendsKeepTheirOrderWhenACommandIsLost() {
        startUnawaited();
        lost = message -> message instanceof RaftMessage.Proposals;
        call(caller, send("a"));
        lost = message -> false;
        call(caller, send("b"));
        group.advance(3 * SECOND);
        assertEquals(List.of("a", "b"), ready());
    }

    @Test
    void aDirectSendWaitsForAnEarlierOneAtTheOwner() {
        start(options -> options);
        lost = message -> message instanceof QueueMessage.Requests;
        call(caller, send("b"));
        lost = message -> false;
        ask(leader, send("a"));
        call(caller, send("c"));
        group.advance(SECOND);
        assertEquals(List.of("a", "b", "c"), ready());
    }

    @Test
    void aCommandOfAnEndedViewIsRepeatedAtTheOwner() {
        startUnawaited();
        lost = message -> message instanceof RaftMessage.Proposals;
        long send = call(caller, send("a"));
        call(caller, send("b"));
        group.stop(owner, 5 * SECOND);
        group.advance(300 * MILLI);
        lost = message -> false;
        group.advance(3 * SECOND);
        assertInstanceOf(QueueAnswer.Enqueued.class, answer(send));
        assertEquals(List.of("a", "b"), ready());
    }

    @Test
    void theSendOfAnExcludedNodeIsNeverStoredAfterItEndedAsUnknown() {
        startUnawaited();
        group.cut(caller);
        long proposed = group.queue(caller, queue, send("a"), SECOND);
        long behind = group.queue(caller, queue, send("b"), SECOND / 2);
        group.advance(6 * SECOND);
        assertFalse(group.node(leader).status().active().member(caller).isPresent());
        assertInstanceOf(Refusal.OutcomeUnknown.class, answer(proposed));
        assertInstanceOf(Refusal.Unavailable.class, answer(behind));
        group.heal(caller);
        group.advance(6 * SECOND);
        assertEquals(List.of(), ready());
    }

    @Test
    void aNodeThatSkipsItsCommandByASnapshotGetsTheBodies() {
        startUnawaited(DirectQueueCallsTest::withShortLog);
        ask(caller, send("a"));
        ask(caller, otherQueue, send("b"));
        long first = begin(caller, queue, RECEIVE);
        long second = begin(caller, otherQueue, RECEIVE);
        List<NodeEffect> turn = group.node(caller).effects(group.now());
        for (NodeEffect effect : turn) {
            if (effect instanceof NodeEffect.Send send) {
                group.deliver(caller, send.to(), send.message());
            }
        }
        skipBySnapshot(caller, owner, () -> {});
        assertEquals("a", body(only(answer(first))));
        assertEquals("b", body(only(answer(second))));
    }

    @Test
    void anOwnerThatSkipsASendByASnapshotWakesItsConsumer() {
        startUnawaited(DirectQueueCallsTest::withShortLog);
        long waiting = call(leader, WAIT);
        skipBySnapshot(owner, caller, () -> ask(caller, send("m")));
        assertEquals("m", body(only(answer(waiting))));
    }

    /** The leader keeps no log for followers, so they need a snapshot before they have left the view. */
    private static NodeOptions withShortLog(NodeOptions options) {
        return NodeSnapshotTest.small(options, 1 << 20, RaftOptions.DEFAULT.withHeldLog(0));
    }

    /** Cuts a node off during a step, until the leader's log is too short for it, and lets it catch up. */
    private void skipBySnapshot(NodeId behind, NodeId writer, Runnable step) {
        group.cut(behind);
        step.run();
        while (group.tasks(leader).isEmpty()) {
            group.call(writer, new LockCommand.CloseSession("x".repeat(100)));
        }
        group.work(leader);
        group.heal(behind);
        for (int i = 0; i < 200 && group.tasks(behind).isEmpty(); i++) {
            group.advance(5 * MILLI);
        }
        assertInstanceOf(SnapshotResult.Restored.class, group.work(behind));
        group.advance(200 * MILLI);
    }
}
