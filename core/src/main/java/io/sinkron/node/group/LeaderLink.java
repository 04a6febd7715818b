package io.sinkron.node.group;

import io.sinkron.NodeId;
import io.sinkron.cluster.Member;
import io.sinkron.cluster.Setting;
import io.sinkron.common.InvariantViolation;
import io.sinkron.machine.cluster.ClusterMessage;
import io.sinkron.machine.cluster.LeaseHolder;
import io.sinkron.machine.lock.LockAnswer;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.machine.lock.LockMessage;
import io.sinkron.node.Asker;
import io.sinkron.node.Call;
import io.sinkron.node.NodeEffect;
import io.sinkron.node.Outputs;
import io.sinkron.node.log.ClusterClock;
import io.sinkron.node.log.Reads;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;

/**
 * Exchanges messages about leases, views and sessions between a node and its leader. As a member, this node requests
 * its lease and extends the sessions of its clients; as the leader, it answers others. Pure.
 */
public final class LeaderLink {
    /** How long the read for a keepalive may take; the keepalive is repeated meanwhile. */
    private static final long READ_NANOS = 1_000_000_000;

    /** Each announcement changes the view, so the wall clock must move this far for one. */
    private static final long CLOCK_STEP_MILLIS = 60_000;

    private Member self;
    private final LeaseHolder lease;
    private final LeaderDuties duties;
    private final KeepAlives keepAlives;
    private final Reads reads;
    private final EarlyElections early;
    private final StoreIdentities identities;
    private final ClusterClock clock;
    private final Outputs outputs;
    private final Set<Setting> reached = EnumSet.noneOf(Setting.class);

    public LeaderLink(
            Member self,
            LeaseHolder lease,
            LeaderDuties duties,
            KeepAlives keepAlives,
            Reads reads,
            EarlyElections early,
            StoreIdentities identities,
            ClusterClock clock,
            Outputs outputs) {
        this.self = self;
        this.lease = lease;
        this.duties = duties;
        this.keepAlives = keepAlives;
        this.reads = reads;
        this.early = early;
        this.identities = identities;
        this.clock = clock;
        this.outputs = outputs;
    }

    /** Extends a client's session. */
    public void keepAlive(Call.KeepAlive call, Optional<NodeId> leader, long now) {
        LockMessage.KeepAlive question = keepAlives.ask(call, now);
        leader.ifPresent(to -> outputs.send(to, question));
    }

    /**
     * Takes a message about leases and views.
     *
     * @param isInView whether the current view has this incarnation of the sender
     * @param hasLeader whether this node knows its leader; then only the leader decides whether this node is a member
     * @param isSure whether a majority confirms this node's leadership
     * @return whether a lease begins after a gap, so that everything held before is void
     */
    public boolean receive(
            NodeId from,
            long fromIncarnation,
            ClusterMessage message,
            boolean isInView,
            boolean hasLeader,
            boolean isSure,
            long now) {
        switch (message) {
            case ClusterMessage.LeaseRequest request ->
                duties.leaseRequested(from, request, isSure, clock.estimate(now), now)
                        .ifPresent(grant -> outputs.send(from, grant.allowingEarlyElection(early.isReplaceable())));
            case ClusterMessage.LeaseGrant grant -> {
                if (grant.allowsEarlyElection()) {
                    early.allowedBy(from, fromIncarnation);
                }
                // The time of an earlier start's question is one of another clock.
                if (grant.incarnation() == self.incarnation() && now - grant.sentAtNanos() >= 0) {
                    clock.answered(grant.clusterTimeMillis(), grant.sentAtNanos(), now);
                }
                if (grant.latest() > self.incarnation() && grant.incarnation() == self.incarnation()) {
                    outputs.add(new NodeEffect.Outnumbered(grant.latest()));
                }
                return lease.granted(grant, now);
            }
            case ClusterMessage.LeaseReturned returned -> duties.leaseReturned(from, returned.incarnation(), now);
            case ClusterMessage.ViewInstalled installed -> {
                if (isInView) {
                    duties.installed(from, installed.epoch(), now);
                }
            }
            case ClusterMessage.NotAMember answer -> {
                if (!hasLeader) {
                    lease.removed(answer.incarnation());
                }
            }
            case ClusterMessage.StopRequest _,
                    ClusterMessage.StopGranted _,
                    ClusterMessage.ChangeMembers _,
                    ClusterMessage.HandOver _,
                    ClusterMessage.Decision _,
                    ClusterMessage.LeaderAt _,
                    ClusterMessage.ServesClients _,
                    ClusterMessage.Pulse _ ->
                throw new InvariantViolation("no rule for " + message.getClass().getName());
        }
        return false;
    }

    /** Notes that the external store which this setting needs has answered. */
    public void storeReached(Setting place) {
        reached.add(place);
    }

    public Set<Setting> reachedStores() {
        return reached;
    }

    /** Tells all nodes through the view how far this node's wall clock is ahead of the cluster's time. */
    public void clockGapIs(long millis) {
        if (Math.abs(millis - self.clockGapMillis().orElse(millis)) > CLOCK_STEP_MILLIS) {
            Map<String, String> metadata = new TreeMap<>(self.metadata());
            metadata.put(Member.CLOCK_GAP_KEY, Long.toString(millis));
            self = new Member(self.id(), self.incarnation(), self.weight(), metadata, self.level());
        }
    }

    /** Asks for no share of the ring any more, because this node is about to stop. */
    public void giveUpShare(long now) {
        self = self.withoutShare();
        lease.askSoon(now);
    }

    /** Returns the lease for good and tells the leader. */
    public void returnLease(Optional<NodeId> leader, long now) {
        lease.returned(now);
        sendReturn(leader, now);
    }

    private void sendReturn(Optional<NodeId> leader, long now) {
        lease.pollReturned(self.incarnation(), now).ifPresent(word -> leader.ifPresent(to -> outputs.send(to, word)));
    }

    /** Whether this node has a lease. */
    public boolean hasLease(long now) {
        return lease.isValid(now);
    }

    /** Requests a lease at once, for example from a new leader. */
    public void askForLease(long now) {
        lease.askSoon(now);
    }

    /** A heartbeat has come: a request for the lease that is nearly due travels with its answer. */
    public void heardLeader(long now) {
        lease.askAlong(now);
    }

    /** Takes a message about sessions. */
    public void receive(NodeId from, LockMessage message, boolean isSure, long now) {
        switch (message) {
            case LockMessage.KeepAlive question -> {
                long ttlMillis = duties.keepAlive(question.session(), isSure, now);
                // planted: early-02
                if (ttlMillis == 0 && !question.session().isEmpty()) {
                    confirmEnd(from, question, now);
                } else if (ttlMillis <= 0 || !duties.holds(from, question, now)) {
                    answer(from, question, ttlMillis);
                }
            }
            case LockMessage.KeepAliveAnswer answer ->
                keepAlives
                        .answered(answer.request(), answer.ttlMillis())
                        .ifPresent(ended -> outputs.complete(ended.call(), ended.answer()));
            // A refused keepalive is sent again.
            case LockMessage.KeepAliveRefused _ -> {}
        }
    }

    /** Answers the keepalives that have waited for the log. Returns whether there were any. */
    public boolean answerConfirmed(BooleanSupplier isSure, long now) {
        List<SessionConfirmations.Held> confirmed = duties.takeConfirmed();
        confirmed.forEach(held -> receive(held.from(), held.question(), isSure.getAsBoolean(), now));
        return !confirmed.isEmpty();
    }

    /**
     * Tells that a session has ended only after a linearizable read. The session may be in entries that this node hasn't
     * applied, or a leader that was elected early may have opened or extended it. Without room for the read, the
     * keepalive gets no answer and is repeated.
     */
    private void confirmEnd(NodeId from, LockMessage.KeepAlive question, long now) {
        Asker asker = (found, at) -> answer(from, question, found instanceof LockAnswer.SessionExpired ? 0 : -1);
        reads.submit(new LockCommand.ReadSessions(question.session()), asker, now + READ_NANOS, now);
    }

    /** @param ttlMillis negative to refuse */
    private void answer(NodeId to, LockMessage.KeepAlive question, long ttlMillis) {
        outputs.send(
                to,
                ttlMillis < 0
                        ? new LockMessage.KeepAliveRefused(question.request())
                        : new LockMessage.KeepAliveAnswer(question.request(), question.session(), ttlMillis));
    }

    /** Sends the requests that are due. */
    public void tick(long installedEpoch, Optional<NodeId> leader, long now) {
        lease.askAlong(now);
        sendReturn(leader, now);
        lease.poll(identities.published(self), installedEpoch, now)
                .map(request -> request.reaching(
                        canUse(Setting.EXTERNAL_QUEUES), canUse(Setting.EXTERNAL_MEMORY) && !lease.waitsForMemory()))
                .ifPresent(request ->
                        leader.filter(to -> !identities.delaysJoin(now)).ifPresent(to -> outputs.send(to, request)));
        KeepAlives.Due due = keepAlives.due(now);
        due.ended().forEach(ended -> outputs.complete(ended.call(), ended.answer()));
        due.again().forEach(question -> leader.ifPresent(to -> outputs.send(to, question)));
    }

    private boolean canUse(Setting place) {
        return reached.contains(place) && !identities.differs(place);
    }

    /** Ends keepalives whose deadline is before that time, because this node has left the group and gets no answers. */
    public void leave(long until) {
        keepAlives.due(until).ended().forEach(ended -> outputs.complete(ended.call(), ended.answer()));
    }

    /** When {@link #tick} is next needed. */
    public long deadline() {
        return keepAlives.deadline(lease.deadline());
    }
}
