package io.sinkron.examples.cli;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.jspecify.annotations.NullMarked;

/** Runs one request at a time on another thread, so that a command can prepare its next one. Not thread-safe. */
@NullMarked
final class BackgroundRequest implements AutoCloseable {
    private final ExecutorService thread = Executors.newSingleThreadExecutor();
    private CompletableFuture<?> last = CompletableFuture.completedFuture(null);

    /** Starts a request once the previous one has succeeded. */
    void start(Runnable request) {
        await();
        last = CompletableFuture.runAsync(request, thread);
    }

    /** Waits for the last request. Its failure is thrown only once. */
    void await() {
        try {
            last.join();
        } catch (CompletionException failed) {
            last = CompletableFuture.completedFuture(null);
            throw failed.getCause() instanceof RuntimeException cause ? cause : failed;
        }
    }

    @Override
    public void close() {
        thread.shutdown();
        await();
    }
}
