package io.sinkron.examples.server;

import com.sun.management.UnixOperatingSystemMXBean;
import io.sinkron.examples.http.HttpServer;
import io.sinkron.logging.Log;
import java.lang.management.ManagementFactory;

/**
 * Bounds the number of HTTP connections by the process's limit of open files, less a reserve for the log, the peers and Redis: clients must not be able to
 * use those up.
 */
final class OpenFiles {
    private static final Log LOG = Log.of(OpenFiles.class);

    /** Segments, snapshots, the lock file, and the directory while it is forced. */
    private static final int FOR_LOG = 16;

    /** Three connections to and from each of six peers, 64 in their handshake, and selectors. */
    private static final int FOR_PEERS = 112;

    /** Connections, the old ones included while they are replaced, and selectors. */
    private static final int FOR_REDIS = 16;

    /** So many connections are always allowed, so that an operator can reach the node. */
    private static final int LEAST = 16;

    private OpenFiles() {}

    /** Returns how many HTTP connections a node that is about to start may have, at most {@code wanted}. */
    static int httpConnections(int wanted) {
        if (!(ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system)) {
            return wanted;
        }
        long limit = system.getMaxFileDescriptorCount();
        int connections = httpConnections(wanted, limit, system.getOpenFileDescriptorCount());
        if (connections < wanted) {
            LOG.info(
                    "Accepting at most {} HTTP connections, because the process may open only {} files (ulimit -n)",
                    connections,
                    limit);
        }
        return connections;
    }

    /**
     * Computes the same from the numbers.
     *
     * @param limit of open files; negative for none
     * @param open how many are open already
     */
    static int httpConnections(int wanted, long limit, long open) {
        long left = limit - open - FOR_LOG - FOR_PEERS - FOR_REDIS - HttpServer.MAX_CLOSING;
        return limit < 0 ? wanted : (int) Math.min(wanted, Math.max(LEAST, left));
    }
}
