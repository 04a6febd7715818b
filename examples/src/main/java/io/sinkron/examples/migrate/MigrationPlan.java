package io.sinkron.examples.migrate;

import io.sinkron.NodeId;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import org.jspecify.annotations.NullMarked;

/**
 * The operator's arguments of a migration.
 *
 * @param oldJar the jar that wrote the data
 * @param peers the node ids and addresses from the old servers' {@code --peers} option
 * @param directories the old data directories, keyed by node id; must not be empty
 * @param target the directory to create, with one data directory for each member
 * @param cluster the cluster's name
 * @param redis where the old keys are, if Redis was used
 * @param external what the old cluster kept outside its log; empty to infer it from the data
 * @param lockLimits the components of the old {@code LockLimits}; empty for the default
 */
@NullMarked
public record MigrationPlan(
        Path oldJar,
        SortedMap<NodeId, String> peers,
        SortedMap<NodeId, Path> directories,
        Path target,
        String cluster,
        Optional<Redis> redis,
        Optional<External> external,
        List<Integer> lockLimits) {
    /**
     * Where the keys are in Redis.
     *
     * @param uri the Redis URI, which may contain a password
     * @param oldPrefix the prefix of the old keys
     * @param newPrefix the prefix of their copies
     */
    public record Redis(String uri, String oldPrefix, String newPrefix) {
        @Override
        public String toString() {
            return oldPrefix + " to " + newPrefix;
        }
    }

    /** The data that a cluster keeps in an external store. */
    public enum External {
        NONE,
        QUEUES,
        CACHE,
        BOTH;

        boolean hasQueues() {
            return this == QUEUES || this == BOTH;
        }

        boolean hasCache() {
            return this == CACHE || this == BOTH;
        }
    }
}
