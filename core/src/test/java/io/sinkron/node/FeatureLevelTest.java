package io.sinkron.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.sinkron.NodeId;
import io.sinkron.cluster.Member;
import io.sinkron.cluster.MembershipChange;
import io.sinkron.common.Command.CommandBody;
import io.sinkron.common.FeatureLevel;
import io.sinkron.formats.FirstLevelLog;
import io.sinkron.machine.cluster.ClusterCommand;
import io.sinkron.machine.lock.LockAnswer;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.machine.raft.RaftMessage;
import io.sinkron.machine.raft.RaftMessage.Proposals;
import io.sinkron.node.state.StateCodec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A cluster with nodes of two releases uses a feature level that all members support. */
class FeatureLevelTest {
    private static final long SECOND = 1_000_000_000L;
    private static final int OLD = FeatureLevel.V7;
    private static final int NEW = FeatureLevel.V8;
    private static final NodeId N1 = NodeId.of("n1");
    private static final NodeId N2 = NodeId.of("n2");
    private static final NodeId N3 = NodeId.of("n3");
    private static final NodeId N4 = NodeId.of("n4");

    /** The first two nodes support the new level, the third one only the old one. */
    private NodeGroup group = mixed(Duration.ZERO);

    private static NodeGroup mixed(Duration delay) {
        return new NodeGroup(
                3,
                options ->
                        options.withLevel(options.self().equals(N3) ? OLD : NEW).withUpgradeDelay(delay));
    }

    private void assertLevel(int level) {
        group.leader();
        group.advance(10 * SECOND);
        assertEquals(level, group.node(N1).status().level());
        assertEquals(level, group.node(N2).status().level());
        assertEquals(Map.of(), group.stopped());
    }

    private void removeThird() {
        group.reconfigure(N1, MembershipChange.remove(N3), 10 * SECOND);
        assertLevel(NEW);
    }

    @Test
    void theLevelRisesWhenAllMembersSupportIt() {
        assertLevel(OLD);
        removeThird();
    }

    @Test
    void aNewClusterHasTheHighestLevelFromItsFirstEntry() {
        group = new NodeGroup(3, options -> options);
        NodeId leader = group.leader();
        while (group.node(leader).status().appliedIndex() == 0) {
            group.advance(SECOND / 1_000);
        }
        assertEquals(FeatureLevel.HIGHEST, group.node(leader).status().level());
    }

    @Test
    void theLevelRisesAfterTheDelayWhoeverLeadsMeanwhile() {
        group = mixed(Duration.ofSeconds(25));
        assertLevel(OLD);
        group.reconfigure(N1, MembershipChange.remove(N3), 10 * SECOND);
        assertLevel(OLD);
        group.transfer(N1, Optional.empty(), 10 * SECOND);
        assertLevel(OLD);
        assertLevel(NEW);
    }

    @Test
    void theDelayBeginsAgainAfterAMemberWasDown() {
        group = mixed(Duration.ofSeconds(25));
        assertLevel(OLD);
        group.join(N4);
        group.reconfigure(N1, MembershipChange.replace(N3, N4, "h:4"), 10 * SECOND);
        assertLevel(OLD);
        group.cut(N4);
        assertLevel(OLD);
        group.heal(N4);
        assertLevel(OLD);
        assertLevel(OLD);
        assertLevel(NEW);
    }

    @Test
    void theLevelWaitsForAMemberThatIsDown() {
        assertLevel(OLD);
        group.cut(N3);
        assertLevel(OLD);
        group.heal(N3);
        assertLevel(OLD);
    }

    private static FirstLevelLog oldLog() {
        return new FirstLevelLog(NodeOptions.of(N1, List.of(N1, N2, N3)), 1_000_000);
    }

    @Test
    void anOldClusterRisesAtOnceAndOnlyToTheLowestLevelThatIsServed() {
        group = new NodeGroup(oldLog(), options -> options);
        group.cut(N3);
        assertLevel(FeatureLevel.LOWEST_SERVED);
    }

    @Test
    void noCommandIsSentOrAppendedBeforeThatRaise() {
        FirstLevelLog log = oldLog();
        group = new NodeGroup(log, options -> options);
        List<CommandBody> sent = new ArrayList<>();
        group.lose(message -> {
            if (message instanceof RaftMessage.AppendEntries append) {
                append.entries().stream()
                        .filter(entry -> entry.index() > log.entries().size())
                        .forEach(entry -> StateCodec.command(entry).ifPresent(command -> sent.add(command.body())));
            }
            assertFalse(message instanceof Proposals && sent.isEmpty(), "a leader of 1.1.0 would append these");
            return false;
        });
        List<Long> calls = Stream.of(N1, N2, N3)
                .map(node -> group.call(node, new LockCommand.PassTime(), 20 * SECOND))
                .toList();
        assertLevel(FeatureLevel.LOWEST_SERVED);
        assertEquals(new ClusterCommand.RaiseLevel(FeatureLevel.LOWEST_SERVED), sent.get(0));
        calls.forEach(call -> assertEquals(Optional.of(new LockAnswer.Done()), group.answer(call)));
    }

    @Test
    void aNodeThatAnOlderLeaderTakesIntoAViewAtALowLevelStopsAndNamesTheCure() {
        FirstLevelLog log = oldLog();
        log.append(new ClusterCommand.PrepareView(1, List.of(new Member(N3, 2, 1))));
        group = new NodeGroup(log, options -> options);
        group.leader();
        group.advance(SECOND);
        assertEquals(
                Map.of(
                        N3,
                        "the cluster has the feature level 1, this release needs 7; start the previous release on this"
                                + " node, and run `sinkron cluster upgrade` first"),
                group.stopped());
    }

    @Test
    void aNodeOfAnOlderReleaseStopsAndNamesBothLevels() {
        removeThird();
        group.join(N4, NodeLimits.DEFAULT, OLD);
        group.reconfigure(N1, MembershipChange.addLearner(N4, "h:4"), 10 * SECOND);
        group.advance(3 * SECOND);
        assertEquals(
                "the cluster has the feature level 8, this release knows levels up to 7; start a newer release on this"
                        + " node",
                group.stopped().get(N4));
    }
}
