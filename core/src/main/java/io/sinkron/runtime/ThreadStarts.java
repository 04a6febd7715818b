package io.sinkron.runtime;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import org.jspecify.annotations.NullMarked;

/**
 * Repeats a step that starts threads until it succeeds. At the process's limit of threads, {@link Thread#start} throws
 * an {@link OutOfMemoryError}, and there may be room again a moment later. Thread-safe.
 */
@NullMarked
final class ThreadStarts {
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final BiConsumer<Long, Runnable> timer;
    private final Runnable step;
    private final AtomicBoolean isRetryPlanned = new AtomicBoolean();

    /** @param timer runs a step after so many nanoseconds */
    ThreadStarts(BiConsumer<Long, Runnable> timer, Runnable step) {
        this.timer = timer;
        this.step = step;
    }

    /** Runs the step now, and again later if it gets no thread. */
    void attempt() {
        attempt(step);
    }

    /** Runs other code now, and the step later if that code gets no thread. */
    void attempt(Runnable first) {
        try {
            first.run();
        } catch (OutOfMemoryError noThread) {
            retryLater();
        }
    }

    /** Takes the failure of a pool's worker. Workers start other workers, and die if they can't. */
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
