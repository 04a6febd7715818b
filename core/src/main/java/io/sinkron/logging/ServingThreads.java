package io.sinkron.logging;

import org.jspecify.annotations.NullMarked;

/**
 * Marks the threads that serve the network, the disk, Redis, HTTP or a timer. Many callers depend on such a thread, so
 * a {@link Log} never lets it wait for the logging backend.
 */
@NullMarked
public final class ServingThreads {
    private static final ThreadLocal<Boolean> IS_SERVING = new ThreadLocal<>();

    private ServingThreads() {}

    /** Returns whether the calling thread is running code that was passed to {@link #run}. */
    public static boolean isCurrent() {
        return IS_SERVING.get() != null;
    }

    /** Runs code on the calling thread, which counts as a serving thread until the code returns. */
    public static void run(Runnable code) {
        if (isCurrent()) {
            code.run();
            return;
        }
        IS_SERVING.set(true);
        try {
            code.run();
        } finally {
            IS_SERVING.remove();
        }
    }

    /** Wraps the code of a new thread, so that it runs as a serving thread. */
    public static Runnable marked(Runnable code) {
        return () -> run(code);
    }
}
