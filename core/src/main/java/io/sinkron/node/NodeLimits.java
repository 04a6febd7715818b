package io.sinkron.node;

import static io.sinkron.common.Arguments.range;

import io.sinkron.wal.FileLogOptions;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;

/**
 * The limits of a node's own queues and timers.
 *
 * @param openCalls the most open calls; further calls are refused. Default 65 536: at a hundred thousand calls a
 *     second, half a second's worth
 * @param answerWindow the most sequence numbers between the oldest open command and the newest, so that the table of
 *     remembered answers stays bounded. Default 1 048 576
 * @param resendNanos after how long an unanswered command is sent to the leader again. Default 1 s, well above a
 *     healthy round trip
 * @param batchCommands the most commands in one message to the leader. Default 1 024
 * @param maxCommandBytes the longest command, at most 16 MiB, which is the longest log entry. Default 8 MiB, which
 *     holds a batch of eight bodies of the HTTP API's limit
 * @param snapshotAfterBytes the least growth of the log after which a snapshot is taken; larger snapshots need more
 *     growth, as much as their own size. Default 64 MiB
 * @param maxLogBytes the longest log behind the last snapshot, for when snapshots are slower than writes. At this
 *     length a leader refuses proposals and a follower takes no entries until the next snapshot is done. Default 512
 *     MiB; must exceed {@code snapshotAfterBytes} and the uncommitted entries together. If the last snapshot is larger
 *     than 256 MiB, the log may be twice as long as the snapshot
 * @param stateBudgetBytes the heap that this node has for the replicated state; the smallest member's budget counts.
 *     Default: unbounded, because {@code Sinkron} sets a part of the heap
 */
@NullMarked
public record NodeLimits(
        int openCalls,
        int answerWindow,
        long resendNanos,
        int batchCommands,
        int maxCommandBytes,
        long snapshotAfterBytes,
        long maxLogBytes,
        long stateBudgetBytes) {
    /** The most bytes in one message to the leader, unless a single command is longer: 1 MiB. */
    public static final int BATCH_BYTES = 1 << 20;

    /** The defaults named above. */
    public static final NodeLimits DEFAULT = new NodeLimits(
            65_536, 1 << 20, Duration.ofSeconds(1).toNanos(), 1_024, 8 << 20, 64L << 20, 512L << 20, Long.MAX_VALUE);

    /** @throws IllegalArgumentException if a limit is out of its range; the message names it and the range */
    public NodeLimits {
        range("openCalls", openCalls, 1, Integer.MAX_VALUE);
        range("answerWindow", answerWindow, 1, Integer.MAX_VALUE);
        range("resendNanos", resendNanos, 1, Long.MAX_VALUE);
        range("batchCommands", batchCommands, 1, Integer.MAX_VALUE);
        range("maxCommandBytes", maxCommandBytes, 1, FileLogOptions.MAX_ENTRY_BYTES);
        range("snapshotAfterBytes", snapshotAfterBytes, 1, Long.MAX_VALUE);
        range("maxLogBytes", maxLogBytes, 1, Long.MAX_VALUE);
        range("stateBudgetBytes", stateBudgetBytes, 1, Long.MAX_VALUE);
    }

    /** Returns the longest value of a cache. */
    public int maxValueBytes() {
        return maxCommandBytes / 2;
    }

    /** Returns these limits with another maximum length of commands. */
    public NodeLimits withMaxCommandBytes(int bytes) {
        return withSizes(bytes, snapshotAfterBytes, maxLogBytes, stateBudgetBytes);
    }

    /** Returns these limits with another {@code snapshotAfterBytes}. */
    public NodeLimits withSnapshotAfterBytes(long bytes) {
        return withSizes(maxCommandBytes, bytes, maxLogBytes, stateBudgetBytes);
    }

    /** Returns these limits with another {@code maxLogBytes}. */
    public NodeLimits withMaxLogBytes(long bytes) {
        return withSizes(maxCommandBytes, snapshotAfterBytes, bytes, stateBudgetBytes);
    }

    /** Returns these limits with another budget for the replicated state. */
    public NodeLimits withStateBudgetBytes(long bytes) {
        return withSizes(maxCommandBytes, snapshotAfterBytes, maxLogBytes, bytes);
    }

    private NodeLimits withSizes(int command, long snapshotAfter, long log, long budget) {
        return new NodeLimits(openCalls, answerWindow, resendNanos, batchCommands, command, snapshotAfter, log, budget);
    }
}
