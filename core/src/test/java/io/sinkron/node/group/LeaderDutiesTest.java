package io.sinkron.node.group;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.NodeId;
import io.sinkron.cluster.Member;
import io.sinkron.cluster.View;
import io.sinkron.common.Command;
import io.sinkron.common.Command.CommandBody;
import io.sinkron.common.FeatureLevel;
import io.sinkron.machine.cluster.ClusterCommand;
import io.sinkron.machine.cluster.ClusterMessage.LeaseRequest;
import io.sinkron.machine.cluster.FeatureLevelKeeper;
import io.sinkron.machine.cluster.LeaseOptions;
import io.sinkron.machine.cluster.ViewKeeper;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.machine.lock.LockMessage.KeepAlive;
import io.sinkron.node.state.ReplicatedState;
import io.sinkron.node.state.StateSink;
import io.sinkron.spi.LogEntry;
import io.sinkron.wire.CommandWire;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The leader's tasks and their times. */
class LeaderDutiesTest {
    private static final long START = -5_000_000_000L;
    private static final long TTL_MILLIS = 1_000;
    private static final long OVER = START + TTL_MILLIS * 1_000_000;
    private static final long TERM = 7;
    private static final long FAR = START + 3_600_000_000_000L;

    private final LeaderDuties duties = new LeaderDuties(
            new ViewKeeper(LeaseOptions.DEFAULT, List.of(NodeId.of("a"), NodeId.of("b"))),
            new FeatureLevelKeeper(1, 1),
            1 << 20);

    private final ReplicatedState state = new ReplicatedState();

    LeaderDutiesTest() {
        state.raiseLevel(FeatureLevel.HIGHEST);
    }

    private void begin() {
        duties.observe(true, TERM, START, state, START);
        duties.sessionOpened("s", TTL_MILLIS, START);
    }

    @Test
    void aNodeIsOnDutyOnlyWhileItIsAReadyLeader() {
        for (boolean isReadyLeader : List.of(false, true, false)) {
            duties.observe(isReadyLeader, TERM, START, state, START);
            assertEquals(isReadyLeader, duties.isOnDuty());
        }
    }

    @Test
    void aLeaderWithoutAQuorumDoesNotSpinOnAnExpiredSession() {
        begin();
        assertEquals(List.of(), duties.due(TERM, state, false, 0, OVER));
        assertTrue(duties.deadline(state, false, 0, OVER, FAR) - OVER > 0, "no task may be due at once again");
    }

    @Test
    void anExpiredSessionEndsOnceTheLeaderHasAQuorum() {
        begin();
        duties.due(TERM, state, false, 0, OVER);
        assertTrue(duties.deadline(state, true, 0, OVER, FAR) - OVER <= 0);
        List<CommandBody> due = duties.due(TERM, state, true, 0, OVER);
        assertEquals(List.of(new LockCommand.ExpireSession("s", TERM)), due);
    }

    @Test
    void aLeaderWithoutAQuorumExpiresNoSessions() {
        View both = new View(1, List.of(member("a"), member("b")));
        begin();
        duties.viewChanged(both, true, START);
        long silent = START + 10_000_000_000L;
        assertEquals(List.of(), duties.due(TERM, state, false, 0, silent));
        assertEquals(FAR, duties.deadline(state, false, 0, OVER, FAR));
        duties.leaseRequested(NodeId.of("a"), new LeaseRequest(1, member("a"), 1), true, 0, silent);
        assertInstanceOf(
                ClusterCommand.PrepareView.class,
                duties.due(TERM, state, true, 0, silent).get(0));
    }

    private static Member member(String id) {
        return new Member(NodeId.of(id), 1, 1);
    }

    @Test
    void onlyTheKeepaliveOfAMarkedSessionWaitsForTheLog() {
        NodeId a = NodeId.of("a");
        for (CommandBody body : List.of(
                new LockCommand.OpenSession("marked", TTL_MILLIS, "", a),
                new ClusterCommand.AgeSessions(1, 0, 300),
                new LockCommand.OpenSession("later", TTL_MILLIS, "", a))) {
            long index = state.appliedIndex() + 1;
            Command command = new Command(new Command.CommandId(a, 1, index), index, body);
            LogEntry entry = new LogEntry(index, 1, 1, LogEntry.Kind.COMMAND, CommandWire.encode(command));
            state.apply(entry, Optional.of(command), StateSink.NOBODY);
        }
        duties.observe(true, TERM, START, state, START);
        assertTrue(duties.holds(a, new KeepAlive(1, "marked"), START));
        assertFalse(duties.holds(a, new KeepAlive(2, "later"), START));
    }

    @Test
    void aFollowerHasNoDuties() {
        assertEquals(FAR, duties.deadline(state, true, 0, OVER, FAR));
    }
}
