package io.sinkron.transport.inmemory.sim.world;

import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.cluster.Configuration;
import io.sinkron.cluster.ElectionTimeouts;
import io.sinkron.cluster.Server;
import io.sinkron.machine.raft.ConfigurationFormat;
import io.sinkron.spi.HardState;
import io.sinkron.spi.LogBatch;
import io.sinkron.spi.LogEntry;
import io.sinkron.transport.inmemory.sim.disk.SimulatedDisk;
import io.sinkron.wal.FileLogOptions;
import io.sinkron.wal.FileLogStore;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;

/**
 * A second cluster with the same name and the same node names. Its log has a higher term than this one's, so that nodes of this cluster would follow it if they
 * heard of it.
 */
final class AnotherCluster {
    private static final long ID = 4_711;
    private static final long TERM = 1_000_000;
    private static final long STAMP_MILLIS = SimulatedNode.WALL_EPOCH_MILLIS;

    private AnotherCluster() {}

    /** A cluster's first entry names its founders' disks. These are older than every disk of the simulated cluster. */
    private static Server founder(NodeId node) {
        return new Server(node, Server.founderIdentity(node, 1));
    }

    /** The disk of its node with this name. */
    static SimulatedDisk disk(
            NodeId node, Collection<NodeId> members, String owner, FileLogOptions options, long incarnation) {
        List<Server> voters = members.stream().map(AnotherCluster::founder).toList();
        Configuration founded = new Configuration(
                voters, List.of(), List.of(), List.of(), new TreeMap<>(), ID, Bytes.EMPTY, ElectionTimeouts.NONE);
        SimulatedDisk disk = new SimulatedDisk(node.value());
        try (FileLogStore store = new FileLogStore(disk, options, incarnation).ownedBy(owner)) {
            store.recover();
            HardState state =
                    new HardState(TERM, Optional.of(node), founder(node).identity(), ID);
            LogEntry founding =
                    new LogEntry(1, TERM, STAMP_MILLIS, LogEntry.Kind.CONFIG, ConfigurationFormat.encode(founded));
            LogEntry first = new LogEntry(2, TERM, STAMP_MILLIS, LogEntry.Kind.NOOP, Bytes.EMPTY);
            store.append(new LogBatch(Optional.of(state), 0, List.of(founding, first)));
            store.sync();
        } catch (IOException e) {
            throw new IllegalStateException("a disk in memory failed", e);
        }
        return disk;
    }
}
