package io.sinkron;

import io.sinkron.cluster.Configuration;
import io.sinkron.cluster.Server;
import io.sinkron.machine.raft.ConfigurationFormat;
import io.sinkron.node.state.RecoveredCluster;
import io.sinkron.spi.LogBatch;
import io.sinkron.spi.LogEntry;
import io.sinkron.spi.LogStore;
import io.sinkron.spi.StoredSnapshot;
import io.sinkron.spi.StoredSnapshot.SnapshotSink;
import io.sinkron.wal.Disk;
import io.sinkron.wal.FileDisk;
import io.sinkron.wal.FileLogOptions;
import io.sinkron.wal.FileLogStore;
import io.sinkron.wal.LogInspector;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Makes a cluster of one node from that node's data directory, after a majority of the voters was lost for good. Only for a node that is stopped. Whatever
 * the lost nodes alone had acknowledged is gone ({@code docs/backup.md}).
 *
 * <p>The new cluster has another id, so the lost nodes can't come back into it. Two writes make it: first the disk gets the new id, then the log is replaced by
 * a snapshot. A node refuses to start between the two, and the recovery is run again. Stateless.
 */
public final class ClusterRecovery {
    private ClusterRecovery() {}

    /**
     * The planned or finished result of a recovery.
     *
     * @param node the node that the new cluster consists of
     * @param lost the other voters of the old cluster
     * @param lastIndex the last entry that the node has; entries behind it were on the lost nodes only
     * @param lastTerm the last entry's term
     * @param lastStampMillis the cluster time of the last entry, in milliseconds since 1970; 0 if it has none
     * @param wasVoter whether the node with this disk voted in the old cluster, by its own log. If it didn't, it was a learner or removed, or its disk was emptied or repaired
     * @param cluster the new cluster's id
     */
    public record Plan(
            NodeId node,
            List<NodeId> lost,
            long lastIndex,
            long lastTerm,
            long lastStampMillis,
            boolean wasVoter,
            long cluster) {
        /**
         * Makes an immutable copy.
         *
         * @param node the node that the new cluster consists of
         * @param lost the other voters of the old cluster
         * @param lastIndex the last entry that the node has
         * @param lastTerm the last entry's term
         * @param lastStampMillis the cluster time of the last entry, in milliseconds since 1970
         * @param wasVoter whether the node with this disk voted in the old cluster, by its own log
         * @param cluster the new cluster's id
         */
        public Plan {
            lost = List.copyOf(lost);
        }
    }

    /**
     * Returns the result that {@link #recover} would have, and changes nothing. Locks the directory during the call.
     *
     * @param directory the data directory of a stopped node
     * @return the changes that a recovery would make
     * @throws IOException if the directory is in use or can't be read, its log is damaged or empty, or it doesn't name its node
     */
    public static Plan plan(Path directory) throws IOException {
        Disk disk = open(directory);
        try (LogInspector.Contents contents = LogInspector.open(disk)) {
            NodeId self = owner(disk, contents).node();
            return plan(self, recovered(self, Map.of(), contents));
        }
    }

    /**
     * Makes the cluster; the log is replaced. Locks the directory during the call.
     *
     * @param directory the data directory of a stopped node
     * @return the changes that were made
     * @throws IOException as {@link #plan}, or if a write fails; then the recovery is to be run again
     */
    public static Plan recover(Path directory) throws IOException {
        return recover(directory, Optional.empty(), Map.of());
    }

    /**
     * @param node the new name of the directory's node; empty to keep the name
     * @param voters the addresses of the voters that the new cluster is to get; empty for none
     */
    static Plan recover(Path directory, Optional<NodeId> node, Map<NodeId, String> voters) throws IOException {
        Disk disk = open(directory);
        DirectoryOwner owner;
        RecoveredCluster made;
        try (LogInspector.Contents contents = LogInspector.open(disk)) {
            DirectoryOwner old = owner(disk, contents);
            owner = new DirectoryOwner(node.orElse(old.node()), old.cluster());
            made = recovered(owner.node(), voters, contents);
        }
        try (LogStore store = new FileLogStore(disk, FileLogOptions.DEFAULT).takenOverBy(owner.toString())) {
            LogStore.Recovered now = store.recover();
            long lastIndex = Math.max(
                    now.headers().lastIndex(),
                    now.snapshot().map(StoredSnapshot::index).orElse(0L));
            if (lastIndex != made.lastIndex()
                    || now.hardState().term() >= made.hardState().term()) {
                throw new IOException("the log in " + disk.describe() + " has changed meanwhile: stop the node first");
            }
            store.append(new LogBatch(Optional.of(made.hardState()), 0, List.of()));
            store.sync();
            SnapshotSink sink = store.newSnapshot();
            for (Iterator<Bytes> pieces = made.state(); pieces.hasNext(); ) {
                sink.append(pieces.next());
            }
            LogEntry first = made.first();
            StoredSnapshot snapshot = sink.finish(first.index(), first.term(), first.stampMillis(), first.payload());
            store.saveSnapshot(snapshot, snapshot.index());
            return plan(owner.node(), made);
        }
    }

    /**
     * Returns the address of the member that a data directory belongs to, by the last membership in its log. It tells
     * whether a node has joined a cluster after the start options were written. Changes no file of the log.
     *
     * @param directory a data directory, which need not exist
     * @param cluster the cluster's name
     * @param node the node's name
     * @return the address, which is empty for a transport without addresses; nothing if the directory has no log, is in
     *     use, belongs to another node, or says that the node is no member
     * @throws IOException if the log is damaged or can't be read
     */
    public static Optional<String> memberAddress(Path directory, String cluster, NodeId node) throws IOException {
        if (!Files.isDirectory(directory)) {
            return Optional.empty();
        }
        try (Disk disk = FileDisk.open(directory)) {
            if (!LogInspector.isLog(disk) || !takesLock(disk)) {
                return Optional.empty();
            }
        }
        try (LogInspector.Contents log = LogInspector.open(FileDisk.open(directory))) {
            Configuration last = lastMembership(log);
            return log.owner().equals(new DirectoryOwner(node, cluster).toString()) && last.contains(node)
                    ? Optional.of(last.addresses().getOrDefault(node, ""))
                    : Optional.empty();
        } catch (UncheckedIOException unreadable) {
            throw unreadable.getCause();
        }
    }

    private static FileDisk open(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            throw new IOException("'" + directory + "' is not a directory");
        }
        return FileDisk.open(directory);
    }

    private static boolean takesLock(Disk disk) {
        try {
            disk.lock();
            return true;
        } catch (IOException inUse) {
            return false;
        }
    }

    private static Configuration lastMembership(LogInspector.Contents log) {
        Bytes last = log.recovered().snapshot().map(StoredSnapshot::config).orElse(Bytes.EMPTY);
        for (Iterator<LogEntry> entries = log.entries(); entries.hasNext(); ) {
            LogEntry entry = entries.next();
            last = entry.kind() == LogEntry.Kind.CONFIG ? entry.payload() : last;
        }
        return last.isEmpty() ? Configuration.EMPTY : ConfigurationFormat.decode(last);
    }

    private static DirectoryOwner owner(Disk disk, LogInspector.Contents contents) throws IOException {
        return DirectoryOwner.parse(contents.owner())
                .orElseThrow(() -> new IOException("the log in " + disk.describe()
                        + " doesn't name its node: start that node once with this release, stop it,"
                        + " and try again"));
    }

    private static RecoveredCluster recovered(NodeId self, Map<NodeId, String> voters, LogInspector.Contents log)
            throws IOException {
        try {
            long cluster = new SecureRandom().nextLong(1, Long.MAX_VALUE);
            return RecoveredCluster.of(self, voters, log.recovered(), log.entries(), cluster);
        } catch (IllegalArgumentException empty) {
            throw new IOException(empty.getMessage(), empty);
        } catch (UncheckedIOException unreadable) {
            throw unreadable.getCause();
        }
    }

    private static Plan plan(NodeId self, RecoveredCluster made) {
        List<NodeId> voters = made.previous().votingNodes();
        return new Plan(
                self,
                voters.stream().filter(voter -> !voter.equals(self)).toList(),
                made.lastIndex(),
                made.lastTerm(),
                made.lastStampMillis(),
                made.previous().isVoter(new Server(self, made.hardState().identity())),
                made.hardState().cluster());
    }

    /**
     * The node that a data directory belongs to, as written in the directory. The text is shown to people when a node is started with the directory of another one.
     *
     * @param node the node's name
     * @param cluster the cluster's name
     */
    record DirectoryOwner(NodeId node, String cluster) {
        private static final Pattern TEXT = Pattern.compile("node '([^']+)' of cluster '(.*)'", Pattern.DOTALL);

        /** Reads what {@link #toString} wrote; empty for anything else. */
        public static Optional<DirectoryOwner> parse(String text) {
            Matcher matcher = TEXT.matcher(text);
            return matcher.matches()
                    ? Optional.of(new DirectoryOwner(NodeId.of(matcher.group(1)), matcher.group(2)))
                    : Optional.empty();
        }

        @Override
        public String toString() {
            return "node '" + node + "' of cluster '" + cluster + "'";
        }
    }
}
