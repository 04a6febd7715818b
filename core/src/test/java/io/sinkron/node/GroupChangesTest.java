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
import io.sinkron.cluster.MembershipChange;
import io.sinkron.cluster.NodeEvent;
import io.sinkron.cluster.NodeStatus.MemberState;
import io.sinkron.cluster.Role;
import io.sinkron.cluster.View;
import io.sinkron.machine.cache.CacheMessage;
import io.sinkron.machine.cache.CacheRequest;
import io.sinkron.machine.cluster.ClusterAnswer;
import io.sinkron.machine.cluster.ClusterMessage;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.machine.lock.LockMessage;
import io.sinkron.machine.queue.QueueMessage;
import io.sinkron.machine.queue.QueueRequest;
import io.sinkron.machine.raft.RaftMessage;
import io.sinkron.machine.raft.RaftMessage.Proposals;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Each possible result of a change of the members or of the leader. */
@Tag("slow")
class GroupChangesTest {
    private static final long SECOND = 1_000_000_000L;
    private static final NodeId N1 = NodeId.of("n1");
    private static final NodeId N2 = NodeId.of("n2");
    private static final NodeId N3 = NodeId.of("n3");
    private static final NodeId N4 = NodeId.of("n4");
    private static final List<NodeId> FOUNDERS = List.of(N1, N2, N3);

    private static final LockCommand OPEN = new LockCommand.OpenSession("s", 30_000, "", N1);

    private NodeGroup group;
    private NodeId leader;

    /** Returns a follower. */
    private NodeId other;

    /** Returns the other follower. */
    private NodeId third;

    @BeforeEach
    void threeNodes() {
        group = new NodeGroup(3, UnaryOperator.identity());
        leader = group.leader();
        List<NodeId> others = FOUNDERS.stream().filter(id -> !id.equals(leader)).toList();
        other = others.get(0);
        third = others.get(1);
        group.advance(SECOND);
    }

    private <T extends Answer> T answer(long call, Class<T> type) {
        return assertInstanceOf(type, group.answer(call).orElse(null));
    }

    private Set<NodeId> live() {
        View view = group.node(group.leader()).status().active();
        return new TreeSet<>(view.members().stream().map(member -> member.id()).toList());
    }

    private List<NodeId> members(NodeId at) {
        return group.node(at).status().group().members();
    }

    private void addFourth() {
        group.join(N4);
        long call = group.reconfigure(other, MembershipChange.addVoter(N4, "h:4"), 10 * SECOND);
        group.advance(3 * SECOND);
        answer(call, ClusterAnswer.MembersChanged.class);
    }

    @Test
    void aJoiningNodeRefusesCallsUntilItIsAdded() {
        group.join(N4);
        group.advance(SECOND);
        assertEquals(MemberState.JOINING, group.node(N4).status().memberState());
        Refusal.Unavailable refused = answer(group.call(N4, OPEN), Refusal.Unavailable.class);
        assertTrue(refused.reason().contains("not joined"), refused.reason());

        long call = group.reconfigure(other, MembershipChange.addVoter(N4, "h:4"), 10 * SECOND);
        group.advance(3 * SECOND);
        answer(call, ClusterAnswer.MembersChanged.class);
        assertEquals(List.of(N1, N2, N3, N4), group.node(other).status().group().votingNodes());
        assertEquals(Set.of(N1, N2, N3, N4), live());
        assertEquals(MemberState.MEMBER, group.node(N4).status().memberState());
        long served = group.call(N4, OPEN);
        group.advance(SECOND / 10);
        assertFalse(group.answer(served).orElseThrow() instanceof Refusal);
    }

    @Test
    void aLearnerServesWithoutAVote() {
        group.join(N4);
        long call = group.reconfigure(leader, MembershipChange.addLearner(N4, "h:4"), 10 * SECOND);
        group.advance(3 * SECOND);
        answer(call, ClusterAnswer.MembersChanged.class);
        assertEquals(FOUNDERS, group.node(leader).status().group().votingNodes());
        assertEquals(Set.of(N1, N2, N3, N4), live());
    }

    @Test
    void aRemovedMemberLeavesTheViewBeforeTheGroup() {
        long call = group.reconfigure(other, MembershipChange.remove(third), 10 * SECOND);
        for (int i = 0; i < 1_000 && members(leader).contains(third); i++) {
            assertEquals(Optional.empty(), group.answer(call));
            group.advance(5_000_000);
        }
        assertFalse(members(leader).contains(third));
        assertEquals(Set.of(leader, other), live(), "the node has left the view before it leaves the group");
        group.advance(SECOND);
        answer(call, ClusterAnswer.MembersChanged.class);
        assertFalse(group.peers(leader).contains(third), () -> "peers: " + group.peers(leader));
    }

    @Test
    void aRemovedMemberLogsItOnceAndRefusesCalls() {
        group.reconfigure(leader, MembershipChange.remove(third), 10 * SECOND);
        group.advance(5 * SECOND);
        assertEquals(MemberState.REMOVED, group.node(third).status().memberState());
        long events = group.events(third).stream()
                .filter(event -> event instanceof NodeEvent.Removed)
                .count();
        assertEquals(1, events);
        Refusal.Unavailable refused = answer(group.call(third, OPEN), Refusal.Unavailable.class);
        assertTrue(refused.reason().contains("not a member"), refused.reason());
        long term = group.node(leader).status().term();
        group.advance(10 * SECOND);
        assertEquals(term, group.node(leader).status().term(), "the removed node causes no election");
    }

    @Test
    void aRemovedMemberEndsItsOpenCallsAtOnce() {
        group.lose(message -> message instanceof Proposals
                || message instanceof RaftMessage.ReadRequest
                || message instanceof LockMessage.KeepAlive
                || message instanceof QueueMessage
                || message instanceof CacheMessage);
        long changed = group.call(third, OPEN, 60 * SECOND);
        long extended = group.keepAlive(third, "s", 60 * SECOND);
        long read = group.call(third, new LockCommand.ReadSessions("s"), 60 * SECOND);
        Bytes key = Bytes.utf8("k");
        CacheRequest.Put put = new CacheRequest.Put(key, key, -1, 0, Durability.BACKED_UP, Optional.empty());
        List<Long> written = new ArrayList<>();
        List<Long> received = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            written.add(group.cache(third, new CacheRequest.Get(Bytes.utf8("k" + i)), 60 * SECOND));
            received.add(group.queue(third, "q" + i, new QueueRequest.Dequeue(1, 20_000, 1_000, ""), 60 * SECOND));
        }
        written.add(group.cache(third, put, 60 * SECOND));
        group.reconfigure(leader, MembershipChange.remove(third), 10 * SECOND);
        for (int i = 0; i < 2_000 && group.node(third).status().memberState() != MemberState.REMOVED; i++) {
            group.advance(5_000_000);
        }
        answer(changed, Refusal.OutcomeUnknown.class);
        answer(extended, Refusal.Unavailable.class);
        answer(read, Refusal.Unavailable.class);
        Stream.concat(written.stream(), received.stream())
                .forEach(call -> assertTrue(group.answer(call).isPresent(), () -> "still open: " + call));
    }

    @Test
    void aRemovedLeaderTransfersLeadershipFirst() {
        long call = group.reconfigure(leader, MembershipChange.remove(leader), 10 * SECOND);
        group.advance(6 * SECOND);
        answer(call, ClusterAnswer.MembersChanged.class);
        NodeId next = group.leader();
        assertNotEquals(leader, next);
        assertFalse(members(next).contains(leader));
        assertEquals(MemberState.REMOVED, group.node(leader).status().memberState());
        assertEquals(Role.FOLLOWER, group.node(leader).status().role());
    }

    @Test
    void oneChangeReplacesAMember() {
        group.join(N4);
        long call = group.reconfigure(leader, MembershipChange.replace(third, N4, "h:4"), 10 * SECOND);
        group.advance(6 * SECOND);
        answer(call, ClusterAnswer.MembersChanged.class);
        assertEquals(Set.of(leader, other, N4), live());
    }

    @Test
    void changesAlreadyInEffectSucceedAtOnce() {
        addFourth();
        answer(
                group.reconfigure(third, MembershipChange.addVoter(N4, "h:4"), SECOND),
                ClusterAnswer.MembersChanged.class);
    }

    @Test
    void impossibleChangesAreRefused() {
        answer(group.reconfigure(other, MembershipChange.remove(N4), SECOND), ClusterAnswer.NoSuchMember.class);
        TreeSet<NodeId> all = new TreeSet<>(FOUNDERS);
        MembershipChange nobody = new MembershipChange(new TreeMap<>(), new TreeMap<>(), all);
        answer(group.reconfigure(other, nobody, SECOND), Refusal.BadRequest.class);
        MembershipChange nothing = new MembershipChange(new TreeMap<>(), new TreeMap<>(), new TreeSet<>());
        answer(group.reconfigure(other, nothing, SECOND), Refusal.BadRequest.class);
        assertEquals(FOUNDERS, members(leader));
        group.advance(3 * SECOND);
        assertEquals(Set.copyOf(FOUNDERS), live(), "an impossible change drains no node");
    }

    @Test
    void whileAnAddedNodeIsMissingOtherChangesAreRefusedAndItCanBeRemoved() {
        long waiting = group.reconfigure(other, MembershipChange.addVoter(N4, "h:4"), 60 * SECOND);
        group.advance(SECOND);
        assertEquals(Optional.empty(), group.answer(waiting));
        answer(group.reconfigure(third, MembershipChange.remove(other), SECOND), ClusterAnswer.ChangeInProgress.class);
        long again = group.reconfigure(third, MembershipChange.addVoter(N4, "h:4"), 2 * SECOND);
        assertEquals(Optional.empty(), group.answer(again), "the same change is already in progress");
        answer(group.reconfigure(third, MembershipChange.remove(N4), SECOND), ClusterAnswer.MembersChanged.class);
        assertEquals(FOUNDERS, members(leader));
    }

    @Test
    void aSlowChangeIsIndeterminateAndContinues() {
        long call = group.reconfigure(other, MembershipChange.addVoter(N4, "h:4"), SECOND);
        group.advance(2 * SECOND);
        Refusal.OutcomeUnknown unknown = answer(call, Refusal.OutcomeUnknown.class);
        assertTrue(unknown.detail().contains("waits for {n4=h:4}"), unknown.detail());
        group.join(N4);
        group.advance(3 * SECOND);
        assertEquals(List.of(N1, N2, N3, N4), group.node(other).status().group().votingNodes());
    }

    @Test
    void aMemberThatBeginsToStopEndsItsOpenChangeAsIndeterminate() {
        long call = group.reconfigure(other, MembershipChange.addVoter(N4, "h:4"), 60 * SECOND);
        group.advance(SECOND);
        group.cut(other);
        group.stop(other, 30 * SECOND);
        group.settle();
        Refusal.OutcomeUnknown unknown = answer(call, Refusal.OutcomeUnknown.class);
        assertTrue(unknown.detail().contains("check the list of members"), unknown.detail());
    }

    @Test
    void withoutALeaderAChangeEndsWithoutEffect() {
        group.cut(other);
        group.advance(5 * SECOND);
        long call = group.reconfigure(other, MembershipChange.remove(third), SECOND);
        group.advance(2 * SECOND);
        answer(call, Refusal.Unavailable.class);
        group.heal(other);
        group.advance(5 * SECOND);
        assertEquals(FOUNDERS, members(group.leader()));
    }

    @Test
    void aRequestIsRepeatedWhenItsAnswerIsLost() {
        group.join(N4);
        int[] answers = {0};
        group.lose(message -> message instanceof ClusterMessage.Decision && answers[0]++ < 3);
        long call = group.reconfigure(other, MembershipChange.addVoter(N4, "h:4"), 10 * SECOND);
        group.advance(5 * SECOND);
        answer(call, ClusterAnswer.MembersChanged.class);
    }

    @Test
    void aChangeContinuesUnderTheNextLeader() {
        long call = group.reconfigure(other, MembershipChange.addVoter(N4, "h:4"), 30 * SECOND);
        group.advance(SECOND);
        group.cut(leader);
        group.join(N4);
        group.advance(8 * SECOND);
        answer(call, ClusterAnswer.MembersChanged.class);
    }

    @Test
    void aDelayedRequestDoesNotUndoALaterChange() {
        addFourth();
        List<ClusterMessage.ChangeMembers> asks = new ArrayList<>();
        group.lose(message -> {
            if (message instanceof ClusterMessage.ChangeMembers ask) {
                asks.add(ask);
            }
            return false;
        });
        long removed = group.reconfigure(other, MembershipChange.remove(N4), 10 * SECOND);
        group.advance(3 * SECOND);
        answer(removed, ClusterAnswer.MembersChanged.class);
        long added = group.reconfigure(third, MembershipChange.addVoter(N4, "h:4"), 10 * SECOND);
        group.advance(3 * SECOND);
        answer(added, ClusterAnswer.MembersChanged.class);
        List<ClusterMessage.ChangeMembers> late =
                asks.stream().filter(ask -> !ask.removed().isEmpty()).toList();
        assertFalse(late.isEmpty());
        for (int i = 0; i < 30; i++) {
            late.forEach(ask -> group.deliver(other, leader, ask));
            group.advance(SECOND / 10);
        }
        assertEquals(List.of(N1, N2, N3, N4), members(leader));
    }

    @Test
    void leadershipIsTransferredToTheNamedNode() {
        ClusterAnswer.LeaderIs any = answer(transferAndWait(other, Optional.empty()), ClusterAnswer.LeaderIs.class);
        assertNotEquals(leader, any.leader());
        ClusterAnswer.LeaderIs back = answer(transferAndWait(other, Optional.of(leader)), ClusterAnswer.LeaderIs.class);
        assertEquals(leader, back.leader());
        assertTrue(back.term() > any.term());
        ClusterAnswer.LeaderIs same = answer(transferAndWait(third, Optional.of(leader)), ClusterAnswer.LeaderIs.class);
        assertEquals(leader, same.leader());
        assertEquals(back.term(), same.term(), "no transfer is needed");
    }

    private long transferAndWait(NodeId at, Optional<NodeId> to) {
        long call = group.transfer(at, to, 5 * SECOND);
        group.advance(SECOND);
        return call;
    }

    @Test
    void leadershipIsNotTransferredToIneligibleNodes() {
        answer(transferAndWait(other, Optional.of(N4)), Refusal.BadRequest.class);
        group.cut(third);
        group.advance(2 * SECOND);
        long call = group.transfer(other, Optional.of(third), SECOND);
        group.advance(2 * SECOND);
        answer(call, Refusal.Unavailable.class);
        assertEquals(leader, group.leader());
    }

    @Test
    void anUnconfirmedTransferIsIndeterminate() {
        group.lose(message -> message instanceof ClusterMessage.Decision || message instanceof RaftMessage);
        long call = group.transfer(other, Optional.of(third), SECOND);
        group.advance(2 * SECOND);
        answer(call, Refusal.OutcomeUnknown.class);
    }

    @Test
    void aCommandDuringATransferIsPerformedByTheNextLeader() {
        long transfer = group.transfer(leader, Optional.of(other), 5 * SECOND);
        long command = group.call(leader, OPEN, 5 * SECOND);
        group.advance(3 * SECOND);
        answer(transfer, ClusterAnswer.LeaderIs.class);
        assertFalse(group.answer(command).orElseThrow() instanceof Refusal);
    }

    @Test
    void aMemberTellsAPartitionedNodeThatItWasRemoved() {
        group.cut(third);
        long call = group.reconfigure(leader, MembershipChange.remove(third), 10 * SECOND);
        group.advance(8 * SECOND);
        answer(call, ClusterAnswer.MembersChanged.class);
        assertEquals(
                MemberState.MEMBER,
                group.node(third).status().memberState(),
                "the node still counts itself as a member");
        group.cut(leader);
        group.heal(third);
        group.advance(SECOND);
        assertEquals(MemberState.REMOVED, group.node(third).status().memberState());
    }

    @Test
    void theLeaderWritesTheAddressAtWhichAMemberAnsweredIntoTheLog() {
        for (NodeId node : FOUNDERS) {
            group.node(node).step(new Input.Reached(third, "new:3"), group.now());
        }
        group.advance(SECOND);
        assertEquals("new:3", group.node(other).status().group().addresses().get(third));
        assertEquals(FOUNDERS, group.node(other).status().group().votingNodes());

        long call = group.reconfigure(leader, MembershipChange.addVoter(third, "newer:3"), SECOND);
        group.advance(2 * SECOND);
        answer(call, ClusterAnswer.MembersChanged.class);
        NodeId next = group.leader();
        group.transfer(next, Optional.empty(), SECOND);
        group.advance(2 * SECOND);
        assertEquals(
                "newer:3",
                group.node(other).status().group().addresses().get(third),
                "earlier proven addresses are forgotten");
    }

    @Test
    void aJoiningNodeAcceptsItsSeedsUntilItIsAMember() {
        group.join(N4);
        group.advance(SECOND / 10);
        assertEquals(Set.copyOf(FOUNDERS), group.peers(N4));
        long call = group.reconfigure(leader, MembershipChange.replace(third, N4, "h:4"), 10 * SECOND);
        group.advance(8 * SECOND);
        answer(call, ClusterAnswer.MembersChanged.class);
        assertEquals(Set.of(leader, other, N4), group.peers(N4));
    }
}
