package io.sinkron.runtime;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Wakes threads that wait for a change of some state, as a monitor's {@code notifyAll} does, but through a future that
 * they pass to {@link Platform#await}. A waiting thread checks the state and calls {@link #next} under the lock that
 * guards the state, and waits after it has released that lock. Thread-safe.
 */
@NullMarked
public final class Signal {
    /** The future that the next {@link #wakeAll} completes; null until {@link #next()} creates it. */
    private @Nullable CompletableFuture<Void> next;

    /** Creates a signal that no thread waits for. */
    public Signal() {}

    /** Returns a future that the next {@link #wakeAll} completes. */
    public synchronized CompletableFuture<Void> next() {
        if (next == null) {
            next = new CompletableFuture<>();
        }
        return next;
    }

    /** Wakes all threads that wait. */
    public void wakeAll() {
        CompletableFuture<Void> waiting;
        synchronized (this) {
            waiting = next;
            next = null;
        }
        if (waiting != null) {
            waiting.complete(null);
        }
    }
}
