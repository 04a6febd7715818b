package io.sinkron.runtime;

import io.sinkron.node.state.SnapshotResult;
import io.sinkron.node.state.SnapshotTask;
import io.sinkron.spi.LogStore;
import io.sinkron.wal.SnapshotIntake;
import java.io.UncheckedIOException;
import java.util.Objects;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * The thread that writes and restores snapshots, so that this work delays neither the event loop nor the log's writes.
 * It runs one task at a time, in order, at the lowest priority. The node limits the number of queued tasks (see
 * {@link io.sinkron.node.NodeEffect.Offload}). A snapshot that can't be written or read is reported as the task's
 * result. Any other failure stops the thread and the node.
 */
@NullMarked
final class SnapshotWorker implements Runnable {
    private final SnapshotIntake intake;
    private final Consumer<SnapshotResult> done;
    private final Consumer<Throwable> failed;
    private final LinkedBlockingQueue<SnapshotTask> tasks = new LinkedBlockingQueue<>();
    final Thread thread;
    private volatile boolean isStopped;

    /**
     * @param store the store for the snapshots
     * @param done receives each result, on the snapshot thread
     * @param failed receives the exception that stops the thread, on the snapshot thread
     */
    @SuppressWarnings("ThreadPriorityCheck") // Only a hint: no progress depends on it.
    SnapshotWorker(
            Platform platform, String name, LogStore store, Consumer<SnapshotResult> done, Consumer<Throwable> failed) {
        this.intake = new SnapshotIntake(store);
        this.done = done;
        this.failed = failed;
        this.thread = platform.servingThread(name, this);
        thread.setPriority(Thread.MIN_PRIORITY);
    }

    void start() {
        thread.start();
    }

    void submit(SnapshotTask task) {
        tasks.add(task);
    }

    /** Stops the thread. The result of the task in progress is lost, as in a crash. */
    void stop(Platform platform) {
        isStopped = true;
        new Interrupter(platform, thread).interrupt();
    }

    @Override
    public void run() {
        try {
            while (!isStopped) {
                switch (tasks.take()) {
                    case SnapshotTask.Restore restore -> report(restored(restore));
                    case SnapshotTask.Step step ->
                        intake.perform(step.step()).ifPresent(outcome -> report(new SnapshotResult.Written(outcome)));
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (Throwable e) {
            if (!isStopped) {
                failed.accept(e);
            }
        }
    }

    private static SnapshotResult restored(SnapshotTask.Restore restore) {
        try {
            return restore.run();
        } catch (UncheckedIOException e) {
            return new SnapshotResult.Unreadable(
                    restore.index(),
                    String.valueOf(Objects.requireNonNull(e.getCause()).getMessage()));
        }
    }

    /**
     * Passes a result on, unless the worker was stopped. {@link #stop} interrupts the current read or write, and the
     * resulting error must not be reported as a failure of the disk.
     */
    private void report(SnapshotResult result) {
        if (!isStopped) {
            done.accept(result);
        }
    }
}
