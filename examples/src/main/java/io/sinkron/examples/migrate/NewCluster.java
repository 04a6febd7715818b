package io.sinkron.examples.migrate;

import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.cluster.Configuration;
import io.sinkron.cluster.ElectionTimeouts;
import io.sinkron.cluster.Server;
import io.sinkron.cluster.Setting;
import io.sinkron.common.Command;
import io.sinkron.common.FeatureLevel;
import io.sinkron.machine.cluster.ClusterCommand;
import io.sinkron.machine.raft.ConfigurationFormat;
import io.sinkron.node.state.RecoveredCluster;
import io.sinkron.spi.HardState;
import io.sinkron.spi.LogBatch;
import io.sinkron.spi.LogEntry;
import io.sinkron.spi.LogStore;
import io.sinkron.spi.StoredSnapshot;
import io.sinkron.spi.StoredSnapshot.SnapshotSink;
import io.sinkron.wal.FileDisk;
import io.sinkron.wal.FileLogOptions;
import io.sinkron.wal.FileLogStore;
import io.sinkron.wire.CommandWire;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * The migrated cluster. It has the old members and an id of its own, and every member begins with the same snapshot and
 * an empty log. So the members agree from the start, wherever their old logs ended.
 */
@NullMarked
final class NewCluster {
    /** Keeps the first log segment small. The running node chooses the size of later segments. */
    private static final FileLogOptions SMALL_SEGMENT = FileLogOptions.ofSegmentBytes(1 << 20);

    private final long incarnation;
    private final Configuration members;
    private final RecoveredCluster recovered;

    /**
     * Validates the image by loading it into this release's state tables, and raises the loaded state to the highest
     * feature level.
     */
    NewCluster(OldCluster old, FirstLevelImage image, long id) {
        incarnation = Math.max(System.currentTimeMillis(), old.lastIncarnation() + 1);
        members = new Configuration(
                        servers(old.voters()),
                        List.of(),
                        servers(old.learners()),
                        List.of(),
                        old.addresses(),
                        id,
                        Bytes.EMPTY,
                        ElectionTimeouts.of(
                                Setting.ELECTION_MIN_MILLIS.initial(), Setting.ELECTION_MAX_MILLIS.initial()))
                .withoutStrangers();
        long index = old.state().number("appliedIndex");
        long stamp = old.state().number("stampMillis");
        Command raise = new Command(
                image.unusedCommandId(old.newest()), 0, new ClusterCommand.RaiseLevel(FeatureLevel.HIGHEST));
        LogEntry entry = new LogEntry(index + 1, 1, stamp, LogEntry.Kind.COMMAND, CommandWire.encode(raise));
        StoredSnapshot snapshot = new StoredSnapshot(index, 1, stamp, Bytes.EMPTY, image.finish());
        LogStore.Recovered log = new LogStore.Recovered(1, HardState.INITIAL, Optional.of(snapshot), List.of());
        recovered = RecoveredCluster.of(old.newest(), log, List.of(entry).iterator(), id);
    }

    private List<Server> servers(List<NodeId> nodes) {
        return nodes.stream()
                .map(node -> new Server(node, Server.founderIdentity(node, incarnation)))
                .toList();
    }

    /**
     * Writes a data directory for each member, named after it, and makes them durable.
     *
     * @param name the cluster's name
     */
    void write(Path parent, String name) throws IOException {
        LogEntry first = recovered.first();
        for (NodeId node : members.members()) {
            FileDisk disk = FileDisk.open(parent.resolve(node.value()));
            String owner = "node '" + node + "' of cluster '" + name + "'";
            try (LogStore store = new FileLogStore(disk, SMALL_SEGMENT, incarnation).ownedBy(owner)) {
                store.recover();
                HardState hardState = new HardState(
                        first.term(), Optional.empty(), Server.founderIdentity(node, incarnation), members.cluster());
                store.append(new LogBatch(Optional.of(hardState), 0, List.of()));
                store.sync();
                SnapshotSink sink = store.newSnapshot();
                for (Iterator<Bytes> pieces = recovered.state(); pieces.hasNext(); ) {
                    sink.append(pieces.next());
                }
                store.saveSnapshot(
                        sink.finish(
                                first.index(), first.term(), first.stampMillis(), ConfigurationFormat.encode(members)),
                        first.index());
            }
        }
    }
}
