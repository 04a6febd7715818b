package io.sinkron.runtime;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import org.jspecify.annotations.NullMarked;

/**
 * Retries an action that starts threads, called the <em>step</em>, until it succeeds. When the process has reached its
 * limit of threads, {@link Thread#start} throws an {@link OutOfMemoryError}, but it may succeed a moment later.
 * Thread-safe.
 */
@NullMarked
final class ThreadStarts {
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final BiConsumer<Long, Runnable> timer;
    private final Runnable step;
    private final AtomicBoolean isRetryPlanned = new AtomicBoolean();

    /** @param timer runs a task after a delay in nanoseconds */
    ThreadStarts(BiConsumer<Long, Runnable> timer, Runnable step) {
        this.timer = timer;
        this.step = step;
    }

    /** Runs the step, and schedules a retry if it fails to start a thread. */
    void attempt() {
        attempt(step);
    }

    /**
     * Runs {@code first}. If it fails to start a thread, schedules a retry, which runs {@link #step} instead of
     * {@code first}.
     */
    void attempt(Runnable first) {
        try {
            first.run();
        } catch (OutOfMemoryError noThread) {
            retryLater();
        }
    }

    /**
     * Handles an uncaught exception of a pool's worker by scheduling {@link #step}. A worker may start other workers,
     * and dies if it can't, which could leave queued tasks without a thread.
     */
    void workerDied(Thread worker, Throwable failure) {
        retryLater();
        worker.getThreadGroup().uncaughtException(worker, failure);
    }

    private void retryLater() {
        if (isRetryPlanned.compareAndSet(false, true)) {
            timer.accept(RETRY_NANOS, () -> {
                isRetryPlanned.set(false);
                attempt();
            });
        }
    }
}
