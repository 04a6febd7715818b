package io.sinkron.spring;

import io.sinkron.runtime.Interrupter;
import io.sinkron.runtime.SystemPlatform;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * Ends a thread's wait for a job's lock when the application shuts down, by interrupting the thread that has created
 * the watch. Until then the thread's request stays in the lock's queue, so the thread needn't poll the cluster.
 * Thread-safe.
 */
@NullMarked
final class ShutdownWatch {
    /**
     * The minimum wait before an interrupt, so that a job can still acquire a free lock for its next attempt during the
     * shutdown.
     */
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

    /**
     * Ends the watch, and clears any interrupt that it has caused. The waiting thread must make this call. The first
     * call returns whether the watch has interrupted the thread, and later calls return false.
     */
    boolean end() {
        synchronized (this) {
            hasEnded = true;
            cancelCheck.run();
        }
        return waiting.endAndClear();
    }
}
