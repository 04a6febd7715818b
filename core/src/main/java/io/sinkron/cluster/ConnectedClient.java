package io.sinkron.cluster;

import io.sinkron.NodeId;
import org.jspecify.annotations.NullMarked;

/**
 * A {@linkplain io.sinkron.Sinkron#client client} that a member serves. Immutable.
 *
 * @param id its name, a dot, and a random part that differs at each of its starts
 * @param address where its connection comes from
 * @see ClusterService#clients
 */
@NullMarked
public record ConnectedClient(NodeId id, String address) {
    /**
     * {@return the client's id without the random part; the result is normally the name that the application
     * configured}
     */
    public String name() {
        int dot = id.value().lastIndexOf('.');
        return dot < 0 ? id.value() : id.value().substring(0, dot);
    }
}
