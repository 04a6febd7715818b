package io.sinkron.service.queue;

import io.sinkron.runtime.Platform;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One timer for many deadlines. It runs a check at the earliest time that it was set to, or sooner; the check sets it
 * again for the remaining deadlines. Setting a later time costs no timer operation. Thread-safe.
 */
@NullMarked
final class Alarm {
    /**
     * The longest timer delay. Timers stop while the machine is suspended but the clock doesn't, so a long timer could
     * fire far too late.
     */
    private static final long LONGEST_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Platform platform;
    private final Runnable check;
    private @Nullable Runnable cancellation;
    private long atNanos;

    /** @param check must neither block nor run code of the application */
    Alarm(Platform platform, Runnable check) {
        this.platform = platform;
        this.check = check;
    }

    /** Schedules the check for no later than {@code nanos}, a time on the {@link Platform#nanos} clock. */
    synchronized void setBy(long nanos) {
        if (cancellation != null && atNanos - nanos <= 0) {
            return;
        }
        cancel();
        long now = platform.nanos();
        long delay = Math.max(0, Math.min(nanos - now, LONGEST_NANOS));
        long at = now + delay;
        atNanos = at;
        cancellation = platform.after(delay, () -> ring(at));
    }

    private void ring(long at) {
        synchronized (this) {
            if (atNanos == at) {
                cancellation = null;
            }
        }
        check.run();
    }

    synchronized void cancel() {
        if (cancellation != null) {
            cancellation.run();
            cancellation = null;
        }
    }
}
