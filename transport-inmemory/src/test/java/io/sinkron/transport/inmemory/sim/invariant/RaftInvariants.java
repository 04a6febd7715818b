package io.sinkron.transport.inmemory.sim.invariant;

import io.sinkron.NodeId;
import io.sinkron.cluster.Configuration;
import io.sinkron.cluster.NodeStatus;
import io.sinkron.cluster.Role;
import io.sinkron.cluster.Server;
import io.sinkron.machine.raft.RaftEffects;
import io.sinkron.machine.raft.RaftMessage;
import io.sinkron.machine.raft.RaftMessage.AppendAccepted;
import io.sinkron.machine.raft.RaftMessage.AppendEntries;
import io.sinkron.machine.raft.RaftMessage.InstallSnapshot;
import io.sinkron.machine.raft.RaftMessage.PreVoteRequest;
import io.sinkron.machine.raft.RaftMessage.TimeoutNow;
import io.sinkron.machine.raft.RaftMessage.VoteRequest;
import io.sinkron.machine.raft.RaftMessage.VoteResponse;
import io.sinkron.node.core.Node;
import io.sinkron.spi.LogEntry;
import io.sinkron.spi.LogStore;
import io.sinkron.spi.Message;
import io.sinkron.transport.inmemory.sim.world.Marks;
import io.sinkron.transport.inmemory.sim.world.Violation;
import io.sinkron.transport.inmemory.sim.world.WorldObserver;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Checks the safety of Raft from outside (Ongaro 2014, figure 3.2, and known bugs of implementations). Keeps the
 * history of leaders, votes and committed entries outside the nodes.
 *
 * <p>R1 one leader a term, with the votes of a majority. R3 log matching. R4 leader completeness. R5 one committed
 * sequence, applied without gaps. R6 term, commit index and applied index never decrease. R7 one vote a term. R8 votes,
 * terms and acknowledged entries are durable before they are sent, and durable data survives a restart. R9 a commit is
 * durable on a majority of each half of the configuration, counting voters of the right identity only. R10 equal states
 * at equal indexes. R11 configurations change by steps that keep a majority in common, one at a time. R15 stamps never
 * decrease.
 */
public final class RaftInvariants implements WorldObserver {
    private static final int STATE_SAMPLE = 64;

    private record Place(long index, long term) {}

    private static final class Shadow {
        private ShadowLog memory;
        private ShadowLog durable;
        private final List<RaftEffects.Write> unforced = new ArrayList<>();
        private long term;
        private long commit;
        private long applied;
        private boolean running;
        private long ledTerm;
        private long ledWithConfigurationAt;
        private Configuration atLastTurn;

        Shadow(Configuration founding) {
            atLastTurn = founding;
            memory = new ShadowLog(founding);
            durable = new ShadowLog(founding);
        }
    }

    private final Configuration founding;
    private final List<NodeId> joiners;
    private final Marks marks;
    private final ElectionHistory elections;
    private final Map<NodeId, Shadow> shadows = new TreeMap<>();
    private final Map<Server, ShadowLog> lost = new HashMap<>();
    private final Map<Place, Long> prefixes = new HashMap<>();
    private final Map<Long, Integer> states = new HashMap<>();
    private final List<Long> committed = new ArrayList<>();

    /**
     * Creates the checker for these nodes before their first start.
     *
     * @param founders the voters that the group begins with
     * @param joiners nodes that may be added later
     */
    public RaftInvariants(List<NodeId> founders, List<NodeId> joiners, Marks marks) {
        this.founding = Configuration.founding(founders, Map.of());
        this.joiners = List.copyOf(joiners);
        this.marks = marks;
        this.elections = new ElectionHistory(marks);
        founders.forEach(node -> shadows.put(node, new Shadow(founding)));
        joiners.forEach(node -> shadows.put(node, new Shadow(Configuration.EMPTY)));
        committed.add(0L);
    }

    private Configuration beginsWith(NodeId node) {
        return joiners.contains(node) ? Configuration.EMPTY : founding;
    }

    /** Returns the highest index that any node has committed. */
    public long commitIndex() {
        return committed.size() - 1L;
    }

    /** Returns the configuration of the leader of the highest term if it runs, otherwise that of any running node. */
    public Configuration inForce() {
        Optional<NodeId> leader = elections.leader(elections.highestTerm());
        if (leader.isPresent() && shadows.get(leader.get()).running) {
            return shadows.get(leader.get()).memory.configuration();
        }
        return shadows.values().stream()
                .filter(shadow -> shadow.running)
                .map(shadow -> shadow.memory.configuration())
                .filter(configuration -> !configuration.equals(Configuration.EMPTY))
                .findFirst()
                .orElse(founding);
    }

    /** Whether no change of the membership is in progress and every voter has its present disk. */
    public boolean hasReplacedLostDisks() {
        Configuration inForce = inForce();
        // Without a leader, that may be the list of founders at an empty disk, which any disk satisfies.
        return !hasLostAMajority()
                && inForce.isSettled()
                && inForce.voters().stream()
                        .allMatch(voter -> voter.hasDisk(
                                shadows.get(voter.id()).durable.hardState().identity()));
    }

    /**
     * Whether the group lacks a majority of its voters' disks, which is outside the failure model. The faults lose only a
     * minority, but a founder that misses the founding election has no voter's disk either.
     */
    public boolean hasLostAMajority() {
        Set<Server> present = new HashSet<>();
        shadows.forEach((node, shadow) ->
                present.add(new Server(node, shadow.memory.hardState().identity())));
        List<Configuration> known = shadows.values().stream()
                .filter(shadow -> shadow.memory.lastIndex() > 0)
                .map(shadow -> shadow.memory.configuration())
                .toList();
        return !known.isEmpty() && known.stream().noneMatch(group -> ElectionHistory.isMajority(group, present));
    }

    /** Whether a running node has a log, and the longest log gives its present disk a vote. */
    public boolean isVoterWithLog(NodeId node) {
        Configuration latest = shadows.values().stream()
                .map(shadow -> shadow.memory)
                .max(Comparator.comparingLong(ShadowLog::lastIndex))
                .orElseThrow()
                .configuration();
        long identity = shadows.get(node).memory.hardState().identity();
        return lastIndex(node) > 0
                && Stream.concat(latest.voters().stream(), latest.outgoing().stream())
                        .anyMatch(voter -> voter.id().equals(node) && voter.hasDisk(identity));
    }

    /** Returns the last index in a running node's log. */
    public long lastIndex(NodeId node) {
        return shadows.get(node).memory.lastIndex();
    }

    @Override
    public void started(NodeId node, LogStore.Recovered recovered) {
        Shadow shadow = shadows.get(node);
        ShadowLog found = new ShadowLog(recovered, beginsWith(node), this::committedHash);
        nothingDurableIsLost(node, shadow, found);
        shadow.memory = found;
        shadow.durable = new ShadowLog(recovered, beginsWith(node), this::committedHash);
        shadow.unforced.clear();
        shadow.term = recovered.hardState().term();
        shadow.commit = 0;
        shadow.applied = 0;
        shadow.running = true;
        shadow.atLastTurn = found.configuration();
    }

    /** Unsynced writes may have survived up to any point, so an unsynced truncation may have happened or not. */
    private static void nothingDurableIsLost(NodeId node, Shadow shadow, ShadowLog found) {
        long firstCut = Long.MAX_VALUE;
        for (RaftEffects.Write write : shadow.unforced) {
            if (write.batch().truncateFrom() > 0) {
                firstCut = Math.min(firstCut, write.batch().truncateFrom());
            }
            if (write.snapshot().isPresent()) {
                firstCut = Math.min(firstCut, write.snapshot().get().snapshot().index() + 1);
            }
        }
        ShadowLog durable = shadow.durable;
        long kept = Math.min(durable.lastIndex(), firstCut - 1);
        boolean same = !durable.hasEntry(kept) || found.reaches(kept) && found.agrees(kept, durable.prefixHash(kept));
        Violation.check(
                found.reaches(kept) && same,
                "R8 what was durable is there after a restart",
                node + " had a durable log up to " + kept + " and came back with one up to " + found.lastIndex());
        long term = durable.hardState().term();
        boolean voteKept = found.hardState().term() > term
                || found.hardState().term() == term
                        && (durable.hardState().votedFor().isEmpty()
                                || durable.hardState()
                                        .votedFor()
                                        .equals(found.hardState().votedFor()));
        Violation.check(
                voteKept,
                "R6 term and vote survive a restart",
                node + " had " + durable.hardState() + " on disk and came back with " + found.hardState());
    }

    @Override
    public void wiped(NodeId node) {
        Shadow shadow = shadows.get(node);
        lost.put(new Server(node, shadow.durable.hardState().identity()), shadow.durable);
        shadow.durable = new ShadowLog(beginsWith(node));
        shadow.unforced.clear();
    }

    @Override
    public void stopped(NodeId node) {
        shadows.get(node).running = false;
    }

    @Override
    public void writing(NodeId node, RaftEffects.Write write) {
        Shadow shadow = shadows.get(node);
        long cut = write.batch().truncateFrom();
        if (cut > 0) {
            marks.reached("log cut");
            Violation.check(
                    cut > shadow.commit,
                    "R5 a committed entry is never cut",
                    node + " cuts from " + cut + ", committed " + shadow.commit);
        }
        shadow.memory.apply(write, this::committedHash);
        shadow.unforced.add(write);
        for (LogEntry entry : write.batch().entries()) {
            if (shadow.memory.hasEntry(entry.index())) {
                matches(node, entry, shadow.memory.prefixHash(entry.index()));
            }
        }
    }

    private void matches(NodeId node, LogEntry entry, long prefixHash) {
        Long known = prefixes.putIfAbsent(new Place(entry.index(), entry.term()), prefixHash);
        Violation.check(
                known == null || known == prefixHash,
                "R3 logs that agree on index and term agree on all before",
                node + " differs at index " + entry.index() + " of term " + entry.term());
    }

    @Override
    public void durable(NodeId node, long sequence) {
        Shadow shadow = shadows.get(node);
        while (!shadow.unforced.isEmpty() && shadow.unforced.get(0).sequence() <= sequence) {
            shadow.durable.apply(shadow.unforced.remove(0), this::committedHash);
        }
    }

    @Override
    public void sent(NodeId from, NodeId to, Message message) {
        if (!(message instanceof RaftMessage raft)) {
            return;
        }
        ShadowLog durable = shadows.get(from).durable;
        if (!(raft instanceof PreVoteRequest)) {
            durableFirst(durable.hardState().term() >= raft.term(), from, raft, durable);
        }
        if (raft instanceof AppendEntries || raft instanceof InstallSnapshot || raft instanceof TimeoutNow) {
            elections.leads(
                    new Server(from, durable.hardState().identity()),
                    raft.term(),
                    shadows.get(from).memory.configuration());
        } else if (raft instanceof VoteResponse response && response.granted()) {
            elections.votes(new Server(from, response.identity()), response.term(), to);
            boolean same = durable.hardState().identity() == response.identity();
            durableFirst(same && hasVoted(durable, response.term(), to), from, raft, durable);
        } else if (raft instanceof VoteRequest request) {
            elections.votes(new Server(from, durable.hardState().identity()), request.term(), from);
            durableFirst(hasVoted(durable, request.term(), from), from, raft, durable);
        } else if (raft instanceof AppendAccepted accepted) {
            boolean same = accepted.durableIndex() == 0 || durable.hasHad(accepted.identity());
            durableFirst(same && isDurable(shadows.get(from), accepted.durableIndex()), from, raft, durable);
        }
    }

    /** Whether the disk has the node's entries up to this index. */
    private static boolean isDurable(Shadow shadow, long index) {
        boolean same = !shadow.memory.hasEntry(index) || shadow.durable.agrees(index, shadow.memory.prefixHash(index));
        return shadow.durable.reaches(index) && same;
    }

    private static boolean hasVoted(ShadowLog durable, long term, NodeId candidate) {
        return durable.hardState().term() > term
                || durable.hardState().term() == term
                        && durable.hardState()
                                .votedFor()
                                .filter(candidate::equals)
                                .isPresent();
    }

    private static void durableFirst(boolean holds, NodeId from, RaftMessage message, ShadowLog durable) {
        if (!holds) {
            throw new Violation(
                    "R8 nothing is said before it is durable",
                    from + " sent " + message + " with only " + durable.hardState() + " and index "
                            + durable.lastIndex() + " on disk");
        }
    }

    @Override
    public void turned(NodeId node, Node machine) {
        NodeStatus status = machine.status();
        Shadow shadow = shadows.get(node);
        boolean grows = status.term() >= shadow.term
                && status.commitIndex() >= shadow.commit
                && status.appliedIndex() >= shadow.applied
                && status.appliedIndex() <= status.commitIndex()
                && status.commitIndex() <= shadow.memory.lastIndex();
        if (!grows) {
            throw new Violation(
                    "R6 term, commit and applied index never fall, and applied <= commit <= last",
                    node + " was at " + shadow.term + "/" + shadow.commit + "/" + shadow.applied + ", log up to "
                            + shadow.memory.lastIndex() + ", now " + status);
        }
        shadow.term = status.term();
        if (status.role() == Role.LEADER) {
            leads(node, shadow, status);
        }
        if (status.commitIndex() > shadow.commit) {
            shadow.commit = status.commitIndex();
            commits(node, shadow, status);
        }
        if (status.role() == Role.LEADER && status.term() == elections.highestTerm()) {
            Violation.check(
                    shadow.memory.agrees(commitIndex(), committedHash(commitIndex())),
                    "R4 a leader has every committed entry",
                    node + " leads in term " + status.term() + " without index " + commitIndex());
        }
        if (status.appliedIndex() > shadow.applied) {
            shadow.applied = status.appliedIndex();
            sampleState(node, machine);
        }
        shadow.atLastTurn = shadow.memory.configuration();
    }

    private void leads(NodeId node, Shadow shadow, NodeStatus status) {
        if (shadow.ledTerm == status.term() && shadow.ledWithConfigurationAt == shadow.memory.configurationIndex()) {
            return; // no relevant change since the last check, because the commit index never decreases
        }
        shadow.ledTerm = status.term();
        shadow.ledWithConfigurationAt = shadow.memory.configurationIndex();
        Server leader = new Server(node, shadow.memory.hardState().identity());
        elections.leads(leader, status.term(), shadow.memory.configuration());
        if (shadow.memory.hasConfigurations()
                && shadow.memory.voterChangeBeforeTheOneOfTerm(status.term()) > status.commitIndex()) {
            throw new Violation(
                    "R11 one change of the voters at a time",
                    node + " changed them once more in term " + status.term() + " with commit index "
                            + status.commitIndex());
        }
    }

    private void commits(NodeId node, Shadow shadow, NodeStatus status) {
        long index = shadow.commit;
        ShadowLog log = shadow.memory;
        long before = commitIndex();
        if (index > before) {
            for (long next = commitIndex() + 1; next <= index; next++) {
                Violation.check(
                        log.hasEntry(next), "R5 what is committed is known", node + " commits unseen index " + next);
                committed.add(log.prefixHash(next));
            }
            onMajority(node, index, status.role() == Role.LEADER);
            if (status.role() == Role.LEADER && log.hasEntry(before + 1) && log.term(before + 1) < status.term()) {
                marks.reached("entry of an old term committed by one of the leader's term");
            }
            boolean ofItsTerm = status.role() != Role.LEADER || log.term(index) == status.term();
            Violation.check(
                    ofItsTerm,
                    "R9 a leader commits by an entry of its own term",
                    node + " leads in term " + status.term() + " and commits index " + index + " of term "
                            + log.term(index));
        }
        Violation.check(
                log.agrees(index, committedHash(index)),
                "R5 all nodes commit the same entries",
                node + " differs from what is committed up to index " + index);
    }

    /**
     * Uses the configuration at the leader. If the leader crashed in the turn in which it committed, the commit is
     * first observed at a follower that may lack that configuration. Then the configuration of any node is accepted.
     */
    private void onMajority(NodeId node, long index, boolean isLeader) {
        Set<Server> holders = holdersOf(index);
        Configuration inForce = shadows.get(node).memory.configuration();
        long since = shadows.get(node).memory.configurationIndex();
        // Once both halves have a joint configuration, the leader uses the next one, which may wait in its batch.
        boolean isHeldByNewHalf = inForce.isJoint()
                && since < index
                && ElectionHistory.isMajority(inForce, holdersOf(since))
                && ElectionHistory.isMajority(inForce.left(), holders);
        // A turn may first commit by the old configuration and then append the next one.
        boolean isHeld = ElectionHistory.isMajority(inForce, holders)
                || isHeldByNewHalf
                || since > index && ElectionHistory.isMajority(shadows.get(node).atLastTurn, holders)
                || !isLeader
                        && shadows.values().stream()
                                .anyMatch(shadow -> ElectionHistory.isMajority(shadow.memory.configuration(), holders));
        Violation.check(
                isHeld,
                "R9 a committed entry is durable on a majority of each half",
                node + " commits index " + index + ", durable on " + holders + " in " + inForce);
    }

    private Set<Server> holdersOf(long index) {
        Set<Server> holders = new HashSet<>();
        shadows.forEach((id, shadow) -> {
            if (shadow.durable.agrees(index, committedHash(index))) {
                holders.add(new Server(id, shadow.durable.hardState().identity()));
            }
        });
        // The entry may have been acknowledged by a disk that was lost later.
        lost.forEach((server, log) -> {
            if (log.agrees(index, committedHash(index))) {
                holders.add(server);
            }
        });
        return holders;
    }

    private void sampleState(NodeId node, Node machine) {
        long applied = machine.status().appliedIndex();
        OptionalInt hash = applied % STATE_SAMPLE == 0 ? machine.stateHash() : OptionalInt.empty();
        if (hash.isPresent()) {
            Integer known = states.putIfAbsent(applied, hash.getAsInt());
            marks.reached("state compared");
            Violation.check(
                    known == null || known == hash.getAsInt(),
                    "R10 equal states at equal indexes",
                    node + " has another state than others at index " + applied);
        }
    }

    /** Compares the present states of all running nodes at the same index. */
    public void compareStates(List<Node> machines) {
        Map<Long, Integer> hashes = new HashMap<>();
        for (Node machine : machines) {
            OptionalInt hash = machine.stateHash();
            Integer known =
                    hash.isPresent() ? hashes.putIfAbsent(machine.status().appliedIndex(), hash.getAsInt()) : null;
            Violation.check(
                    known == null || known == hash.getAsInt(),
                    "R10 equal states at equal indexes",
                    machine.status().self() + " differs at index "
                            + machine.status().appliedIndex());
        }
    }

    private long committedHash(long index) {
        if (index > commitIndex()) {
            throw new Violation(
                    "R10 a snapshot holds committed entries only",
                    "a snapshot of index " + index + ", committed " + commitIndex());
        }
        return committed.get((int) index);
    }

    /**
     * The leaders and votes of each term in the whole run. R1 one leader a term, with the votes of a majority of each
     * half of its configuration. R7 one vote a server and term.
     */
    static final class ElectionHistory {
        private record Ballot(Server voter, long term) {}

        private record Candidacy(NodeId candidate, long term) {}

        private final Marks marks;
        private final Map<Long, NodeId> leaders = new HashMap<>();
        private final Map<Ballot, NodeId> votes = new HashMap<>();
        private final Map<Candidacy, Set<Server>> granted = new HashMap<>();
        private long highestTerm;

        ElectionHistory(Marks marks) {
            this.marks = marks;
        }

        /** Returns the highest term that had a leader. */
        long highestTerm() {
            return highestTerm;
        }

        Optional<NodeId> leader(long term) {
            return Optional.ofNullable(leaders.get(term));
        }

        void votes(Server voter, long term, NodeId candidate) {
            NodeId other = votes.putIfAbsent(new Ballot(voter, term), candidate);
            if (other == null) {
                granted.computeIfAbsent(new Candidacy(candidate, term), key -> new HashSet<>())
                        .add(voter);
            } else if (!other.equals(candidate)) {
                throw new Violation(
                        "R7 one vote a term", voter + " voted for " + other + " and " + candidate + " in term " + term);
            }
        }

        /** Records that a node acted as leader. */
        void leads(Server leader, long term, Configuration inForce) {
            NodeId node = leader.id();
            NodeId other = leaders.putIfAbsent(term, node);
            if (other == null) {
                marks.reached("leader elected");
                if (inForce.isJoint()) {
                    marks.reached("leader elected in a joint configuration");
                }
                highestTerm = Math.max(highestTerm, term);
                // The only voter sends no requests, so no message has its vote.
                Set<Server> voters = new HashSet<>(granted.getOrDefault(new Candidacy(node, term), Set.of()));
                voters.add(leader);
                if (!isMajority(inForce, voters)) {
                    throw new Violation(
                            "R1 a leader has the votes of a majority",
                            node + " leads in term " + term + " with the votes of " + voters + " in " + inForce);
                }
            } else if (!other.equals(node)) {
                throw new Violation("R1 one leader a term", node + " and " + other + " both lead in term " + term);
            }
        }

        /** Whether these servers are a majority of each half. */
        static boolean isMajority(Configuration configuration, Set<Server> servers) {
            return isMajority(configuration.voters(), servers)
                    && (!configuration.isJoint() || isMajority(configuration.outgoing(), servers));
        }

        private static boolean isMajority(List<Server> half, Set<Server> servers) {
            return half.stream()
                                    .filter(voter -> servers.stream().anyMatch(voter::is))
                                    .count()
                            * 2
                    > half.size();
        }
    }
}
