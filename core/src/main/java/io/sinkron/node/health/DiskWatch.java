package io.sinkron.node.health;

import java.time.Duration;
import org.jspecify.annotations.NullMarked;

/**
 * Measures how long the log's writes take, to detect a slow or hanging disk. A write is timed from the moment that the
 * disk was free to start it, so a backlog doesn't make the disk look slower. After slow writes, the disk counts as slow
 * until it completes a write that is fast enough. Uses no threads, clocks or I/O.
 */
@NullMarked
final class DiskWatch {
    /** The disk counts as hanging if a write takes this long, which is the default timeout of a call. */
    static final long HANG_MILLIS = 5_000;

    /** The disk counts as slow if a single write takes this long. */
    private static final long LONG_MILLIS = 2_000;

    /** The disk also counts as slow if {@link #SLOW_WRITES} consecutive writes each take this long. */
    private static final long SLOW_MILLIS = 500;

    private static final int SLOW_WRITES = 3;

    /** How long a slow disk may be idle before an extra write is made to test whether it has recovered. */
    private static final long PROBE_NANOS = Duration.ofSeconds(2).toNanos();

    private long written;
    private long durable;

    /** When the current write began or, if the disk is idle, when the last write ended. */
    private long sinceNanos;

    private long lastMillis;
    private int slowWrites;

    DiskWatch(long now) {
        this.sinceNanos = now;
    }

    void writing(long sequence, long now) {
        if (!isBusy()) {
            sinceNanos = now;
        }
        written = sequence;
    }

    void persisted(long sequence, long now) {
        if (sequence > durable) {
            durable = sequence;
            lastMillis = (now - sinceNanos) / 1_000_000;
            slowWrites = lastMillis < SLOW_MILLIS ? 0 : Math.min(SLOW_WRITES, slowWrites + 1);
            sinceNanos = now;
        }
    }

    /** Restarts the timing of the current write, so that a pause of this process isn't blamed on the disk. */
    void paused(long now) {
        sinceNanos = now;
    }

    private boolean isBusy() {
        return durable < written;
    }

    /**
     * Returns 0 if the disk isn't slow. Otherwise returns the duration of the last write or of the current one,
     * whichever is longer.
     */
    long slowMillis(long now) {
        long millis = Math.max(lastMillis, isBusy() ? (now - sinceNanos) / 1_000_000 : 0);
        return millis >= LONG_MILLIS || slowWrites == SLOW_WRITES ? millis : 0;
    }

    boolean wasLastWriteSlow() {
        return slowWrites > 0;
    }

    /** Whether the disk counts as slow and has been idle for a while, so that a write should test its recovery. */
    boolean needsWrite(long now) {
        return !isBusy() && slowMillis(now) > 0 && now - sinceNanos >= PROBE_NANOS;
    }
}
