package io.sinkron.node.core;

import io.sinkron.NodeId;
import io.sinkron.cluster.NodeEvent;
import io.sinkron.cluster.Role;
import io.sinkron.machine.raft.Raft;
import io.sinkron.node.Outputs;
import io.sinkron.node.group.Group;
import io.sinkron.node.group.LeaderDuties;
import io.sinkron.node.group.LeaderLink;
import io.sinkron.node.log.Applier;
import io.sinkron.node.log.Proposer;
import io.sinkron.node.log.RaftRoute;
import io.sinkron.node.log.Reads;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Knows the leader and whether this node may act as it, and tells the node's parts of a change. Pure. */
@NullMarked
final class LeaderWatch {
    private final Raft raft;
    private final Applier applier;
    private final LeaderDuties duties;
    private final RaftRoute route;
    private final LeaderLink leaderLink;
    private final Proposer proposer;
    private final Reads reads;
    private final Group group;
    private final Outputs outputs;

    private Optional<NodeId> leader = Optional.empty();
    private Role role = Role.FOLLOWER;
    private long term;
    private long readyTerm;
    private long activeEpoch;

    LeaderWatch(
            Raft raft,
            Applier applier,
            LeaderDuties duties,
            RaftRoute route,
            LeaderLink leaderLink,
            Proposer proposer,
            Reads reads,
            Group group,
            Outputs outputs) {
        this.raft = raft;
        this.applier = applier;
        this.duties = duties;
        this.route = route;
        this.leaderLink = leaderLink;
        this.proposer = proposer;
        this.reads = reads;
        this.group = group;
        this.outputs = outputs;
    }

    /** Returns the leader as of the last {@link #observe}. */
    Optional<NodeId> leader() {
        return leader;
    }

    /** Notes that the node has applied the entries of this turn. */
    void applied() {
        if (raft.isReadyLeader() && !applier.isBehind()) {
            readyTerm = raft.term();
        }
    }

    /**
     * Whether this node leads and its state includes all earlier commits. Raft's own answer covers only what it has
     * handed out.
     */
    boolean isReadyLeader() {
        return raft.isReadyLeader() && readyTerm == raft.term();
    }

    /** Whether this node is a ready leader that a majority follows. */
    boolean isSure(long now) {
        return isReadyLeader() && raft.hasQuorum(now);
    }

    /** Takes over what Raft has decided in this turn. Returns whether the leader or this node's duties have changed. */
    boolean observe(long now) {
        boolean wasOnDuty = duties.isOnDuty();
        duties.observe(isReadyLeader(), raft.term(), raft.earlierQuorumEndNanos(), applier.state(), now);
        duties.hasAppliedAll(applier.state().appliedIndex() >= raft.commitIndex());
        boolean isNewLeader = !raft.leader().equals(leader);
        boolean hasWon = raft.role() == Role.LEADER && role != Role.LEADER;
        boolean isChanged = isNewLeader || raft.role() != role || raft.term() != term;
        leader = raft.leader();
        role = raft.role();
        term = raft.term();
        if (hasWon) {
            route.beginLeadership(now);
        }
        if (isNewLeader) {
            leaderLink.askForLease(now);
            outputs.publish(new NodeEvent.LeaderChanged(leader, term));
        }
        if (isChanged && leader.isPresent()) {
            proposer.leaderChanged(now);
            reads.leaderChanged(now);
            group.leaderChanged(now);
        }
        askForLeaseIfAlone(wasOnDuty, now);
        return isChanged || wasOnDuty != duties.isOnDuty();
    }

    /**
     * A single node needs one request to enter its own view, and another for its lease. If both waited for the timer of
     * renewals, every test that starts a node would wait too.
     */
    private void askForLeaseIfAlone(boolean wasOnDuty, long now) {
        long epoch = applier.state().view().active().epoch();
        boolean hasAdvanced = duties.isOnDuty() && (!wasOnDuty || epoch != activeEpoch);
        activeEpoch = epoch;
        if (hasAdvanced && raft.configuration().members().size() == 1) {
            leaderLink.askForLease(now);
        }
    }
}
