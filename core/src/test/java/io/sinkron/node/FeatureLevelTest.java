package io.sinkron.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.NodeId;
import io.sinkron.cluster.MembershipChange;
import io.sinkron.common.FeatureLevel;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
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
