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
 * The thread that reads log entries from the store when they are no longer in memory, so that neither the event loop
 * nor the log's writer waits for reads. It serves the requests in order. The queue needs no limit, because at most one
 * request is open for each peer, and one for the node itself. The first failure stops the thread and the node, because
 * entries that can't be read can't be applied or sent.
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
     * @param done receives the entries of each request, on the reading thread
     * @param failed receives the exception if a read fails, on the reading thread
     */
    LogReader(
            Platform platform,
            String name,
            LogStore store,
            BiConsumer<Fetch, List<LogEntry>> done,
            Consumer<Throwable> failed) {
        this.store = store;
        this.done = done;
        this.failed = failed;
        this.thread = platform.servingThread(name, this);
    }

    void start() {
        thread.start();
    }

    void submit(Fetch fetch) {
        fetches.add(fetch);
    }

    /** Stops the thread, and interrupts any read that is in progress. */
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
            // stop() interrupts the current read. Don't report the resulting exception as a disk failure.
            if (!isStopped) {
                failed.accept(e);
            }
        }
    }
}
