package io.sinkron.logging;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * The thread that calls the logging backend on behalf of the {@link ServingThreads}. All nodes of the process share it,
 * so their lines keep their order. If the backend falls too far behind, further lines are dropped, and a later line
 * reports how many.
 *
 * <p>The thread runs for as long as any node does, because it could not be started at the process's limit on threads,
 * which is when a node has much to report. While it runs, a shutdown hook gives it time to write the waiting lines.
 * The thread and the hook go away shortly after the last node stops, so they don't retain an undeployed application's
 * class loader. Thread-safe.
 */
@NullMarked
public final class LogWriter {
    /** When this many lines are waiting for the backend, further lines other than errors are dropped. */
    public static final int MAX_LINES = 8_192;

    /** Further room for errors, so that a flood of warnings can't displace the reason why a node has stopped. */
    private static final int ERROR_RESERVE = 256;

    /** The thread ends if no lines are waiting and {@link #keepAlive} isn't called for this long. */
    private static final long IDLE_MILLIS = 2_000;

    /** The longest time by which a blocked backend delays the exit of the process. */
    private static final long EXIT_MILLIS = 500;

    /** Guards itself and the fields below. It is never held while the backend runs. */
    private static final Deque<Line> LINES = new ArrayDeque<>();

    private static @Nullable Thread thread;
    private static boolean isWanted;
    private static boolean isFinishing;
    private static long dropped;

    /**
     * A waiting line. It keeps the caller's context class loader, because a container may select the application's
     * logging configuration by that loader.
     */
    private record Line(Runnable write, @Nullable ClassLoader loader) {}

    private LogWriter() {}

    /** Loads this class and the one that {@link #submit} needs. */
    static void loadClasses() {
        var _ = new Line(() -> {}, null);
    }

    /**
     * Queues a call of the backend for the writer's thread, or drops it if the queue is full. Never waits for the
     * backend.
     */
    public static void submit(Runnable write, boolean isError) {
        synchronized (LINES) {
            if (LINES.size() < MAX_LINES + (isError ? ERROR_RESERVE : 0)) {
                LINES.add(new Line(write, Thread.currentThread().getContextClassLoader()));
            } else {
                dropped++;
            }
            keepAlive();
        }
    }

    /**
     * Returns a future that completes when the lines queued so far are written. It completes at once if the writer
     * isn't running or its queue is full. Limit your wait for it, because the backend may be blocked.
     */
    public static CompletableFuture<Boolean> flushed() {
        CompletableFuture<Boolean> flushed = new CompletableFuture<>();
        synchronized (LINES) {
            if (thread != null && LINES.size() < MAX_LINES) {
                submit(() -> flushed.complete(true), false);
            } else {
                flushed.complete(true);
            }
        }
        return flushed;
    }

    /** Counts a line that could not be written. */
    static void countDropped() {
        synchronized (LINES) {
            dropped++;
        }
    }

    /** Starts or wakes the thread, and keeps it from ending for a while. Each running node calls this once a second. */
    public static void keepAlive() {
        synchronized (LINES) {
            isWanted = true;
            LINES.notifyAll();
            if (thread == null) {
                try {
                    start();
                } catch (OutOfMemoryError noThread) {
                    // The lines stay queued, and the next call of this method tries again.
                }
            }
        }
    }

    private static void start() {
        Thread hook = new Thread(null, LogWriter::awaitLines, "sinkron-log-exit", 0, false);
        Thread writer = new Thread(null, () -> writeLines(hook), "sinkron-log", 0, false);
        hook.setContextClassLoader(null);
        writer.setContextClassLoader(null);
        writer.setDaemon(true);
        writer.start();
        thread = writer;
        try {
            Runtime.getRuntime().addShutdownHook(hook);
        } catch (IllegalStateException | SecurityException refused) {
            // The process is already exiting, or forbids hooks. Closing a node still waits for the lines.
        }
    }

    /** Lets the thread end as soon as it has written all lines. Returns it, if there is one, for the caller to join. */
    public static Optional<Thread> finish() {
        synchronized (LINES) {
            if (thread != null || !LINES.isEmpty()) {
                keepAlive();
            }
            isFinishing = thread != null;
            return Optional.ofNullable(thread);
        }
    }

    private static void awaitLines() {
        try {
            Optional<Thread> writer = finish();
            if (writer.isPresent()) {
                writer.get().join(EXIT_MILLIS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static void writeLines(Thread hook) {
        for (Line line = next(); line != null; line = next()) {
            try {
                Thread.currentThread().setContextClassLoader(line.loader());
                line.write().run();
                reportDropped();
            } catch (Throwable backendFailed) {
                countDropped();
            }
            Thread.currentThread().setContextClassLoader(null);
        }
        try {
            Runtime.getRuntime().removeShutdownHook(hook);
        } catch (IllegalStateException | SecurityException refused) {
            // The hook is already running, or was never added.
        }
    }

    /** Waits for the next line. Returns null if the thread is to end. */
    private static @Nullable Line next() {
        synchronized (LINES) {
            while (LINES.isEmpty() && isWanted && !isFinishing) {
                isWanted = false;
                try {
                    LINES.wait(IDLE_MILLIS);
                } catch (InterruptedException | OutOfMemoryError notNow) {
                    // An appender may have set the interrupt flag. If the thread ends, a running node restarts it.
                }
            }
            if (LINES.isEmpty()) {
                thread = null;
                isFinishing = false;
            }
            return LINES.poll();
        }
    }

    private static void reportDropped() {
        long count;
        synchronized (LINES) {
            count = dropped;
            dropped = 0;
        }
        if (count > 0) {
            LoggerFactory.getLogger("io.sinkron.node")
                    .warn(
                            "Sinkron has dropped {} log messages, because the logging backend was too slow or failed",
                            count);
        }
    }
}
