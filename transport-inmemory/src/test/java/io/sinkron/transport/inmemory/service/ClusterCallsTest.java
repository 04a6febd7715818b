package io.sinkron.transport.inmemory.service;

import static io.sinkron.CallOptions.DEFAULT;
import static io.sinkron.transport.inmemory.service.InterceptedNode.UNAVAILABLE;
import static io.sinkron.transport.inmemory.service.InterceptedNode.assertAbout;
import static io.sinkron.transport.inmemory.service.InterceptedNode.assertGaps;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.BadRequestException;
import io.sinkron.IndeterminateException;
import io.sinkron.NodeId;
import io.sinkron.Subscription;
import io.sinkron.UnavailableException;
import io.sinkron.cluster.ChangeInProgressException;
import io.sinkron.cluster.ClusterMember;
import io.sinkron.cluster.ClusterService;
import io.sinkron.cluster.MembershipChange;
import io.sinkron.cluster.NodeEvent;
import io.sinkron.cluster.Setting;
import io.sinkron.common.FeatureLevel;
import io.sinkron.machine.cache.CacheOptions;
import io.sinkron.machine.cluster.ClusterAnswer;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.node.Call;
import io.sinkron.node.Call.Reconfigure;
import io.sinkron.runtime.SnapshotLoans;
import io.sinkron.service.Departure;
import io.sinkron.transport.inmemory.service.InterceptedNode.Rule;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The calls of the cluster service that take several steps. */
@Tag("slow")
class ClusterCallsTest {
    @RegisterExtension
    private final InterceptedNode node = new InterceptedNode();

    private final ClusterService cluster = node.sinkron.cluster();

    @Test
    void eachBlockingChangeNamesItsMembers() {
        node.answer(Reconfigure.class, new ClusterAnswer.MembersChanged(1));
        List<ClusterMember> alone = cluster.members();
        assertTrue(alone.get(0).live() && alone.get(0).leader() && alone.get(0).part() == ClusterMember.Part.VOTER);
        NodeId a = NodeId.of("a");
        assertEquals(
                Collections.nCopies(5, alone),
                List.of(
                        cluster.addVoter("a", "x"),
                        cluster.addLearner("a", "x"),
                        cluster.remove("a"),
                        cluster.replace("a", "b", "x"),
                        cluster.reconfigure(MembershipChange.remove(a))));
        assertEquals(
                List.of(
                        MembershipChange.addVoter(a, "x"),
                        MembershipChange.addLearner(a, "x"),
                        MembershipChange.remove(a),
                        MembershipChange.replace(a, NodeId.of("b"), "x"),
                        MembershipChange.remove(a)),
                node.calls(Reconfigure.class).stream().map(Reconfigure::change).toList());
        assertThrows(BadRequestException.class, () -> cluster.addVoter("a", "x".repeat(513)));
        assertThrows(BadRequestException.class, () -> cluster.addLearner("a", "x".repeat(513)));
        node.answer(Call.TransferLeadership.class, new ClusterAnswer.LeaderIs(a, 1));
        assertEquals(List.of(a, a), List.of(cluster.transferLeadership(), cluster.transferLeadership("a")));
    }

    @Test
    void aSettingIsChangedByItsNameAndWithinItsRange() {
        assertEquals(5, cluster.set("maxLocks", 5).get(Setting.MAX_LOCKS));
        assertTrue(assertThrows(BadRequestException.class, () -> cluster.set("other", 5))
                .getMessage()
                .contains("maxLocks"));
        assertThrows(BadRequestException.class, () -> cluster.set("maxLocks", 0));
        assertEquals(FeatureLevel.HIGHEST, cluster.upgrade());
        assertSame(node.sinkron.internals().ring(), node.sinkron.internals().ring());
        assertEquals(cluster.self(), node.sinkron.internals().ring().owner("any"));
    }

    @Test
    void aBackupWaitsForTheWriteBacksAndThenCatchesUp() {
        node.answer(Call.TakeSnapshot.class, new SnapshotLoans.Loan(InputStream.nullInputStream()));
        node.await(cluster.openBackupAsync(DEFAULT));
        assertAbout(
                2 * CacheOptions.DEFAULT.flushAgeNanos() / 1_000_000,
                node.times(LockCommand.ReadLocks.class).get(0));
        node.answer(LockCommand.ReadLocks.class, UNAVAILABLE);
        assertThrows(UnavailableException.class, cluster::openBackup);
        assertEquals(1, node.calls(Call.TakeSnapshot.class).size());
    }

    @Test
    void aBackupAtAStoppedNodeWaitsForNoWriteBack() {
        node.sinkron.halt();
        var _ = cluster.openBackupAsync(DEFAULT);
        assertEquals(1, node.calls(LockCommand.ReadLocks.class).size());
    }

    @Test
    void aNodeThatLeavesWaitsHalfOfItsTimeForAnotherChange() {
        Departure departure = new Departure(cluster, node.platform);
        Rule busy = node.answer(Reconfigure.class, new ClusterAnswer.ChangeInProgress("by the test"));
        assertThrows(ChangeInProgressException.class, () -> departure.giveUpVote(ofMillis(700)));
        assertGaps(node.times(Reconfigure.class), 100, 100, 100);
        assertAbout(50, node.timeoutMillis(Reconfigure.class));
        busy.end();
        node.answer(Reconfigure.class, new ClusterAnswer.ChangeInProgress("by the test"))
                .once();
        node.answer(Reconfigure.class, new ClusterAnswer.MembersChanged(1));
        assertAbout(1_900, departure.giveUpVote(ofSeconds(2)).toMillis());
    }

    @Test
    void aNodeKnowsThatItHasLeftOnlyByTheAnswerToItsRemoval() {
        Departure departure = new Departure(cluster, node.platform);
        assertTrue(assertThrows(BadRequestException.class, () -> departure.giveUpVote(ofSeconds(2)))
                .getMessage()
                .contains("last voter"));
        assertTrue(assertThrows(IndeterminateException.class, departure::checkLeft)
                .getMessage()
                .endsWith("closed meanwhile"));
        node.answer(Reconfigure.class, UNAVAILABLE).once();
        departure.remove(ofSeconds(1));
        assertTrue(assertThrows(IndeterminateException.class, departure::checkLeft)
                .getMessage()
                .endsWith("by the test. The call had no effect"));
        node.answer(Reconfigure.class, new ClusterAnswer.MembersChanged(1));
        departure.remove(ofSeconds(1));
        departure.checkLeft();
        departure.giveUpVote(ofSeconds(1));
        departure.remove(ofSeconds(1));
        assertEquals(3, node.calls(Reconfigure.class).size());
    }

    @Test
    void aSubscriberSeesAVoterJoinUntilItHasCaughtUp() {
        List<NodeEvent> events = new ArrayList<>();
        try (Subscription subscription = cluster.subscribe(events::add)) {
            var _ = cluster.reconfigureAsync(MembershipChange.addVoter(NodeId.of("n2"), ""), DEFAULT);
            node.until(() -> events.stream().anyMatch(NodeEvent.MembersChanged.class::isInstance));
            assertEquals(0, subscription.lost());
        }
        assertEquals(
                List.of(ClusterMember.Part.VOTER, ClusterMember.Part.JOINING),
                cluster.members().stream().map(ClusterMember::part).toList());
    }
}
