package io.sinkron.service.cache;

import io.sinkron.runtime.Callbacks;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs blocking application code with a timeout. At the timeout its thread is interrupted and its result is ignored. The interrupt reaches only that code:
 * when it has ended, the thread's interrupt flag is clear, because the thread may belong to a shared pool.
 */
@NullMarked
final class TimedRun<T> implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(TimedRun.class);

    /** How long a busy executor may keep the code waiting, before a spare thread runs it; a quarter of the longest run at most. */
    private static final long MAX_WAIT_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Callable<T> code;
    private final CompletableFuture<T> end = new CompletableFuture<>();
    /** The thread that runs the code now; null before and after. */
    private @Nullable Thread thread;

    private boolean isLate;
    private boolean isInterrupted;

    /** The failure of {@link #on} at the timeout. */
    private static final class Late extends TimeoutException {
        private static final long serialVersionUID = 1L;

        Late(Duration longest) {
            super("it took longer than " + longest);
        }
    }

    private TimedRun(Callable<T> code) {
        this.code = code;
    }

    /** Fails with what the code throws, or with {@link TimeoutException}. The time counts from now on, though the executor may be busy. */
    static <T> CompletableFuture<T> on(Callbacks callbacks, Callable<T> code, Duration longest) {
        return on(callbacks, callbacks::runQuery, code, longest);
    }

    /**
     * As {@link #on(Callbacks, Callable, Duration)}, on another thread of the application.
     *
     * @param thread runs the code, which is to begin by the given time
     */
    static <T> CompletableFuture<T> on(
            Callbacks callbacks, ObjLongConsumer<Runnable> thread, Callable<T> code, Duration longest) {
        TimedRun<T> run = new TimedRun<>(code);
        Runnable cancellation = callbacks.platform().after(longest.toNanos(), () -> run.timeOut(callbacks, longest));
        var unused = run.end.whenComplete((value, error) -> cancellation.run());
        thread.accept(run, callbacks.platform().nanos() + Math.min(MAX_WAIT_NANOS, longest.toNanos() / 4));
        return run.end;
    }

    /** Whether a run has failed by its timeout, and not by an exception of its code. */
    static boolean isTimeout(@Nullable Throwable failure) {
        return failure instanceof Late;
    }

    /** Returns a readable reason for a failed run. */
    static String reason(Throwable failure) {
        return failure instanceof Late late ? String.valueOf(late.getMessage()) : failure.toString();
    }

    @Override
    public void run() {
        if (!begins()) {
            return;
        }
        T value = null;
        Throwable failure = null;
        try {
            value = code.call();
        } catch (Throwable thrown) {
            failure = thrown;
        }
        ends();
        if (failure == null) {
            end.complete(value);
        } else if (!end.completeExceptionally(failure) && !(failure instanceof InterruptedException)) {
            LOG.warn("A loader or writer of a cache failed after its time-out", failure);
        }
    }

    private synchronized boolean begins() {
        thread = isLate ? null : Thread.currentThread();
        return !isLate;
    }

    private synchronized void ends() {
        thread = null;
        if (isInterrupted) {
            Thread.interrupted();
        }
    }

    /** Interrupting may run code of the application, too, so no thread of the library does it. */
    private void timeOut(Callbacks callbacks, Duration longest) {
        boolean isRunning;
        synchronized (this) {
            isLate = true;
            isRunning = thread != null;
        }
        // First: code that ends because of the interrupt would else give its result.
        end.completeExceptionally(new Late(longest));
        if (isRunning) {
            callbacks.runAlone(this::interrupt);
        }
    }

    private synchronized void interrupt() {
        if (thread != null) {
            isInterrupted = true;
            thread.interrupt();
        }
    }
}
