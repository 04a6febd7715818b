package io.sinkron.node.group;

import io.sinkron.NodeId;
import io.sinkron.cluster.Configuration;
import io.sinkron.cluster.MembershipChange;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;

/**
 * Collects the addresses at which members have actually answered. Where these differ from the addresses in the log, the
 * leader writes them to the log, so that joining and returning nodes can find members that have moved. Every node
 * collects them, because any node may become the leader.
 *
 * <p>When the log changes a member's address, the collected address is discarded as older. The log's address then
 * applies until the member answers at another one. Uses no threads, clocks or I/O.
 */
@NullMarked
final class ProvenAddresses {
    private final TreeMap<NodeId, String> proven = new TreeMap<>();

    /** Notes the address at which a node has answered. */
    void reached(NodeId node, String address) {
        if (proven.size() < Configuration.MAX_MEMBERS || proven.containsKey(node)) {
            proven.put(node, address);
        }
    }

    /** Discards the collected address of each member whose address differs between the two configurations. */
    void changed(Configuration before, Configuration now) {
        Map<NodeId, String> old = before.memberAddresses();
        now.memberAddresses().forEach((node, address) -> {
            if (!address.equals(old.getOrDefault(node, address))) {
                proven.remove(node);
            }
        });
    }

    /** Returns the change that writes the collected addresses into the log; empty if the log has them already. */
    Optional<MembershipChange> change(Configuration group) {
        if (proven.isEmpty()) {
            return Optional.empty();
        }
        TreeMap<NodeId, String> voters = new TreeMap<>();
        TreeMap<NodeId, String> learners = new TreeMap<>();
        group.memberAddresses().forEach((node, address) -> {
            String better = proven.getOrDefault(node, address);
            if (!better.equals(address)) {
                (group.isVoter(node) ? voters : learners).put(node, better);
            }
        });
        proven.clear();
        voters.forEach(proven::put);
        learners.forEach(proven::put);
        MembershipChange change = new MembershipChange(voters, learners, new TreeSet<>());
        return change.isEmpty() ? Optional.empty() : Optional.of(change);
    }
}
