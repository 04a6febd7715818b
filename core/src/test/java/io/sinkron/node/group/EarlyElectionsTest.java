package io.sinkron.node.group;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.NodeId;
import io.sinkron.cluster.Member;
import io.sinkron.cluster.Setting;
import io.sinkron.machine.cluster.LeaseHolder;
import io.sinkron.machine.raft.Raft;
import io.sinkron.machine.raft.RaftMessage;
import io.sinkron.node.NodeOptions;
import io.sinkron.node.state.ReplicatedState;
import io.sinkron.spi.HardState;
import io.sinkron.spi.LogStore;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** When a follower suspects a leader whose connections have closed, and when it gives that leader up. */
class EarlyElectionsTest {
    private static final NodeId SELF = NodeId.of("n1");
    private static final NodeId LEADER = NodeId.of("n2");
    private static final NodeId OTHER = NodeId.of("n3");
    private static final long NOW = -5_000_000_000L;
    private static final long FAR = 1_000_000_000_000L;

    private final NodeOptions options = NodeOptions.of(SELF, List.of(SELF, LEADER, OTHER));
    private final LogStore.Recovered blank = new LogStore.Recovered(1, HardState.INITIAL, Optional.empty(), List.of());
    private final Raft raft = new Raft(options.raft(), SELF, options.founding(), blank, new Random(1), NOW);
    private final LeaseHolder lease = new LeaseHolder(options.lease(), NOW);
    private final ReplicatedState state = new ReplicatedState();
    private final long graceNanos = state.settings().get(Setting.ELECTION_MIN_MILLIS) * 1_000_000 / 3;
    private final EarlyElections early = new EarlyElections(raft, lease, options.raft());

    @BeforeEach
    void follow() {
        raft.receive(LEADER, new RaftMessage.AppendEntries(1, 1, 0, 0, 0, List.of()), NOW);
        early.allowedBy(LEADER, 7);
    }

    private boolean suspects() {
        return early.deadline(FAR) != FAR;
    }

    @Test
    void onlyTheStartOfTheLeaderThatHasAllowedItIsSuspected() {
        early.allowedBy(OTHER, 7);
        early.closed(OTHER, 7, state, NOW);
        early.closed(LEADER, 8, state, NOW);
        assertFalse(suspects());
        early.closed(LEADER, 7, state, NOW);
        assertTrue(suspects());
    }

    @Test
    void onlyAMessageOfTheLeaderEndsTheSuspicion() {
        early.closed(LEADER, 7, state, NOW);
        early.heard(OTHER);
        assertTrue(suspects());
        early.heard(LEADER);
        assertFalse(suspects());
    }

    @Test
    void theLeaderIsAskedAgainDuringItsGrace() {
        Member self = new Member(SELF, 1, 1);
        assertTrue(lease.poll(self, 0, NOW).isPresent());
        early.closed(LEADER, 7, state, NOW + 1);
        early.tick(NOW + 1, NOW + 1);
        assertTrue(lease.poll(self, 0, NOW + 1).isPresent());
        early.tick(NOW + 2, NOW + 2);
        assertEquals(NOW + 1 + graceNanos / 8, early.deadline(FAR));
    }

    @Test
    void theGraceBeginsWithTheFirstCloseAndEndsWhenItsMessagesAreProcessed() {
        long end = NOW + graceNanos;
        early.closed(LEADER, 7, state, NOW);
        early.closed(LEADER, 7, state, NOW + 5);
        early.tick(end - 1, end);
        assertEquals(end, early.deadline(FAR));
        early.tick(end, end);
        assertFalse(suspects());
    }

    @Test
    void theOptionsCanRuleEarlyElectionsOut() {
        assertTrue(early.isReplaceable());
        assertFalse(new EarlyElections(raft, lease, options.raft().withReads(true, 100)).isReplaceable());
        EarlyElections off = new EarlyElections(raft, lease, options.raft().withEarlyElections(false));
        assertFalse(off.isReplaceable());
        off.allowedBy(LEADER, 7);
        off.closed(LEADER, 7, state, NOW);
        assertEquals(FAR, off.deadline(FAR));
    }
}
