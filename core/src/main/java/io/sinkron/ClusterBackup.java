package io.sinkron;

import io.sinkron.cluster.ClusterService;
import io.sinkron.cluster.Configuration;
import io.sinkron.wal.BackupDirectory;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * Saves the replicated state of a running cluster to a directory, and restores such a backup as a new cluster.
 *
 * <pre>{@code
 * ClusterBackup.save(node.cluster(), Path.of("/backup/monday"));
 *
 * ClusterBackup.restore(Path.of("/backup/monday"));      // later, on a copy
 * Sinkron restored = Sinkron.builder().node("backup").dataDirectory(Path.of("/backup/monday")).start();
 * }</pre>
 *
 * <p>{@link ClusterService#openBackup} says what a backup contains. Saving needs a few megabytes of heap; restoring
 * needs as much as a node. Stateless.
 */
@NullMarked
public final class ClusterBackup {
    /** The name of the restored node, unless another is chosen. */
    public static final String NODE = "backup";

    private ClusterBackup() {}

    /**
     * Takes a backup and saves it to a directory. A node restored from it is named {@value #NODE} by default.
     *
     * @param cluster the cluster service of any member
     * @param directory must be empty, or not exist
     * @return the index of the last log entry in the backup
     * @throws IOException if the directory isn't empty or can't be written; a partial backup is deleted
     * @throws UnavailableException if the node reaches no majority, or can't write a snapshot
     */
    public static long save(ClusterService cluster, Path directory) throws IOException {
        try (InputStream backup = cluster.openBackup()) {
            return save(backup, directory, NODE);
        }
    }

    /**
     * Saves the bytes of a backup as a directory. When this method returns, the files are on disk and their checksums
     * have been verified.
     *
     * @param backup the bytes of {@link ClusterService#openBackup}; the caller closes the stream
     * @param directory must be empty, or not exist
     * @param node the name of the restored node
     * @return the index of the last log entry in the backup
     * @throws IOException if the backup is incomplete or damaged, or the directory isn't empty or can't be written; a
     *     partial backup is deleted
     */
    public static long save(InputStream backup, Path directory, String node) throws IOException {
        NodeId self = NodeId.of(node);
        return BackupDirectory.save(
                backup, directory, cluster -> new ClusterRecovery.DirectoryOwner(self, cluster).toString());
    }

    /**
     * Turns a saved backup into the data directory of a new cluster with one node. Start that node with the old
     * cluster's name, then add nodes with empty directories.
     *
     * @param directory the saved backup, which is converted in place; copy it first if you want to keep it
     * @return the node's name, and where its log ends
     * @throws IOException if the directory holds no backup, is damaged or is in use
     */
    public static ClusterRecovery.Plan restore(Path directory) throws IOException {
        return ClusterRecovery.recover(directory);
    }

    /**
     * Turns a saved backup into the data directory of one node of a cluster whose nodes share their options, as the
     * pods of a StatefulSet do. Start the other nodes with empty directories. The restored node serves at once, and
     * makes the others voters when all of them have caught up.
     *
     * <pre>{@code
     * ClusterBackup.restore(directory, "n1", Map.of("n1", "10.0.0.1:7401", "n2", "10.0.0.2:7401", "n3", "10.0.0.3:7401"));
     * }</pre>
     *
     * @param directory the saved backup, which is converted in place; copy it first if you want to keep it
     * @param node the name of the node that gets the directory
     * @param peers the names and addresses of all voters, as for {@link Sinkron.Builder#members(Map)}; empty for a
     *     single-node cluster
     * @return the node's name, and where its log ends
     * @throws IOException if the directory holds no backup, is damaged or is in use
     * @throws IllegalArgumentException if a name is invalid, or if {@code peers} is not empty and lacks {@code node} or
     *     has more than 7 entries
     */
    public static ClusterRecovery.Plan restore(Path directory, String node, Map<String, String> peers)
            throws IOException {
        NodeId self = NodeId.of(node);
        Map<NodeId, String> voters = new TreeMap<>();
        peers.forEach((name, address) -> voters.put(NodeId.of(name), address));
        if (!voters.isEmpty() && !voters.containsKey(self)) {
            throw new IllegalArgumentException("the node '" + node + "' is not among the peers " + voters.keySet());
        }
        if (voters.size() > Configuration.MAX_VOTERS) {
            throw new IllegalArgumentException(
                    "there are " + voters.size() + " peers, but at most " + Configuration.MAX_VOTERS + " are allowed");
        }
        return ClusterRecovery.recover(directory, Optional.of(self), voters);
    }
}
