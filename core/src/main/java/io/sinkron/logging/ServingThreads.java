package io.sinkron.logging;

import org.jspecify.annotations.NullMarked;

/**
 * Marks the threads that serve the network, the disk, Redis, HTTP or a timer. Many callers depend on such a thread, so
 * a {@link Log} never lets it wait for the logging backend.
 */
@NullMarked
public final class ServingThreads {
    private static final ScopedValue<Boolean> IS_SERVING = ScopedValue.newInstance();

    private ServingThreads() {}

    /** Returns whether the calling thread is running code that was passed to {@link #run}. */
    public static boolean isCurrent() {
        return IS_SERVING.isBound();
    }

    /** Runs code on the calling thread, which counts as a serving thread until the code returns. */
    public static void run(Runnable code) {
        ScopedValue.where(IS_SERVING, true).run(code);
    }

    /** Wraps the code of a new thread, so that it runs as a serving thread. */
    public static Runnable marked(Runnable code) {
        return () -> run(code);
    }
}
