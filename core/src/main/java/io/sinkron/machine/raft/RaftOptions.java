package io.sinkron.machine.raft;

import static io.sinkron.common.Arguments.range;

import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * The limits and times of one Raft group. All nodes of a group must use the same times, because a leader relies on its
 * followers' election timeout to know that it leads. Immutable, validated once.
 *
 * @param electionTimeoutMinNanos the shortest silence after which a follower doubts its leader, and how long after
 *     hearing from a leader it refuses every vote. Default 500 ms, 1 ms to 1 h: five lost heartbeats, well above a
 *     garbage collection's pause
 * @param electionTimeoutMaxNanos the longest election timeout. Each one is drawn from the range so that nodes seldom
 *     collide; a leader that hears no majority for this long steps down. Default 1 s, above the minimum and up to 1 h
 * @param heartbeatNanos the leader's interval between heartbeats. Default 100 ms, at most half the shortest election
 *     timeout
 * @param clockDrift the fraction by which two nodes' clocks may differ in speed. A majority's answers count only for
 *     {@code 1 - clockDrift} of the shortest election timeout. Default 0.1, from 0 up to 0.5: real clocks stay below
 *     500 ppm, but those of paused virtual machines don't
 * @param maxBatchEntries the most entries of one message. Default 4096, from 1: bounds the work of one step
 * @param maxBatchBytes the most bytes of one message; a single larger entry travels alone. Default 1 MiB, from 1: below
 *     a transport's frame
 * @param maxInFlightEntries the most entries sent to a follower ahead of its acknowledgement. Default 65 536, from 1:
 *     120 000 commands a second times the round trip and the fsync of a slow link
 * @param maxInFlightBytes the most bytes sent to a follower ahead of its acknowledgement, exceeded by one entry at
 *     most, so that a larger one gets through. Default 8 MiB, from 1: bounds what a slow connection buffers
 * @param maxUncommittedBytes the most bytes of log, {@link #ENTRY_OVERHEAD_BYTES} an entry included, that may wait for
 *     commit before proposals are refused; one proposal is always accepted when nothing waits. Default 64 MiB, from 1:
 *     overload is an error, not memory growth
 * @param snapshotChunkBytes the most bytes of one piece of a snapshot. Default 256 KiB, from 1: keeps heartbeats from
 *     queueing behind it
 * @param maxInFlightChunks the most pieces sent ahead of an acknowledgement. Default 8, from 1
 * @param keptTailEntries the most entries kept behind a snapshot for slightly slow followers. Default 16 384, from 0
 * @param keptTailBytes the most bytes of these entries. Default 16 MiB, from 0
 * @param maxApplyEntries the most committed entries handed out in one turn. Default 8192, from 1: keeps a replay from
 *     stalling the loop
 * @param maxApplyBytes the most bytes of these entries, at least one entry. Default 4 MiB, from 1
 * @param leaseReads whether a leader with a confirmed majority ({@link Raft#hasQuorum}) answers reads without a round
 *     of messages. Linearizable only while {@code clockDrift} bounds the clocks. Default false
 * @param maxPendingReads the most reads that wait for their index on one node; further reads are refused. Default 65
 *     536, from 1
 * @param snapshotBytesPerSecond how fast a snapshot is sent to one follower, on average. Default 64 MiB, from 1: half a
 *     gigabit link stays free
 * @param slowDiskNanos how long a leader's own write may take while another voter is ahead, before the leader transfers
 *     leadership. Default 2 s, from 1 ms
 * @param maxCatchUpEntries how far behind a learner may be and still become a voter; a quorum that needs it waits for
 *     at most this many entries. Default 4096, from 0
 * @param heldLogBytes the most bytes of log behind a snapshot that a leader keeps for reachable followers that still
 *     need them. Default 64 MiB, from 0: a follower whose snapshot takes longer than the interval between two snapshots
 *     must still find the entries that follow it
 * @param windowBytes the most bytes of the newest entries that stay in memory once they are durable, while this node
 *     or a follower still needs them; older ones are read from disk. Default 16 MiB, from 0; keep it above
 *     {@code maxInFlightBytes}, or followers without lag are served from disk as well
 * @param earlyElections whether this node takes part in replacing a leader whose connections have closed before the
 *     election timeout, as a voter and as that leader. Default true
 */
public record RaftOptions(
        long electionTimeoutMinNanos,
        long electionTimeoutMaxNanos,
        long heartbeatNanos,
        double clockDrift,
        int maxBatchEntries,
        long maxBatchBytes,
        int maxInFlightEntries,
        long maxInFlightBytes,
        long maxUncommittedBytes,
        int snapshotChunkBytes,
        int maxInFlightChunks,
        int keptTailEntries,
        long keptTailBytes,
        int maxApplyEntries,
        long maxApplyBytes,
        boolean leaseReads,
        int maxPendingReads,
        long snapshotBytesPerSecond,
        long slowDiskNanos,
        int maxCatchUpEntries,
        long heldLogBytes,
        long windowBytes,
        boolean earlyElections) {

    /** The bytes that an entry counts besides its payload, so that empty entries have a cost. */
    public static final int ENTRY_OVERHEAD_BYTES = 64;

    private static final int WINDOW_SHARE = 64;
    private static final long MIN_WINDOW_BYTES = 4L << 20;
    private static final long MAX_WINDOW_BYTES = 16L << 20;
    private static final int UNCOMMITTED_SHARE = 8;

    /** The defaults. */
    public static final RaftOptions DEFAULT = new RaftOptions(
            TimeUnit.MILLISECONDS.toNanos(500),
            TimeUnit.MILLISECONDS.toNanos(1000),
            TimeUnit.MILLISECONDS.toNanos(100),
            0.1,
            4096,
            1 << 20,
            1 << 16,
            8 << 20,
            64 << 20,
            256 << 10,
            8,
            1 << 14,
            16 << 20,
            8192,
            4 << 20,
            false,
            1 << 16,
            64L << 20,
            TimeUnit.SECONDS.toNanos(2),
            4096,
            64L << 20,
            16L << 20,
            true);

    /**
     * Checks every limit.
     *
     * @throws IllegalArgumentException naming the limit, its value and its range
     */
    public RaftOptions {
        long hour = TimeUnit.HOURS.toNanos(1);
        range("electionTimeoutMinNanos", electionTimeoutMinNanos, TimeUnit.MILLISECONDS.toNanos(1), hour);
        range("electionTimeoutMaxNanos", electionTimeoutMaxNanos, electionTimeoutMinNanos + 1, hour + 1);
        range("heartbeatNanos", heartbeatNanos, 1, electionTimeoutMinNanos / 2);
        if (!(clockDrift >= 0 && clockDrift < 0.5)) {
            throw new IllegalArgumentException(
                    "clockDrift is " + clockDrift + ", but must be at least 0 and less than 0.5");
        }
        range("maxBatchEntries", maxBatchEntries, 1, Integer.MAX_VALUE);
        range("maxBatchBytes", maxBatchBytes, 1, Long.MAX_VALUE);
        range("maxInFlightEntries", maxInFlightEntries, 1, Integer.MAX_VALUE);
        range("maxInFlightBytes", maxInFlightBytes, 1, Long.MAX_VALUE);
        range("maxUncommittedBytes", maxUncommittedBytes, 1, Long.MAX_VALUE);
        range("snapshotChunkBytes", snapshotChunkBytes, 1, Integer.MAX_VALUE);
        range("maxInFlightChunks", maxInFlightChunks, 1, Integer.MAX_VALUE);
        range("keptTailEntries", keptTailEntries, 0, Integer.MAX_VALUE);
        range("keptTailBytes", keptTailBytes, 0, Long.MAX_VALUE);
        range("maxApplyEntries", maxApplyEntries, 1, Integer.MAX_VALUE);
        range("maxApplyBytes", maxApplyBytes, 1, Long.MAX_VALUE);
        range("maxPendingReads", maxPendingReads, 1, Integer.MAX_VALUE);
        range("snapshotBytesPerSecond", snapshotBytesPerSecond, 1, Long.MAX_VALUE);
        range("slowDiskNanos", slowDiskNanos, TimeUnit.MILLISECONDS.toNanos(1), hour);
        range("maxCatchUpEntries", maxCatchUpEntries, 0, Integer.MAX_VALUE);
        range("heldLogBytes", heldLogBytes, 0, Long.MAX_VALUE);
        range("windowBytes", windowBytes, 0, Long.MAX_VALUE);
    }

    /**
     * Returns the defaults for a heap of this size. The window is a sixty-fourth of it, from 4 to 16 MiB. Half the
     * window limits what is sent ahead of acknowledgements, so that it is in memory. An eighth of the heap limits what
     * waits for commit, because a stalled disk keeps that in memory as well.
     */
    public static RaftOptions forHeap(long heapBytes) {
        long window = Math.min(MAX_WINDOW_BYTES, Math.max(MIN_WINDOW_BYTES, heapBytes / WINDOW_SHARE));
        return DEFAULT.withWindow(window)
                .withFlow(
                        DEFAULT.maxBatchEntries,
                        DEFAULT.maxBatchBytes,
                        DEFAULT.maxInFlightEntries,
                        Math.min(DEFAULT.maxInFlightBytes, window / 2))
                .withBounds(
                        Math.min(DEFAULT.maxUncommittedBytes, Math.max(window, heapBytes / UNCOMMITTED_SHARE)),
                        DEFAULT.maxApplyEntries,
                        DEFAULT.maxApplyBytes);
    }

    /**
     * Returns how long a leader is certain that no other node leads, counted from sending a message that a majority
     * answered.
     */
    public long quorumWindowNanos() {
        // planted: raft-15a
        return (long) (electionTimeoutMinNanos * (1 - clockDrift));
    }

    /** Returns the most bytes of a snapshot that are on their way to one follower or wait there to be written. */
    public long snapshotWindowBytes() {
        return (long) snapshotChunkBytes * maxInFlightChunks;
    }

    /** Returns these options with other times. */
    public RaftOptions withTimes(long electionMinNanos, long electionMaxNanos, long heartbeat) {
        return changed(draft -> {
            draft.electionTimeoutMinNanos = electionMinNanos;
            draft.electionTimeoutMaxNanos = electionMaxNanos;
            draft.heartbeatNanos = heartbeat;
        });
    }

    /** Returns these options with other limits for one message and for all messages in flight. */
    public RaftOptions withFlow(int batchEntries, long batchBytes, int inFlightEntries, long inFlightBytes) {
        return changed(draft -> {
            draft.maxBatchEntries = batchEntries;
            draft.maxBatchBytes = batchBytes;
            draft.maxInFlightEntries = inFlightEntries;
            draft.maxInFlightBytes = inFlightBytes;
        });
    }

    /** Returns these options with other limits for uncommitted entries and for those handed out in a turn. */
    public RaftOptions withBounds(long uncommittedBytes, int applyEntries, long applyBytes) {
        return changed(draft -> {
            draft.maxUncommittedBytes = uncommittedBytes;
            draft.maxApplyEntries = applyEntries;
            draft.maxApplyBytes = applyBytes;
        });
    }

    /** Returns these options with other pieces of snapshots and another tail behind them. */
    public RaftOptions withSnapshots(int chunkBytes, int inFlightChunks, int tailEntries, long tailBytes) {
        return changed(draft -> {
            draft.snapshotChunkBytes = chunkBytes;
            draft.maxInFlightChunks = inFlightChunks;
            draft.keptTailEntries = tailEntries;
            draft.keptTailBytes = tailBytes;
        });
    }

    /** Returns these options with other settings for reads. */
    public RaftOptions withReads(boolean byLease, int pending) {
        return changed(draft -> {
            draft.leaseReads = byLease;
            draft.maxPendingReads = pending;
        });
    }

    /** Returns these options with other limits for sending snapshots, slow disks, and the lag of new voters. */
    public RaftOptions withPatience(long snapshotBytesASecond, long slowDisk, int catchUpEntries) {
        return changed(draft -> {
            draft.snapshotBytesPerSecond = snapshotBytesASecond;
            draft.slowDiskNanos = slowDisk;
            draft.maxCatchUpEntries = catchUpEntries;
        });
    }

    /** Returns these options with another limit for the log that is kept for followers. */
    public RaftOptions withHeldLog(long bytes) {
        return changed(draft -> draft.heldLogBytes = bytes);
    }

    /** Returns these options with another limit for the entries in memory. */
    public RaftOptions withWindow(long bytes) {
        return changed(draft -> draft.windowBytes = bytes);
    }

    /** Returns these options with early elections on or off. */
    public RaftOptions withEarlyElections(boolean areOn) {
        return changed(draft -> draft.earlyElections = areOn);
    }

    private RaftOptions changed(Consumer<Draft> change) {
        Draft draft = new Draft(this);
        change.accept(draft);
        return draft.options();
    }

    /** A mutable copy of the options, so that only this class and the header list them all. */
    private static final class Draft {
        long electionTimeoutMinNanos;
        long electionTimeoutMaxNanos;
        long heartbeatNanos;
        double clockDrift;
        int maxBatchEntries;
        long maxBatchBytes;
        int maxInFlightEntries;
        long maxInFlightBytes;
        long maxUncommittedBytes;
        int snapshotChunkBytes;
        int maxInFlightChunks;
        int keptTailEntries;
        long keptTailBytes;
        int maxApplyEntries;
        long maxApplyBytes;
        boolean leaseReads;
        int maxPendingReads;
        long snapshotBytesPerSecond;
        long slowDiskNanos;
        int maxCatchUpEntries;
        long heldLogBytes;
        long windowBytes;
        boolean earlyElections;

        Draft(RaftOptions from) {
            electionTimeoutMinNanos = from.electionTimeoutMinNanos;
            electionTimeoutMaxNanos = from.electionTimeoutMaxNanos;
            heartbeatNanos = from.heartbeatNanos;
            clockDrift = from.clockDrift;
            maxBatchEntries = from.maxBatchEntries;
            maxBatchBytes = from.maxBatchBytes;
            maxInFlightEntries = from.maxInFlightEntries;
            maxInFlightBytes = from.maxInFlightBytes;
            maxUncommittedBytes = from.maxUncommittedBytes;
            snapshotChunkBytes = from.snapshotChunkBytes;
            maxInFlightChunks = from.maxInFlightChunks;
            keptTailEntries = from.keptTailEntries;
            keptTailBytes = from.keptTailBytes;
            maxApplyEntries = from.maxApplyEntries;
            maxApplyBytes = from.maxApplyBytes;
            leaseReads = from.leaseReads;
            maxPendingReads = from.maxPendingReads;
            snapshotBytesPerSecond = from.snapshotBytesPerSecond;
            slowDiskNanos = from.slowDiskNanos;
            maxCatchUpEntries = from.maxCatchUpEntries;
            heldLogBytes = from.heldLogBytes;
            windowBytes = from.windowBytes;
            earlyElections = from.earlyElections;
        }

        RaftOptions options() {
            return new RaftOptions(
                    electionTimeoutMinNanos,
                    electionTimeoutMaxNanos,
                    heartbeatNanos,
                    clockDrift,
                    maxBatchEntries,
                    maxBatchBytes,
                    maxInFlightEntries,
                    maxInFlightBytes,
                    maxUncommittedBytes,
                    snapshotChunkBytes,
                    maxInFlightChunks,
                    keptTailEntries,
                    keptTailBytes,
                    maxApplyEntries,
                    maxApplyBytes,
                    leaseReads,
                    maxPendingReads,
                    snapshotBytesPerSecond,
                    slowDiskNanos,
                    maxCatchUpEntries,
                    heldLogBytes,
                    windowBytes,
                    earlyElections);
        }
    }
}
