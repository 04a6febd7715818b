package io.sinkron.bucket4j;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A future that tells when a thread blocks on it, or on a stage that depends on it. Thread-safe. */
@NullMarked
final class AwaitedFuture<T> extends CompletableFuture<T> {
    private static final ThreadLocal<@Nullable AwaitedFuture<?>> COMPOSING = new ThreadLocal<>();

    private final CompletableFuture<Void> awaited;

    /** @param awaited completes when a thread begins to wait */
    AwaitedFuture(CompletableFuture<Void> awaited) {
        this.awaited = awaited;
    }

    /** Returns the signal of the future whose {@link #thenCompose} runs on this thread, or else a new one. */
    static CompletableFuture<Void> ofComposing() {
        AwaitedFuture<?> composing = COMPOSING.get();
        return composing == null ? new CompletableFuture<>() : composing.awaited;
    }

    @Override
    public <U> CompletableFuture<U> thenCompose(Function<? super T, ? extends CompletionStage<U>> function) {
        return super.thenCompose(value -> {
            AwaitedFuture<?> outer = COMPOSING.get();
            COMPOSING.set(this);
            try {
                return function.apply(value);
            } finally {
                COMPOSING.set(outer);
            }
        });
    }

    @Override
    public <U> CompletableFuture<U> newIncompleteFuture() {
        return new AwaitedFuture<>(awaited);
    }

    @Override
    public T get() throws InterruptedException, ExecutionException {
        tell();
        return super.get();
    }

    @Override
    public T get(long timeout, TimeUnit unit) throws InterruptedException, ExecutionException, TimeoutException {
        tell();
        return super.get(timeout, unit);
    }

    @Override
    public T join() {
        tell();
        return super.join();
    }

    private void tell() {
        if (!isDone()) {
            awaited.complete(null);
        }
    }
}
