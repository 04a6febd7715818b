package io.sinkron.outbox;

import java.time.Duration;
import org.jspecify.annotations.NullMarked;

/**
 * Tracks when something is due, such as the next run of a periodic task or the end of a time limit. A new timer is due
 * immediately.
 */
@NullMarked
final class Timer {
    private long dueNanos = System.nanoTime();

    boolean isDue() {
        return System.nanoTime() - dueNanos >= 0;
    }

    /** Returns the time until the timer is due, but at least a millisecond, so that it can serve as a timeout. */
    Duration remaining() {
        return Duration.ofNanos(Math.max(1_000_000, dueNanos - System.nanoTime()));
    }

    void set(Duration delay) {
        dueNanos = System.nanoTime() + delay.toNanos();
    }

    /** Returns whether the timer is due, and if so, sets it again. */
    boolean tryRestart(Duration delay) {
        boolean isDue = isDue();
        if (isDue) {
            set(delay);
        }
        return isDue;
    }
}
