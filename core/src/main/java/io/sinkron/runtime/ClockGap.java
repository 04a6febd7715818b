package io.sinkron.runtime;

import io.sinkron.spi.LogStore;
import io.sinkron.wal.FileLogStore;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * The gap between this machine's wall clock and the cluster's time, which doesn't follow a wall clock that is
 * corrected. After a cold start the time advances to the wall clocks of a majority. So each node remembers its gap and
 * subtracts it at its next start: the time then advances by the downtime alone.
 *
 * <p>The cluster's time is ahead of right wall clocks after a leader whose monotonic clock was fast. Without that gap it
 * would go back at a cold start, and entries that have expired would return. But a wall clock may also have been slow,
 * and have been corrected during the downtime; adding its gap would then cause the very jump. The two cases look alike,
 * so such a gap advances the time by a quarter of an hour at most. One thread at a time observes.
 */
@NullMarked
final class ClockGap {
    /** A wall clock that is ahead by no more than this counts as right. */
    private static final long NEAR_MILLIS = Duration.ofSeconds(5).toMillis();

    /** How far the gap may move before it is saved again. No cold start is over sooner, so the time doesn't go back. */
    private static final long STEP_MILLIS = 500;

    private static final long MOST_ADDED_MILLIS = Duration.ofMinutes(15).toMillis();

    private final LogStore store;
    private final Executor writer;
    private final Consumer<String> warn;
    private volatile long savedMillis;
    private volatile long gapMillis;
    private boolean hasFailed;

    /**
     * @param store remembers the gap if it is a directory; already recovered
     * @param writer may wait for the disk, and runs one task at a time
     */
    ClockGap(LogStore store, Executor writer, Consumer<String> warn) throws IOException {
        this.store = store;
        this.writer = writer;
        this.warn = warn;
        this.savedMillis = saved(store);
        this.gapMillis = savedMillis;
    }

    private static long saved(LogStore store) throws IOException {
        return store instanceof FileLogStore files ? files.clockGapMillis() : 0;
    }

    /**
     * Returns a reading of the wall clock at the start of a node, less the gap that its store remembers.
     *
     * @param lastStampMillis the cluster time of the last entry in the node's log
     */
    static long corrected(long wallMillis, LogStore store, long lastStampMillis) throws IOException {
        long gap = saved(store);
        if (gap >= -MOST_ADDED_MILLIS) {
            return Math.max(1, wallMillis - gap);
        }
        boolean hasCaughtUp = wallMillis >= lastStampMillis;
        return hasCaughtUp ? wallMillis : Math.min(wallMillis - gap, lastStampMillis + MOST_ADDED_MILLIS);
    }

    /** Returns by how much the wall clock is ahead; 0 if it is behind or near. */
    long aheadMillis() {
        return Math.max(0, gapMillis);
    }

    /** Compares the two times of one moment. Call it only while the node has a lease, and so knows the cluster's time. */
    void observe(long wallMillis, long clusterMillis) {
        long gap = wallMillis - clusterMillis;
        gapMillis = gap > NEAR_MILLIS || gap < -STEP_MILLIS ? gap : 0;
        if (Math.abs(gapMillis - savedMillis) > STEP_MILLIS && store instanceof FileLogStore files) {
            try {
                writer.execute(() -> save(files));
            } catch (RejectedExecutionException busy) {
                // The next observation tries again.
            }
        }
    }

    private void save(FileLogStore files) {
        long millis = gapMillis;
        try {
            files.saveClockGap(millis);
            savedMillis = millis;
            hasFailed = false;
        } catch (IOException e) {
            if (!hasFailed) {
                warn.accept(
                        "cannot save the gap between its wall clock and the cluster's time in its data directory, and tries again: "
                                + e.getMessage());
            }
            hasFailed = true;
        }
    }
}
