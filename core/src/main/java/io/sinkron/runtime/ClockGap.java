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
 * Tracks and saves the <em>gap</em>, which is this machine's wall clock minus the cluster time. A gap arises because
 * cluster time advances steadily, and doesn't follow the corrections of a wall clock. After a <em>cold start</em>, when
 * a majority of the members was down, cluster time continues from the members' wall clocks. Each node therefore
 * subtracts its saved gap from its wall clock when it starts, so that cluster time advances only by the downtime.
 *
 * <p>A negative gap has two possible causes. Cluster time may have run ahead under a leader whose monotonic clock was
 * fast. The gap must then be applied, or cluster time would go back and expired entries would return. Or the wall clock
 * was behind, and may have been corrected during the downtime. Applying the gap would then make cluster time jump
 * ahead. The two cases can't be told apart, so {@link #corrected} limits the possible jump to 15 minutes.
 *
 * <p>Only one thread at a time may call {@link #observe}.
 */
@NullMarked
final class ClockGap {
    /** If the wall clock is ahead by no more than this, the gap is taken to be 0. */
    private static final long NEAR_MILLIS = Duration.ofSeconds(5).toMillis();

    /**
     * How much the gap may change before it is saved again. A cold start is assumed to take longer than this, so that
     * an unsaved change doesn't make cluster time go back.
     */
    private static final long STEP_MILLIS = 500;

    private static final long MOST_ADDED_MILLIS = Duration.ofMinutes(15).toMillis();

    private final LogStore store;
    private final Executor writer;
    private final Consumer<String> warn;
    private volatile long savedMillis;
    private volatile long gapMillis;
    private boolean hasFailed;

    /**
     * @param store the recovered log store; the gap is saved only if this is a {@link FileLogStore}
     * @param writer runs the tasks that save the gap, one at a time; they may block on the disk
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
     * Returns the wall-clock time at a node's start, corrected by the gap that is saved in its store. Normally, the gap
     * is simply subtracted.
     *
     * <p>A gap that would add more than 15 minutes is not fully trusted. If the wall clock has reached
     * {@code lastStampMillis}, it has probably been set right, so the gap is ignored. Otherwise the gap is applied, but
     * the result is capped at 15 minutes after {@code lastStampMillis}.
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

    /** Returns how far the wall clock is ahead of cluster time, or 0 if it is behind or only slightly ahead. */
    long aheadMillis() {
        return Math.max(0, gapMillis);
    }

    /**
     * Updates the gap from simultaneous readings of both clocks, and saves it if it has changed enough. Call it only
     * while the node has a lease, because only then is its cluster time reliable.
     */
    void observe(long wallMillis, long clusterMillis) {
        long gap = wallMillis - clusterMillis;
        gapMillis = gap > NEAR_MILLIS || gap < -STEP_MILLIS ? gap : 0;
        if (Math.abs(gapMillis - savedMillis) > STEP_MILLIS && store instanceof FileLogStore files) {
            try {
                writer.execute(() -> save(files));
            } catch (RejectedExecutionException busy) {
                // The next call of observe() tries again to save the gap.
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
