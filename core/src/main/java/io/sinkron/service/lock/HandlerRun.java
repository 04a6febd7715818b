package io.sinkron.service.lock;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Makes each run of a queue's handler a lock owner of its own. Handlers share threads, so with the thread as the owner
 * a run could re-enter a lock that an earlier run has handed on. An object serves all runs of one thread, and only that
 * thread uses it.
 */
@NullMarked
public final class HandlerRun {
    private static final ThreadLocal<@Nullable HandlerRun> OF_THREAD = new ThreadLocal<>();

    private final List<Consumer<String>> atEnd = new ArrayList<>(0);
    private long number;
    private boolean isRunning;

    private HandlerRun() {}

    /** Begins a run on the calling thread. */
    public static HandlerRun begin() {
        HandlerRun run = OF_THREAD.get();
        if (run == null) {
            run = new HandlerRun();
            OF_THREAD.set(run);
        }
        run.number++;
        run.isRunning = true;
        return run;
    }

    /** Ends the run of a handler of this queue, and releases the locks that only the run could unlock. May block. */
    public void end(String queue) {
        try {
            for (Consumer<String> step : atEnd) {
                step.accept(queue);
            }
        } finally {
            atEnd.clear();
            isRunning = false;
        }
    }

    /** Returns the owner of the caller's blocking requests: its run, or else its thread. */
    @SuppressWarnings("deprecation") // Thread.threadId() needs Java 19
    static String ownerOfCaller() {
        String thread = "thread-" + Thread.currentThread().getId();
        HandlerRun run = OF_THREAD.get();
        return run != null && run.isRunning ? thread + "-run-" + run.number : thread;
    }

    /** Lets the caller's run, if it has one, end with this step. The step runs once, and gets the queue's name. */
    static void atEnd(Consumer<String> step) {
        HandlerRun run = OF_THREAD.get();
        if (run != null && run.isRunning && !run.atEnd.contains(step)) {
            run.atEnd.add(step);
        }
    }
}
