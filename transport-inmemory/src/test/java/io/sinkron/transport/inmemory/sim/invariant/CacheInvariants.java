package io.sinkron.transport.inmemory.sim.invariant;

import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.common.CacheKeys;
import io.sinkron.machine.cache.LineState;
import io.sinkron.machine.cache.LineTable.LineInfo;
import io.sinkron.node.core.Node;
import io.sinkron.transport.inmemory.sim.world.SimulatedNode;
import io.sinkron.transport.inmemory.sim.world.Violation;
import io.sinkron.transport.inmemory.sim.world.WorldObserver;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Checks the cache lines of all nodes. M1: among the nodes whose lease is valid on their own clock, a line is either
 * writable at one node and readable at no other, or readable at any number of nodes. M3: all readable copies have the
 * same version. Copies of an absent key may differ, because main memory forgets its versions. So may those of
 * an emptied cache, whose entries are swept out of main memory and which no later call can reach.
 *
 * <p>A node's readable lines change only in its own turns, apart from the end of its lease, which can't cause a
 * difference. So it is enough to compare a node's lines in each of its turns with the latest lines of the others.
 */
public final class CacheInvariants implements WorldObserver {
    private static final int MOST_LINES = 1_000;

    private record Copy(NodeId node, LineInfo line) {}

    private final List<SimulatedNode> nodes;
    private final Map<NodeId, Map<Bytes, LineInfo>> inLastTurn = new HashMap<>();
    /** The newest version of each named cache's descriptor, which is above the generation of all emptied entries. */
    private final Map<String, Long> descriptors = new HashMap<>();

    /** @param nodes all nodes of the run; a live view, filled before the first event */
    public CacheInvariants(List<SimulatedNode> nodes) {
        this.nodes = nodes;
    }

    @Override
    public void stopped(NodeId node) {
        inLastTurn.remove(node);
    }

    @Override
    public void decided(NodeId node, Node machine) {
        List<LineInfo> own = readable(process(node));
        if (own.isEmpty()) {
            inLastTurn.remove(node);
            return;
        }
        Map<Bytes, LineInfo> byKey = new HashMap<>();
        for (LineInfo line : own) {
            byKey.put(line.key(), line);
            if (CacheKeys.isGenerationKey(line.key())) {
                descriptors.merge(CacheKeys.region(line.key()), line.version(), Math::max);
            }
        }
        inLastTurn.put(node, byKey);
        for (SimulatedNode other : nodes) {
            Map<Bytes, LineInfo> theirs = inLastTurn.get(other.id());
            if (theirs != null && theirs != byKey && hasLease(other)) {
                for (LineInfo line : own) {
                    LineInfo known = theirs.get(line.key());
                    if (known != null) {
                        compare(new Copy(other.id(), known), new Copy(node, line));
                    }
                }
            }
        }
    }

    private SimulatedNode process(NodeId id) {
        for (SimulatedNode node : nodes) {
            if (node.id().equals(id)) {
                return node;
            }
        }
        throw new IllegalArgumentException("there is no node " + id);
    }

    private static List<LineInfo> readable(SimulatedNode node) {
        return hasLease(node) ? node.machine().orElseThrow().lines().lines(Bytes.EMPTY, MOST_LINES) : List.of();
    }

    private static boolean hasLease(SimulatedNode node) {
        return node.machine()
                .filter(machine -> machine.status().isLeaseValid(node.localNanos()))
                .isPresent();
    }

    private void compare(Copy a, Copy b) {
        boolean shared = a.line.state() == LineState.S && b.line.state() == LineState.S;
        if (!shared) {
            throw new Violation(
                    "M1 a single writer or many readers", a.line.key().asUtf8() + " is " + a + " and " + b);
        }
        if (a.line.version() != b.line.version()
                && !(isAbsent(a) && isAbsent(b))
                && !isSwept(a.line.version() > b.line.version() ? a : b)) {
            throw new Violation("M3 readable copies are equal", a.line.key().asUtf8() + " is " + a + " and " + b);
        }
    }

    private boolean isSwept(Copy newer) {
        long generation = CacheKeys.generation(newer.line.key());
        return isAbsent(newer)
                && generation > 0
                && generation < descriptors.getOrDefault(CacheKeys.region(newer.line.key()), 0L);
    }

    private boolean isAbsent(Copy copy) {
        SimulatedNode node = process(copy.node);
        return copy.line.endMillis() <= node.machine().orElseThrow().lines().clusterMillis(node.localNanos());
    }

    /** Returns the lines that are neither settled nor saved. There must be none once the cluster is idle. */
    public List<String> unsettled() {
        List<String> found = new ArrayList<>();
        for (SimulatedNode node : nodes) {
            for (LineInfo line : readable(node)) {
                if (line.dirty()) {
                    found.add(node.id() + " " + line);
                }
            }
        }
        return found;
    }
}
