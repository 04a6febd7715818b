package io.sinkron.runtime;

import io.sinkron.common.WakefulClock;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.NullMarked;

/**
 * The monotonic clock of all nodes in this process, for leases, sessions and deadlines. It includes the time for which
 * the machine was suspended, if the operating system reports it. Linux does, and on Windows {@link System#nanoTime}
 * includes it; on macOS it is not included.
 */
@NullMarked
public final class SystemClock {
    private static final String UPTIME = "/proc/uptime";
    private static final double NANOS_PER_SECOND = 1e9;
    private static final long NANOS_PER_MILLI = 1_000_000;

    private static final WakefulClock CLOCK = new WakefulClock(
            System::nanoTime, () -> System.currentTimeMillis() * NANOS_PER_MILLI, SystemClock::sinceBoot);

    private SystemClock() {}

    /** Returns the time in nanoseconds since an arbitrary origin. Thread-safe. */
    public static long nanos() {
        return CLOCK.nanos();
    }

    /**
     * Returns {@link #nanos} or a time up to 1 ms later. It is cheaper, because it usually reads one clock instead of
     * two. Thread-safe.
     */
    public static long nanosRoundedUp() {
        return CLOCK.nanosRoundedUp();
    }

    /**
     * Returns the nanoseconds since Linux booted, including suspensions, or {@link WakefulClock#UNKNOWN}. It reads with
     * a stream, because a channel would fail if the calling thread is interrupted.
     */
    private static long sinceBoot() {
        try (InputStream file = new FileInputStream(UPTIME)) {
            String text = new String(file.readAllBytes(), StandardCharsets.US_ASCII);
            return (long) (Double.parseDouble(text.substring(0, text.indexOf(' '))) * NANOS_PER_SECOND);
        } catch (IOException | RuntimeException unknown) {
            return WakefulClock.UNKNOWN;
        }
    }
}
