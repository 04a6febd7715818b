package io.sinkron.machine.raft;

import io.sinkron.NodeId;
import io.sinkron.cluster.Configuration;
import io.sinkron.snapshot.SnapshotStep;
import io.sinkron.spi.LogBatch;
import io.sinkron.spi.LogEntry;
import io.sinkron.spi.SnapshotContent;
import io.sinkron.spi.StoredSnapshot;
import java.util.List;
import java.util.Optional;

/**
 * The effects that one turn of {@link Raft} requests. The machine keeps messages that must wait for the disk; they come
 * out of the turn in which {@link Raft#persisted} reports the write. Immutable.
 *
 * @param messages messages to send now, in order
 * @param pieces pieces of snapshots to read and send; a piece that can't be read counts as lost
 * @param write the write to hand to the log store, behind all earlier ones
 * @param receiving the steps, in order, that store a leader's snapshot; {@link Raft#snapshotWritten} takes each outcome
 * @param refusals snapshots that a follower's disk couldn't store, for the operators
 * @param install a snapshot from the leader that replaces the applied state, before {@code committed} is applied
 * @param committed entries to apply, in order and without a gap
 * @param reads reads that may be served, each with the index that must be applied before
 * @param fetches entries to read from the log store, each to be answered once
 * @param configuration the group's new membership, if it has changed; it may not be committed yet
 */
public record RaftEffects(
        List<Outgoing> messages,
        List<SnapshotPiece> pieces,
        Optional<Write> write,
        List<SnapshotStep> receiving,
        List<SnapshotRefusal> refusals,
        Optional<StoredSnapshot> install,
        List<LogEntry> committed,
        List<ReadDone> reads,
        List<Fetch> fetches,
        Optional<Configuration> configuration) {
    /**
     * The value of {@link ReadDone#index} for a read that can't be served: there is no leader, it has changed, or too
     * many reads wait.
     */
    public static final long REFUSED = -1;

    /**
     * A read that is linearizable once this index is applied.
     *
     * @param id the number that {@link Raft#read} returned
     * @param index the index, or {@link #REFUSED}
     */
    public record ReadDone(long id, long index) {}

    /**
     * Entries that are needed again but no longer in memory. The log store reads them beside its writes, and
     * {@link Raft#fetched} takes them. At most one fetch for each reader is under way.
     *
     * @param reader the node that needs them: a follower, or this node itself, which applies them
     * @param from the first entry's index
     * @param to the last entry's index; all are durable
     */
    public record Fetch(NodeId reader, long from, long to) {}

    /** A message to a peer. */
    public record Outgoing(NodeId to, RaftMessage message) {}

    /**
     * A piece of a snapshot for a peer. Reading it may wait for a disk, so it happens outside the machine.
     *
     * @param content the content to read from
     * @param length the number of bytes, from the message's offset on
     * @param message the message without the bytes: {@link RaftMessage.InstallSnapshot#with}
     */
    public record SnapshotPiece(NodeId to, SnapshotContent content, int length, RaftMessage.InstallSnapshot message) {}

    /**
     * A write to make durable. First the batch is appended and synced, then the snapshot is saved, then contents are
     * closed.
     *
     * @param sequence from 1, growing by one; {@link Raft#persisted} takes it once this write is durable
     * @param snapshot the snapshot to save, with the highest index whose entry need not be kept
     * @param unused contents that neither later writes nor transfers need
     */
    public record Write(
            long sequence, LogBatch batch, Optional<SnapshotWrite> snapshot, List<SnapshotContent> unused) {}

    /**
     * Reports that a follower couldn't write the leader's snapshot. Both the follower and the leader report it; the
     * leader sends a snapshot again after a pause.
     *
     * @param index the snapshot's index
     * @param bytes the size of its state
     * @param reason the error of the follower's disk
     */
    public record SnapshotRefusal(NodeId follower, long index, long bytes, String reason) {}

    /** A snapshot to save, and the index up to which it frees the log. */
    public record SnapshotWrite(StoredSnapshot snapshot, long freeUpTo) {}
}
