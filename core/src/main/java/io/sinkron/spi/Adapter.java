package io.sinkron.spi;

import io.sinkron.CertificateExpiry;
import io.sinkron.Finding;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The common interface of transports and external stores, through which they report their problems to their node. */
@NullMarked
public interface Adapter {
    /**
     * Returns this adapter's current problems. The node adds them to
     * {@linkplain io.sinkron.cluster.ClusterService#findings its own findings}, and logs when a finding appears and
     * when it disappears, so the adapter need not log them. A critical finding makes the node unready. A store's
     * findings affect only the service for which the cluster uses that store. An adapter that can never work again, for
     * example because its thread has died, lists {@link io.sinkron.FindingCode#NODE_STOPPED}, and the node then stops.
     *
     * <p>The node calls this method about once a second, and may call it from any thread at any time, even before the
     * adapter is started and after it is closed. It must answer from memory, without blocking.
     *
     * @return the findings; empty if there is no problem, which is the default
     */
    default List<Finding> findings() {
        return List.of();
    }

    /**
     * Returns when the TLS certificates on which this adapter depends expire. The node warns before each expiry, and
     * publishes it as a metric. The node calls this method when it starts, and then periodically on a thread that may
     * block to read files.
     *
     * @return the expiry of each certificate; empty without TLS, which is the default
     */
    default List<CertificateExpiry> certificates() {
        return List.of();
    }
}
