package io.sinkron.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.NodeId;
import io.sinkron.lock.DeadlockPolicy;
import io.sinkron.lock.LockMode;
import io.sinkron.lock.LockOwner;
import io.sinkron.machine.lock.LockAnswer;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.machine.queue.QueueTables.QueueCommand;
import io.sinkron.spi.Message;
import io.sinkron.spi.QueueOp;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Which nodes learn of a commit at once, and how many messages that takes. No time passes unless a test says so. */
class LeanCommandsTest {
    private static final long SECOND = 1_000_000_000L;

    private final List<Message> sent = new ArrayList<>();
    private NodeGroup group;
    private NodeId leader;
    private NodeId origin;
    private NodeId other;

    @BeforeEach
    void start() {
        group = new NodeGroup(3, options -> options);
        leader = group.leader();
        List<NodeId> followers = Stream.of("n1", "n2", "n3")
                .map(NodeId::of)
                .filter(id -> !id.equals(leader))
                .toList();
        origin = followers.get(0);
        other = followers.get(1);
        group.call(origin, new LockCommand.OpenSession("s", 600_000, "", origin));
        group.advance(SECOND);
        group.lose(message -> !sent.add(message));
    }

    private long acquire(NodeId at) {
        LockOwner owner = new LockOwner("s", at.value());
        return group.call(
                at,
                new LockCommand.Acquire(
                        owner, "l", LockMode.EXCLUSIVE, -1, "", DeadlockPolicy.REJECT, Optional.empty()));
    }

    private LockAnswer.Granted granted(long call) {
        return assertInstanceOf(LockAnswer.Granted.class, group.answer(call).orElseThrow());
    }

    private long applied(NodeId at) {
        return group.node(at).status().appliedIndex();
    }

    @Test
    void aLockCommandOfAFollowerTakesSixMessages() {
        granted(acquire(origin));
        assertEquals(6, sent.size(), sent::toString);
        assertEquals(applied(leader) - 1, applied(other));
        group.advance(SECOND / 100);
        assertEquals(applied(leader), applied(other));
    }

    @Test
    void aLockCommandOfTheLeaderTakesFourMessages() {
        granted(acquire(leader));
        assertEquals(4, sent.size(), sent::toString);
    }

    @Test
    void aWaiterAtAnotherNodeIsGrantedAtOnce() {
        long token = granted(acquire(origin)).token();
        long waiter = acquire(other);
        group.call(origin, new LockCommand.Release(new LockOwner("s", origin.value()), "l", token, Optional.empty()));
        granted(waiter);
    }

    @Test
    void allNodesApplyAQueueCommandAndAForcedReleaseAtOnce() {
        long before = applied(leader);
        group.call(origin, new QueueCommand.Execute("q", 1, List.of(new QueueOp.Claim())));
        assertEquals(before + 1, applied(other));
        group.call(origin, new LockCommand.ForceRelease("l"));
        assertEquals(before + 2, applied(other));
    }

    @Test
    void aCommandSoonAfterAnotherCausesNoTick() {
        granted(acquire(leader));
        group.step(leader, new Call.Replicate(Long.MAX_VALUE, group.now() + SECOND, new LockCommand.PassTime(), 0));
        assertTrue(group.node(leader).deadline() - group.now() > 0);
        group.settle();
        assertTrue(group.answer(Long.MAX_VALUE).isPresent());
    }
}
