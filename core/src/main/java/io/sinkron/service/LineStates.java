package io.sinkron.service;

import io.sinkron.NodeId;
import io.sinkron.machine.cache.LineState;
import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * The states of a key's copies at the nodes of the cluster, for diagnosis. The nodes were asked one by one, so this is no atomic snapshot. Immutable.
 *
 * @param home the node that orders the key's writes
 * @param states the state at each node; a node that didn't answer is missing
 */
@NullMarked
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
