package io.sinkron.runtime;

import io.sinkron.machine.raft.RaftEffects.Fetch;
import io.sinkron.spi.LogEntry;
import io.sinkron.spi.LogStore;
import java.util.List;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * The reading thread: reads entries that are no longer in memory from the log store, in the requested order, beside
 * the loop and the storage thread. At most one page for each peer and one for the node itself are under way. The
 * first failure ends the thread and the node, because entries that can't be read can't be applied or sent.
 */
@NullMarked
final class LogReader implements Runnable {
    private final LogStore store;
    private final BiConsumer<Fetch, List<LogEntry>> done;
    private final Consumer<Throwable> failed;
    private final LinkedBlockingQueue<Fetch> fetches = new LinkedBlockingQueue<>();
    final Thread thread;
    private volatile boolean isStopped;

    /**
     * @param done takes each answer, on this thread
     * @param failed takes the failure, if there is one, on this thread
     */
    LogReader(String name, LogStore store, BiConsumer<Fetch, List<LogEntry>> done, Consumer<Throwable> failed) {
        this.store = store;
        this.done = done;
        this.failed = failed;
        this.thread = new Thread(this, name);
        thread.setDaemon(true);
    }

    void start() {
        thread.start();
    }

    void submit(Fetch fetch) {
        fetches.add(fetch);
    }

    /** Stops the thread; the result of the present read is dropped. */
    void stop(Platform platform) {
        isStopped = true;
        new Interrupter(platform, thread).interrupt();
    }

    @Override
    public void run() {
        try {
            while (!isStopped) {
                Fetch fetch = fetches.take();
                done.accept(fetch, store.read(fetch.from(), fetch.to()));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (Throwable e) {
            // The interrupt of stop() aborts a read, which is no failure of the disk.
            if (!isStopped) {
                failed.accept(e);
            }
        }
    }
}
