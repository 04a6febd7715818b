package io.sinkron.spi;

import io.sinkron.CertificateExpiry;
import io.sinkron.Finding;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** The common part of transports and external stores: each reports its own troubles to its node. */
@NullMarked
public interface Adapter {
    /**
     * Returns what is wrong with this adapter at present. The node adds it to {@linkplain
     * io.sinkron.cluster.ClusterService#findings its own findings}, and logs when a finding appears and when it is gone.
     * So the adapter itself logs nothing about it. A critical finding makes the node unready. A store's findings concern
     * only the service for which the cluster uses that store.
     *
     * <p>Any thread may call this at any time, also before the start and after the end, and does about once a second.
     * It must answer from memory, without waiting.
     *
     * @return empty if all is well, and by default
     */
    default List<Finding> findings() {
        return List.of();
    }

    /**
     * Returns the ends of the TLS certificates on which this adapter depends. The node warns before each, and
     * shows it as a metric. It calls this at its start, and then every few seconds on a thread that may wait for files.
     *
     * @return empty without TLS, and by default
     */
    default List<CertificateExpiry> certificates() {
        return List.of();
    }
}
