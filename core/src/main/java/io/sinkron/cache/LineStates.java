package io.sinkron.cache;

import io.sinkron.NodeId;
import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The states of a key's copies at the nodes of the cluster, for diagnosis. The nodes were asked one by one, so this is no atomic snapshot. Immutable.
 *
 * @param home the node that orders the key's writes
 * @param states the state at each node; a node that didn't answer is missing
 */
public record LineStates(NodeId home, SortedMap<NodeId, LineState> states) {
    /**
     * Makes an immutable copy.
     *
     * @param home the node that orders the key's writes
     * @param states the state at each node; a node that didn't answer is missing
     */
    public LineStates {
        states = Collections.unmodifiableSortedMap(new TreeMap<>(states));
    }
}
