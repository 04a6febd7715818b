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

/**
 * Tracks who the leader is and whether this node may act as the leader, and notifies the node's other components when
 * the leader, the term or this node's role changes. A <em>turn</em> is one iteration of the event loop. Uses no
 * threads, clocks or I/O.
 */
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

    /** Called after the node has applied this turn's log entries, to record whether a new leader has caught up. */
    void applied() {
        if (raft.isReadyLeader() && !applier.isBehind()) {
            readyTerm = raft.term();
        }
    }

    /**
     * Whether this node is the leader and has applied every entry that was committed in earlier terms.
     * {@link Raft#isReadyLeader} is not enough, because it only says that Raft has released those entries for applying.
     */
    boolean isReadyLeader() {
        return raft.isReadyLeader() && readyTerm == raft.term();
    }

    /** Whether {@link #isReadyLeader} is true and a majority has recently confirmed this node's leadership. */
    boolean isSure(long now) {
        return isReadyLeader() && raft.hasQuorum(now);
    }

    /**
     * Reads Raft's current leader, role and term, and notifies the components that are affected by a change. Returns
     * whether one of the three has changed, or this node has started or stopped performing the leader's duties.
     */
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
     * Speeds up the start of a single-member cluster by sending the member's lease requests immediately. The member
     * needs one request to join the view (the list of serving members) and a second to get its lease. If each waited
     * for the renewal timer, every test that starts a node would be delayed.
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
