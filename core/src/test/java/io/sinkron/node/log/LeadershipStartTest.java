package io.sinkron.node.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.cluster.MembershipChange;
import io.sinkron.cluster.Role;
import io.sinkron.common.Command;
import io.sinkron.common.Command.CommandId;
import io.sinkron.common.FeatureLevel;
import io.sinkron.machine.cluster.ClusterMessage.ChangeMembers;
import io.sinkron.machine.cluster.ClusterMessage.Decision;
import io.sinkron.machine.cluster.ClusterMessage.Verdict;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.machine.raft.Raft;
import io.sinkron.machine.raft.RaftEffects;
import io.sinkron.machine.raft.RaftMessage.PreVoteRequest;
import io.sinkron.machine.raft.RaftMessage.PreVoteResponse;
import io.sinkron.machine.raft.RaftMessage.VoteResponse;
import io.sinkron.node.Call;
import io.sinkron.node.NodeOptions;
import io.sinkron.node.Outputs;
import io.sinkron.node.group.GroupCalls;
import io.sinkron.spi.HardState;
import io.sinkron.spi.LogEntry;
import io.sinkron.spi.LogStore;
import io.sinkron.wire.CommandWire;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** The beginning of a leadership: the cluster's time, and numbers that no earlier start has used. */
class LeadershipStartTest {
    private static final long STEP = 100_000_000L;
    private static final long WALL_MILLIS = 3_600_000;
    private static final NodeId N1 = NodeId.of("n1");
    private static final NodeId N2 = NodeId.of("n2");
    private static final NodeId N3 = NodeId.of("n3");

    private long now;
    private List<LogEntry> log = List.of(new LogEntry(1, 1, 0, LogEntry.Kind.NOOP, Bytes.EMPTY));

    private Raft leader(NodeOptions options, long votersMillis) {
        return leader(options, votersMillis, WALL_MILLIS);
    }

    /** Returns a leader whose voters reported this cluster time and have correct wall clocks. */
    private Raft leader(NodeOptions options, long votersMillis, long ownWallMillis) {
        return leader(options, votersMillis, ownWallMillis, 0);
    }

    /** @param silentSteps for so many steps the third voter doesn't answer */
    private Raft leader(NodeOptions options, long votersMillis, long ownWallMillis, int silentSteps) {
        HardState used = new HardState(1, Optional.empty(), 0, 0);
        LogStore.Recovered recovered = new LogStore.Recovered(2, used, Optional.empty(), log);
        Raft raft = new Raft(options.raft(), N1, options.founding(), recovered, new Random(1), now);
        raft.wallClockIs(ownWallMillis, now);
        for (int i = 0; i < 200 && raft.role() != Role.LEADER; i++) {
            now += STEP;
            raft.tick(now);
            RaftEffects effects = raft.effects();
            effects.write().ifPresent(write -> raft.persisted(write.sequence(), now));
            for (RaftEffects.Outgoing sent : effects.messages()) {
                if (sent.message() instanceof PreVoteRequest asked
                        && (i >= silentSteps || sent.to().equals(N2))) {
                    PreVoteResponse answer = new PreVoteResponse(
                            1, asked.term(), true, 0, asked.round(), false, 0, 0, WALL_MILLIS + now / 1_000_000);
                    raft.receive(sent.to(), answer, now);
                }
            }
            if (raft.role() == Role.CANDIDATE) {
                raft.effects().write().ifPresent(write -> raft.persisted(write.sequence(), now));
                raft.receive(N2, new VoteResponse(raft.term(), true, 0, votersMillis), now);
            }
        }
        assertEquals(Role.LEADER, raft.role());
        return raft;
    }

    private static RaftRoute route(Raft raft, ClusterClock clock, NodeOptions options) {
        Applier applier = new Applier(Optional.empty(), options);
        applier.state().raiseLevel(FeatureLevel.HIGHEST);
        LeanCommands lean = new LeanCommands(raft, applier);
        return new RaftRoute(N1, raft, lean, clock, new SnapshotTaker(0, options.limits(), options.raft()), options);
    }

    /** If all nodes stop right afterwards, the next leader may hear of one right clock and one that is behind. */
    @Test
    void theFoundingEntryKeepsTheTimeOfTheFounders() {
        log = List.of();
        Raft raft = leader(NodeOptions.of(N1, List.of(N1, N2, N3)), 0, WALL_MILLIS / 2);
        assertEquals(WALL_MILLIS + now / 1_000_000, raft.lastStampMillis());
    }

    /** The founding election has failed, and the founders' disks have a term and no entry. */
    @Test
    void aFounderWhoseClockIsBehindWaitsForTheThirdClock() {
        log = List.of();
        Raft raft = leader(NodeOptions.of(N1, List.of(N1, N2, N3)), 0, WALL_MILLIS / 2, 30);
        assertEquals(WALL_MILLIS + now / 1_000_000, raft.lastStampMillis());
    }

    @Test
    void theFirstEntryOfATermIsStampedWithTheVotersTime() {
        Raft raft = leader(NodeOptions.of(N1, List.of(N1, N2, N3)), 50_000);
        assertEquals(50_000, raft.lastStampMillis());
    }

    @Test
    void theFirstEntryOfAColdStartIsStampedByTheWallClocks() {
        Raft raft = leader(NodeOptions.of(N1, List.of(N1, N2, N3)), 0, WALL_MILLIS + 2 * 86_400_000L);
        assertEquals(WALL_MILLIS + now / 1_000_000, raft.lastStampMillis());
    }

    @Test
    void theFirstProposalOfAColdStartIsStampedByTheWallClocks() {
        NodeOptions options = NodeOptions.of(N1, List.of(N1, N2, N3));
        Raft raft = leader(options, 0);
        RaftRoute route = route(raft, new ClusterClock(0, 0), options);
        assertEquals(
                Optional.of(true),
                route.proposeHere(
                        CommandWire.encode(new Command(new CommandId(N1, 1, 1), 1, new LockCommand.PassTime())), now));
        assertTrue(raft.lastStampMillis() >= WALL_MILLIS, () -> "stamped " + raft.lastStampMillis());
    }

    @Test
    void aColdStartIgnoresALeadersWallClockTwoDaysAhead() {
        NodeOptions options = NodeOptions.of(N1, List.of(N1, N2, N3));
        Raft raft = leader(options, 0, WALL_MILLIS + 2 * 86_400_000L);
        route(raft, new ClusterClock(0, 0), options)
                .proposeHere(
                        CommandWire.encode(new Command(new CommandId(N1, 1, 1), 1, new LockCommand.PassTime())), now);
        assertEquals(WALL_MILLIS + now / 1_000_000, raft.lastStampMillis());
    }

    @Test
    void theFirstProposalOfARestartedLeaderIsStampedWithItsVotersTime() {
        NodeOptions options = NodeOptions.of(N1, List.of(N1, N2, N3));
        Raft raft = leader(options, 50_000);
        RaftRoute route = route(raft, new ClusterClock(0, 0), options);
        route.proposeHere(CommandWire.encode(new Command(new CommandId(N1, 1, 1), 1, new LockCommand.PassTime())), now);
        assertEquals(50_000, raft.lastStampMillis());
    }

    @Test
    void aLateAnswerToAnEarlierIncarnationIsIgnored() {
        NodeOptions options = NodeOptions.of(N1, List.of(N1, N2, N3));
        Outputs outputs = new Outputs(N1);
        GroupCalls calls = new GroupCalls(N1, leader(options, 0), outputs, 90_000);
        calls.call(new Call.Reconfigure(7, now + 60 * STEP, MembershipChange.remove(N3)), now);
        ChangeMembers ask = assertInstanceOf(ChangeMembers.class, outputs.pollToSelf());
        assertEquals(90_000, ask.attempt());
        calls.decided(new Decision(1, Verdict.NO_SUCH_MEMBER, 0, "late"), now);
        assertEquals(List.of(), outputs.take());
        calls.decided(new Decision(90_000, Verdict.NO_SUCH_MEMBER, 0, "now"), now);
        assertEquals(1, outputs.take().size());
    }
}
