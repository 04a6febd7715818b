package io.sinkron.spring;

import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * Interrupts the thread that has created it when the application shuts down, to end its wait for a job's lock. The
 * request stays in the lock's queue until then, so waiting costs the cluster nothing. Thread-safe.
 */
@NullMarked
final class ShutdownWatch {
    /** No wait is ended sooner, so that a job still gets a free lock for its next attempt during the shutdown. */
    static final Duration GRANT_TIME = Duration.ofSeconds(1);

    private static final long CHECK_MILLIS = 200;

    private final Thread thread = Thread.currentThread();
    private final Future<?> checks;
    private boolean hasEnded;
    private boolean hasInterrupted;

    ShutdownWatch(ScheduledExecutorService timer, BooleanSupplier isClosing) {
        checks = timer.scheduleWithFixedDelay(
                () -> check(isClosing), GRANT_TIME.toMillis(), CHECK_MILLIS, TimeUnit.MILLISECONDS);
    }

    private synchronized void check(BooleanSupplier isClosing) {
        if (!hasEnded && !hasInterrupted && isClosing.getAsBoolean()) {
            hasInterrupted = true;
            thread.interrupt();
        }
    }

    /** Ends the watch on the waiting thread, and clears its interrupt. The first call returns whether there was one. */
    synchronized boolean end() {
        boolean mustClear = !hasEnded && hasInterrupted;
        hasEnded = true;
        checks.cancel(false);
        if (mustClear) {
            Thread.interrupted();
        }
        return mustClear;
    }
}
