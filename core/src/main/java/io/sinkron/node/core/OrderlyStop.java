package io.sinkron.node.core;

import io.sinkron.NodeId;
import io.sinkron.Refusal;
import io.sinkron.cluster.Member;
import io.sinkron.cluster.Role;
import io.sinkron.cluster.View;
import io.sinkron.machine.cluster.ClusterMessage;
import io.sinkron.machine.cluster.ClusterMessage.StopGranted;
import io.sinkron.machine.cluster.ClusterMessage.StopRequest;
import io.sinkron.machine.cluster.ViewTable;
import io.sinkron.machine.raft.Raft;
import io.sinkron.node.NodeEffect;
import io.sinkron.node.Outputs;
import io.sinkron.node.group.Group;
import io.sinkron.node.group.LeaderDuties;
import io.sinkron.node.group.LeaderLink;
import io.sinkron.node.health.SlowMembers;
import io.sinkron.node.state.ReplicatedState;
import io.sinkron.node.stores.Services;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;

/**
 * Stops this node in order, so that no call at another node fails, ends as unknown, or waits for the end of a lease.
 *
 * <pre>
 *   RUNNING ──begin──▶ SAVING ──▶ HANDING_OVER ──not needed now──▶ LEAVING ──no view has it──▶ STOPPED
 *                                      └────── alone, cut off, or the time is over ─────────────▲
 * </pre>
 *
 * <ol>
 * <li>It takes no more calls of its clients. Waits end; other calls continue to their ends. Dirty cache lines go to
 *   main memory. It waits for those without a backup, because a lagging node is excluded once the view changes.
 *   It also waits for a backlog, which would hold up that view.
 * <li>A leader transfers leadership first, because an interrupted stop then harms the others least.
 * <li>It asks for no share of the ring. While it is alive, a view gives its queues and lines to others, as when a node
 *   joins.
 * <li>It asks each member of that view whether it is still needed, for the answer to a request or for a backup.
 * <li>It returns its lease to the leader. So the next view, without this node, needn't wait for the lease's end.
 * </ol>
 *
 * <p>No step is needed for safety. If one takes too long, this node stops anyway, and the others continue as after a
 * crash. This class also answers other nodes that stop. Pure.
 */
final class OrderlyStop {
    private static final long ASK_NANOS = 20_000_000;
    private static final long TRANSFER_NANOS = 200_000_000;
    /** The time that saving leaves for the hand-over, unless that is more than half of the patience. */
    private static final long HAND_OVER_NANOS = 2_500_000_000L;

    /**
     * How long there may be neither a leader nor a lease before this node considers itself cut off; longer than an
     * election on a slow machine.
     */
    private static final long CUT_OFF_NANOS = 2_000_000_000;

    private enum Phase {
        RUNNING,
        SAVING,
        HANDING_OVER,
        LEAVING,
        STOPPED
    }

    private final NodeId self;
    private final long incarnation;
    private final Raft raft;
    private final LeaderLink leaderLink;
    private final Services services;
    private final Group group;
    private final LeaderDuties duties;
    private final SlowMembers slowMembers;
    private final CallEnds ends;
    private final Outputs outputs;
    private final TreeSet<NodeId> granted = new TreeSet<>();
    private Phase phase = Phase.RUNNING;
    private long call;
    private long deadlineNanos;
    private long handOverAtNanos;
    private long askedEpoch;
    private long askAtNanos;
    private long transferAtNanos;
    private long connectedNanos;
    private int transfers;

    OrderlyStop(
            NodeId self,
            long incarnation,
            Raft raft,
            LeaderLink leaderLink,
            Services services,
            Group group,
            LeaderDuties duties,
            SlowMembers slowMembers,
            CallEnds ends,
            Outputs outputs) {
        this.self = self;
        this.incarnation = incarnation;
        this.raft = raft;
        this.leaderLink = leaderLink;
        this.services = services;
        this.group = group;
        this.duties = duties;
        this.slowMembers = slowMembers;
        this.ends = ends;
        this.outputs = outputs;
    }

    /**
     * Begins the stop. The call is completed with {@link io.sinkron.machine.cache.CacheAnswer.Flushed} when this node may stop, or
     * at the deadline.
     */
    void begin(long stopCall, long deadline, long now) {
        if (phase != Phase.RUNNING) {
            outputs.add(new NodeEffect.Complete(stopCall, services.unsaved(), Optional.empty()));
            return;
        }
        phase = Phase.SAVING;
        call = stopCall;
        deadlineNanos = deadline;
        handOverAtNanos = deadline - Math.min(HAND_OVER_NANOS, (deadline - now) / 2);
        askAtNanos = now;
        transferAtNanos = now;
        connectedNanos = now;
        group.endCalls();
        ends.endWaits(now);
        services.close(deadline, now);
        handOverIfSaved(now);
    }

    private void handOverIfSaved(long now) {
        if (phase == Phase.SAVING && (now - handOverAtNanos >= 0 || !services.hasLastCopies())) {
            phase = Phase.HANDING_OVER;
            leaderLink.giveUpShare(now);
        }
    }

    /** Returns why this node takes no calls; empty before {@link #begin}. */
    Optional<Refusal> refusal() {
        return phase == Phase.RUNNING ? Optional.empty() : Optional.of(Refusal.Unavailable.STOPPING);
    }

    /**
     * Takes another node's question whether it may stop, or an answer to this node's question. Returns false for other
     * messages.
     */
    boolean receive(NodeId from, ClusterMessage message, ViewTable views) {
        if (message instanceof StopRequest request) {
            if (views.active().epoch() >= request.epoch() && !services.needs(from)) {
                outputs.send(from, new StopGranted(request.epoch()));
            }
        } else if (message instanceof StopGranted answer) {
            if (answer.epoch() == askedEpoch) {
                granted.add(from);
            }
        } else {
            return false;
        }
        return true;
    }

    /**
     * Takes the next step if it is due, and returns whether it did. Call it in every turn.
     *
     * @param hasClients whether client processes are still connected, so that they may lack answers
     */
    boolean advance(ReplicatedState state, Optional<NodeId> leader, boolean hasClients, long now) {
        if (phase == Phase.RUNNING || phase == Phase.STOPPED) {
            return false;
        }
        View active = state.view().active();
        if (leader.isPresent() || leaderLink.hasLease(now)) {
            connectedNanos = now;
        }
        handOverIfSaved(now);
        if (phase == Phase.SAVING) {
            return false;
        }
        boolean isCutOff = now - connectedNanos >= CUT_OFF_NANOS;
        boolean isLeading = handLeadershipOver(active, now);
        boolean isOutside =
                !active.has(self, incarnation) && !state.view().current().has(self, incarnation);
        if (now - deadlineNanos >= 0 || services.isClean() && (isCutOff || isOutside && !isLeading && !hasClients)) {
            stop(leader, now);
            return true;
        }
        if (phase == Phase.LEAVING || isLeading || hasClients || outputs.openCalls() > 0 || !services.isIdle()) {
            return false;
        }
        if (isAlone(state.view())) {
            stop(leader, now);
            return true;
        }
        boolean hasHandedOver = active.member(self).filter(Member::isOwner).isEmpty();
        // planted: view-02
        if (hasHandedOver && isUnneeded(active, now)) {
            phase = Phase.LEAVING;
            returnLease(leader, now);
            return true;
        }
        return false;
    }

    private boolean isAlone(ViewTable views) {
        return views.isActive() && views.active().members().size() == 1;
    }

    /**
     * Asks another node to take over the leadership. Returns whether this node leads though another node could. Nodes
     * that stop or leave as well are not asked: two of them would hand the leadership to each other forever.
     */
    private boolean handLeadershipOver(View active, long now) {
        if (raft.role() != Role.LEADER) {
            return false;
        }
        List<NodeId> others = active.members().stream()
                .map(Member::id)
                .filter(id -> !id.equals(self) && raft.configuration().isVoter(id))
                .filter(id -> group.stays(id, now))
                .toList();
        List<NodeId> able = others.stream()
                .filter(id -> duties.isStopping(id).isPresent())
                .sorted(Comparator.comparing(slowMembers::isSlow))
                .toList();
        if (!able.isEmpty() && now - transferAtNanos >= 0) {
            transferAtNanos = now + TRANSFER_NANOS;
            raft.transfer(Optional.of(able.get(transfers++ % able.size())), now);
        }
        return !others.isEmpty();
    }

    /** Asks the members of the view that haven't answered; returns true when all have. */
    private boolean isUnneeded(View active, long now) {
        if (askedEpoch != active.epoch()) {
            askedEpoch = active.epoch();
            askAtNanos = now;
            granted.clear();
        }
        boolean isAskDue = now - askAtNanos >= 0;
        boolean isUnneeded = true;
        for (Member member : active.members()) {
            if (!member.id().equals(self) && !granted.contains(member.id())) {
                isUnneeded = false;
                if (isAskDue) {
                    outputs.send(member.id(), new StopRequest(askedEpoch));
                }
            }
        }
        if (isAskDue) {
            askAtNanos = now + ASK_NANOS;
        }
        return isUnneeded;
    }

    /**
     * The lines are dropped before any node learns of the returned lease, because messages leave at the end of the
     * turn.
     */
    private void returnLease(Optional<NodeId> leader, long now) {
        leaderLink.returnLease(leader, now);
        services.refresh(now);
    }

    private void stop(Optional<NodeId> leader, long now) {
        phase = Phase.STOPPED;
        NodeEffect end = new NodeEffect.Complete(call, services.unsaved(), Optional.empty());
        // A client's lease relies on this one, so the others must then wait for its end, as after a crash.
        if (!services.isLending()) {
            returnLease(leader, now);
        }
        ends.all(now);
        outputs.add(end);
    }

    /** Returns when {@link #advance} is next needed without an input; {@code far} if it isn't. */
    long deadline(long now, long far) {
        if (phase == Phase.RUNNING || phase == Phase.STOPPED) {
            return far;
        }
        long look = now + ASK_NANOS;
        return deadlineNanos - look < 0 ? deadlineNanos : look;
    }
}
