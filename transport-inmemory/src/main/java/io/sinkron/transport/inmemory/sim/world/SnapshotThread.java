package io.sinkron.transport.inmemory.sim.world;

import io.sinkron.node.state.SnapshotResult;
import io.sinkron.node.state.SnapshotTask;
import io.sinkron.snapshot.SnapshotStep;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The thread of a node that writes and restores snapshots: one task at a time, each for a drawn time, and each step of writing as an event of its own, so that a crash may
 * come between any two. Not thread-safe.
 */
final class SnapshotThread {
    private static final long MEAN_TASK_NANOS = 300_000_000;
    private static final long MEAN_STEP_NANOS = 1_000_000;

    /** Runs something later, unless the process is another one by then. */
    @FunctionalInterface
    interface Later {
        /** Runs it after this time. */
        void after(long delayNanos, Runnable action);
    }

    private final SeededRandom random;
    private final Later later;
    private final Function<SnapshotStep, Optional<SnapshotStep.Outcome>> writer;
    private final Consumer<SnapshotResult> done;
    private final Deque<SnapshotTask> tasks = new ArrayDeque<>();
    private boolean isBusy;

    SnapshotThread(
            SeededRandom random,
            Later later,
            Function<SnapshotStep, Optional<SnapshotStep.Outcome>> writer,
            Consumer<SnapshotResult> done) {
        this.random = random;
        this.later = later;
        this.writer = writer;
        this.done = done;
    }

    /** The process has started: nothing is under way. Returns whether something was when the last one ended. */
    boolean started() {
        boolean wasBusy = isBusy;
        tasks.clear();
        isBusy = false;
        return wasBusy;
    }

    /** Takes one more task. */
    void take(SnapshotTask task) {
        tasks.add(task);
        if (!isBusy) {
            isBusy = true;
            next();
        }
    }

    private void next() {
        switch (tasks.poll()) {
            case null -> isBusy = false;
            case SnapshotTask.Restore restore ->
                later.after(random.exponentialNanos(MEAN_TASK_NANOS), () -> {
                    done.accept(restored(restore));
                    next();
                });
            case SnapshotTask.Step step ->
                later.after(random.exponentialNanos(MEAN_STEP_NANOS), () -> {
                    writer.apply(step.step()).ifPresent(outcome -> done.accept(new SnapshotResult.Written(outcome)));
                    next();
                });
        }
    }

    private static SnapshotResult restored(SnapshotTask.Restore restore) {
        try {
            return restore.run();
        } catch (UncheckedIOException e) {
            return new SnapshotResult.Unreadable(restore.index(), e.getCause().getMessage());
        }
    }
}
