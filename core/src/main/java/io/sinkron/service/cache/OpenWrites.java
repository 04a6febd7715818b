package io.sinkron.service.cache;

import io.sinkron.runtime.Platform;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;

/**
 * Counts the open writes of a node's caches, also of those that were closed meanwhile. A write can take several calls,
 * and a stopping node refuses the next one, so the stop waits for these first. Thread-safe.
 */
@NullMarked
final class OpenWrites {
    private final AtomicInteger count = new AtomicInteger();
    private final CompletableFuture<Void> drained = new CompletableFuture<>();
    private volatile boolean isAwaited;

    /** Counts a write until its steps have ended, and returns them. */
    <T> CompletableFuture<T> add(CompletableFuture<T> steps) {
        count.incrementAndGet();
        var unused =
                steps.handle((result, failure) -> count.decrementAndGet() == 0 && isAwaited && drained.complete(null));
        return steps;
    }

    /** Blocks until no write is open or the time is over, and returns how many are still open. */
    int await(Platform platform, long nanos) {
        isAwaited = true;
        return count.get() == 0 || platform.awaitUninterruptibly(drained, nanos) ? 0 : count.get();
    }
}
