package io.sinkron.transport.inmemory.sim.world;

import io.sinkron.NodeId;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Where the nodes listen, and which addresses the transport of each node knows. A node that has never moved is found by everybody. One that has moved is
 * found by nodes that know its present address: from their start options, from their log, or because it has connected to them. Not thread-safe.
 */
final class Addresses {
    private final Map<NodeId, String> moved = new HashMap<>();
    private final Map<NodeId, Set<String>> known = new HashMap<>();
    private final Map<NodeId, Set<String>> proven = new HashMap<>();

    /** A node listens at another address from now on. */
    void moved(NodeId node, String address) {
        moved.put(node, address);
    }

    /** A node starts, and its transport has forgotten all addresses but those of its options. */
    void started(NodeId node, Collection<String> options) {
        known.put(node, new HashSet<>(options));
        proven.remove(node);
    }

    /** A node tells its transport what its log says. */
    void told(NodeId node, Collection<String> addresses) {
        known.computeIfAbsent(node, start -> new HashSet<>()).addAll(addresses);
    }

    /** Whether a client finds a node at an address. The node's name always leads to it, as a name in DNS does. */
    boolean isAt(NodeId node, String address) {
        return address.equals(node.value()) || address.equals(moved.get(node));
    }

    /** Tells a node the address of another one, if that has moved. */
    void introduce(NodeId node, NodeId to) {
        String address = moved.get(node);
        if (address != null) {
            told(to, Set.of(address));
        }
    }

    /** Whether one node can connect to another one. */
    boolean isFound(NodeId from, NodeId to) {
        String address = moved.get(to);
        return address == null || known.getOrDefault(from, Set.of()).contains(address);
    }

    /**
     * A connection was made, and the receiver knows the sender's address from now on.
     *
     * @return the receiver's address if it has moved and this start of the sender reaches it there for the first time; else an empty text
     */
    String connected(NodeId from, NodeId to) {
        introduce(from, to);
        String receiver = moved.get(to);
        boolean isNews = receiver != null
                && proven.computeIfAbsent(from, start -> new HashSet<>()).add(receiver);
        return isNews ? receiver : "";
    }
}
