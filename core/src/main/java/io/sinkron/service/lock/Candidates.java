package io.sinkron.service.lock;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** The candidates and the timers of jobs in a session or at a node, which end with it. Thread-safe. */
@NullMarked
final class Candidates {
    private final Set<Supplier<CompletableFuture<Void>>> running = new LinkedHashSet<>();
    private boolean isOver;

    /**
     * Starts a candidate or a timer. After {@link #end} it ends at once.
     *
     * @param start starts it, and takes the step to run at its end
     * @param end ends it; done when its task has returned
     */
    void start(Consumer<Runnable> start, Supplier<CompletableFuture<Void>> end) {
        if (!add(end)) {
            var unused = end.get();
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

    /** Ends all of them; done when their tasks have returned. */
    CompletableFuture<Void> end() {
        List<Supplier<CompletableFuture<Void>>> all;
        synchronized (this) {
            isOver = true;
            all = List.copyOf(running);
        }
        return LossNotice.all(all.stream().map(Supplier::get).toList());
    }
}
