package io.sinkron.service.queue;

import io.sinkron.IndeterminateException;
import io.sinkron.UnavailableException;
import io.sinkron.runtime.Failures;
import io.sinkron.service.OpenOperations;
import io.sinkron.service.Operation;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;

/**
 * Tracks the sends that are open (still in progress) when a node stops, so that the node can wait for them, and counts
 * those that the cluster doesn't confirm. Without this count, a program that closes its node and doesn't wait for its
 * sends wouldn't learn that their messages may be lost. Thread-safe.
 */
@NullMarked
public final class OpenSends {
    private final AtomicInteger unconfirmed = new AtomicInteger();
    private final OpenOperations open = new OpenOperations();
    private volatile boolean isStopping;

    /** Tracks a send, unless {@link #drain} has been called, and returns the future that the application gets for it. */
    <T> CompletableFuture<T> future(Operation<T> send) {
        CompletableFuture<T> future = send.future();
        if (!open.isDraining()) {
            unconfirmed.incrementAndGet();
            var _ = send.end().handle((sent, failure) -> {
                boolean isDropped = isStopping && failure != null && isOutage(Failures.cause(failure));
                return isDropped ? 0 : unconfirmed.decrementAndGet();
            });
            open.add(send);
        }
        return future;
    }

    /**
     * Whether the node's stop may have caused this failure. A send that was cancelled, or that its queue has refused,
     * would have failed at a running node too.
     */
    private static boolean isOutage(Throwable failure) {
        return failure instanceof UnavailableException || failure instanceof IndeterminateException;
    }

    /** Notes that the node begins to stop. */
    public void stopping() {
        isStopping = true;
    }

    /** Stops tracking new sends, and returns a future that completes when the open ones have ended. */
    public CompletableFuture<Void> drain() {
        return open.drain();
    }

    /**
     * Returns how many of the tracked sends are still open, or have failed since {@link #stopping} in a way that the
     * stop may have caused.
     */
    public int unconfirmed() {
        return unconfirmed.get();
    }
}
