package io.sinkron.service;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;

/** Counts the unfinished operations of one kind, so that a node can wait for them before it stops. Thread-safe. */
@NullMarked
public final class OpenOperations {
    /** Includes 1 for the call of {@link #drain}, so that it doesn't reach 0 before that call. */
    private final AtomicInteger count = new AtomicInteger(1);

    private final CompletableFuture<Void> drained = new CompletableFuture<>();
    private volatile boolean isDraining;

    /** Counts an operation until it ends, unless {@link #drain} has been called. Returns the operation. */
    public <T> Operation<T> add(Operation<T> operation) {
        if (!isDraining) {
            count.incrementAndGet();
            var _ = operation.end().whenComplete((result, failure) -> countDown());
        }
        return operation;
    }

    /**
     * Returns a future that completes when the operations that were added so far have ended. Later ones don't count,
     * so a thread that keeps making calls can't hold up the stop. Call it at most once.
     */
    public CompletableFuture<Void> drain() {
        isDraining = true;
        countDown();
        return drained;
    }

    /** Whether {@link #drain} has been called. */
    public boolean isDraining() {
        return isDraining;
    }

    private void countDown() {
        if (count.decrementAndGet() == 0) {
            drained.complete(null);
        }
    }
}
