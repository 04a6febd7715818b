package io.sinkron.machine.raft;

import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.cluster.Configuration;
import io.sinkron.cluster.Server;
import io.sinkron.machine.raft.RaftEffects.Fetch;
import io.sinkron.machine.raft.RaftEffects.Outgoing;
import io.sinkron.machine.raft.RaftEffects.ReadDone;
import io.sinkron.machine.raft.RaftEffects.SnapshotPiece;
import io.sinkron.machine.raft.RaftEffects.SnapshotRefusal;
import io.sinkron.machine.raft.RaftEffects.Write;
import io.sinkron.snapshot.SnapshotStep.Outcome;
import io.sinkron.spi.LogBatch;
import io.sinkron.spi.LogEntry;
import io.sinkron.spi.LogStore;
import io.sinkron.spi.MemorySnapshot;
import io.sinkron.spi.SnapshotContent;
import io.sinkron.spi.StoredSnapshot;
import io.sinkron.spi.StoredSnapshot.SnapshotSink;
import io.sinkron.spi.contract.InMemory;
import io.sinkron.wal.SnapshotIntake;
import io.sinkron.wal.VolatileLogStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.random.RandomGenerator;

/**
 * A {@link Raft} with a disk that may be slow, a clock, and a state machine that is a running hash of the applied
 * entries. It reports each step to {@link RaftInvariants}.
 */
final class TestNode {
    final NodeId id;
    final DiskImage durable = new DiskImage();
    DiskImage written = new DiskImage();
    final ArrayDeque<Write> unflushed = new ArrayDeque<>();
    /** The requested reads of the log store. */
    private final ArrayDeque<Fetch> fetches = new ArrayDeque<>();

    final List<Outgoing> outgoing = new ArrayList<>();
    final List<String> applied = new ArrayList<>();
    final List<SnapshotRefusal> refusals = new ArrayList<>();
    /** The reads of this start that have been answered, by number. */
    final Map<Long, Long> reads = new HashMap<>();

    private final Configuration founding;
    private final RaftOptions options;
    private final RandomGenerator random;
    private final RaftInvariants invariants;
    private final ArrayDeque<Outcome> outcomes = new ArrayDeque<>();
    private final Set<SnapshotContent> closed = Collections.newSetFromMap(new IdentityHashMap<>());
    private SnapshotIntake intake = new SnapshotIntake(new VolatileLogStore(1));
    private Raft raft;
    private DiskImage disk;
    private boolean isStorageHeld;
    private long skewNanos;
    private int fastPermille;
    private long fastSince;
    private long incarnation;
    private long appliedIndex;
    private long stateHash;
    private int installs;
    private int fetched;

    TestNode(NodeId id, List<NodeId> voters, RaftOptions options, RandomGenerator random, RaftInvariants invariants) {
        this(id, Configuration.founding(voters, Map.of()), options, random, invariants);
    }

    TestNode(
            NodeId id, Configuration founding, RaftOptions options, RandomGenerator random, RaftInvariants invariants) {
        this.id = id;
        this.founding = founding;
        this.options = options;
        this.random = random;
        this.invariants = invariants;
        this.disk = durable;
    }

    boolean isUp() {
        return raft != null;
    }

    Raft raft() {
        return raft;
    }

    long appliedIndex() {
        return appliedIndex;
    }

    long stateHash() {
        return stateHash;
    }

    int installs() {
        return installs;
    }

    /** The number of ranges that were read from the disk. */
    int fetched() {
        return fetched;
    }

    /** Whether the disk has this server's identity. */
    boolean isDurably(Server server) {
        return disk.hardState().term() > 0 && server.hasDisk(disk.hardState().identity());
    }

    DiskImage disk() {
        return disk;
    }

    long now(long globalNow) {
        return globalNow + skewNanos + (globalNow - fastSince) * fastPermille / 1000;
    }

    /** Makes this node's clock run fast. */
    void runFast(int permille, long globalNow) {
        skewNanos = now(globalNow) - globalNow;
        fastPermille = permille;
        fastSince = globalNow;
    }

    void skew(long nanos) {
        skewNanos += nanos;
    }

    void start(long globalNow) {
        raft = new Raft(options, id, founding, disk.recovered(++incarnation), random, now(globalNow));
        reads.clear();
        written = disk.copy();
        appliedIndex = 0;
        stateHash = 0;
        applied.clear();
        disk.snapshot().ifPresent(this::restore);
        invariants.started(this);
    }

    /** Crashes; only the first {@code kept} waiting writes are on the disk. */
    void crash(int kept) {
        for (int i = 0; i < kept && !unflushed.isEmpty(); i++) {
            disk.apply(unflushed.poll());
        }
        unflushed.clear();
        fetches.clear();
        outcomes.clear();
        intake = new SnapshotIntake(new VolatileLogStore(1));
        outgoing.clear();
        written = disk.copy();
        raft = null;
    }

    /** Crashes in the middle of the oldest write. Its hard state, truncation and first entries are on the disk. */
    void tear(int keptEntries) {
        LogBatch batch = unflushed.getFirst().batch();
        crash(0);
        disk.append(new LogBatch(
                batch.hardState(), batch.truncateFrom(), batch.entries().subList(0, keptEntries)));
        written = disk.copy();
    }

    /** Loses the disk with its complete content. */
    void wipe() {
        disk = new DiskImage();
    }

    void holdStorage(boolean hold) {
        isStorageHeld = hold;
    }

    /** Takes all effects. Unless the storage is held, flushes and takes the resulting effects, too. */
    void turn(long globalNow) {
        do {
            while (raft.hasEffects() || !outcomes.isEmpty()) {
                hearSnapshotThread(globalNow);
                takeEffects();
            }
        } while (!isStorageHeld && flush(Integer.MAX_VALUE, globalNow));
        invariants.afterTurn(this);
    }

    /** Takes the present effects without an answer from the disk. */
    void takeEffects() {
        take(raft.effects());
    }

    /** Reports the results of the steps of received snapshots to the machine. */
    void hearSnapshotThread(long globalNow) {
        while (!outcomes.isEmpty()) {
            raft.snapshotWritten(outcomes.poll(), now(globalNow));
        }
    }

    /** Sets whether there is no room for snapshots. Written parts stay. */
    void fillDisk(boolean isFull) {
        intake = new SnapshotIntake(isFull ? new FullDisk() : new VolatileLogStore(1));
    }

    /** Performs the requested reads, makes the next writes durable, and reports both. */
    boolean flush(int count, long globalNow) {
        boolean hasRead = !fetches.isEmpty();
        for (Fetch fetch = fetches.poll(); fetch != null; fetch = fetches.poll()) {
            raft.fetched(fetch, disk.read(fetch.from(), fetch.to()), now(globalNow));
            fetched++;
        }
        long last = 0;
        for (int i = 0; i < count && !unflushed.isEmpty(); i++) {
            Write write = unflushed.poll();
            disk.apply(write);
            closed.addAll(write.unused());
            last = write.sequence();
        }
        if (last > 0) {
            raft.persisted(last, now(globalNow));
        }
        return hasRead || last > 0;
    }

    /** Begins a read. Its answer must include every entry committed by now. */
    long read(long globalNow) {
        long read = raft.read(now(globalNow));
        invariants.readBegins(this, read);
        return read;
    }

    void compact(long globalNow) {
        raft.compact(appliedIndex, MemorySnapshot.of(Bytes.utf8(appliedIndex + ":" + stateHash)), now(globalNow));
        invariants.snapshot(appliedIndex, stateHash);
    }

    private void take(RaftEffects effects) {
        effects.install().ifPresent(snapshot -> {
            if (snapshot.index() < appliedIndex) {
                throw new AssertionError("R10: installing lowers the applied index");
            }
            restore(snapshot);
            installs++;
        });
        effects.write().ifPresent(write -> {
            invariants.writing(this, write);
            written.apply(write);
            unflushed.add(write);
        });
        for (Outgoing message : effects.messages()) {
            invariants.sent(this, message);
            outgoing.add(message);
        }
        fetches.addAll(effects.fetches());
        for (SnapshotPiece piece : effects.pieces()) {
            Bytes bytes = read(piece);
            Outgoing message = new Outgoing(piece.to(), piece.message().with(bytes));
            invariants.sent(this, message);
            outgoing.add(message);
        }
        effects.receiving().forEach(step -> intake.perform(step).ifPresent(outcomes::add));
        refusals.addAll(effects.refusals());
        for (ReadDone read : effects.reads()) {
            invariants.read(this, read);
            reads.put(read.id(), read.index());
        }
        for (LogEntry entry : effects.committed()) {
            if (entry.index() != appliedIndex + 1) {
                throw new AssertionError("R5: applied " + entry.index() + " after " + appliedIndex);
            }
            appliedIndex = entry.index();
            stateHash = RaftInvariants.mix(stateHash, entry);
            if (entry.kind() == LogEntry.Kind.COMMAND) {
                applied.add(entry.payload().asUtf8());
            }
            invariants.applied(this, entry);
        }
    }

    /** A log store without room for snapshots. Other methods aren't used here. */
    private static final class FullDisk implements LogStore {
        @Override
        public SnapshotSink newSnapshot() throws IOException {
            throw new IOException("No space left on device");
        }

        @Override
        public Recovered recover() {
            throw new UnsupportedOperationException("recover");
        }

        @Override
        public void append(LogBatch batch) {
            throw new UnsupportedOperationException("append");
        }

        @Override
        public void sync() {
            throw new UnsupportedOperationException("sync");
        }

        @Override
        public void saveSnapshot(StoredSnapshot snapshot, long freeUpTo) {
            throw new UnsupportedOperationException("saveSnapshot");
        }

        @Override
        public List<LogEntry> read(long from, long to) {
            throw new UnsupportedOperationException("read");
        }

        @Override
        public void close() {}

        @Override
        public long outnumber(long latest) {
            return latest + 1;
        }
    }

    private Bytes read(SnapshotPiece piece) {
        if (closed.contains(piece.content())) {
            throw new AssertionError("a snapshot was closed while it is sent to " + piece.to());
        }
        try {
            return piece.content().read(piece.message().offset(), piece.length());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void restore(StoredSnapshot snapshot) {
        String[] parts = InMemory.bytes(snapshot.state()).asUtf8().split(":", 2);
        appliedIndex = Long.parseLong(parts[0]);
        stateHash = Long.parseLong(parts[1]);
        if (appliedIndex != snapshot.index()) {
            throw new AssertionError("R10: snapshot " + snapshot.index() + " holds the state of " + appliedIndex);
        }
        invariants.snapshot(appliedIndex, stateHash);
    }
}
