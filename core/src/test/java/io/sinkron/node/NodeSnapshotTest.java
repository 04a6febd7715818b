package io.sinkron.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.Refusal;
import io.sinkron.cluster.Role;
import io.sinkron.lock.DeadlockPolicy;
import io.sinkron.lock.LockMode;
import io.sinkron.lock.LockOwner;
import io.sinkron.machine.cache.MemoryTable.MemoryCommand;
import io.sinkron.machine.lock.LockAnswer;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.machine.raft.RaftOptions;
import io.sinkron.node.state.SnapshotResult;
import io.sinkron.node.state.StateLoader;
import io.sinkron.snapshot.SnapshotStep.Outcome;
import io.sinkron.spi.MemoryOp;
import io.sinkron.spi.MemoryValue;
import io.sinkron.spi.StoredSnapshot;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Snapshots while nodes run: slow ones, and ones that are overtaken by others. */
class NodeSnapshotTest {
    private static final long SECOND = 1_000_000_000L;
    private static final int VALUE_BYTES = 1_000;
    private static final long SNAPSHOT_AFTER_BYTES = 20_000;
    private static final long MAX_LOG_BYTES = 60_000;
    private static final NodeId N1 = NodeId.of("n1");

    private int writes;
    private int keys = 10;

    static NodeOptions small(NodeOptions options, long maxLogBytes) {
        return small(options, maxLogBytes, RaftOptions.DEFAULT);
    }

    static NodeOptions small(NodeOptions options, long maxLogBytes, RaftOptions raft) {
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
                base.withMaxCommandBytes(10_000)
                        .withSnapshotAfterBytes(SNAPSHOT_AFTER_BYTES)
                        .withMaxLogBytes(maxLogBytes),
                raft.withBounds(20_000, 10, 1 << 20).withSnapshots(1 << 20, 8, 0, 0),
                options.lease(),
                options.locks(),
                options.queues(),
                options.cache());
    }

    private static NodeGroup group(int size) {
        return new NodeGroup(size, options -> small(options, MAX_LOG_BYTES));
    }

    /** Writes to the log until a node has a task for its snapshot thread. */
    private void writeUntilWork(NodeGroup group, NodeId at, NodeId worker) {
        while (group.tasks(worker).isEmpty()) {
            write(group, at, 1);
        }
    }

    private long write(NodeGroup group, NodeId at, int count) {
        long call = 0;
        for (int i = 0; i < count; i++) {
            Bytes key = Bytes.utf8("key" + writes++ % keys);
            MemoryValue value = new MemoryValue(writes, false, Bytes.wrap(new byte[VALUE_BYTES]), 0, List.of());
            call = group.call(at, new MemoryCommand(List.of(new MemoryOp.PutIfNewer(key, 1, value))));
        }
        return call;
    }

    // covers raft S10: Entries are appended and applied while a snapshot is taken
    @Test
    void aSnapshotHasTheStateAtItsIndexWhileCommandsAreApplied() {
        NodeGroup group = group(1);
        group.leader();
        writeUntilWork(group, N1, N1);
        long index = group.node(N1).status().appliedIndex();
        OptionalInt hash = group.node(N1).stateHash();
        assertEquals(index, group.tasks(N1).get(0).index());
        write(group, N1, 5);
        assertEquals(index + 5, group.node(N1).status().appliedIndex(), "commands are applied meanwhile");
        assertTrue(group.saved(N1).isEmpty());
        group.work(N1);
        assertEquals(1, group.saved(N1).size());
        assertEquals(index, group.saved(N1).get(0).index());
        assertEquals(hash, hash(group.saved(N1).get(0)), "the snapshot has the state at its index");
    }

    @Test
    void theBuiltSnapshotEqualsTheSavedOne() {
        NodeGroup group = group(3);
        NodeId leader = group.leader();
        for (NodeId id : List.of(leader, other(leader))) {
            for (int snapshot = 0; snapshot < 2; snapshot++) {
                writeUntilWork(group, leader, id);
                assertEquals(
                        finished(group.work(id)),
                        group.saved(id).get(group.saved(id).size() - 1));
            }
        }
    }

    private static StoredSnapshot finished(SnapshotResult result) {
        return ((Outcome.Finished) ((SnapshotResult.Written) result).outcome()).snapshot();
    }

    private static long restored(NodeGroup group) {
        return assertInstanceOf(SnapshotResult.Restored.class, group.work(N1)).index();
    }

    private static OptionalInt hash(StoredSnapshot snapshot) {
        return OptionalInt.of(StateLoader.restore(snapshot).content().hashCode());
    }

    private static NodeId other(NodeId than) {
        return than.equals(N1) ? NodeId.of("n2") : N1;
    }

    @Test
    void onlyOneSnapshotIsBuiltAtATime() {
        NodeGroup group = group(1);
        group.leader();
        writeUntilWork(group, N1, N1);
        write(group, N1, 25);
        assertEquals(1, group.tasks(N1).size(), "another snapshot is due, but one is still being built");
        group.work(N1);
        assertEquals(1, group.tasks(N1).size());
        long index = group.node(N1).status().appliedIndex();
        assertEquals(index, finished(group.work(N1)).index());
        assertEquals(group.node(N1).stateHash(), hash(group.saved(N1).get(1)));
    }

    @Test
    void theNextSnapshotIsDueWhenTheLogHasGrownByTheSizeOfTheLast() {
        NodeGroup group = new NodeGroup(1, options -> small(options, 1_000_000));
        group.leader();
        keys = 100;
        write(group, N1, keys);
        while (!group.tasks(N1).isEmpty()) {
            group.work(N1);
        }
        writeUntilWork(group, N1, N1);
        StoredSnapshot first = finished(group.work(N1));
        assertTrue(first.state().size() > 4 * SNAPSHOT_AFTER_BYTES);
        writeUntilWork(group, N1, N1);
        long entries = finished(group.work(N1)).index() - first.index();
        assertEquals(1, entries * VALUE_BYTES / (double) first.state().size(), 0.1);
    }

    @Test
    void aStateLargerThanTheLogLimitIsWrittenInProportionToTheLog() {
        NodeGroup group = group(1);
        group.leader();
        keys = 200;
        for (int i = 0; i < keys; i++) {
            write(group, N1, 1);
            while (!group.tasks(N1).isEmpty()) {
                group.work(N1);
            }
        }
        writeUntilWork(group, N1, N1);
        StoredSnapshot first = finished(group.work(N1));
        assertTrue(
                first.state().size() > 2 * MAX_LOG_BYTES,
                "state of " + first.state().size());
        writeUntilWork(group, N1, N1);
        long entries = finished(group.work(N1)).index() - first.index();
        assertEquals(1, entries * VALUE_BYTES / (double) first.state().size(), 0.1);
    }

    @Test
    void aLogThatIsFullBecauseSnapshotsFailIsFreedOnceOneCanBeWritten() {
        NodeGroup group = group(1);
        group.leader();
        group.snapshotsFail(N1, true);
        long call = 0;
        for (int i = 0; i < 200; i++) {
            call = write(group, N1, 1);
            while (!group.tasks(N1).isEmpty()) {
                group.work(N1);
            }
        }
        assertInstanceOf(Refusal.Overloaded.class, group.answer(call).orElseThrow());
        group.snapshotsFail(N1, false);
        group.advance(61 * SECOND);
        while (!group.tasks(N1).isEmpty()) {
            group.work(N1);
        }
        assertInstanceOf(
                MemoryCommand.Executed.class, group.answer(write(group, N1, 1)).orElseThrow());
    }

    @Test
    void aFailedSnapshotIsTriedAgainAfterAMinuteThoughTheLogStandsStill() {
        NodeGroup group = new NodeGroup(1, options -> small(options, 100 * MAX_LOG_BYTES));
        group.leader();
        group.snapshotsFail(N1, true);
        writeUntilWork(group, N1, N1);
        while (!group.tasks(N1).isEmpty()) {
            group.work(N1);
        }
        group.snapshotsFail(N1, false);
        group.advance(59 * SECOND);
        assertTrue(group.tasks(N1).isEmpty());
        group.advance(2 * SECOND);
        assertTrue(finished(group.work(N1)).index() > 0);
    }

    @Test
    void aLeaderWithAFullLogRefusesCommandsUntilTheSnapshotIsWritten() {
        NodeGroup group = group(1);
        group.leader();
        long call = write(group, N1, 200);
        assertEquals(
                new Refusal.Overloaded("maxLogBytes", MAX_LOG_BYTES),
                group.answer(call).orElseThrow());
        long index = group.node(N1).status().appliedIndex();
        assertTrue(index * VALUE_BYTES <= MAX_LOG_BYTES, "applied " + index);
        group.work(N1);
        call = write(group, N1, 1);
        assertInstanceOf(MemoryCommand.Executed.class, group.answer(call).orElseThrow());
    }

    // covers raft R25: A follower has no room for more of the log
    @Test
    void aFollowerWithASlowSnapshotStopsTakingEntriesAtItsLimitAndCatchesUp() {
        NodeGroup group = new NodeGroup(
                3, options -> small(options, options.self().equals(NodeId.of("n1")) ? MAX_LOG_BYTES : 10_000_000));
        NodeId leader = leaderOtherThan(group, N1);
        long term = group.node(leader).status().term();
        write(group, leader, 300);
        group.advance(3 * SECOND);
        long stuck = group.node(N1).status().appliedIndex();
        assertTrue(stuck * VALUE_BYTES <= MAX_LOG_BYTES + 20_000, "applied " + stuck);
        assertTrue(group.node(leader).status().appliedIndex() >= 300, "the other nodes continue");
        assertEquals(
                term, group.node(leader).status().term(), "the follower still hears its leader and starts no election");
        while (!group.tasks(N1).isEmpty()) {
            group.work(N1);
            group.advance(SECOND);
        }
        assertSameState(group, leader, N1);
    }

    @Test
    void aSnapshotOlderThanAnInstalledOneIsDropped() {
        NodeGroup group = group(3);
        NodeId leader = leaderOtherThan(group, N1);
        writeUntilWork(group, leader, N1);
        long began = group.tasks(N1).get(0).index();
        overtake(group, leader);
        assertEquals(2, group.tasks(N1).size(), "the old snapshot, and the restore of the installed one");
        long installed = group.saved(N1).get(0).index();
        assertTrue(installed > began);
        group.work(N1);
        assertEquals(1, group.saved(N1).size(), "no older snapshot replaces the installed one");
        group.work(N1);
        catchUp(group, leader);
        assertSameState(group, leader, N1);
        writeUntilWork(group, leader, N1);
        assertTrue(finished(group.work(N1)).index() > installed, "the next snapshot follows the installed one");
    }

    @Test
    void aRestoringNodeFollowsItsLeaderAndKeepsCommittedEntries() {
        NodeGroup group = group(3);
        NodeId leader = leaderOtherThan(group, N1);
        long term = group.node(leader).status().term();
        overtake(group, leader);
        long before = group.node(N1).status().appliedIndex();
        write(group, leader, 5);
        long read = group.call(N1, new LockCommand.ReadGraph(), 20 * SECOND);
        group.advance(3 * SECOND);
        assertTrue(group.answer(read).isEmpty(), "the old state answers no reads");
        assertEquals(before, group.node(N1).status().appliedIndex(), "no entry is applied to the old state");
        assertTrue(group.node(N1).status().commitIndex() > before);
        assertEquals(term, group.node(leader).status().term(), "it still hears its leader");
        long restored = restored(group);
        catchUp(group, leader);
        assertTrue(group.node(N1).status().appliedIndex() > restored);
        assertTrue(group.answer(read).isPresent());
        assertSameState(group, leader, N1);
    }

    @Test
    void aRestoredNodeLearnsHowItsHoldsAndWaitsHaveEnded() {
        NodeGroup group = group(3);
        NodeId leader = leaderOtherThan(group, N1);
        group.call(N1, new LockCommand.OpenSession("mine", 3_600_000, "", N1));
        group.call(N1, new LockCommand.OpenSession("closed", 3_600_000, "", N1));
        group.call(leader, new LockCommand.OpenSession("other", 3_600_000, "", leader));
        take(group, leader, "other", "granted", "left", "right");
        take(group, N1, "mine", "forced");
        long granted = take(group, N1, "mine", "granted");
        long broken = take(group, N1, "mine", "left", "right");
        group.call(N1, new LockCommand.PassTime());
        group.advance(SECOND);
        assertTrue(group.answer(granted).isEmpty() && group.answer(broken).isEmpty());

        group.cut(N1);
        group.call(leader, new LockCommand.CloseSession("other"));
        group.call(leader, new LockCommand.CloseSession("closed"));
        group.call(leader, new LockCommand.ForceRelease("forced"));
        group.call(leader, new LockCommand.ForceRelease("left"));
        overtake(group, leader);
        restored(group);
        catchUp(group, leader);

        var left = assertInstanceOf(NodeEffect.Loss.AllExcept.class, group.lastLoss(N1))
                .sessions();
        assertEquals(Set.of("mine"), left.keySet());
        assertEquals(List.of(1, 1), List.copyOf(left.get("mine").values()), "the locks 'granted' and 'right'");
        assertInstanceOf(LockAnswer.GrantedAll.class, group.answer(granted).orElseThrow());
        assertInstanceOf(Refusal.Unavailable.class, group.answer(broken).orElseThrow());
        assertEquals(1, group.node(leader).status().state().locks(), "the rest of the broken grant is given back");
    }

    @Test
    void theClientOfARestoredMemberLearnsHowItsHoldsAndWaitsHaveEnded() {
        ClientGroup clients = new ClientGroup(options -> small(options, MAX_LOG_BYTES));
        NodeGroup group = clients.members;
        NodeId leader = leaderOtherThan(group, N1);
        ClientGroup.Client client = clients.clientOf(N1);
        ClientGroup.MEMBERS.stream().filter(id -> !id.equals(N1)).forEach(client.unreachable::add);
        client.command(new LockCommand.OpenSession("mine", 3_600_000, "", client.id));
        group.call(leader, new LockCommand.OpenSession("other", 3_600_000, "", leader));
        take(group, leader, "other", "granted");
        client.answer(client.command(acquire("mine", "forced")), LockAnswer.GrantedAll.class);
        long waiting = client.call(
                (id, deadline) -> new Call.Replicate(id, deadline, acquire("mine", "granted"), 600 * SECOND),
                600 * SECOND);

        group.cut(N1);
        group.call(leader, new LockCommand.CloseSession("other"));
        group.call(leader, new LockCommand.ForceRelease("forced"));
        overtake(group, leader);
        assertTrue(client.answer(waiting).isEmpty() && client.losses.isEmpty());
        restored(group);
        group.advance(5 * SECOND);

        client.answer(waiting, LockAnswer.GrantedAll.class);
        assertEquals(
                List.of(new NodeEffect.Loss.AllExcept(Map.of("mine", Map.of(client.grant(waiting), 1)))),
                client.losses);
    }

    private static long take(NodeGroup group, NodeId at, String session, String... locks) {
        return group.waiting(at, acquire(session, locks), 600 * SECOND, 600 * SECOND);
    }

    private static LockCommand acquire(String session, String... locks) {
        List<LockCommand.Wanted> wanted = Stream.of(locks)
                .map(lock -> new LockCommand.Wanted(lock, LockMode.EXCLUSIVE))
                .toList();
        return new LockCommand.AcquireAll(
                new LockOwner(session, locks[0]), wanted, 600_000, "", DeadlockPolicy.REJECT, Optional.empty());
    }

    @Test
    void aRestoreOlderThanAnInstalledSnapshotIsDropped() {
        NodeGroup group = group(3);
        NodeId leader = leaderOtherThan(group, N1);
        overtake(group, leader);
        long first = group.tasks(N1).get(0).index();
        overtake(group, leader);
        assertEquals(1, group.tasks(N1).size(), "one restore at a time");
        assertEquals(first, restored(group));
        assertTrue(group.node(N1).status().appliedIndex() < first, "the older state isn't used");
        assertTrue(restored(group) > first);
        catchUp(group, leader);
        assertSameState(group, leader, N1);
    }

    @Test
    void aLeaderElectedDuringARestoreStartsWithTheRestoredState() {
        NodeGroup group = group(3);
        NodeId leader = leaderOtherThan(group, N1);
        NodeId third = NodeId.of(leader.equals(NodeId.of("n2")) ? "n3" : "n2");
        overtake(group, leader);
        group.cut(third);
        write(group, leader, 1);
        group.cut(leader);
        group.heal(third);
        group.advance(20 * SECOND);
        assertEquals(Role.LEADER, group.node(N1).status().role(), "only this node's log is complete");
        assertFalse(
                group.node(third).status().isLeaseValid(group.now()),
                "a leader that doesn't know the view grants no lease");
        group.work(N1);
        group.advance(20 * SECOND);
        assertTrue(group.node(third).status().isLeaseValid(group.now()));
        assertNotEquals(0, group.node(N1).status().appliedIndex());
        assertSameState(group, N1, third);
    }

    @Test
    void aMaxLogBytesBelowSnapshotAfterBytesIsRefused() {
        IllegalArgumentException refused = assertThrows(
                IllegalArgumentException.class,
                () -> new NodeGroup(1, options -> small(options, SNAPSHOT_AFTER_BYTES + 20_000 + 10_000)));
        assertTrue(refused.getMessage().contains("maxLogBytes"), refused.getMessage());
    }

    /** Returns a leader other than this node. If this node leads, it is isolated until another node leads. */
    private static NodeId leaderOtherThan(NodeGroup group, NodeId other) {
        NodeId leader = group.leader();
        if (leader.equals(other)) {
            group.cut(other);
            group.advance(10 * SECOND);
            leader = group.leader();
            group.heal(other);
            group.advance(10 * SECOND);
        }
        return leader;
    }

    /** Isolates node n1 until the leader has only a snapshot for it, then lets it install that snapshot. */
    private void overtake(NodeGroup group, NodeId leader) {
        int installed = group.saved(N1).size();
        group.cut(N1);
        group.advance(5 * SECOND); // silent for so long that the leader keeps no log for it
        while (!group.tasks(leader).isEmpty()) {
            group.work(leader);
        }
        writeUntilWork(group, leader, leader);
        write(group, leader, 1);
        group.work(leader);
        group.heal(N1);
        group.advance(2 * SECOND);
        assertEquals(installed + 1, group.saved(N1).size(), "the leader's snapshot is installed");
    }

    private static void catchUp(NodeGroup group, NodeId leader) {
        group.advance(2 * SECOND);
        assertEquals(
                group.node(leader).status().appliedIndex(),
                group.node(N1).status().appliedIndex());
    }

    private static void assertSameState(NodeGroup group, NodeId a, NodeId b) {
        assertEquals(
                group.node(a).status().appliedIndex(), group.node(b).status().appliedIndex());
        assertEquals(group.node(a).stateHash(), group.node(b).stateHash());
    }
}
