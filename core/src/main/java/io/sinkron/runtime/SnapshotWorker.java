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
 * The snapshot thread: writes and restores snapshots, one task at a time in the given order, at the lowest
 * priority, beside the loop and the log's writes. The node bounds the waiting tasks
 * ({@link io.sinkron.node.NodeEffect.Offload}). A snapshot that can't be written is reported. A committed state
 * that can't be restored is a failure that ends the thread and the node.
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
     * @param done takes each result, on this thread
     * @param failed takes the failure, if there is one, on this thread
     */
    @SuppressWarnings("ThreadPriorityCheck") // Only a hint: no progress depends on it.
    SnapshotWorker(String name, LogStore store, Consumer<SnapshotResult> done, Consumer<Throwable> failed) {
        this.intake = new SnapshotIntake(store);
        this.done = done;
        this.failed = failed;
        this.thread = new Thread(this, name);
        thread.setDaemon(true);
        thread.setPriority(Thread.MIN_PRIORITY);
    }

    void start() {
        thread.start();
    }

    void submit(SnapshotTask task) {
        tasks.add(task);
    }

    /** Stops the thread. The result of the present step is lost, as in a crash. */
    void stop(Platform platform) {
        isStopped = true;
        new Interrupter(platform, thread).interrupt();
    }

    @Override
    public void run() {
        try {
            while (!isStopped) {
                SnapshotTask task = tasks.take();
                if (task instanceof SnapshotTask.Restore restore) {
                    report(restored(restore));
                } else if (task instanceof SnapshotTask.Step step) {
                    intake.perform(step.step()).ifPresent(outcome -> report(new SnapshotResult.Written(outcome)));
                } else {
                    throw new IllegalArgumentException("unknown task " + task);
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

    /** The interrupt of {@link #stop} aborts the present read or write, which is no failure. */
    private void report(SnapshotResult result) {
        if (!isStopped) {
            done.accept(result);
        }
    }
}
