package io.sinkron.node.state;

import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.cluster.Configuration;
import io.sinkron.cluster.Server;
import io.sinkron.machine.raft.ConfigurationFormat;
import io.sinkron.spi.HardState;
import io.sinkron.spi.LogEntry;
import io.sinkron.spi.LogStore;
import io.sinkron.spi.StoredSnapshot;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * A cluster of one node, made from that node's log after a majority of the voters was lost for good. Immutable.
 *
 * <p>No other node can tell which entries at the end of the log are committed, so all of them are kept. They include
 * every acknowledged entry; the caller of any other one was told that its outcome is unknown. The new cluster begins
 * with a snapshot of the state after the last entry. So its log doesn't contain the old membership, and a node that
 * joins receives the new one with the snapshot.
 */
public final class RecoveredCluster {
    private final Configuration previous;
    private final HardState hardState;
    private final long lastIndex;
    private final long lastTerm;
    private final long lastStampMillis;
    private final LogEntry first;
    private final ReplicatedState state;

    private RecoveredCluster(
            Configuration previous, HardState hardState, long lastTerm, LogEntry first, ReplicatedState state) {
        this.previous = previous;
        this.hardState = hardState;
        this.lastIndex = first.index() - 1;
        this.lastTerm = lastTerm;
        this.lastStampMillis = first.stampMillis();
        this.first = first;
        this.state = state;
    }

    /**
     * Makes the cluster. Takes as long as a start of the node, because every entry behind the latest snapshot is
     * applied. Holds the state in memory, and one entry at a time.
     *
     * @param self the node that owns the log
     * @param log the contents of its disk, at least one entry or a snapshot
     * @param entries all entries behind the snapshot, in order
     * @param cluster the new cluster's id, random, at least 1
     * @throws IllegalArgumentException if the log is empty
     * @throws io.sinkron.common.InvariantViolation if the log has contents that this release doesn't know
     */
    public static RecoveredCluster of(NodeId self, LogStore.Recovered log, Iterator<LogEntry> entries, long cluster) {
        return of(self, Map.of(), log, entries, cluster);
    }

    /**
     * Makes a cluster that adds further voters by itself, once all of them have started with empty disks.
     *
     * @param voters the addresses of all its voters; empty for a cluster that stays alone
     */
    public static RecoveredCluster of(
            NodeId self, Map<NodeId, String> voters, LogStore.Recovered log, Iterator<LogEntry> entries, long cluster) {
        Optional<StoredSnapshot> base = log.snapshot();
        ReplicatedState state = base.map(StateLoader::restore).orElseGet(ReplicatedState::new);
        Configuration previous = base.map(StoredSnapshot::config)
                .filter(config -> !config.isEmpty())
                .map(ConfigurationFormat::decode)
                .orElse(Configuration.EMPTY);
        long lastTerm = base.map(StoredSnapshot::term).orElse(0L);
        while (entries.hasNext()) {
            LogEntry entry = entries.next();
            state.apply(entry, StateCodec.command(entry), StateSink.NOBODY);
            lastTerm = entry.term();
            if (entry.kind() == LogEntry.Kind.CONFIG) {
                previous = ConfigurationFormat.decode(entry.payload());
            }
        }
        if (state.appliedIndex() == 0) {
            throw new IllegalArgumentException("the log of " + self + " is empty: there is nothing to recover");
        }
        long identity = log.hardState().identity();
        Configuration alone = alone(new Server(self, identity), voters, previous, cluster);
        long term = Math.max(log.hardState().term(), lastTerm) + 1;
        LogEntry first = new LogEntry(
                state.appliedIndex() + 1,
                term,
                state.stampMillis(),
                LogEntry.Kind.CONFIG,
                ConfigurationFormat.encode(alone));
        state.apply(first, Optional.empty(), StateSink.NOBODY);
        state.skipLostNumbers();
        HardState hardState = new HardState(term, Optional.empty(), identity, cluster);
        return new RecoveredCluster(previous, hardState, lastTerm, first, state);
    }

    /** Returns the membership at the end of the old log. */
    public Configuration previous() {
        return previous;
    }

    /** Returns the last entry's index. */
    public long lastIndex() {
        return lastIndex;
    }

    /** Returns the last entry's term. */
    public long lastTerm() {
        return lastTerm;
    }

    /** Returns the last entry's cluster time. */
    public long lastStampMillis() {
        return lastStampMillis;
    }

    /** Returns the new hard state. It must be durable before the snapshot is written. */
    public HardState hardState() {
        return hardState;
    }

    /**
     * Returns the first entry of the new cluster, its membership, one index behind the old log. A snapshot of
     * {@link #state} takes its place.
     */
    public LogEntry first() {
        return first;
    }

    /** Returns the state after the first entry, in pieces that are made as they are taken. Call it once. */
    public Iterator<Bytes> state() {
        StateImage image = new StateImage(state, StateImage.MAX_SLICE_BYTES);
        return new Iterator<>() {
            private Bytes next = advance();

            private Bytes advance() {
                Bytes block = image.pollBlock();
                while (block == null && !image.isComplete()) {
                    image.writeSlice();
                    block = image.pollBlock();
                }
                return block;
            }

            @Override
            public boolean hasNext() {
                return next != null;
            }

            @Override
            public Bytes next() {
                if (next == null) {
                    throw new NoSuchElementException();
                }
                Bytes taken = next;
                next = advance();
                return taken;
            }
        };
    }

    private static Configuration alone(Server self, Map<NodeId, String> voters, Configuration previous, long cluster) {
        TreeMap<NodeId, String> address = new TreeMap<>(previous.addresses());
        address.keySet().retainAll(List.of(self.id()));
        address.putAll(voters);
        List<Server> learners = voters.keySet().stream()
                .filter(voter -> !voter.equals(self.id()))
                .map(voter -> new Server(voter, Server.UNKNOWN))
                .toList();
        return new Configuration(
                List.of(self),
                List.of(),
                learners,
                learners.isEmpty()
                        ? List.of()
                        : Stream.concat(Stream.of(self), learners.stream()).toList(),
                address,
                cluster,
                previous.settings(),
                previous.timeouts());
    }
}
