package io.sinkron.transport.inmemory.promise;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.Codec;
import io.sinkron.NodeId;
import io.sinkron.Sinkron;
import io.sinkron.UnavailableException;
import io.sinkron.cluster.ClusterService;
import io.sinkron.cluster.Configuration;
import io.sinkron.cluster.NodeEvent;
import io.sinkron.cluster.NodeStatus.MemberState;
import io.sinkron.cluster.Setting;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockService;
import io.sinkron.node.NodeOptions;
import io.sinkron.queue.Message;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import io.sinkron.transport.inmemory.sim.world.SimulatedNode;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The promises about members, founders and shared settings. */
class ClusterPromisesTest {
    private static final Duration LONG = Duration.ofSeconds(30);

    private SimulatedNodes three;

    @AfterEach
    void stop() {
        three.close();
    }

    private void start() {
        three = new SimulatedNodes(Memory.REPLICATED);
    }

    private ClusterService cluster(int node) {
        return three.node(node).cluster();
    }

    private List<String> members(int node) {
        return cluster(node).members().stream()
                .map(member -> member.id().value())
                .toList();
    }

    @Test
    void theNextLeaderFinishesAChangeAndARepetitionChangesNothing() {
        start();
        int leader = three.leader();
        int caller = (leader + 1) % 3;
        int learner = (leader + 2) % 3;
        String name = three.machine(learner).id().value();
        three.run(caller, () -> cluster(caller).addLearner(name, ""));
        // The change can't end while the new voter hears nothing, and its caller doesn't live to repeat it.
        three.isolate(learner);
        // A learner that has answered within an election timeout would still count as caught up.
        three.pass(Duration.ofSeconds(2));
        three.run(caller, () -> three.node(caller).queue("q", Codec.utf8()).send("m"));
        CompletableFuture<?> lost = three.begin(leader, () -> cluster(leader).addVoter(name, ""));
        three.until(() -> !cluster(caller).status().group().isSettled());
        three.machine(leader).crash(true);
        three.machine(leader).start();
        three.heal();
        three.until(() -> cluster(caller).status().group().isSettled());
        Configuration changed = cluster(caller).status().group();
        assertEquals(3, changed.votingNodes().size());
        assertFalse(lost.isDone());

        three.run(caller, () -> cluster(caller).addVoter(name, ""));
        assertEquals(changed, cluster(caller).status().group());
    }

    @Test
    void aRemovedNodeKnowsItServesNothingAndDisturbsNoMember() {
        start();
        int leader = three.leader();
        int removed = (leader + 1) % 3;
        Sinkron node = three.node(removed);
        three.run(removed, () -> node.cache().put(Bytes.utf8("k"), Bytes.utf8("v")));
        three.run(
                leader, () -> cluster(leader).remove(three.machine(removed).id().value()));
        long term = cluster(leader).status().term();
        three.pass(Duration.ofSeconds(10));
        assertEquals(MemberState.REMOVED, node.cluster().status().memberState());
        assertThrows(
                UnavailableException.class,
                () -> three.run(removed, () -> node.cache().get(Bytes.utf8("k"))));
        assertThrows(
                UnavailableException.class,
                () -> three.run(removed, () -> node.locks().tryLock("a")));
        assertThrows(
                UnavailableException.class,
                () -> three.run(removed, () -> node.queue("q", Codec.utf8()).send("m")));
        assertEquals(term, cluster(leader).status().term());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void oneWallClockThatIsDaysAheadEndsNoDelayAndMovesNoToken(int wrong) {
        start();
        long token = three.call(0, () -> three.node(0).locks().lock("a", LONG)).fencingToken();
        three.run(
                0,
                () -> three.node(0)
                        .queue("q", Codec.utf8())
                        .send(Message.of("m").delay(Duration.ofDays(1)).timeToLive(Duration.ofDays(2))));
        three.machines().forEach(node -> node.crash(true));
        three.machines().forEach(node -> node.wallClockOff(1));
        three.machine(wrong).wallClockOff(Duration.ofDays(3).toMillis());
        three.machines().forEach(SimulatedNode::start);
        three.awaitReady();
        three.run(
                wrong,
                () -> cluster(wrong)
                        .transferLeadership(three.machine(wrong).id().value()));
        assertEquals(
                1,
                three.call(0, () -> three.node(0).queues().status("q")).stats().delayed());
        long next = three.call(0, () -> three.node(0).locks().lock("b", LONG)).fencingToken();
        assertTrue(next > token && next < token + 1_000, () -> token + " and then " + next);
    }

    @Test
    void aFounderWithAnEmptyDiskDoesNotVoteOnWhatItHasForgotten() {
        start();
        int leader = three.leader();
        int behind = (leader + 1) % 3;
        int emptied = (leader + 2) % 3;
        three.machine(behind).crash(true);
        three.run(leader, () -> three.node(leader).queue("q", Codec.utf8()).send("m"));
        three.machine(leader).crash(true);
        three.machine(emptied).crash(true);
        three.machine(emptied).disk().wipe();
        three.machine(emptied).start();
        three.machine(behind).start();
        three.pass(LONG);
        assertEquals(Optional.empty(), cluster(behind).leader(), "a node without the message leads");

        three.machine(leader).start();
        three.awaitReady();
        assertEquals(
                1,
                three.call(emptied, () -> three.node(emptied).queues().status("q"))
                        .stats()
                        .ready());
    }

    @Test
    void aNodeWithAnotherListOfMembersUsesTheClusters() {
        start();
        three.machine(2).crash(true);
        three.machine(2).start(NodeOptions.of(NodeId.of("n3"), List.of(NodeId.of("n3"), NodeId.of("x1"))));
        three.awaitReady();
        assertEquals(List.of("n1", "n2", "n3"), members(2));
    }

    @Test
    void foundersWithDifferentListsFoundNothingAndSaySo() {
        List<NodeId> fewer = List.of(NodeId.of("n2"), NodeId.of("n3"));
        three = SimulatedNodes.starting(
                options -> options.self().value().equals("n3") ? NodeOptions.of(options.self(), fewer) : options);
        three.pass(LONG);
        for (int node = 0; node < 3; node++) {
            assertEquals(Optional.empty(), cluster(node).leader());
        }
        assertEquals(Set.of(NodeId.of("n3")), cluster(1).status().disagreeing());
        assertTrue(
                cluster(1).reasonsNotReady().toString().contains("n3"),
                cluster(1).reasonsNotReady()::toString);
    }

    @ParameterizedTest
    @ValueSource(strings = {"n1", "n2", "n3"})
    void theSettingsOfMostFoundersCountAndTheOtherOneSaysSoOnce(String odd) {
        three = new SimulatedNodes(
                Memory.REPLICATED,
                options -> options.self().value().equals(odd)
                        ? SimulatedNodes.withLease(options, Duration.ofSeconds(2))
                        : options);
        three.pass(Duration.ofSeconds(5));
        for (int node = 0; node < 3; node++) {
            assertEquals(1_000, cluster(node).settings().get(Setting.LEASE_MILLIS));
            assertEquals(
                    cluster(node).self().value().equals(odd) ? 1 : 0,
                    three.node(node).internals().recentEvents().stream()
                            .filter(past -> past.event() instanceof NodeEvent.SettingsDiffer)
                            .count());
        }
    }

    @Test
    void aLowerLockLimitAppliesAtAllNodesAndLocksStay() {
        start();
        List<LockHandle> held = Stream.of("a", "b", "c")
                .map(name -> three.call(0, () -> three.node(0).locks().lock(name, LONG)))
                .toList();
        three.run(1, () -> cluster(1).set("maxHolds", 2));
        for (int i = 0; i < 3; i++) {
            LockService locks = three.node(i).locks();
            int node = i;
            assertThrows(UnavailableException.class, () -> three.run(node, () -> locks.tryLock("d")));
            assertEquals(
                    3,
                    three.call(node, () -> locks.administration().locks("", "", 10))
                            .locks()
                            .size());
        }
        assertTrue(held.stream().allMatch(LockHandle::isValid));
    }

    @Test
    void aValueThatContradictsAnotherSettingIsRefusedWithBoth() {
        start();
        String refusal = assertThrows(
                        IllegalArgumentException.class,
                        () -> three.run(0, () -> cluster(0).set("electionTimeoutMinMillis", 4_321)))
                .getMessage();
        assertTrue(refusal.contains("4321") && refusal.contains("1000"), refusal);
    }

    @Test
    void aMovedNodeFindsAMovedLeaderThroughAFollower() {
        start();
        three.host(2).crash(false);
        three.host(0).crash(false);
        three.machine(0).moveTo("n1@2");
        three.machine(0).start();
        three.pass(Duration.ofSeconds(5));
        three.run(0, () -> cluster(0).transferLeadership("n1"));
        three.machine(2).moveTo("n3@2");
        three.machine(2).start();
        three.pass(Duration.ofSeconds(5));
        assertEquals(0, three.leader());
        assertTrue(cluster(2).isReady());
    }
}
