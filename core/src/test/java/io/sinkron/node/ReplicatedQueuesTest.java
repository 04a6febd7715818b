package io.sinkron.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Answer;
import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.Refusal;
import io.sinkron.machine.queue.QueueReply;
import io.sinkron.machine.queue.QueueRequest;
import io.sinkron.machine.queue.QueueTables.QueueCommand;
import io.sinkron.queue.MessageState;
import io.sinkron.spi.NewMessage;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueOp;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Reads of queues in the replicated store: by index if they change nothing, otherwise through the log. */
class ReplicatedQueuesTest {
    private static final long SECOND = 1_000_000_000L;
    private static final QueueRequest PEEK =
            new QueueRequest.Operate(new QueueOp.Peek(MessageState.READY, Optional.empty(), 10));
    private static final Bytes NONCE = Bytes.utf8("nonce-of-16-byte");

    private final NodeGroup group = new NodeGroup(3, options -> options);
    private final NodeId leader = group.leader();
    private final String queue = "jobs";

    @BeforeEach
    void everyNodeIsInTheView() {
        for (int i = 0;
                i < 1_000 && group.node(leader).status().active().members().size() < 3;
                i++) {
            group.advance(SECOND / 100);
        }
        assertEquals(3, group.node(leader).status().active().members().size());
        group.advance(SECOND);
    }

    private void enqueue(String body, long delayMillis) {
        NewMessage message =
                new NewMessage(Bytes.utf8(body), Map.of(), 4, delayMillis, 0, Optional.empty(), Optional.empty());
        QueueOp enqueue = new QueueOp.Enqueue(List.of(message), Optional.empty(), NONCE);
        assertInstanceOf(QueueAnswer.Enqueued.class, ask(leader, new QueueRequest.Operate(enqueue)));
    }

    private Answer ask(NodeId at, QueueRequest request) {
        return group.answer(group.queue(at, queue, request, SECOND)).orElseThrow();
    }

    private int peeked(NodeId at) {
        return assertInstanceOf(QueueAnswer.Peeked.class, ask(at, PEEK))
                .messages()
                .size();
    }

    private long index() {
        return group.node(leader).status().commitIndex();
    }

    private NodeId owner() {
        return assertInstanceOf(QueueReply.Description.class, ask(leader, new QueueRequest.Describe()))
                .owner();
    }

    @Test
    void readsSeeEarlierWritesAndAddNoLogEntry() {
        for (int i = 1; i <= 3; i++) {
            enqueue("m" + i, 0);
            if (i == 1) {
                owner(); // the second call of a new queue names its dead-letter queue
            }
            long before = index();
            for (String at : List.of("n1", "n2", "n3")) {
                assertEquals(i, peeked(NodeId.of(at)));
                QueueAnswer.Counted counted = assertInstanceOf(
                                QueueReply.Description.class, ask(NodeId.of(at), new QueueRequest.Describe()))
                        .counted();
                assertEquals(i, counted.ready());
            }
            assertEquals(before, index());
        }
    }

    @Test
    void readingAClaimedAbsentQueueWritesNoLogEntry() {
        assertInstanceOf(QueueAnswer.NoSuchQueue.class, ask(leader, PEEK));
        long claimed = index();
        assertInstanceOf(QueueAnswer.NoSuchQueue.class, ask(leader, PEEK));
        assertEquals(claimed, index());
    }

    @Test
    void dueMessagesAreSweptThroughTheLogAndDelivered() {
        enqueue("later", 1_000);
        assertEquals(0, peeked(leader));
        group.advance(3 * SECOND / 2);
        assertEquals(1, peeked(leader));
        long before = index();
        assertEquals(1, peeked(leader));
        assertEquals(before, index());
    }

    @Test
    void anOwnerWithAReplacedClaimLearnsOfItThroughTheLog() {
        enqueue("m", 0);
        // As if a newer owner had claimed the queue and taken the message: the old owner must not return it any more.
        long newer = group.node(leader).status().active().epoch() + 1;
        List<QueueOp> takeOver = List.of(new QueueOp.Claim(), new QueueOp.Purge());
        group.call(leader, new QueueCommand.Execute(queue, newer, takeOver));
        long before = index();
        long call = group.queue(leader, queue, PEEK, SECOND);
        assertTrue(group.answer(call).isEmpty(), "the call waits for a view with the newer owner");
        assertEquals(before + 1, index());
        group.advance(2 * SECOND);
        assertInstanceOf(Refusal.Unavailable.class, group.answer(call).orElseThrow());
    }

    @Test
    void aRequestTooLongForTheLogIsRefusedAndDoesNotBlockItsQueue() {
        NodeGroup one = new NodeGroup(1, ReplicatedQueuesTest::withShortCommands);
        NodeId node = one.leader();
        one.advance(SECOND);
        long tooLong = one.queue(node, queue, enqueueOf(20_000), 20 * SECOND);
        long next = one.queue(node, queue, enqueueOf(1), SECOND);
        one.advance(SECOND / 10);
        assertInstanceOf(Refusal.BadRequest.class, one.answer(tooLong).orElseThrow());
        assertInstanceOf(QueueAnswer.Enqueued.class, one.answer(next).orElseThrow());
    }

    private static QueueRequest enqueueOf(int bytes) {
        NewMessage message = NewMessage.of(Bytes.wrap(new byte[bytes]));
        return new QueueRequest.Operate(new QueueOp.Enqueue(List.of(message), Optional.empty(), NONCE));
    }

    private static NodeOptions withShortCommands(NodeOptions options) {
        NodeLimits base = options.limits();
        return new NodeOptions(
                options.self(),
                options.founders(),
                options.seeds(),
                options.weight(),
                options.metadata(),
                options.externalQueues(),
                options.externalMemory(),
                options.ringSeed(),
                base.withMaxCommandBytes(10_000),
                options.raft(),
                options.lease(),
                options.locks(),
                options.queues(),
                options.cache());
    }

    @Test
    void withoutAQuorumAReadFailsAndAfterwardsItSucceeds() {
        enqueue("m", 0);
        NodeId owner = owner();
        group.cut(owner);
        long call = group.queue(owner, queue, PEEK, SECOND / 2);
        assertTrue(group.answer(call).isEmpty());
        group.advance(SECOND);
        assertInstanceOf(Refusal.Unavailable.class, group.answer(call).orElseThrow(), "a read has no effect");
        group.heal(owner);
        group.advance(20 * SECOND);
        enqueue("n", 0);
        assertEquals(2, peeked(owner));
    }
}
