package io.sinkron.examples.docs;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;

/** Stops a thread in the middle of a recipe, so that a test can act meanwhile. */
final class Pause {
    private final CompletableFuture<Void> reached = new CompletableFuture<>();
    private final CompletableFuture<Void> over = new CompletableFuture<>();

    /** Runs code on a thread of its own. */
    static <T> FutureTask<T> inThread(Callable<T> code) {
        FutureTask<T> task = new FutureTask<>(code);
        Thread thread = new Thread(task);
        thread.setDaemon(true);
        thread.start();
        return task;
    }

    /** Blocks until {@link #end}, and then returns the value. */
    <T> T then(T value) {
        reached.complete(null);
        over.join();
        return value;
    }

    void awaitReached() throws Exception {
        reached.get(1, TimeUnit.MINUTES);
    }

    void end() {
        assertTrue(over.complete(null));
    }
}
