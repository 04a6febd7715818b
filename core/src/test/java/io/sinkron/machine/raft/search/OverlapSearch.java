package io.sinkron.machine.raft.search;

import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.cluster.Configuration;
import io.sinkron.cluster.Role;
import io.sinkron.machine.raft.Raft;
import io.sinkron.machine.raft.RaftEffects;
import io.sinkron.machine.raft.RaftEffects.Outgoing;
import io.sinkron.machine.raft.RaftMessage;
import io.sinkron.machine.raft.RaftOptions;
import io.sinkron.spi.HardState;
import io.sinkron.spi.LogEntry;
import java.lang.reflect.Method;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * Searches the elections of three real machines on a common clock, which {@link World} doesn't have. The invariant is
 * the one that leases, sessions and reads by lease rest on. <b>While a leader has a quorum, a leader of a later term
 * exists only if a voter was told that the first one's connections closed, and the later one is still waiting for the
 * end of earlier quorums.</b>
 *
 * <p>The search begins with a leader that all have answered. Time passes for all nodes at once, in halves of the
 * election timeout. A node may be told at any time that another one's connections have closed. It may campaign whenever
 * its promise doesn't bind it, which includes all times that its timers could choose. A link holds the messages of its
 * sender's last step until they arrive or newer ones replace them, so each may be lost or late. Disks are prompt.
 */
final class OverlapSearch {
    private static final int NODES = 3;
    private static final long HALF = 1L << 30;
    private static final RaftOptions OPTIONS = RaftOptions.DEFAULT.withTimes(2 * HALF, 8 * HALF, HALF);

    /** The bounds of a search say how often these happen. */
    private static final List<Act> BOUNDED = List.of(Act.PASS, Act.CLOSE, Act.CAMPAIGN, Act.RESTART, Act.TRANSFER);

    // A state is an array: the nodes' states, the links' contents, what is left of each budget, the closed nodes.
    private static final int LINKS = NODES;
    private static final int BUDGETS = LINKS + NODES * NODES;
    private static final int CLOSED = BUDGETS + BOUNDED.size();

    private final Symmetry names = new Symmetry(NODES, 1);
    private final Configuration founding =
            Configuration.founding(IntStream.range(0, NODES).mapToObj(names::id).toList(), Map.of());
    private final List<Local> locals = new ArrayList<>();
    private final Fingerprints localNumbers = new Fingerprints();
    private final List<List<RaftMessage>> batches = new ArrayList<>(List.of(List.of()));
    private final Map<List<RaftMessage>, Integer> batchNumbers = new HashMap<>(Map.of(List.of(), 0));
    private final Map<Step, int[]> steps = new HashMap<>();

    private enum Act {
        PASS,
        CLOSE,
        CAMPAIGN,
        RESTART,
        TRANSFER,
        DELIVER
    }

    /** An act at a node in the state of that number; {@code peer} has closed its connections, or sent the batch. */
    private record Step(int local, Act act, int peer, int batch) {}

    /** A state of one node, with the step that first led to it; none for a node's first state. */
    private record Local(
            int node, Step origin, long term, boolean leads, boolean hasQuorum, boolean waits, boolean isFree) {}

    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Reached(int[] state, Reached parent, Act act, int node, int peer) {}

    private OverlapSearch() {}

    /**
     * Searches breadth first.
     *
     * @param bounds how often time passes, and how many closings, campaigns, restarts and transfers there are
     * @return the result, the violation (or an empty text), and the steps that lead to it
     */
    static List<String> summary(int[] bounds, int limit) {
        return new OverlapSearch().run(bounds, limit);
    }

    private List<String> run(int[] bounds, int limit) {
        Fingerprints seen = new Fingerprints();
        ArrayDeque<Reached> frontier = new ArrayDeque<>(List.of(new Reached(led(bounds), null, null, 0, 0)));
        int overlaps = 0;
        while (!frontier.isEmpty() && seen.size() < limit) {
            for (Reached next : successors(frontier.poll())) {
                if (isNew(next.state, seen)) {
                    try {
                        overlaps += overlaps(next.state) ? 1 : 0;
                    } catch (Violation violation) {
                        return found(violation, next, seen.size());
                    }
                    frontier.add(next);
                }
            }
        }
        String end = frontier.isEmpty() ? "exhausted" : "stopped";
        return List.of(seen.size() + " states, " + overlaps + " with overlapping leaders, " + end, "");
    }

    private static boolean isNew(int[] state, Fingerprints seen) {
        long high = 0;
        long low = 0;
        for (int part : state) {
            high = Lanes.mixHigh(high, part);
            low = Lanes.mixLow(low, part);
        }
        return seen.add(high, low) < 0;
    }

    private List<String> found(Violation violation, Reached last, int states) {
        List<String> lines =
                new ArrayList<>(List.of(states + " states: " + violation.getMessage(), violation.getMessage()));
        for (Reached at = last; at.parent != null; at = at.parent) {
            lines.add(2, at.act + " at " + names.id(at.node) + ", peer " + names.id(at.peer));
        }
        return lines;
    }

    /** Checks the invariant. Returns whether a leader has a quorum beside a later one. */
    private boolean overlaps(int[] state) {
        boolean overlaps = false;
        for (int node = 0; node < NODES; node++) {
            Local earlier = locals.get(state[node]);
            for (int other = 0; earlier.hasQuorum && other < NODES; other++) {
                Local later = locals.get(state[other]);
                if (other != node && later.leads && later.term >= earlier.term) {
                    overlaps = true;
                    if (!later.waits || (state[CLOSED] & 1 << node) == 0) {
                        throw new Violation(names.id(other) + " acts while " + names.id(node) + " has a quorum");
                    }
                }
            }
        }
        return overlaps;
    }

    /** Returns the state in which the first node has been elected and all have answered it. */
    private int[] led(int[] bounds) {
        int[] state = new int[CLOSED + 1];
        for (int node = 0; node < NODES; node++) {
            state[node] = number(new Replica(node), null);
            apply(state, node, Act.PASS, node);
            apply(state, node, Act.PASS, node);
        }
        apply(state, 0, Act.CAMPAIGN, 0);
        while (Arrays.stream(state, LINKS, BUDGETS).anyMatch(batch -> batch != 0)) {
            for (int link = 0; link < NODES * NODES; link++) {
                apply(state, link % NODES, Act.DELIVER, link / NODES);
            }
        }
        System.arraycopy(bounds, 0, state, BUDGETS, bounds.length);
        return state;
    }

    private List<Reached> successors(Reached from) {
        List<Reached> all = new ArrayList<>();
        for (Act act : Act.values()) {
            for (int pair = 0; pair < NODES * NODES; pair++) {
                int node = pair % NODES;
                int peer = pair / NODES;
                if (isPossible(from.state, node, act, peer)) {
                    all.add(new Reached(after(from.state, node, act, peer), from, act, node, peer));
                }
            }
        }
        return all;
    }

    private boolean isPossible(int[] state, int node, Act act, int peer) {
        Local local = locals.get(state[node]);
        return (act == Act.DELIVER || state[BUDGETS + BOUNDED.indexOf(act)] > 0)
                && switch (act) {
                    case PASS -> node == 0 && peer == 0;
                    case CLOSE -> peer != node && !local.leads && !local.isFree;
                    case CAMPAIGN -> peer == node && local.isFree;
                    case RESTART -> peer == node;
                    case TRANSFER -> peer != node && local.leads;
                    case DELIVER -> state[LINKS + peer * NODES + node] != 0;
                };
    }

    private int[] after(int[] before, int node, Act act, int peer) {
        int[] state = before.clone();
        for (int each = 0; each < NODES; each++) {
            if (each == node || act == Act.PASS) {
                apply(state, each, act, peer);
            }
        }
        if (act == Act.CLOSE && state[node] == before[node]) {
            return before; // the node has promised that peer nothing
        }
        if (act != Act.DELIVER) {
            state[BUDGETS + BOUNDED.indexOf(act)]--;
        }
        state[CLOSED] |= act == Act.CLOSE ? 1 << peer : 0;
        return state;
    }

    private void apply(int[] state, int node, Act act, int peer) {
        int batch = 0;
        if (act == Act.DELIVER) {
            batch = state[LINKS + peer * NODES + node];
            state[LINKS + peer * NODES + node] = 0;
        }
        int[] outcome = steps.computeIfAbsent(new Step(state[node], act, peer, batch), this::work);
        state[node] = outcome[NODES];
        for (int to = 0; to < NODES; to++) {
            if (outcome[to] != 0) {
                state[LINKS + node * NODES + to] = outcome[to];
            }
        }
    }

    /** Lets the real machine take a step, once. Returns the batch for each peer, and then the next state. */
    private int[] work(Step step) {
        Replica replica = replay(step.local);
        List<Outgoing> sent = replica.take(step);
        int[] outcome = new int[NODES + 1];
        for (int to = 0; to < NODES; to++) {
            NodeId id = names.id(to);
            List<RaftMessage> batch = sent.stream()
                    .filter(each -> each.to().equals(id))
                    .map(Outgoing::message)
                    .toList();
            outcome[to] = batchNumbers.computeIfAbsent(batch, fresh -> {
                batches.add(fresh);
                return batches.size() - 1;
            });
        }
        outcome[NODES] = number(replica, step);
        return outcome;
    }

    private Replica replay(int number) {
        Local local = locals.get(number);
        if (local.origin == null) {
            return new Replica(local.node);
        }
        Replica replica = replay(local.origin.local);
        replica.take(local.origin);
        return replica;
    }

    private int number(Replica replica, Step origin) {
        Lanes hash = replica.hash();
        int known = localNumbers.add(hash.exactHigh(), hash.exactLow());
        if (known >= 0) {
            return known;
        }
        Raft raft = replica.raft;
        locals.add(new Local(
                replica.node,
                origin,
                raft.term(),
                raft.role() == Role.LEADER,
                raft.hasQuorum(replica.now),
                raft.earlierQuorumEndNanos() > replica.now,
                !(boolean) replica.askElection("isPromisedAgainst", names.id(replica.node))));
        return locals.size() - 1;
    }

    /** A real machine with its disk and the time. */
    private final class Replica {
        private final int node;
        private Disk disk = new Disk(
                1,
                new HardState(1, Optional.empty(), 0, 0),
                List.of(new LogEntry(1, 1, 0, LogEntry.Kind.NOOP, Bytes.EMPTY)));
        private Raft raft;
        private long now;
        private long durableSequence;

        Replica(int node) {
            this.node = node;
            start();
        }

        private void start() {
            disk = disk.again();
            durableSequence = 0;
            raft = new Raft(OPTIONS, names.id(node), founding, disk.recovered(), Machine.LONGEST, now);
        }

        List<Outgoing> take(Step step) {
            NodeId peer = names.id(step.peer);
            switch (step.act) {
                case PASS -> {
                    now += HALF;
                    // No silence counts: a leader that steps down would only help, and campaigns are acts.
                    raft.tick(now, -HALF);
                }
                case CLOSE -> raft.connectionsClosed(peer, now);
                case CAMPAIGN -> askElection("begin");
                case RESTART -> start();
                case TRANSFER -> raft.transfer(Optional.of(peer), now);
                case DELIVER -> batches.get(step.batch).forEach(message -> raft.receive(peer, message, now));
            }
            List<Outgoing> sent = new ArrayList<>();
            while (raft.hasEffects()) {
                RaftEffects effects = raft.effects();
                sent.addAll(effects.messages());
                effects.write().ifPresent(write -> {
                    disk = disk.after(write);
                    durableSequence = write.sequence();
                    raft.persisted(write.sequence(), now);
                });
            }
            return sent;
        }

        private Object askElection(String name, Object... arguments) {
            Object election = StateHash.peek(raft, "election");
            try {
                Class<?>[] types =
                        Arrays.stream(arguments).map(Object::getClass).toArray(Class<?>[]::new);
                Method method = election.getClass().getDeclaredMethod(name, types);
                method.setAccessible(true);
                return method.invoke(election, arguments);
            } catch (ReflectiveOperationException e) {
                throw new LinkageError(e.getMessage(), e);
            }
        }

        /** Adds to {@link StateHash} the times that it leaves out and that decide something here. */
        Lanes hash() {
            List<Object> times = new ArrayList<>(List.of(now));
            Object election = StateHash.peek(raft, "election");
            for (String field : List.of("hasPromised", "promisedAt", "promisedTerm", "promisedTo", "isWithdrawn")) {
                times.add(StateHash.peek(election, field));
            }
            if (raft.role() != Role.FOLLOWER) {
                times.add(StateHash.peek(election, "ballot"));
                times.add(Math.max(now, raft.earlierQuorumEndNanos()));
            }
            ((Optional<?>) StateHash.peek(raft, "leadership")).ifPresent(office -> {
                Map<?, ?> peers = (Map<?, ?>) StateHash.peek(StateHash.peek(office, "replication"), "peers");
                peers.values().forEach(peer -> times.add(StateHash.peek(peer, "answeredRound")));
            });
            return new StateHash(names, durableSequence, 0, now).of(names.id(node), raft, disk, times);
        }
    }
}
