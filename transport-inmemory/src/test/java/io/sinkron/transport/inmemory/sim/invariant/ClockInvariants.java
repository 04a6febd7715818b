package io.sinkron.transport.inmemory.sim.invariant;

import io.sinkron.NodeId;
import io.sinkron.cluster.NodeStatus;
import io.sinkron.cluster.Role;
import io.sinkron.cluster.Setting;
import io.sinkron.machine.raft.RaftEffects;
import io.sinkron.node.core.Node;
import io.sinkron.spi.LogEntry;
import io.sinkron.spi.LogStore;
import io.sinkron.transport.inmemory.sim.world.Scheduler;
import io.sinkron.transport.inmemory.sim.world.SimulatedNode;
import io.sinkron.transport.inmemory.sim.world.Violation;
import io.sinkron.transport.inmemory.sim.world.WorldObserver;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Compares the cluster's time with true time. Delays, visibility timeouts, times to live and minimum holds all count by
 * it. A lease proves a round trip that is shorter than the lease, so its duration is the tolerance. All times here are
 * milliseconds.
 */
public final class ClockInvariants implements WorldObserver {
    /** Founders whose wall clocks are this close count as agreeing. */
    private static final long AGREEING_MILLIS = 10_000;

    private final List<SimulatedNode> nodes;
    private final Scheduler scheduler;
    private final double drift;

    /** When each node last had a lease in its present start. */
    private final Map<NodeId, Double> leased = new HashMap<>();

    /** The last term whose leader may have set the time anew. A member can get that time before it hears of the term. */
    private long coldTerm;

    private double lastStart;
    private long electedTerm;
    private long term;
    private double termBegan;
    private double leaderSeen;
    private long leaderTime;

    /** The least lead that a leader's time has had over the fastest clock, since the last cold start. */
    private double leastLead = Double.POSITIVE_INFINITY;

    /** The least lag that a leader's time has had behind the slowest clock, in its term. */
    private double leastLag = Double.POSITIVE_INFINITY;

    /** When each node last had a lease on its present disk, and so could remember the cluster's time. */
    private final Map<NodeId, Double> compared = new HashMap<>();

    private int coldStarts;

    /** By how much the cold starts since a leader was last seen may have set the time back. */
    private double coldLoss;

    /** @param nodes a live view */
    public ClockInvariants(List<SimulatedNode> nodes, Scheduler scheduler, int maxRatePpm) {
        this.nodes = nodes;
        this.scheduler = scheduler;
        this.drift = maxRatePpm / 1e6;
    }

    private double now() {
        return scheduler.nowNanos() / 1e6;
    }

    @Override
    public void started(NodeId node, LogStore.Recovered recovered) {
        leased.remove(node);
        if (recovered.headers().isEmpty() && recovered.snapshot().isEmpty()) {
            compared.remove(node);
        }
        lastStart = now();
    }

    @Override
    public void writing(NodeId node, RaftEffects.Write write) {
        List<LogEntry> entries = write.batch().entries();
        if (!entries.isEmpty() && entries.get(0).index() == 1) {
            checkFounding(entries.get(0));
        }
    }

    private void checkFounding(LogEntry first) {
        List<SimulatedNode> founders =
                nodes.stream().filter(node -> !node.options().isJoining()).toList();
        long wrong = founders.stream().filter(SimulatedNode::hadWrongWallClock).count();
        long since = first.stampMillis() - SimulatedNode.WALL_EPOCH_MILLIS;
        long tolerance = SimulatedNode.RIGHT_WALL_MILLIS + AGREEING_MILLIS;
        Violation.check(
                2 * wrong >= founders.size() || (since >= -tolerance && since <= now() * (1 + drift) + tolerance),
                "T1 a wrong founder doesn't date the cluster",
                "the first entry is stamped " + since + " ms after the run's beginning");
    }

    @Override
    public void decided(NodeId node, Node machine) {
        NodeStatus status = machine.status();
        long lease = status.settings().get(Setting.LEASE_MILLIS);
        if (status.role() == Role.LEADER && status.term() > electedTerm) {
            elected(status, lease);
        }
        if (!status.isLeaseValid(status.clockNanos())) {
            return;
        }
        if (status.role() == Role.LEADER && status.term() >= term) {
            checkLeader(status, lease);
        } else if (status.term() == term && term >= coldTerm && now() - termBegan > 2 * lease) {
            checkFollower(status, lease);
        }
        leased.put(node, now());
        compared.put(node, now());
    }

    /** A leader sets the cluster's time at its election, also if it never gets a lease. */
    private void elected(NodeStatus status, long lease) {
        electedTerm = status.term();
        // If nodes have restarted since the leader last knew the time, it may have had nobody to ask.
        if (leased.getOrDefault(status.self(), -1.0) < lastStart + lease) {
            leastLead = Double.POSITIVE_INFINITY;
            coldTerm = electedTerm;
            coldStarts++;
            coldLoss += mostColdLoss();
        }
    }

    /**
     * Right wall clocks differ from start to start, and a node may still remember its gap from before an earlier cold
     * start. Nor does it know how far the cluster's time has drifted since it last compared the two.
     */
    private double mostColdLoss() {
        if (nodes.stream().anyMatch(SimulatedNode::hadWrongWallClock)) {
            return Double.POSITIVE_INFINITY;
        }
        double oldest = nodes.stream()
                .mapToDouble(node -> compared.getOrDefault(node.id(), 0.0))
                .min()
                .orElse(0);
        return 2.0 * SimulatedNode.RIGHT_WALL_MILLIS * coldStarts + (now() - oldest) * drift;
    }

    private void checkLeader(NodeStatus status, long lease) {
        if (status.term() > term) {
            term = status.term();
            termBegan = now();
            checkSuccessor(status, lease);
            leastLag = Double.POSITIVE_INFINITY;
            coldLoss = 0;
        }
        double lag = now() * (1 - drift) - status.clusterTimeMillis();
        leastLag = Math.min(leastLag, lag);
        if (lag - leastLag > lease) {
            throw new Violation(
                    "T4 the cluster's time passes no slower than the slowest clock",
                    "it has lost " + Math.round(lag - leastLag) + " ms at " + status.self());
        }
        leaderSeen = now();
        leaderTime = status.clusterTimeMillis();
        double lead = leaderTime - now() * (1 + drift);
        leastLead = Math.min(leastLead, lead);
        if (lead - leastLead > lease) {
            throw new Violation(
                    "T2 the cluster's time passes no faster than the fastest clock",
                    "it has gained " + Math.round(lead - leastLead) + " ms at " + status.self());
        }
    }

    private void checkSuccessor(NodeStatus status, long lease) {
        double lost = leaderTime + (now() - leaderSeen) * (1 - drift) - status.clusterTimeMillis();
        if (leaderTime > 0 && lost > lease + coldLoss) {
            throw new Violation(
                    "T5 a new leader continues the cluster's time, also after a cold start",
                    status.self() + " has lost " + Math.round(lost) + " ms");
        }
    }

    private void checkFollower(NodeStatus status, long lease) {
        double passed = now() - leaderSeen;
        double off = status.clusterTimeMillis() - leaderTime - passed;
        if (Math.abs(off) > lease * (1 + 4 * drift) + passed * drift) {
            throw new Violation(
                    "T3 a member keeps to its leader's time", status.self() + " is off by " + Math.round(off) + " ms");
        }
    }
}
