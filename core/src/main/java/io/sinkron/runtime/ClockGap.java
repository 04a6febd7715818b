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
 * <p>A wall clock that is behind is not remembered. It never advances the time, and adding its gap to a
 * clock that was corrected during the downtime would cause the very jump. One thread at a time observes.
 */
@NullMarked
final class ClockGap {
    private static final long SAVED_MILLIS = Duration.ofSeconds(5).toMillis();

    private final LogStore store;
    private final Executor writer;
    private final Consumer<String> warn;
    private volatile long savedMillis;
    private volatile long aheadMillis;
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
        this.aheadMillis = savedMillis;
    }

    private static long saved(LogStore store) throws IOException {
        return store instanceof FileLogStore files ? files.clockGapMillis() : 0;
    }

    /** Returns a reading of the wall clock at the start of a node, less the gap that its store remembers. */
    static long corrected(long wallMillis, LogStore store) throws IOException {
        return Math.max(1, wallMillis - saved(store));
    }

    /** Returns by how much the wall clock is ahead; 0 if it is behind or near. */
    long aheadMillis() {
        return aheadMillis;
    }

    /** Compares the two times of one moment. Call it only while the node has a lease, and so knows the cluster's time. */
    void observe(long wallMillis, long clusterMillis) {
        long gap = wallMillis - clusterMillis;
        aheadMillis = gap > SAVED_MILLIS ? gap : 0;
        if (Math.abs(aheadMillis - savedMillis) > SAVED_MILLIS && store instanceof FileLogStore files) {
            try {
                writer.execute(() -> save(files));
            } catch (RejectedExecutionException busy) {
                // The next observation tries again.
            }
        }
    }

    private void save(FileLogStore files) {
        long millis = aheadMillis;
        try {
            files.saveClockGap(millis);
            savedMillis = millis;
            hasFailed = false;
        } catch (IOException e) {
            if (!hasFailed) {
                warn.accept("cannot save the gap between its wall clock and the cluster's time, and tries again: "
                        + e.getMessage());
            }
            hasFailed = true;
        }
    }
}
