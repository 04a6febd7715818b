package io.sinkron.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Answer;
import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.Refusal;
import io.sinkron.lock.DeadlockPolicy;
import io.sinkron.lock.LockMode;
import io.sinkron.lock.LockOwner;
import io.sinkron.machine.lock.LockAnswer;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.machine.queue.QueueReply;
import io.sinkron.machine.queue.QueueTables.QueueCommand;
import io.sinkron.machine.raft.RaftOptions;
import io.sinkron.spi.NewMessage;
import io.sinkron.spi.QueueInfo;
import io.sinkron.spi.QueueOp;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Reads of the replicated state at a confirmed index, without an entry in the log. */
class ReadsTest {
    private static final long SECOND = 1_000_000_000L;
    private static final LockCommand READ = new LockCommand.ReadLock("l");

    private final NodeGroup group = new NodeGroup(3, options -> options);
    private final NodeId leader = group.leader();
    private final NodeId follower = other(leader);

    private static NodeId other(NodeId than) {
        return NodeId.of(than.equals(NodeId.of("n1")) ? "n2" : "n1");
    }

    private void take(NodeId at, String owner) {
        group.call(at, new LockCommand.OpenSession("s", 600_000, "", at));
        long call = group.call(
                at,
                new LockCommand.Acquire(
                        new LockOwner("s", owner),
                        "l",
                        LockMode.EXCLUSIVE,
                        0,
                        "",
                        DeadlockPolicy.REJECT,
                        Optional.empty()));
        assertInstanceOf(LockAnswer.Granted.class, group.answer(call).orElseThrow());
    }

    private String read(long call) {
        Answer answer = group.answer(call).orElseThrow();
        assertTrue(!(answer instanceof Refusal), answer::toString);
        return answer.toString();
    }

    @Test
    void aReadAtAnyNodeSeesEarlierWritesAndAddsNoLogEntry() {
        take(leader, "me");
        long index = group.node(leader).status().commitIndex();
        for (NodeId at : List.of(leader, follower)) {
            String seen = read(group.call(at, READ));
            assertTrue(seen.contains("me"), seen);
        }
        assertEquals(index, group.node(leader).status().commitIndex());
    }

    @Test
    void queuesAreListedByIndex() {
        group.call(leader, new QueueCommand.Execute("q", 1, List.of(new QueueOp.Claim())));
        group.call(
                leader,
                new QueueCommand.Execute(
                        "q",
                        1,
                        List.of(new QueueOp.Enqueue(
                                List.of(NewMessage.of(Bytes.utf8("m"))),
                                Optional.empty(),
                                Bytes.utf8("nonce-of-16-byte")))));
        long index = group.node(leader).status().commitIndex();
        long call = group.listQueues(follower);
        QueueReply.QueueList list =
                assertInstanceOf(QueueReply.QueueList.class, group.answer(call).orElseThrow());
        assertEquals(List.of("q"), list.queues().stream().map(QueueInfo::queue).toList());
        assertEquals(1, list.queues().get(0).counted().ready());
        assertEquals(index, group.node(leader).status().commitIndex());
    }

    @Test
    void aReplacedLeaderAnswersNoRead() {
        group.cut(leader);
        long call = group.call(leader, READ, SECOND / 2);
        group.advance(SECOND / 4);
        assertTrue(group.answer(call).isEmpty(), "the leader has no confirmed majority");
        group.advance(SECOND);
        assertInstanceOf(Refusal.Unavailable.class, group.answer(call).orElseThrow(), "a read never ends as unknown");
    }

    @Test
    void aReadIsSentToTheNextLeaderAfterAChange() {
        take(leader, "me");
        group.cut(leader);
        long call = group.call(follower, READ, 20 * SECOND);
        group.advance(15 * SECOND);
        assertTrue(read(call).contains("me"));
    }

    @Test
    void aReadWaitsUntilItsNodeHasAppliedItsIndex() {
        group.cut(follower);
        take(leader, "me");
        long call = group.call(follower, READ, 20 * SECOND);
        assertTrue(group.answer(call).isEmpty());
        group.heal(follower);
        group.advance(10 * SECOND);
        assertTrue(read(call).contains("me"));
    }

    @Test
    void aReadForWhichTheLeaderHasNoRoomIsRepeatedSoon() {
        NodeGroup small = new NodeGroup(
                3, options -> NodeSnapshotTest.small(options, 1 << 20, RaftOptions.DEFAULT.withReads(false, 1)));
        NodeId at = other(small.leader());
        small.advance(SECOND);
        small.step(small.leader(), new Call.Replicate(1_000_000, small.now() + SECOND, READ, 0));
        long call = small.call(at, READ);
        assertTrue(small.answer(call).isEmpty());
        small.advance(SECOND / 20);
        assertTrue(small.answer(call).isPresent());
    }

    @Test
    void readsAboveTheLimitAreRefused() {
        group.cut(follower);
        int bound = NodeLimits.DEFAULT.openCalls();
        for (int i = 0; i < bound; i++) {
            group.node(follower).step(new Call.Replicate(1_000_000 + i, group.now() + SECOND, READ, 0), group.now());
        }
        long call = group.call(follower, READ);
        assertEquals(
                new Refusal.Overloaded("openCalls", bound), group.answer(call).orElseThrow());
        call = group.call(follower, new LockCommand.ReadSessions("s"));
        assertTrue(group.answer(call).isEmpty(), "the reads of consumers and stores have their own room");
        group.advance(2 * SECOND);
        call = group.call(follower, READ);
        assertTrue(group.answer(call).isEmpty(), "expired reads make room");
    }
}
