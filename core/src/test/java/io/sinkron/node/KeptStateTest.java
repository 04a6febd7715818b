package io.sinkron.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Answer;
import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.Refusal;
import io.sinkron.cluster.NodeEvent;
import io.sinkron.cluster.NodeStatus.StateUse;
import io.sinkron.cluster.StateContents;
import io.sinkron.common.FeatureLevel;
import io.sinkron.formats.FirstLevelLog;
import io.sinkron.machine.cache.MemoryTable.MemoryCommand;
import io.sinkron.machine.cluster.Ring;
import io.sinkron.machine.lock.LockAnswer;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.machine.queue.QueueRequest;
import io.sinkron.machine.queue.QueueTables.QueueCommand;
import io.sinkron.machine.raft.RaftMessage;
import io.sinkron.node.log.Applier;
import io.sinkron.node.state.AnswerTable;
import io.sinkron.queue.QueueSettings;
import io.sinkron.spi.MemoryOp;
import io.sinkron.spi.MemoryValue;
import io.sinkron.spi.NewMessage;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueAnswer.Delivery;
import io.sinkron.spi.QueueOp;
import io.sinkron.spi.StoredSnapshot;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/**
 * Whatever the replicated state keeps of queues is counted and can be freed. A cluster that got stuck at feature level 1
 * recovers when this release raises the level, also without its third member.
 */
class KeptStateTest {
    private static final long SECOND = 1_000_000_000L;
    private static final int BUDGET = 150_000;
    private static final NodeId N1 = NodeId.of("n1");
    private static final NodeId N2 = NodeId.of("n2");
    private static final NodeId N3 = NodeId.of("n3");

    private NodeGroup group;
    private FirstLevelLog old;
    private long nonces;
    private int ids;

    private static NodeOptions small(NodeOptions options) {
        return options.withLimits(options.limits().withStateBudgetBytes(BUDGET).withSnapshotAfterBytes(2L * BUDGET));
    }

    private void start() {
        group = new NodeGroup(3, KeptStateTest::small);
        group.leader();
        group.advance(SECOND);
    }

    /** Makes the operations on queues go to a log of level 1, until {@link #raiseLevel}. */
    private void startAtLevelOne() {
        old = new FirstLevelLog(small(NodeOptions.of(N1, List.of(N1, N2, N3))), 1_000_000);
    }

    private void raiseLevel() {
        group = new NodeGroup(old, KeptStateTest::small);
        old = null;
        group.end(N3);
        group.advance(10 * SECOND);
        assertEquals(FeatureLevel.LOWEST_SERVED, group.node(N1).status().level());
        assertEquals(group.node(N1).stateHash(), group.node(N2).stateHash());
    }

    private StateUse use() {
        StateUse use = group.node(N1).status().state();
        assertEquals(
                use.bytes(),
                use.contents().byKind().values().stream()
                        .mapToLong(Long::longValue)
                        .sum());
        return use;
    }

    private Answer ask(String queue, QueueRequest request) {
        long call = group.queue(N1, queue, request, 5 * SECOND);
        while (group.answer(call).isEmpty()) {
            group.advance(SECOND / 10);
        }
        return group.answer(call).orElseThrow();
    }

    private Answer run(String queue, QueueOp op) {
        return old != null ? old.execute(queue, op) : ask(queue, new QueueRequest.Operate(op));
    }

    private boolean isFull() {
        return old != null ? old.state().fullAt() > 0 : use().isFull();
    }

    private static Bytes nonce(long number) {
        return Bytes.wrap(ByteBuffer.allocate(16).putLong(number).array());
    }

    private Answer send(String queue, QueueOp.Remember remember, List<NewMessage> messages) {
        return run(queue, new QueueOp.Enqueue(messages, Optional.of(remember), nonce(++nonces)));
    }

    private Answer send(String queue, int bodyBytes) {
        return send(queue, QueueOp.Remember.BY_NONCE, List.of(NewMessage.of(Bytes.wrap(new byte[bodyBytes]))));
    }

    private Answer sendIds(String queue, int from, int count) {
        return send(
                queue,
                QueueOp.Remember.BY_NONCE,
                IntStream.range(from, from + count)
                        .mapToObj(i -> new NewMessage(
                                Bytes.EMPTY, Map.of(), 4, 0, 0, Optional.of("row-" + i), Optional.empty()))
                        .toList());
    }

    /** Sends messages with new ids and removes them, until one is refused or there were so many. */
    private void passIds(String queue, int most) {
        for (int end = ids + most; ids < end && sendIds(queue, ids, 20) instanceof QueueAnswer.Enqueued; ids += 20) {
            run(queue, new QueueOp.Purge());
        }
    }

    private boolean isKnown(String queue, int id) {
        return assertInstanceOf(QueueAnswer.Enqueued.class, sendIds(queue, id, 1))
                .items()
                .get(0)
                .deduplicated();
    }

    private int fill(String queue) {
        int sent = 0;
        while (send(queue, 5_000) instanceof QueueAnswer.Enqueued) {
            sent++;
        }
        // From level 9 on, the queue is refused at its share, so others must take the rest.
        for (int i = 0; i < 10 && !isFull(); i++) {
            send("rest-" + i, 5_000);
        }
        assertTrue(isFull());
        return sent;
    }

    private List<Delivery> receive(String queue) {
        return assertInstanceOf(QueueAnswer.Received.class, ask(queue, new QueueRequest.Dequeue(1_000, 0, 0, "")))
                .deliveries();
    }

    private static List<String> receipts(List<Delivery> deliveries) {
        return deliveries.stream().map(Delivery::receipt).toList();
    }

    private void assertEmpty() {
        StateUse use = use();
        assertEquals(use.contents().answers(), use.bytes(), use::toString);
        assertTrue(use.bytes() <= 3 * AnswerTable.IDLE_BYTES, use::toString);
    }

    /** Returns how many of so many queues could be used once and dropped. */
    private int useNames(int count) {
        int used = 0;
        while (used < count && send("reply-" + used, 10) instanceof QueueAnswer.Enqueued) {
            assertEquals(new QueueAnswer.Done(), run("reply-" + used++, new QueueOp.Drop()));
        }
        return used;
    }

    @Test
    void droppedQueuesAndNamesThatWereOnlyAskedForLeaveNothing() {
        start();
        assertEquals(200, useNames(200));
        IntStream.range(0, 20).forEach(i -> assertEquals(List.of(), receive("unknown-" + i)));
        assertEmpty();
    }

    @Test
    void droppedQueuesOfTheFirstLevelAreFreedWhenItRises() {
        startAtLevelOne();
        assertTrue(useNames(200) < 200 && isFull());
        raiseLevel();
        assertEmpty();
        assertEquals(10, useNames(10));
    }

    @Test
    void theOldestIdsOfAllQueuesGoAtAThirdOfTheBudgetWithOneWarning() {
        start();
        passIds("quiet", 20);
        group.advance(SECOND);
        for (int i = 0; i < 10; i++) {
            passIds("busy", 200);
            group.advance(SECOND / 10);
            assertTrue(use().contents().deduplicationIds() <= BUDGET / 3);
        }
        assertEquals(2_020, ids, "nothing was refused");
        long kept = ids - use().contents().forgottenEarly();
        assertTrue(kept > BUDGET / 3 / 64, kept + " ids of under 64 bytes");
        assertTrue(isKnown("busy", ids - (int) kept));
        assertFalse(isKnown("quiet", 19));
        assertEquals(
                1,
                group.events(N2).stream()
                        .filter(NodeEvent.IdsForgotten.class::isInstance)
                        .count());
    }

    @Test
    void idempotencyKeysShareThatThird() {
        start();
        List<NewMessage> rows =
                IntStream.range(0, 20).mapToObj(i -> NewMessage.of(Bytes.EMPTY)).toList();
        Answer last = null;
        for (int i = 0; i < 100; i++) {
            last = assertInstanceOf(QueueAnswer.Enqueued.class, send("q", new QueueOp.Remember("key" + i, 1), rows));
            run("q", new QueueOp.Purge());
        }
        assertEquals(last, send("q", new QueueOp.Remember("key99", 1), rows));
        StateContents contents = use().contents();
        assertTrue(contents.idempotencyKeys() <= BUDGET / 3 && contents.forgottenEarly() > 0, contents::toString);
    }

    @Test
    void idsOfTheFirstLevelShrinkWhenItRisesAndStayKnown() {
        startAtLevelOne();
        Answer first = sendIds("events", -1, 1);
        passIds("events", 2_000);
        assertTrue(isFull());
        QueueOp shorten = new QueueOp.Configure(QueueSettings.defaults().deduplicationWindow(Duration.ofMinutes(1)));

        raiseLevel();
        assertTrue(use().contents().deduplicationIds() < 64L * ids);
        String id = ((QueueAnswer.Enqueued) first).items().get(0).id();
        assertEquals(
                new QueueAnswer.Enqueued(List.of(new QueueAnswer.Enqueued.Item(id, true))), sendIds("events", -1, 1));
        assertInstanceOf(QueueAnswer.Configured.class, run("events", shorten));
    }

    @Test
    void theIdsOfAQueueThatNobodyUsesAreFreedAfterItsWindow() {
        start();
        run("events", new QueueOp.Configure(QueueSettings.defaults().deduplicationWindow(Duration.ofSeconds(5))));
        passIds("events", 600);
        group.advance(4 * SECOND);
        assertTrue(use().contents().deduplicationIds() > 0);
        group.advance(4 * SECOND);
        assertEquals(0, use().contents().deduplicationIds());
        assertEquals(0, use().contents().forgottenEarly());
    }

    @Test
    void aDiskThatIsFullForAWhileCostsNoIds() {
        start();
        passIds("events", 100);
        group.step(N2, new Input.DiskHolds(1));
        group.advance(6 * SECOND);
        assertInstanceOf(Refusal.class, sendIds("events", ids, 1));
        assertTrue(isKnown("events", 0));
    }

    @Test
    void deadLettersAndRedrivenMessagesMoveInAFullCluster() {
        start();
        run("jobs", new QueueOp.Configure(QueueSettings.defaults().deadLetterQueue("dead")));
        int sent = fill("jobs");
        run("jobs", new QueueOp.Nack(receipts(receive("jobs")), 0, true, "downstream is away"));
        assertEquals("dead", use().contents().largestQueues().get(0).name());
        assertTrue(isFull());
        assertEquals(sent, ((QueueAnswer.Redriven) run("dead", new QueueOp.Redrive("again", 0))).count());
        List<Delivery> arrived = receive("again");
        assertEquals(sent, arrived.size());
        run("again", new QueueOp.Ack(receipts(arrived)));
        IntStream.range(0, 10).forEach(i -> run("rest-" + i, new QueueOp.Purge()));
        assertEquals(0, use().contents().messages());
    }

    @Test
    void aConsumerGetsItsSessionThoughDeadLettersHaveOutgrownTheBudget() {
        start();
        run("jobs", new QueueOp.Configure(QueueSettings.defaults().deadLetterQueue("dead")));
        int sent = 0;
        for (; sendIds("jobs", sent, 20) instanceof QueueAnswer.Enqueued; sent += 20) {
            assertTrue(sent < 1_000);
        }
        run("jobs", new QueueOp.Nack(receipts(receive("jobs")), 0, true, "downstream is away"));
        assertTrue(use().bytes() > BUDGET);
        long open = group.call(N2, new LockCommand.OpenSession("consumer", 60_000, "", N2));
        assertInstanceOf(LockAnswer.SessionOpened.class, group.answer(open).orElseThrow());
        assertEquals(sent, receive("dead").size());
    }

    @Test
    void aRedriveThatIsStuckAtTheFirstLevelEndsWhenItRises() {
        startAtLevelOne();
        int sent = fill("dead");
        run("dead", new QueueOp.Redrive("jobs", 0));
        raiseLevel();
        assertEquals(sent, receive("jobs").size());
    }

    @Test
    void aClientCannotPassItsMessagesOffAsMoves() {
        start();
        fill("jobs");
        NewMessage forged =
                new NewMessage(Bytes.EMPTY, Map.of(), 4, 0, 0, Optional.of("move:1-1-00"), Optional.empty());
        assertEquals(new QueueAnswer.StateFull(BUDGET), send("jobs", QueueOp.Remember.BY_NONCE, List.of(forged)));
    }

    /** Writes to the log from the leader, without a growth of the state, until a node has taken a snapshot. */
    private StoredSnapshot snapshotAt(NodeId node) {
        NodeId leader = group.leader();
        MemoryValue value = new MemoryValue(1, false, Bytes.wrap(new byte[5_000]), 0, List.of());
        while (group.tasks(node).isEmpty()) {
            group.call(
                    leader,
                    new MemoryCommand(List.of(new MemoryOp.PutIfNewer(Bytes.utf8("k"), Long.MAX_VALUE, value))));
        }
        group.work(node);
        return group.saved(node).get(0);
    }

    private NodeId owner(String queue) {
        return Ring.of(group.node(N1).status().active(), 0).owner(queue);
    }

    private String queueOfAFollower() {
        return IntStream.range(0, 100)
                .mapToObj(i -> "q" + i)
                .filter(name -> !owner(name).equals(group.leader()))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void aNodeRestartsWithItsBudgetAfterOneReceiveOfTheWholeBacklog() {
        start();
        String queue = queueOfAFollower();
        assertEquals(fill(queue), receive(queue).size());
        assertTrue(use().contents().answers() <= BUDGET / 2, "the answer keeps no bodies");
        StoredSnapshot snapshot = snapshotAt(N1);
        Applier restarted = new Applier(Optional.of(snapshot), small(NodeOptions.of(N1, List.of(N1, N2, N3))));
        assertEquals(snapshot.index(), restarted.state().appliedIndex());

        group.advance(6 * SECOND);
        assertTrue(use().contents().answers() <= 3 * AnswerTable.IDLE_BYTES, "a long answer is freed without a call");
    }

    @Test
    void theBodiesInAnAnswerOfANodeThatIsDownAreFreedWhenTheLevelRises() {
        startAtLevelOne();
        fill("jobs");
        // A running owner settles its sends. Until then, the contents count their nonces as answers too.
        run(
                "jobs",
                new QueueOp.Settle(LongStream.rangeClosed(1, nonces)
                        .mapToObj(KeptStateTest::nonce)
                        .toList()));
        QueueOp receive = new QueueOp.Receive(1_000, 0, "", Bytes.wrap(new byte[16]), QueueOp.Receive.Kind.PLAIN);
        old.append(N3, new QueueCommand.Execute("jobs", 1, List.of(receive)));
        assertTrue(old.state().answers().bytes() > BUDGET / 2);
        raiseLevel();
        assertTrue(use().contents().answers() <= 3 * AnswerTable.IDLE_BYTES, use()::toString);
    }

    @Test
    void theValuesThatTheCacheReadThroughTheLogAreNotRemembered() {
        start();
        MemoryValue value = new MemoryValue(1, false, Bytes.wrap(new byte[50_000]), 0, List.of());
        long call = group.call(
                N1,
                new MemoryCommand(List.of(
                        new MemoryOp.PutIfNewer(Bytes.utf8("k"), 100, value),
                        new MemoryOp.GetFenced(Bytes.utf8("k"), 100))));
        assertTrue(group.answer(call).orElseThrow().heapBytes() > 50_000);
        assertTrue(use().contents().answers() <= 3 * AnswerTable.IDLE_BYTES);
    }

    @Test
    void anOwnerThatSkipsItsReceiveByASnapshotStillDeliversTheBodies() {
        group = new NodeGroup(3, options -> NodeSnapshotTest.small(options, 1 << 20));
        NodeId leader = group.leader();
        group.advance(SECOND);
        String queue = queueOfAFollower();
        NodeId owner = owner(queue);
        NewMessage message =
                new NewMessage(Bytes.utf8("body"), Map.of("a", "b"), 4, 0, 60_000, Optional.empty(), Optional.empty());
        send(queue, QueueOp.Remember.BY_NONCE, List.of(message));
        QueueRequest dequeue = new QueueRequest.Dequeue(1, 0, 0, "consumer", QueueOp.Receive.Kind.RESERVING);
        group.call(owner, new LockCommand.OpenSession("consumer", 60_000, "", owner));
        ask(queue, dequeue);
        run(queue, new QueueOp.ReturnConsumer("consumer"));
        group.lose(RaftMessage.AppendEntries.class::isInstance);
        long call = group.queue(owner, queue, dequeue, 20 * SECOND);
        group.cut(owner);
        group.lose(any -> false);
        group.advance(SECOND / 4);
        snapshotAt(leader);
        group.heal(owner);
        while (group.tasks(owner).isEmpty()) {
            assertEquals(Optional.empty(), group.answer(call));
            group.advance(SECOND / 20);
        }
        group.work(owner);

        Delivery delivery = ((QueueAnswer.Received) group.answer(call).orElseThrow())
                .deliveries()
                .get(0);
        assertEquals(message.body(), delivery.body());
        assertEquals(message.headers(), delivery.headers());
        assertEquals(delivery.enqueuedAtMillis() + 60_000, delivery.expiresAtMillis());
        assertTrue(delivery.isSuspect());
    }
}
