package io.sinkron.spring;

import io.sinkron.runtime.Interrupter;
import io.sinkron.runtime.SystemPlatform;
import java.time.Duration;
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

    private static final Duration CHECK_INTERVAL = Duration.ofMillis(200);

    private final Interrupter waiting = new Interrupter(SystemPlatform.shared());
    private final BooleanSupplier isClosing;
    private Runnable cancelCheck = () -> {};
    private boolean hasEnded;

    ShutdownWatch(BooleanSupplier isClosing) {
        this.isClosing = isClosing;
        checkAfter(GRANT_TIME);
    }

    private synchronized void checkAfter(Duration delay) {
        if (!hasEnded) {
            cancelCheck = SystemPlatform.shared().after(delay.toNanos(), this::check);
        }
    }

    private void check() {
        if (isClosing.getAsBoolean()) {
            waiting.interrupt();
        } else {
            checkAfter(CHECK_INTERVAL);
        }
    }

    /** Ends the watch on the waiting thread, and clears its interrupt. The first call returns whether there was one. */
    boolean end() {
        synchronized (this) {
            hasEnded = true;
            cancelCheck.run();
        }
        return waiting.endAndClear();
    }
}
