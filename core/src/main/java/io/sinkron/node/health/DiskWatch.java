package io.sinkron.node.health;

import java.time.Duration;
import org.jspecify.annotations.NullMarked;

/**
 * Measures how long the disk takes for the writes of the log. A write counts from when the disk was free for it, so a
 * backlog doesn't make the disk look slower. The disk keeps its rating until it completes another write. Pure.
 */
@NullMarked
final class DiskWatch {
    /** A write that takes this long hangs. It is the default timeout of a call. */
    static final long HANG_MILLIS = 5_000;

    /** One write that takes this long makes the disk slow. */
    private static final long LONG_MILLIS = 2_000;

    /** So do {@link #SLOW_WRITES} in a row that take this long. */
    private static final long SLOW_MILLIS = 500;

    private static final int SLOW_WRITES = 3;

    /** How long a disk with a bad rating may be idle before it gets a write to be rated by. */
    private static final long PROBE_NANOS = Duration.ofSeconds(2).toNanos();

    private long written;
    private long durable;

    /** Since when the disk has been busy with its present write, or idle. */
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

    /** Leaves a time out of the measurement, because the process stood still in it. */
    void paused(long now) {
        sinceNanos = now;
    }

    private boolean isBusy() {
        return durable < written;
    }

    /** Returns how long the present or the last write has taken, if the disk is slow; otherwise 0. */
    long slowMillis(long now) {
        long millis = Math.max(lastMillis, isBusy() ? (now - sinceNanos) / 1_000_000 : 0);
        return millis >= LONG_MILLIS || slowWrites == SLOW_WRITES ? millis : 0;
    }

    boolean wasLastWriteSlow() {
        return slowWrites > 0;
    }

    /** Whether only a write could show that the disk is well again, and none has come for a while. */
    boolean needsWrite(long now) {
        return !isBusy() && slowMillis(now) > 0 && now - sinceNanos >= PROBE_NANOS;
    }
}
