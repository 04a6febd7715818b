package io.sinkron.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Answer;
import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.Refusal;
import io.sinkron.cache.Durability;
import io.sinkron.lock.DeadlockPolicy;
import io.sinkron.lock.LockMode;
import io.sinkron.lock.LockOwner;
import io.sinkron.machine.cache.CacheAnswer;
import io.sinkron.machine.cache.CacheAnswer.Flushed;
import io.sinkron.machine.cache.CacheMessage;
import io.sinkron.machine.cache.CacheRequest;
import io.sinkron.machine.cluster.ClusterMessage;
import io.sinkron.machine.lock.LockAnswer;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.machine.queue.QueueMessage;
import io.sinkron.machine.queue.QueueRequest;
import io.sinkron.machine.raft.RaftMessage;
import io.sinkron.machine.raft.RaftMessage.Proposals;
import io.sinkron.spi.Message;
import io.sinkron.spi.NewMessage;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueOp;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** During the orderly stop of a node, the other nodes lose no call and wait for no lease, even with other failures. */
@Tag("slow")
class OrderlyStopTest {
    private static final long MS = 1_000_000L;
    private static final long SECOND = 1_000 * MS;
    private static final long PATIENCE = 5 * SECOND;
    private static final List<NodeId> ALL = List.of(NodeId.of("n1"), NodeId.of("n2"), NodeId.of("n3"));

    private NodeGroup group;
    private NodeId leader;
    private NodeId other;
    private NodeId third;

    @BeforeEach
    void threeNodes() {
        group = new NodeGroup(3, UnaryOperator.identity());
        leader = group.leader();
        List<NodeId> others = ALL.stream().filter(id -> !id.equals(leader)).toList();
        other = others.get(0);
        third = others.get(1);
        group.advance(SECOND);
    }

    private Set<NodeId> live(NodeId at) {
        TreeSet<NodeId> live = new TreeSet<>();
        group.node(at).status().active().members().forEach(member -> live.add(member.id()));
        return live;
    }

    /** Runs until the call has ended. Returns the duration in milliseconds. */
    private long await(long call, long atMostNanos) {
        long start = group.now();
        while (group.answer(call).isEmpty()) {
            assertTrue(group.now() - start < atMostNanos, "not stopped after " + (group.now() - start) / MS + " ms");
            group.advance(5 * MS);
        }
        return (group.now() - start) / MS;
    }

    private static QueueRequest enqueue(String body) {
        return new QueueRequest.Operate(new QueueOp.Enqueue(
                List.of(NewMessage.of(Bytes.utf8(body))), Optional.empty(), Bytes.wrap(new byte[16])));
    }

    private static CacheRequest.Put put(String key, Durability durability) {
        return new CacheRequest.Put(Bytes.utf8(key), Bytes.utf8(key), -1, 0, durability, Optional.empty());
    }

    private static LockCommand.Acquire acquire(String session, long waitMillis) {
        return new LockCommand.Acquire(
                new LockOwner(session, "o"),
                "lock",
                LockMode.EXCLUSIVE,
                waitMillis,
                "",
                DeadlockPolicy.REJECT,
                Optional.empty());
    }

    /** Makes calls at the remaining nodes, for all queues and lines. None has a key that makes it repeatable. */
    private final class Load {
        private final List<NodeId> at;
        private final long timeoutNanos;
        private final List<Long> calls = new ArrayList<>();
        private int next;

        Load(List<NodeId> at, long timeoutNanos) {
            this.at = at;
            this.timeoutNanos = timeoutNanos;
        }

        void step() {
            for (NodeId node : at) {
                for (int i = 0; i < 4; i++) {
                    int number = next++;
                    calls.add(group.queue(node, "q" + number % 16, enqueue("m" + number), timeoutNanos));
                    calls.add(group.cache(node, put("k" + number % 16, Durability.BACKED_UP), timeoutNanos));
                    calls.add(group.cache(node, new CacheRequest.Get(Bytes.utf8("k" + number % 7)), timeoutNanos));
                }
            }
            group.advance(5 * MS);
        }

        void check() {
            group.advance(timeoutNanos + 10 * MS);
            assertTrue(next > 50, "calls: " + next);
            for (long call : calls) {
                Answer answer = group.answer(call).orElseThrow();
                assertFalse(answer instanceof Refusal, () -> "a call at a remaining node: " + answer);
            }
        }
    }

    private void stopUnderLoad(NodeId stopping, Predicate<Message> lost, long timeoutNanos) {
        List<NodeId> others = ALL.stream().filter(id -> !id.equals(stopping)).toList();
        Load load = new Load(others, timeoutNanos);
        load.step();
        group.lose(lost);
        long stop = group.stop(stopping, PATIENCE);
        for (int i = 0; i < 200 && group.answer(stop).isEmpty(); i++) {
            load.step();
        }
        assertEquals(Flushed.ALL, group.answer(stop).orElseThrow(() -> new AssertionError("the stop takes too long")));
        assertEquals(Set.copyOf(others), live(others.get(0)));
        assertEquals(
                ALL,
                group.node(others.get(0)).status().group().votingNodes(),
                "the stopped node still belongs to the group");
        group.end(stopping);
        for (int i = 0; i < 10; i++) {
            load.step();
        }
        load.check();
    }

    @Test
    void callsAtOtherNodesSucceedWhileAFollowerStops() {
        long term = group.node(leader).status().term();
        stopUnderLoad(third, message -> false, 20 * MS);
        assertEquals(term, group.node(leader).status().term());
    }

    @Test
    void callsAtOtherNodesSucceedWhileTheLeaderStops() {
        long term = group.node(leader).status().term();
        stopUnderLoad(leader, message -> false, 20 * MS);
        assertNotEquals(leader, group.leader());
        assertEquals(term + 1, group.node(other).status().term(), "there must be exactly one election");
    }

    @ParameterizedTest
    @ValueSource(
            classes = {
                ClusterMessage.LeaseReturned.class,
                ClusterMessage.StopRequest.class,
                ClusterMessage.StopGranted.class,
                ClusterMessage.ViewInstalled.class
            })
    void aMessageThatIsLostIsSentAgain(Class<?> kind) {
        int[] count = {0};
        stopUnderLoad(third, message -> kind.isInstance(message) && count[0]++ < 2, SECOND);
        assertTrue(count[0] >= 2, "requests sent: " + count[0] + " times");
    }

    @Test
    void aStoppingNodeWaitsUntilTheOthersHaveItsAnswers() {
        group.lose(message -> message instanceof QueueMessage.Replies);
        List<Long> calls = new ArrayList<>();
        for (int i = 0; i < 12; i++) {
            calls.add(group.queue(other, "q" + i, enqueue("m"), 5 * SECOND));
        }
        long stop = group.stop(third, PATIENCE);
        group.advance(150 * MS);
        assertEquals(Optional.empty(), group.answer(stop));
        group.lose(message -> false);
        assertTrue(await(stop, PATIENCE) < 1_000);
        group.end(third);
        group.advance(SECOND);
        calls.forEach(call ->
                assertInstanceOf(QueueAnswer.Enqueued.class, group.answer(call).orElseThrow()));
    }

    @Test
    void aStoppingNodeRefersItsClientsToOtherNodes() {
        for (String session : List.of("a", "b")) {
            group.call(third, new LockCommand.OpenSession(session, 30_000, "", third));
        }
        group.advance(50 * MS);
        group.call(leader, acquire("a", 0));
        group.advance(50 * MS);
        long waits = group.waiting(third, acquire("b", 20_000), 20 * SECOND, 30 * SECOND);
        List<Long> receives = new ArrayList<>();
        for (int i = 0; i < 8; i++) {
            receives.add(group.queue(third, "q" + i, new QueueRequest.Dequeue(1, 20_000, 0, ""), 30 * SECOND));
        }
        long transfer = group.transfer(third, Optional.of(NodeId.of("n9")), 30 * SECOND);
        group.advance(50 * MS);
        assertEquals(Optional.empty(), group.answer(waits));

        long stop = group.stop(third, PATIENCE);
        long late = group.queue(third, "q", enqueue("m"), SECOND);
        assertInstanceOf(Refusal.Unavailable.class, group.answer(late).orElseThrow());
        assertTrue(await(stop, PATIENCE) < 200);
        assertInstanceOf(Refusal.Unavailable.class, group.answer(waits).orElseThrow());
        receives.forEach(call ->
                assertInstanceOf(Refusal.Unavailable.class, group.answer(call).orElseThrow()));
        assertInstanceOf(Refusal.class, group.answer(transfer).orElseThrow());

        // Nothing remains of it in the cluster: the next owner gets the lock, and no message goes to a consumer that
        // is gone.
        group.end(third);
        group.call(leader, new LockCommand.CloseSession("a"));
        long next = group.call(leader, new LockCommand.OpenSession("c", 30_000, "", leader));
        group.advance(50 * MS);
        assertInstanceOf(LockAnswer.SessionOpened.class, group.answer(next).orElseThrow());
        next = group.call(leader, acquire("c", 0));
        group.advance(50 * MS);
        assertInstanceOf(LockAnswer.Granted.class, group.answer(next).orElseThrow());
        for (int i = 0; i < 8; i++) {
            group.queue(other, "q" + i, enqueue("m"), SECOND);
            group.advance(50 * MS);
            long receive = group.queue(other, "q" + i, new QueueRequest.Dequeue(1, 0, 0, ""), SECOND);
            group.advance(50 * MS);
            QueueAnswer.Received received = assertInstanceOf(
                    QueueAnswer.Received.class, group.answer(receive).orElseThrow());
            assertEquals(1, received.deliveries().size());
        }
    }

    /** The stopping node has the only backups of acknowledged writes, and the writer crashes right after the stop. */
    @Test
    void backupsMoveBeforeTheNodeThatHoldsThemStops() {
        group = new NodeGroup(5, UnaryOperator.identity());
        leader = group.leader();
        List<NodeId> others = Stream.of("n1", "n2", "n3", "n4", "n5")
                .map(NodeId::of)
                .filter(id -> !id.equals(leader))
                .toList();
        other = others.get(0);
        third = others.get(1);
        group.advance(SECOND);
        List<Long> writes = new ArrayList<>();
        for (int i = 0; i < 50; i++) {
            writes.add(group.cache(other, put("k" + i, Durability.BACKED_UP), SECOND));
        }
        group.advance(5 * MS);
        writes.forEach(call ->
                assertInstanceOf(CacheAnswer.Written.class, group.answer(call).orElseThrow()));
        group.lose(message -> message instanceof CacheMessage.Backup
                || message instanceof CacheMessage.WriteBack
                || message instanceof Proposals);
        long stop = group.stop(third, PATIENCE);
        group.advance(150 * MS);
        assertEquals(Optional.empty(), group.answer(stop));
        group.lose(message -> false);
        assertTrue(await(stop, PATIENCE) < 1_000);
        group.end(third);
        group.end(other);
        group.advance(4 * SECOND);
        for (int i = 0; i < 50; i++) {
            long read = group.cache(leader, new CacheRequest.Get(Bytes.utf8("k" + i)), SECOND);
            group.advance(10 * MS);
            assertInstanceOf(CacheAnswer.Value.class, group.answer(read).orElseThrow());
        }
    }

    @Test
    void theOnlyNodeStopsAtOnce() {
        group = new NodeGroup(1, UnaryOperator.identity());
        NodeId alone = group.leader();
        long written = group.cache(alone, put("k", Durability.WRITE_BACK), SECOND);
        long stop = group.stop(alone, PATIENCE);
        assertEquals(Optional.of(Flushed.ALL), group.answer(stop));
        assertInstanceOf(CacheAnswer.Written.class, group.answer(written).orElseThrow());
    }

    @Test
    void aNodeThatHasNotJoinedStopsAtOnce() {
        group.join(NodeId.of("n4"));
        group.advance(SECOND);
        assertTrue(group.answer(group.stop(NodeId.of("n4"), PATIENCE)).isPresent());
    }

    @Test
    void anIsolatedNodeWithoutUnsavedValuesStops() {
        group.cut(third);
        long stop = group.stop(third, PATIENCE);
        assertTrue(await(stop, PATIENCE) < 4_500, "the node stops when it has had no leader for long enough");
    }

    @Test
    void anIsolatedNodeReportsItsUnsavedLinesAtTheDeadline() {
        long written = group.cache(third, put("k", Durability.WRITE_BACK), SECOND);
        assertInstanceOf(CacheAnswer.Written.class, group.answer(written).orElseThrow());
        group.cut(third);
        long stop = group.stop(third, PATIENCE);
        long took = await(stop, PATIENCE + 10 * MS);
        assertTrue(took >= PATIENCE / MS - 5, "duration: " + took + " ms");
        assertEquals(1, ((Flushed) group.answer(stop).orElseThrow()).remaining());
    }

    @Test
    void aStoppedNodeReturnsItsLeaseAtTheDeadline() {
        group.lose(message -> message instanceof ClusterMessage.StopGranted);
        long stop = group.stop(third, 300 * MS);
        await(stop, 310 * MS);
        group.end(third);
        group.advance(20 * MS);
        assertEquals(Set.of(leader, other), live(leader));
    }

    @Test
    void allNodesCanStopAtTheSameTime() {
        List<Long> stops = new ArrayList<>();
        for (NodeId id : ALL) {
            group.cache(id, put("k" + id, Durability.WRITE_BACK), SECOND);
        }
        for (NodeId id : ALL) {
            stops.add(group.stop(id, PATIENCE));
        }
        Set<NodeId> running = new TreeSet<>(ALL);
        for (int i = 0; i < 600 && !running.isEmpty(); i++) {
            for (int n = 0; n < ALL.size(); n++) {
                if (group.answer(stops.get(n)).isPresent() && running.remove(ALL.get(n))) {
                    assertEquals(Optional.of(Flushed.ALL), group.answer(stops.get(n)));
                    group.end(ALL.get(n));
                }
            }
            group.advance(5 * MS);
        }
        assertEquals(Set.of(), running, "all nodes stop within three seconds");
    }

    @Test
    void otherNodesFinishTheStopWhenTheLeaderDies() {
        group.lose(message -> message instanceof ClusterMessage.LeaseReturned);
        long stop = group.stop(third, PATIENCE);
        group.advance(40 * MS);
        group.cut(leader);
        group.lose(message -> false);
        await(stop, PATIENCE);
        group.advance(5 * MS);
        assertTrue(group.answer(stop).isPresent());
    }

    @Test
    void anIsolatedLeaderStops() {
        group.cut(leader);
        assertTrue(await(group.stop(leader, PATIENCE), PATIENCE) < 4_500);
    }

    @Test
    void aNodeThatCannotHandOverItsKeysStopsAtItsDeadline() {
        group.lose(message -> message instanceof RaftMessage.AppendAccepted);
        await(group.stop(leader, PATIENCE), PATIENCE + 10 * MS);
    }
}
