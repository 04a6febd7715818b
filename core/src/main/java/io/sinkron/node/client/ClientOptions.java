package io.sinkron.node.client;

import io.sinkron.NodeId;
import io.sinkron.lock.LockLimits;
import io.sinkron.machine.cache.CacheOptions;
import io.sinkron.machine.cluster.LeaseOptions;
import io.sinkron.machine.queue.QueueBrokerOptions;
import io.sinkron.machine.raft.RaftOptions;
import io.sinkron.node.NodeLimits;
import io.sinkron.node.NodeOptions;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;

/**
 * The configuration of a {@link ClientNode}. Immutable.
 *
 * @param self the client's id, from {@code ClientIds.of}
 * @param servers the addresses at which the client looks for a member, in addition to those that it learns from the
 *     cluster; at least one
 * @param maxCommandBytes the maximum size of a command, which should equal that of the members
 */
@NullMarked
public record ClientOptions(NodeId self, List<String> servers, int maxCommandBytes, CacheOptions cache) {
    /** Rejects an empty list of servers. */
    public ClientOptions {
        servers = List.copyOf(servers);
        if (servers.isEmpty()) {
            throw new IllegalArgumentException("a client needs the address of a member: servers(\"10.0.0.1:7401\")");
        }
    }

    /** Returns the default options. */
    public static ClientOptions of(NodeId self, List<String> servers) {
        return new ClientOptions(self, servers, NodeLimits.DEFAULT.maxCommandBytes(), CacheOptions.DEFAULT);
    }

    /**
     * Returns these options as {@link NodeOptions} without any members, because the lock, queue and cache services take
     * that type at clients too.
     */
    public NodeOptions forServices() {
        return new NodeOptions(
                self,
                new TreeMap<>(),
                new TreeSet<>(),
                1,
                Map.of(),
                false,
                false,
                0,
                NodeLimits.DEFAULT.withMaxCommandBytes(maxCommandBytes),
                RaftOptions.DEFAULT,
                LeaseOptions.DEFAULT,
                LockLimits.DEFAULT,
                QueueBrokerOptions.DEFAULT,
                cache);
    }
}
