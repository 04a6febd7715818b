package io.sinkron.machine.raft;

import io.sinkron.NodeId;
import io.sinkron.cluster.Configuration;
import io.sinkron.cluster.ElectionTimeouts;
import io.sinkron.cluster.MembershipChange;
import io.sinkron.cluster.Server;
import io.sinkron.common.InvariantViolation;
import io.sinkron.machine.raft.RaftAnswers.Reconfigured;
import io.sinkron.machine.raft.RaftAnswers.Reconfigured.Reason;
import io.sinkron.machine.raft.RaftAnswers.TransferStarted;
import io.sinkron.machine.raft.RaftEffects.ReadDone;
import io.sinkron.machine.raft.RaftMessage.AppendAccepted;
import io.sinkron.machine.raft.RaftMessage.AppendRejected;
import io.sinkron.machine.raft.RaftMessage.InstallSnapshotResponse;
import io.sinkron.machine.raft.RaftMessage.ReadRequest;
import io.sinkron.machine.raft.RaftMessage.TimeoutNow;
import io.sinkron.machine.raft.ReadIndex.LeaderReads;
import io.sinkron.spi.LogEntry;
import io.sinkron.spi.SnapshotContent;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * One leadership from the election to its end: replication, changes of membership, reads, and the transfer of
 * leadership (Ongaro 2014, section 3.10). Its last message tells the successor to campaign; after that this node no
 * longer leads (cockroach 130123). Single-threaded.
 */
final class Leadership {
    private final RaftState state;
    private final Replication replication;
    private final Reconfiguration reconfiguration;
    private final LeaderReads reads;
    private final long earlierQuorumEnd;
    private Optional<NodeId> successor = Optional.empty();
    private long transferDeadline;
    private long slowSince;
    private boolean isOver;

    Leadership(RaftState state, long lastRound, long earlierQuorumEnd, List<ReadDone> done) {
        this.state = state;
        this.earlierQuorumEnd = earlierQuorumEnd;
        this.replication = new Replication(state, lastRound);
        this.reconfiguration = new Reconfiguration(state, replication);
        this.reads = new LeaderReads(state, replication, done);
        this.slowSince = state.now();
    }

    /** Whether this leadership has ended. */
    boolean isOver() {
        return isOver;
    }

    /** Whether an entry of this term is applied. */
    boolean isReady() {
        return state.appliedIndex() >= replication.firstIndex();
    }

    boolean hasQuorum(long now) {
        return replication.isPromisedAt(now);
    }

    /**
     * Whether an earlier leader may still have a quorum. Until that is over, this leader names no successor and changes
     * no timeouts: a successor is told of no promises, and with shorter timeouts the voters would report too little.
     */
    private boolean overlaps() {
        return state.now() - earlierQuorumEnd < 0;
    }

    long lastRound() {
        return replication.lastRound();
    }

    /** Whether a snapshot with this content is being sent. */
    boolean isSending(SnapshotContent content) {
        return replication.isSending(content);
    }

    boolean isServed(NodeId node) {
        return replication.isServed(node);
    }

    /** Returns the index after which reachable followers still need the log. */
    long lowestNeeded() {
        return replication.lowestNeeded();
    }

    /** See {@link Batching#limit}. */
    long batchLimit() {
        return replication.batchLimit();
    }

    /** Returns the next leader while a transfer is under way. */
    Optional<NodeId> successor() {
        return successor;
    }

    void requestFill() {
        replication.requestFill();
    }

    boolean isFillDue() {
        return replication.isFillDue();
    }

    void receive(NodeId from, RaftMessage answer) {
        switch (answer) {
            case AppendAccepted accepted -> {
                replication.accepted(from, accepted);
                handOver();
            }
            case AppendRejected rejected -> replication.rejected(from, rejected);
            case InstallSnapshotResponse response -> replication.answered(from, response);
            case ReadRequest request -> reads.requested(from, request.asker(), request.id());
            case RaftMessage.PreVoteRequest _,
                    RaftMessage.PreVoteResponse _,
                    RaftMessage.VoteRequest _,
                    RaftMessage.VoteResponse _,
                    RaftMessage.AppendEntries _,
                    RaftMessage.CommitNotice _,
                    RaftMessage.InstallSnapshot _,
                    TimeoutNow _,
                    RaftMessage.ReadResponse _ ->
                throw new InvariantViolation(
                        "a leader doesn't handle " + answer.getClass().getName());
        }
        reads.confirm();
    }

    /** Notes that this node's disk has completed a write. */
    void persisted() {
        replication.advanceCommit();
        handOver();
    }

    void appendedLean() {
        replication.appendedLean();
    }

    void awaitedBy(NodeId node, long index) {
        replication.awaitedBy(node, index);
    }

    void awaitedByAll(long index) {
        replication.awaitedByAll(index);
    }

    void read(long id) {
        reads.read(id);
    }

    void tick(long heardUntil) {
        if (replication.hasLostQuorum(heardUntil)) {
            isOver = true;
            return;
        }
        if (successor.isPresent() && state.now() - transferDeadline >= 0) {
            successor = Optional.empty();
        }
        replication.tick();
        transferIfDiskIsSlow(heardUntil);
    }

    long deadline() {
        long beat = replication.deadline();
        return successor.isPresent() && transferDeadline - beat < 0 ? transferDeadline : beat;
    }

    /** Creates this turn's messages. More work may be due afterwards. */
    void fill() {
        if (successor.isEmpty()) {
            reconfiguration.advance();
        }
        // planted: raft-14b
        long round = replication.beginRound();
        boolean isLeaseTrusted = state.options().leaseReads() && successor.isEmpty() && hasQuorum(state.now());
        reads.beginRound(round, isLeaseTrusted);
        replication.fill();
        reads.confirm();
        leaveIfRemoved();
    }

    Reconfigured reconfigure(MembershipChange change) {
        if (successor.isPresent()) {
            return new Reconfigured.Refused(
                    Reconfigured.Reason.TRANSFERRING, "leadership is being transferred to " + successor.get());
        }
        return reconfiguration.request(change);
    }

    /** Sets the election timeouts that the group should have. */
    void wantTimeouts(long minMillis, long maxMillis) {
        if (!overlaps() && reconfiguration.wantTimeouts(minMillis, maxMillis)) {
            replication.requestFill();
        }
    }

    TransferStarted transfer(Optional<NodeId> wanted) {
        if (successor.isPresent()) {
            boolean isSame = wanted.isEmpty() || wanted.equals(successor);
            return isSame
                    ? new TransferStarted.Started(successor.get())
                    : new TransferStarted.Refused("leadership is being transferred to " + successor.get());
        }
        if (overlaps()) {
            return new TransferStarted.Refused("the leader has just been elected; retry shortly");
        }
        List<NodeId> able = reconfiguration.successors();
        Optional<NodeId> target = wanted.isPresent()
                ? wanted.filter(able::contains)
                : able.stream().findFirst();
        if (target.isEmpty()) {
            return new TransferStarted.Refused(wanted.map(to -> to + " is not a voter, or does not answer the leader")
                    .orElse("no other voter answers, so none can take over the leadership"));
        }
        successor = target;
        transferDeadline = state.now() + state.options().electionTimeoutMaxNanos();
        handOver();
        return new TransferStarted.Started(target.get());
    }

    /** Once the successor has the whole log, tells it to campaign and ends this leadership. */
    private void handOver() {
        if (successor.isPresent() && !isOver) {
            long match =
                    replication.progress(successor.get()).map(Progress::match).orElse(0L);
            if (match == state.log().lastIndex()) {
                state.send(successor.get(), new TimeoutNow(state.term()));
                // planted: own-11
                isOver = true;
            }
        }
    }

    /** A leader that is no longer a voter leads only until its removal is committed and the others know it. */
    private void leaveIfRemoved() {
        boolean isCommitted = state.configurationIndex() <= state.commitIndex();
        if (isCommitted && !state.isVoter() && !isOver && !overlaps()) {
            reconfiguration.successors().stream()
                    .findFirst()
                    .ifPresent(next -> state.send(next, new TimeoutNow(state.term())));
            isOver = true;
        }
    }

    /** A leader whose disk hangs while others can write only delays them, so it transfers leadership. */
    private void transferIfDiskIsSlow(long heardUntil) {
        long patience = state.options().slowDiskNanos();
        if (!state.stream().isSlowerThan(patience, heardUntil) || state.now() - slowSince < patience) {
            return;
        }
        slowSince = state.now();
        long own = state.stream().durableIndex();
        boolean isAnyAhead = state.configuration().voters().stream()
                .anyMatch(voter -> !voter.is(state.server()) && replication.matchOf(voter) > own);
        if (isAnyAhead) {
            transfer(Optional.empty());
        }
    }

    void end() {
        reads.refuseAll();
    }

    /**
     * The leader's side of a change of membership (Ongaro 2014, chapter 4), by joint consensus only. It writes the wanted
     * membership to the log, waits until the new voters have caught up, enters the joint configuration, and leaves it once
     * it is committed. Each step follows from the configuration in the log alone, so a successor continues where this
     * leader stopped.
     *
     * <p>Nothing is appended before an entry of the leader's own term is committed (Ongaro, raft-dev 2015), nor while the
     * last configuration isn't committed. So there are never two uncommitted changes, and the step out of a joint
     * configuration is taken once.
     *
     * <p>The election timeouts are part of the configuration, and change in two steps of their own
     * ({@link ElectionTimeouts}).
     *
     * <p>A member whose disk was lost answers as another server. The same steps put the new server in the old one's place.
     * Single-threaded.
     */
    static final class Reconfiguration {
        private final RaftState state;
        private final Replication replication;
        private long wantedMinMillis;
        private long wantedMaxMillis;

        Reconfiguration(RaftState state, Replication replication) {
            this.state = state;
            this.replication = replication;
        }

        Reconfigured request(MembershipChange change) {
            Configuration now = state.configuration();
            if (now.isJoint() || state.configurationIndex() > state.commitIndex()) {
                return new Reconfigured.Refused(
                        Reason.IN_PROGRESS, "another change of membership is under way: " + now);
            }
            if (state.commitIndex() < replication.firstIndex()) {
                return new Reconfigured.Refused(Reason.NOT_READY, "the leader has just been elected; retry shortly");
            }
            var objection = MembershipRules.objection(now, change);
            if (objection.isPresent()) {
                return objection.get();
            }
            Configuration wanted = MembershipRules.wanting(now, change);
            if (wanted.equals(now)) {
                return new Reconfigured.Unchanged();
            }
            boolean isQuick = !wanted.target().isEmpty() && haveCaughtUp(wanted);
            if (isQuick && !isMajorityAlive(wanted.target())) {
                return new Reconfigured.Refused(
                        Reason.NOT_READY, "a majority of the wanted voters " + wanted.target() + " doesn't answer");
            }
            return new Reconfigured.Accepted(append(isQuick ? wanted.joint() : wanted), state.term());
        }

        /** Takes the next step of the change in progress, if it is possible now. */
        void advance() {
            // planted: own-03
            if (state.configurationIndex() > state.commitIndex() || state.commitIndex() < replication.firstIndex()) {
                return;
            }
            Configuration now = state.configuration();
            if (now.isJoint()) {
                append(now.left());
                return;
            }
            for (Progress peer : replication.peers()) {
                if (peer.hasAnswered() && MembershipRules.isReplaced(now, peer.server())) {
                    append(MembershipRules.replacing(now, peer.server()));
                    return;
                }
            }
            if (!now.target().isEmpty() && haveCaughtUp(now) && isMajorityAlive(now.target())) {
                append(now.joint());
            } else if (now.hasUnknownFounders() && !now.withFounders(disks()).equals(now)) {
                append(now.withFounders(disks()));
            } else if (wantedMinMillis > 0
                    && now.timeouts().isAgreed()
                    && !now.timeouts().are(wantedMinMillis, wantedMaxMillis)) {
                ElectionTimeouts next = now.timeouts().towards(wantedMinMillis, wantedMaxMillis, isHeldByAllVoters());
                if (!next.equals(now.timeouts())) {
                    append(now.with(next));
                }
            }
        }

        /** Returns the disks that have answered in this term, by node, and this node's own. */
        private Map<NodeId, Long> disks() {
            Map<NodeId, Long> disks = new HashMap<>();
            disks.put(state.self(), state.server().identity());
            for (Progress peer : replication.peers()) {
                if (peer.hasAnswered()) {
                    disks.put(peer.peer(), peer.server().identity());
                }
            }
            return disks;
        }

        /** Sets the election timeouts that the group should have; returns false if they are the same as before. */
        boolean wantTimeouts(long minMillis, long maxMillis) {
            boolean isNews = minMillis != wantedMinMillis || maxMillis != wantedMaxMillis;
            wantedMinMillis = minMillis;
            wantedMaxMillis = maxMillis;
            return isNews;
        }

        /** Whether each voter, this node included, has the membership in force on its disk. */
        private boolean isHeldByAllVoters() {
            // planted: settings-02
            return state.configuration().voters().stream()
                    .mapToLong(voter ->
                            voter.is(state.server()) ? state.stream().durableIndex() : replication.matchOf(voter))
                    .allMatch(durable -> durable >= state.configurationIndex());
        }

        /**
         * Whether a majority of the new voters answers. A joint configuration without a majority in its new half can
         * neither be completed nor undone, so it must not be entered.
         */
        private boolean isMajorityAlive(List<Server> voters) {
            long alive = voters.stream()
                    .filter(voter -> voter.is(state.server()) || isAlive(voter))
                    .count();
            return alive >= Configuration.majority(voters.size());
        }

        private boolean isAlive(Server server) {
            return replication
                    .progress(server.id())
                    .filter(peer -> peer.is(server) && replication.isAlive(peer))
                    .isPresent();
        }

        private boolean haveCaughtUp(Configuration wanted) {
            for (Server server : wanted.target()) {
                if (!wanted.voters().contains(server) && !hasCaughtUp(server)) {
                    return false;
                }
            }
            return true;
        }

        private boolean hasCaughtUp(Server server) {
            return isAlive(server)
                    && replication
                            .progress(server.id())
                            .filter(peer -> peer.match() + state.options().maxCatchUpEntries()
                                    >= state.log().lastIndex())
                            .filter(peer -> peer.match() >= state.configurationIndex())
                            .isPresent();
        }

        private long append(Configuration next) {
            long index = state.appendOwn(LogEntry.Kind.CONFIG, ConfigurationFormat.encode(next), Long.MIN_VALUE);
            replication.membersChanged();
            return index;
        }

        /** Returns the voters that could lead next, by their matching logs and then by the delay of their answers. */
        List<NodeId> successors() {
            return state.configuration().voters().stream()
                    .filter(voter -> !voter.is(state.server()) && isAlive(voter))
                    .map(voter -> replication.progress(voter.id()).orElseThrow())
                    .sorted(Comparator.comparingLong(Progress::match)
                            .thenComparingLong(peer -> peer.answeredRound() - state.now())
                            .reversed())
                    .map(Progress::peer)
                    .toList();
        }

        /**
         * Computes the next configuration from the present one and a change. Pure functions.
         *
         * <pre>
         *   voters V ── change ──▶ V, learners + new ones, target T ── all of T caught up ──▶ joint (T and V) ── committed ──▶ voters T
         * </pre>
         *
         * <p>The first step changes no quorum, so it needs no joint phase. It is left out if no node has to catch up.
         */
        static final class MembershipRules {
            private MembershipRules() {}

            /** Returns why a change is impossible; empty if it is possible. */
            static Optional<Reconfigured.Refused> objection(Configuration now, MembershipChange change) {
                for (NodeId id : change.removed()) {
                    if (!now.contains(id)) {
                        return refused(
                                Reconfigured.Reason.NO_SUCH_MEMBER,
                                id + " is not a member; the members are " + now.members());
                    }
                }
                int voters = wantedVoters(now, change).size();
                if (voters < 1 || voters > Configuration.MAX_VOTERS) {
                    return refused(
                            Reconfigured.Reason.BAD_REQUEST,
                            "the change would leave " + voters + " voters, but a cluster must have between 1 and "
                                    + Configuration.MAX_VOTERS);
                }
                int members = wanting(now, change).members().size();
                if (members > Configuration.MAX_MEMBERS) {
                    return refused(
                            Reconfigured.Reason.BAD_REQUEST,
                            "the change would leave " + members + " members, but at most " + Configuration.MAX_MEMBERS
                                    + " are allowed");
                }
                return Optional.empty();
            }

            private static Optional<Reconfigured.Refused> refused(Reconfigured.Reason reason, String detail) {
                return Optional.of(new Reconfigured.Refused(reason, detail));
            }

            /**
             * Returns the configuration that contains the wanted membership; equal to the present one if nothing changes.
             */
            static Configuration wanting(Configuration now, MembershipChange change) {
                List<Server> wanted = wantedVoters(now, change);
                TreeMap<NodeId, Server> learners = byNode(now.learners());
                change.removed().forEach(learners::remove);
                change.learners().keySet().forEach(id -> learners.putIfAbsent(id, known(now, id)));
                for (Server server : wanted) {
                    if (!now.voters().contains(server)) {
                        learners.put(server.id(), server);
                    }
                }
                TreeMap<NodeId, String> addresses = new TreeMap<>(now.addresses());
                for (Map<NodeId, String> named : List.of(change.voters(), change.learners())) {
                    named.forEach((id, address) -> {
                        if (!address.isEmpty()) {
                            addresses.put(id, address);
                        }
                    });
                }
                List<Server> target = wanted.equals(now.voters()) ? List.of() : wanted;
                return new Configuration(
                                now.voters(),
                                now.outgoing(),
                                List.copyOf(learners.values()),
                                target,
                                addresses,
                                now.cluster(),
                                now.settings(),
                                now.timeouts())
                        .withoutStrangers();
            }

            private static List<Server> wantedVoters(Configuration now, MembershipChange change) {
                TreeMap<NodeId, Server> wanted = byNode(now.target().isEmpty() ? now.voters() : now.target());
                change.removed().forEach(wanted::remove);
                change.learners().keySet().forEach(wanted::remove);
                change.voters().keySet().forEach(id -> wanted.putIfAbsent(id, known(now, id)));
                return List.copyOf(wanted.values());
            }

            /** Returns a node's latest known server. */
            private static Server known(Configuration now, NodeId id) {
                Server best = new Server(id, Server.UNKNOWN);
                for (List<Server> list : List.of(now.voters(), now.learners())) {
                    for (Server server : list) {
                        if (server.id().equals(id) && server.identity() > best.identity()) {
                            best = server;
                        }
                    }
                }
                return best;
            }

            private static TreeMap<NodeId, Server> byNode(List<Server> servers) {
                TreeMap<NodeId, Server> map = new TreeMap<>();
                servers.forEach(server -> map.put(server.id(), server));
                return map;
            }

            /** Whether a member has answered with a newer disk than any that is listed for it. */
            static boolean isReplaced(Configuration now, Server seen) {
                boolean isOlderListed = false;
                for (List<Server> list : List.of(now.voters(), now.learners())) {
                    for (Server server : list) {
                        if (server.id().equals(seen.id())) {
                            if (server.identity() >= seen.identity()) {
                                return false;
                            }
                            isOlderListed = true;
                        }
                    }
                }
                return isOlderListed;
            }

            /**
             * Returns the configuration in which a member's new disk replaces its lost one; a voter's only after catching
             * up.
             */
            static Configuration replacing(Configuration now, Server seen) {
                NodeId id = seen.id();
                TreeMap<NodeId, Server> learners = byNode(now.learners());
                learners.put(id, seen);
                List<Server> target = new ArrayList<>();
                for (Server server : now.target().isEmpty() ? now.voters() : now.target()) {
                    target.add(server.id().equals(id) ? seen : server);
                }
                return new Configuration(
                        now.voters(),
                        now.outgoing(),
                        List.copyOf(learners.values()),
                        target.equals(now.voters()) ? List.of() : target,
                        now.addresses(),
                        now.cluster(),
                        now.settings(),
                        now.timeouts());
            }
        }
    }
}
