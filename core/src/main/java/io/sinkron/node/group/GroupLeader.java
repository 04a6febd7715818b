package io.sinkron.node.group;

import io.sinkron.NodeId;
import io.sinkron.cluster.Configuration;
import io.sinkron.cluster.MembershipChange;
import io.sinkron.cluster.Role;
import io.sinkron.cluster.Server;
import io.sinkron.cluster.View;
import io.sinkron.machine.cluster.ClusterMessage.ChangeMembers;
import io.sinkron.machine.cluster.ClusterMessage.Decision;
import io.sinkron.machine.cluster.ClusterMessage.HandOver;
import io.sinkron.machine.cluster.ClusterMessage.Verdict;
import io.sinkron.machine.raft.Raft;
import io.sinkron.machine.raft.RaftAnswers.Reconfigured;
import io.sinkron.machine.raft.RaftAnswers.TransferStarted;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;

/**
 * The leader's side of {@link GroupCalls}: decides on requests to change the cluster's members (the Raft
 * <em>group</em>) or to transfer the leadership.
 *
 * <p>A request may be late, duplicated, or meant for another leader, and must not undo a later decision. It is
 * therefore accepted only in the term that it names, and only if it is newer than every request that this leader has
 * already processed from the same run of the sender's process.
 *
 * <p>A member that is to be removed is first <em>drained</em>: while it still follows the log, it is taken out of the
 * view (the list of serving members), so that its queues and cache keys move to other members. Only then does it leave
 * the group. A leader that is to be removed or demoted first tries to transfer the leadership to a voter that stays,
 * because two departing voters could otherwise pass it back and forth forever. Uses no threads, clocks or I/O.
 */
@NullMarked
final class GroupLeader {
    /** How long a member keeps being drained after the last request to remove it; long enough for several retries. */
    private static final long DRAIN_NANOS = Duration.ofSeconds(3).toNanos();

    /** How long a departing leader waits for requests that remove other voters, before it chooses its successor. */
    private static final long GATHER_NANOS = Duration.ofMillis(50).toNanos();

    private final NodeId self;
    private final Raft raft;
    private final LeaderDuties duties;
    private final TreeMap<NodeId, LatestRequest> asked = new TreeMap<>();

    /** The voters whose removal or demotion was recently requested in this term. */
    private final TreeMap<NodeId, Leaving> leaving = new TreeMap<>();

    private long askedInTerm;
    private boolean hasHandedOver;

    GroupLeader(NodeId self, Raft raft, LeaderDuties duties) {
        this.self = self;
        this.raft = raft;
        this.duties = duties;
    }

    /**
     * Decides on a membership change. Returns empty if this request, or a newer one from the same sender, has already
     * been processed.
     */
    Optional<Decision> decide(
            NodeId from, long fromIncarnation, ChangeMembers ask, View current, View active, long now) {
        if (raft.role() != Role.LEADER || raft.term() != ask.term() || !duties.isOnDuty()) {
            return Optional.of(notNow(ask.attempt(), "this node is not the leader, or has only just been elected"));
        }
        if (!isNewest(from, fromIncarnation, ask.attempt())) {
            return Optional.empty();
        }
        MembershipChange change = new MembershipChange(ask.voters(), ask.learners(), ask.removed());
        return Optional.of(decide(change, ask.attempt(), current, active, now));
    }

    private Decision decide(MembershipChange change, long attempt, View current, View active, long now) {
        Configuration group = raft.configuration();
        noteLeaving(group, change, now);
        if (!group.isSettled() && isInProgress(group, change)) {
            return decision(attempt, Verdict.UNDERWAY, "");
        }
        if (!group.isSettled() && onlyShrinks(group, change) && isOnlyShrinking(group)) {
            return notNow(attempt, "other members are being removed");
        }
        if (!group.isSettled() && !abandonsChange(group, change)) {
            return decision(
                    attempt,
                    Verdict.OTHER_CHANGE,
                    "another change of the members is in progress; its voters will be " + wantedVoters(group));
        }
        for (NodeId node : change.removed()) {
            if (!group.contains(node)) {
                return decision(attempt, Verdict.NO_SUCH_MEMBER, node + " does not belong to the cluster");
            }
        }
        if (leavesNoVoter(group, change)) {
            return decision(attempt, raft.reconfigure(change, now));
        }
        if (takesVote(change, self) && leaving.containsKey(self) && !hasHandedOver) {
            if (now - leaving.get(self).sinceNanos < GATHER_NANOS) {
                return notNow(
                        attempt, "the change removes the leader, which must first choose its successor; retry shortly");
            }
            hasHandedOver = true;
            for (NodeId voter : group.votingNodes()) {
                if (stays(voter, now) && raft.transfer(Optional.of(voter), now) instanceof TransferStarted.Started) {
                    return notNow(
                            attempt, "the change removes the leader; " + voter + " takes over first, so retry shortly");
                }
            }
        }
        if (mustDrain(change, current, active)) {
            duties.drain(change.removed(), now + DRAIN_NANOS, now);
            return decision(
                    attempt,
                    Verdict.DRAINING,
                    "the members " + change.removed() + " must first hand over their queues and cache keys;"
                            + " retry their removal shortly");
        }
        return decision(attempt, raft.reconfigure(change, now));
    }

    private void noteLeaving(Configuration group, MembershipChange change, long now) {
        leaving.values().removeIf(each -> now - each.untilNanos >= 0);
        leaving.keySet().retainAll(group.votingNodes());
        for (NodeId voter : group.votingNodes()) {
            if (takesVote(change, voter)) {
                long since = leaving.containsKey(voter) ? leaving.get(voter).sinceNanos : now;
                leaving.put(voter, new Leaving(since, now + DRAIN_NANOS));
            }
        }
    }

    /**
     * Whether a voter is expected to remain: as far as this leader knows, it is not being removed, demoted or stopped.
     */
    boolean stays(NodeId voter, long now) {
        boolean isLeaving = leaving.containsKey(voter) && now - leaving.get(voter).untilNanos < 0;
        return !isLeaving && !duties.isStopping(voter).orElse(false);
    }

    private static boolean takesVote(MembershipChange change, NodeId node) {
        return change.removed().contains(node) || change.learners().containsKey(node);
    }

    /** Whether the change only removes and demotes members. */
    private static boolean onlyShrinks(Configuration group, MembershipChange change) {
        return change.voters().isEmpty() && change.learners().keySet().stream().allMatch(group::contains);
    }

    private static boolean onlyRemoves(MembershipChange change) {
        return change.voters().isEmpty() && change.learners().isEmpty();
    }

    /**
     * Whether the change in progress adds no voter. Such a change doesn't wait for a node to catch up, so it ends
     * within a few round trips.
     */
    private static boolean isOnlyShrinking(Configuration group) {
        List<Server> before = group.isJoint() ? group.outgoing() : group.voters();
        return before.containsAll(wantedVoters(group));
    }

    private static List<Server> wantedVoters(Configuration group) {
        return group.target().isEmpty() ? group.voters() : group.target();
    }

    /** Whether the change in progress already includes this one, so that the request is a repetition. */
    private static boolean isInProgress(Configuration group, MembershipChange change) {
        TreeSet<NodeId> voters = new TreeSet<>();
        wantedVoters(group).forEach(server -> voters.add(server.id()));
        return voters.containsAll(change.voters().keySet())
                && change.learners().keySet().stream().allMatch(id -> group.contains(id) && !voters.contains(id))
                && change.removed().stream().noneMatch(id -> voters.contains(id) || isLearner(group, id));
    }

    /** Whether the change would leave no voter. Raft refuses such a change, so no member should be drained for it. */
    private static boolean leavesNoVoter(Configuration group, MembershipChange change) {
        return change.voters().isEmpty()
                && wantedVoters(group).stream().map(Server::id).allMatch(id -> takesVote(change, id));
    }

    private static boolean isLearner(Configuration group, NodeId node) {
        return group.learners().stream().anyMatch(server -> server.id().equals(node));
    }

    /**
     * Whether the change only removes non-voters, such as new members that have not caught up yet. This is allowed
     * while another change is in progress, because a new member that never starts would otherwise block all changes
     * forever.
     */
    private static boolean abandonsChange(Configuration group, MembershipChange change) {
        return onlyRemoves(change)
                && change.removed().stream().allMatch(id -> group.contains(id) && !group.isVoter(id));
    }

    /**
     * Whether a member to be removed is still in the view, and the view has other members that can take over its work.
     */
    private static boolean mustDrain(MembershipChange change, View current, View active) {
        boolean isThere = false;
        for (View view : new View[] {current, active}) {
            isThere |=
                    view.members().stream().anyMatch(member -> change.removed().contains(member.id()));
        }
        boolean hasOthers =
                current.members().stream().anyMatch(member -> !change.removed().contains(member.id()));
        return isThere && hasOthers;
    }

    private Decision decision(long attempt, Reconfigured outcome) {
        return switch (outcome) {
            case Reconfigured.Accepted accepted -> new Decision(attempt, Verdict.UNDERWAY, accepted.index(), "");
            case Reconfigured.Unchanged _ -> decision(attempt, Verdict.DONE, "");
            case Reconfigured.Refused refused ->
                switch (refused.reason()) {
                    // If the previous change has no further steps and only waits to be committed, as after a change of
                    // address, it normally ends within milliseconds. So ask for a retry instead of refusing.
                    case IN_PROGRESS ->
                        raft.configuration().isSettled()
                                ? notNow(attempt, refused.detail())
                                : decision(attempt, Verdict.OTHER_CHANGE, refused.detail());
                    case NOT_READY, TRANSFERRING -> notNow(attempt, refused.detail());
                    case NO_SUCH_MEMBER -> decision(attempt, Verdict.NO_SUCH_MEMBER, refused.detail());
                    case BAD_REQUEST -> decision(attempt, Verdict.BAD_REQUEST, refused.detail());
                };
            case Reconfigured.NotLeader _ ->
                notNow(attempt, "the member that was asked is not the leader; retry shortly");
        };
    }

    /**
     * Decides on a transfer of the leadership. Returns empty if this request, or a newer one from the same sender, has
     * already been processed.
     */
    Optional<Decision> decide(NodeId from, long fromIncarnation, HandOver ask, long now) {
        if (raft.role() != Role.LEADER || raft.term() != ask.term()) {
            return Optional.of(notNow(ask.attempt(), "the member that was asked is not the leader; retry shortly"));
        }
        if (!isNewest(from, fromIncarnation, ask.attempt())) {
            return Optional.empty();
        }
        if (ask.to().filter(self::equals).isPresent()) {
            return Optional.of(decision(ask.attempt(), Verdict.DONE, ""));
        }
        Configuration group = raft.configuration();
        if (ask.to().isPresent() && !group.isVoter(ask.to().get())) {
            return Optional.of(decision(
                    ask.attempt(), Verdict.NO_SUCH_MEMBER, ask.to().get() + " is not a voting member of the cluster"));
        }
        if (ask.to().isEmpty() && group.votingNodes().size() < 2) {
            return Optional.of(decision(
                    ask.attempt(), Verdict.BAD_REQUEST, "there is no other voting member to take over the leadership"));
        }
        TransferStarted outcome = raft.transfer(ask.to(), now);
        if (outcome instanceof TransferStarted.Started) {
            return Optional.of(decision(ask.attempt(), Verdict.UNDERWAY, ""));
        }
        return Optional.of(notNow(
                ask.attempt(),
                outcome instanceof TransferStarted.Refused refused
                        ? refused.detail()
                        : "the member that was asked is not the leader; retry shortly"));
    }

    private boolean isNewest(NodeId from, long fromIncarnation, long attempt) {
        if (askedInTerm != raft.term()) {
            askedInTerm = raft.term();
            asked.clear();
            leaving.clear();
            hasHandedOver = false;
        }
        LatestRequest before = asked.get(from);
        if (before != null && before.incarnation == fromIncarnation && attempt <= before.attempt) {
            return false;
        }
        asked.put(from, new LatestRequest(fromIncarnation, attempt));
        return true;
    }

    private Decision notNow(long attempt, String detail) {
        return decision(attempt, Verdict.NOT_NOW, detail);
    }

    private Decision decision(long attempt, Verdict verdict, String detail) {
        return new Decision(attempt, verdict, raft.commitIndex(), detail);
    }

    /** When a voter's removal or demotion was first requested, and when the latest such request expires. */
    private record Leaving(long sinceNanos, long untilNanos) {}

    /** Identifies the newest request from a node, so that older and duplicated ones can be ignored. */
    private record LatestRequest(long incarnation, long attempt) {}
}
