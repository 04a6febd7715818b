package io.sinkron.transport.inmemory;

import io.sinkron.NodeId;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * The peers of a transport: all nodes until it is told the members; then the members, and former members for a grace period, so that they can
 * learn of it. Immutable.
 *
 * @param ids the members; empty until they are told
 * @param leftAtNanos when each of the others left that were members once
 */
record Members(Set<NodeId> ids, Map<NodeId, Long> leftAtNanos) {
    static final Members EVERYBODY = new Members(Set.of(), Map.of());

    /** Returns a copy with other members. An empty set means that they aren't known yet. */
    Members become(Set<NodeId> next, long nowNanos) {
        if (next.isEmpty()) {
            return this;
        }
        Map<NodeId, Long> left = new HashMap<>(leftAtNanos);
        for (NodeId id : ids) {
            left.put(id, nowNanos);
        }
        left.keySet().removeAll(next);
        return new Members(Set.copyOf(next), Map.copyOf(left));
    }

    /** Whether it is a member, as far as is known. */
    boolean contains(NodeId id) {
        return ids.isEmpty() || ids.contains(id);
    }

    /** Whether it has left, but not longer ago than the grace. */
    boolean isLeaving(NodeId id, long nowNanos, long graceNanos) {
        Long left = leftAtNanos.get(id);
        return left != null && nowNanos - left < graceNanos;
    }
}
