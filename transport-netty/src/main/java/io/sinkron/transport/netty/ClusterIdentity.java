package io.sinkron.transport.netty;

import io.sinkron.NodeId;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * Finds the cluster of a node with a new disk, and decides which nodes it accepts until then.
 *
 * <p>A node with a new disk belongs to no cluster yet, and another cluster may have nodes of the same names. If this node now has the former address of such a node,
 * that cluster would take it for its own node with a replaced disk, and send it its log. So a node without an id asks the nodes that it was configured with,
 * at their addresses. Once each of them has answered or can't be reached, the id that they name is the only one that is admitted. If they name several, none is. A node that was
 * configured with no other node can't ask, and joins the first cluster that contacts it. So does a node that is to join a cluster (its own name isn't among the configured
 * ones) if none of those that it was configured with can be reached: they may have left, and a member has been told to add it.
 *
 * <p>Thread-safe.
 */
final class ClusterIdentity {
    private final Set<NodeId> configured = new HashSet<>();
    /** The cluster ids that the configured nodes have reported; 0 for a node that has no id yet or can't be reached. */
    private final TreeMap<NodeId, Long> named = new TreeMap<>();

    private boolean isJoining;
    private boolean hasAnswer;
    private long own;
    private long expected;
    private Optional<String> news = Optional.empty();

    /** Whether a node that names a cluster may speak to this one. */
    enum Answer {
        /** Both belong to the same cluster, or at least one of them is new. */
        FITS,
        /** It belongs to another cluster. */
        FOREIGN,
        /** This node must ask the configured nodes first. */
        UNKNOWN
    }

    /** The id that this node's own log names; 0 until it names one. */
    synchronized long own() {
        return own;
    }

    /** The log names the cluster. */
    synchronized void belongsTo(long id) {
        own = id;
        expected = id;
    }

    /** This node isn't one of the founders that it was configured with. */
    synchronized void joining() {
        isJoining = true;
    }

    /** This node was configured with another one. */
    synchronized void configured(NodeId other) {
        configured.add(other);
    }

    /**
     * A node has answered.
     *
     * @param id the cluster that it names; 0 for none, or if it refuses this node
     */
    synchronized void named(NodeId node, long id) {
        hasAnswer |= configured.contains(node);
        note(node, id);
    }

    /** A node could not be reached at any address. */
    synchronized void unreachable(NodeId node) {
        note(node, 0);
    }

    private void note(NodeId node, long id) {
        if (expected != 0 || !configured.contains(node)) {
            return;
        }
        named.merge(node, id, (before, now) -> now == 0 ? before : now);
        Set<Long> ids = new HashSet<>(named.values());
        ids.remove(0L);
        if (ids.size() == 1 && named.keySet().containsAll(configured)) {
            join(ids.iterator().next(), "its configured peers belong to that cluster: " + shown());
        }
    }

    private void join(long id, String why) {
        expected = id;
        news = Optional.of(
                "this node has a new data directory and joins the cluster " + Long.toHexString(id) + ", as " + why);
    }

    /** The configured nodes that have named no cluster so far. */
    synchronized List<NodeId> silent() {
        return configured.stream()
                .filter(node -> named.getOrDefault(node, 0L) == 0)
                .toList();
    }

    /** Which cluster a node with a new disk has decided to join, once. For the log. */
    synchronized Optional<String> takeNews() {
        Optional<String> taken = news;
        news = Optional.empty();
        return taken;
    }

    /** Judges a node that speaks to this one by the cluster that it names, 0 for none. */
    synchronized Answer judge(NodeId node, long id) {
        boolean hasNobodyToAsk = configured.isEmpty()
                || isJoining && !hasAnswer && named.keySet().containsAll(configured);
        // planted: transport-04
        if (id != 0 && expected == 0 && hasNobodyToAsk) {
            join(id, "node " + node + " was the first to contact it, and belongs to that cluster");
        }
        if (id == 0 || id == expected) {
            return Answer.FITS;
        }
        return expected == 0 ? Answer.UNKNOWN : Answer.FOREIGN;
    }

    /** Why a node that belongs to this cluster is refused. */
    synchronized String refusal(NodeId node, long id) {
        if (expected != 0) {
            return "node " + node + " belongs to the cluster " + Long.toHexString(id) + ", this one to the cluster "
                    + Long.toHexString(expected)
                    + ", though both have the same name: check addresses and data directories";
        }
        return "node " + node + " belongs to the cluster " + Long.toHexString(id)
                + ", and this one has a new data directory and waits for its --peers to agree on a cluster: "
                + shown();
    }

    private String shown() {
        Map<NodeId, String> answers = new TreeMap<>();
        configured.forEach(node -> answers.put(node, "not asked yet"));
        named.forEach((node, id) -> answers.put(node, id == 0 ? "no answer" : Long.toHexString(id)));
        return answers.toString();
    }
}
