package io.sinkron.service.cache;

import io.sinkron.runtime.Platform;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;

/**
 * Counts the unfinished writes of a node's caches, including caches that have been closed. A write can consist of
 * several calls, and a stopping node would refuse the remaining ones, so the node waits for these writes before it
 * stops. Thread-safe.
 */
@NullMarked
final class OpenWrites {
    private final AtomicInteger count = new AtomicInteger();
    private final CompletableFuture<Void> drained = new CompletableFuture<>();
    private volatile boolean isAwaited;

    /** Counts a write as open until {@code steps} completes, and returns {@code steps}. */
    <T> CompletableFuture<T> add(CompletableFuture<T> steps) {
        count.incrementAndGet();
        var _ = steps.handle((result, failure) -> count.decrementAndGet() == 0 && isAwaited && drained.complete(null));
        return steps;
    }

    /** Blocks until no write is open or {@code nanos} have passed, and returns how many are still open. */
    int await(Platform platform, long nanos) {
        isAwaited = true;
        return count.get() == 0 || platform.awaitUninterruptibly(drained, nanos) ? 0 : count.get();
    }
}
