package io.sinkron.logging;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * The thread that calls the logging backend on behalf of the {@link ServingThreads}. All nodes of the process share it,
 * so their lines keep their order. If the backend falls too far behind, further lines are dropped, and a later line
 * reports how many. The thread ends when it has been idle for a second. Thread-safe.
 */
@NullMarked
public final class LogWriter {
    /** When this many lines are waiting for the backend, further lines other than errors are dropped. */
    public static final int MAX_LINES = 8_192;

    /** Further room for errors, so that a flood of warnings can't displace the reason why a node has stopped. */
    private static final int ERROR_RESERVE = 256;

    private static final long IDLE_MILLIS = 1_000;

    /** Guards itself and the fields below. It is never held while the backend runs. */
    private static final Deque<Line> LINES = new ArrayDeque<>();

    private static @Nullable Thread thread;
    private static boolean isFinishing;
    private static long dropped;

    /**
     * A waiting line. It keeps the caller's context class loader, because a container may select the application's
     * logging configuration by that loader.
     */
    private record Line(Runnable write, @Nullable ClassLoader loader) {}

    private LogWriter() {}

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
            resume();
        }
    }

    /** Counts a line that could not be written. */
    static void countDropped() {
        synchronized (LINES) {
            dropped++;
        }
    }

    /**
     * Wakes or starts the thread if lines wait. Nodes call this regularly, because an earlier attempt to start the
     * thread may have failed at the process's limit on threads.
     */
    public static void resume() {
        synchronized (LINES) {
            if (thread != null) {
                LINES.notifyAll();
            } else if (!LINES.isEmpty()) {
                try {
                    Thread next = new Thread(null, LogWriter::writeLines, "sinkron-log", 0, false);
                    next.setDaemon(true);
                    next.start();
                    thread = next;
                } catch (OutOfMemoryError noThread) {
                    // The lines stay queued, and the next call of this method tries again.
                }
            }
        }
    }

    /** Lets the thread end as soon as it has written all lines. Returns it, if there is one, for the caller to join. */
    public static Optional<Thread> finish() {
        synchronized (LINES) {
            resume();
            isFinishing = thread != null;
            return Optional.ofNullable(thread);
        }
    }

    private static void writeLines() {
        for (Line line = next(); line != null; line = next()) {
            try {
                Thread.currentThread().setContextClassLoader(line.loader());
                line.write().run();
                reportDropped();
            } catch (Throwable backendFailed) {
                countDropped();
            }
        }
    }

    /** Returns null if the thread is to end. */
    @SuppressWarnings("WaitNotInLoop") // An early wake-up only ends the idle thread sooner.
    private static @Nullable Line next() {
        synchronized (LINES) {
            if (LINES.isEmpty() && !isFinishing) {
                try {
                    LINES.wait(IDLE_MILLIS);
                } catch (InterruptedException | OutOfMemoryError notNow) {
                    // The thread ends unless a line has arrived.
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
