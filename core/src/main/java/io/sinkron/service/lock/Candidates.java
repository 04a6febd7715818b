package io.sinkron.service.lock;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * Tracks the election candidates and job timers of one session or node, so that they can be stopped when that session
 * or node ends. Thread-safe.
 */
@NullMarked
final class Candidates {
    private final Set<Supplier<CompletableFuture<Void>>> running = new LinkedHashSet<>();
    private boolean isOver;

    /**
     * Starts a candidate or a timer. If {@link #end} has already been called, it is stopped immediately.
     *
     * @param start starts the candidate or timer, which must run the given callback when it has ended
     * @param end stops the candidate or timer, and returns a future that completes when its task has returned
     */
    void start(Consumer<Runnable> start, Supplier<CompletableFuture<Void>> end) {
        if (!add(end)) {
            var _ = end.get();
        }
        start.accept(() -> remove(end));
    }

    private synchronized boolean add(Supplier<CompletableFuture<Void>> end) {
        running.add(end);
        return !isOver;
    }

    private synchronized void remove(Supplier<CompletableFuture<Void>> end) {
        running.remove(end);
    }

    /** Stops all candidates and timers. The future completes when their tasks have returned. */
    CompletableFuture<Void> end() {
        List<Supplier<CompletableFuture<Void>>> all;
        synchronized (this) {
            isOver = true;
            all = List.copyOf(running);
        }
        return LossNotice.all(all.stream().map(Supplier::get).toList());
    }
}
