package io.sinkron.runtime;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * A future that tracks whether the result of a call reaches the application's code. Some results are <em>grants</em>,
 * such as a lock or received messages, which must be released if no code ever gets them. In that case the call is
 * <em>revoked</em>: it is cancelled, and its grant is released (see {@link RevocableFuture}).
 *
 * <p>This class wraps the continuations that are attached to it, to notice when they receive the result or can't run.
 * Subclasses must make their dependent stages instances of this class, too. Thread-safe.
 */
@NullMarked
public abstract class TrackedFuture<T> extends CompletableFuture<T> {
    TrackedFuture() {}

    /** Whether the call's result must be released if no code receives it, as a lock must. */
    public abstract boolean isGrant();

    /**
     * Waits for the result on behalf of a blocking API method, which must be the only user of this future. It works
     * even if the application's executor has no free thread.
     *
     * @throws TimeoutException if the node still hasn't ended the call some time after the call's deadline
     */
    public abstract T await() throws InterruptedException, ExecutionException, TimeoutException;

    /** Whether a value is the call's own result, and not a value from the application or from another stage. */
    abstract boolean isResult(Object value);

    /**
     * Records that a value is being passed to the application's code, and returns the value. If the value is the call's
     * result, the call isn't revoked afterwards. Throws if that result has just been revoked.
     */
    abstract <R> R taken(R value);

    /** Records that the continuation that was to receive the result will never run, so that a grant is released. */
    abstract void unreachable();

    /**
     * Records that a continuation such as that of {@code applyToEither} receives the value of another, faster stage
     * instead of this call's result.
     */
    abstract void overtaken();

    /**
     * Runs {@code end}, which completes this stage, after a delay. It runs on a thread for application code, because
     * completing a stage runs its continuations.
     *
     * @return an action that cancels the timer
     */
    abstract Runnable after(long nanos, Runnable end);

    /** Runs an internal action when this stage completes. This doesn't count as receiving the result. */
    final void onEnd(Runnable step) {
        var _ = super.whenComplete((value, error) -> step.run());
    }

    @Override
    public CompletableFuture<T> orTimeout(long timeout, TimeUnit unit) {
        onEnd(after(unit.toNanos(timeout), () -> completeExceptionally(new TimeoutException())));
        return this;
    }

    @Override
    public CompletableFuture<T> completeOnTimeout(T value, long timeout, TimeUnit unit) {
        onEnd(after(unit.toNanos(timeout), () -> complete(value)));
        return this;
    }

    /**
     * {@inheritDoc} The JDK's implementation would bypass {@link #complete}, which subclasses override to revoke the
     * call.
     */
    @Override
    public CompletableFuture<T> completeAsync(Supplier<? extends T> supplier, Executor executor) {
        var _ = supplyAsync(supplier, executor).whenComplete((value, error) -> {
            if (error == null) {
                complete(value);
            } else {
                completeExceptionally(error);
            }
        });
        return this;
    }

    /**
     * Wraps an executor of the application, so that {@link #unreachable} is called if it rejects the continuation. The
     * result would then never reach any code.
     */
    private Executor revokingIfRefused(Executor executor) {
        return code -> {
            try {
                executor.execute(code);
            } catch (Throwable refused) {
                unreachable();
                throw refused;
            }
        };
    }

    private <R> Function<T, R> taking(Function<? super T, ? extends R> function) {
        return value -> function.apply(taken(value));
    }

    private Consumer<T> givenTo(Consumer<? super T> action) {
        return value -> action.accept(taken(value));
    }

    private <U, R> BiFunction<T, U, R> taking(
            CompletionStage<?> other, BiFunction<? super T, ? super U, ? extends R> function) {
        return (value, second) -> function.apply(taken(value), takenFrom(other, second));
    }

    private <U> BiConsumer<T, U> givenTo(CompletionStage<?> other, BiConsumer<? super T, ? super U> action) {
        return (value, second) -> action.accept(taken(value), takenFrom(other, second));
    }

    private static <U> U takenFrom(CompletionStage<?> other, U value) {
        return other instanceof TrackedFuture<?> tracked && tracked.isGrant() ? tracked.taken(value) : value;
    }

    /**
     * Returns {@code both}, the combination of this stage and {@code other}. If the combination fails, any grant of the
     * two stages that the application hasn't received is released.
     */
    private <V> CompletableFuture<V> combining(CompletionStage<?> other, CompletableFuture<V> both) {
        for (CompletionStage<?> part : List.of(this, other)) {
            if (part instanceof TrackedFuture<?> tracked && tracked.isGrant()) {
                ((TrackedFuture<V>) both).onEnd(() -> {
                    if (both.isCompletedExceptionally()) {
                        tracked.unreachable();
                    }
                });
            }
        }
        return both;
    }

    /** Wraps a function that handles both success and failure. Only on success is the result marked as received. */
    private <R> BiFunction<T, Throwable, R> takingEnd(BiFunction<? super T, Throwable, ? extends R> function) {
        return (value, error) -> function.apply(error == null ? taken(value) : value, error);
    }

    private BiConsumer<T, Throwable> endGivenTo(BiConsumer<? super T, ? super Throwable> action) {
        return (value, error) -> action.accept(error == null ? taken(value) : value, error);
    }

    /**
     * Wraps a function that gets the value of whichever of two stages completes first. If the other stage wins,
     * {@link #overtaken} is called, because the function will never get this call's result.
     */
    private <R> Function<T, R> takingFirst(Function<? super T, R> function) {
        return value -> {
            if (!isResult(value)) {
                overtaken();
            }
            return function.apply(taken(value));
        };
    }

    private Consumer<T> firstGivenTo(Consumer<? super T> action) {
        Function<T, Void> function = takingFirst(value -> {
            action.accept(value);
            return null;
        });
        return function::apply;
    }

    @Override
    public <U> CompletableFuture<U> thenApply(Function<? super T, ? extends U> function) {
        return super.thenApply(taking(function));
    }

    @Override
    public <U> CompletableFuture<U> thenApplyAsync(Function<? super T, ? extends U> function) {
        return super.thenApplyAsync(taking(function));
    }

    @Override
    public <U> CompletableFuture<U> thenApplyAsync(Function<? super T, ? extends U> function, Executor executor) {
        return super.thenApplyAsync(taking(function), revokingIfRefused(executor));
    }

    @Override
    public CompletableFuture<Void> thenAccept(Consumer<? super T> action) {
        return super.thenAccept(givenTo(action));
    }

    @Override
    public CompletableFuture<Void> thenAcceptAsync(Consumer<? super T> action) {
        return super.thenAcceptAsync(givenTo(action));
    }

    @Override
    public CompletableFuture<Void> thenAcceptAsync(Consumer<? super T> action, Executor executor) {
        return super.thenAcceptAsync(givenTo(action), revokingIfRefused(executor));
    }

    @Override
    public <U> CompletableFuture<U> thenCompose(Function<? super T, ? extends CompletionStage<U>> function) {
        return super.thenCompose(taking(function));
    }

    @Override
    public <U> CompletableFuture<U> thenComposeAsync(Function<? super T, ? extends CompletionStage<U>> function) {
        return super.thenComposeAsync(taking(function));
    }

    @Override
    public <U> CompletableFuture<U> thenComposeAsync(
            Function<? super T, ? extends CompletionStage<U>> function, Executor executor) {
        return super.thenComposeAsync(taking(function), revokingIfRefused(executor));
    }

    @Override
    public <U, V> CompletableFuture<V> thenCombine(
            CompletionStage<? extends U> other, BiFunction<? super T, ? super U, ? extends V> function) {
        return combining(other, super.thenCombine(other, taking(other, function)));
    }

    @Override
    public <U, V> CompletableFuture<V> thenCombineAsync(
            CompletionStage<? extends U> other, BiFunction<? super T, ? super U, ? extends V> function) {
        return combining(other, super.thenCombineAsync(other, taking(other, function)));
    }

    @Override
    public <U, V> CompletableFuture<V> thenCombineAsync(
            CompletionStage<? extends U> other,
            BiFunction<? super T, ? super U, ? extends V> function,
            Executor executor) {
        return combining(other, super.thenCombineAsync(other, taking(other, function), revokingIfRefused(executor)));
    }

    @Override
    public <U> CompletableFuture<Void> thenAcceptBoth(
            CompletionStage<? extends U> other, BiConsumer<? super T, ? super U> action) {
        return combining(other, super.thenAcceptBoth(other, givenTo(other, action)));
    }

    @Override
    public <U> CompletableFuture<Void> thenAcceptBothAsync(
            CompletionStage<? extends U> other, BiConsumer<? super T, ? super U> action) {
        return combining(other, super.thenAcceptBothAsync(other, givenTo(other, action)));
    }

    @Override
    public <U> CompletableFuture<Void> thenAcceptBothAsync(
            CompletionStage<? extends U> other, BiConsumer<? super T, ? super U> action, Executor executor) {
        return combining(other, super.thenAcceptBothAsync(other, givenTo(other, action), revokingIfRefused(executor)));
    }

    @Override
    public <U> CompletableFuture<U> applyToEither(CompletionStage<? extends T> other, Function<? super T, U> function) {
        return super.applyToEither(other, takingFirst(function));
    }

    @Override
    public <U> CompletableFuture<U> applyToEitherAsync(
            CompletionStage<? extends T> other, Function<? super T, U> function) {
        return super.applyToEitherAsync(other, takingFirst(function));
    }

    @Override
    public <U> CompletableFuture<U> applyToEitherAsync(
            CompletionStage<? extends T> other, Function<? super T, U> function, Executor executor) {
        return super.applyToEitherAsync(other, takingFirst(function), revokingIfRefused(executor));
    }

    @Override
    public CompletableFuture<Void> acceptEither(CompletionStage<? extends T> other, Consumer<? super T> action) {
        return super.acceptEither(other, firstGivenTo(action));
    }

    @Override
    public CompletableFuture<Void> acceptEitherAsync(CompletionStage<? extends T> other, Consumer<? super T> action) {
        return super.acceptEitherAsync(other, firstGivenTo(action));
    }

    @Override
    public CompletableFuture<Void> acceptEitherAsync(
            CompletionStage<? extends T> other, Consumer<? super T> action, Executor executor) {
        return super.acceptEitherAsync(other, firstGivenTo(action), revokingIfRefused(executor));
    }

    @Override
    public <U> CompletableFuture<U> handle(BiFunction<? super T, Throwable, ? extends U> function) {
        return super.handle(takingEnd(function));
    }

    @Override
    public <U> CompletableFuture<U> handleAsync(BiFunction<? super T, Throwable, ? extends U> function) {
        return super.handleAsync(takingEnd(function));
    }

    @Override
    public <U> CompletableFuture<U> handleAsync(
            BiFunction<? super T, Throwable, ? extends U> function, Executor executor) {
        return super.handleAsync(takingEnd(function), revokingIfRefused(executor));
    }

    @Override
    public CompletableFuture<T> whenComplete(BiConsumer<? super T, ? super Throwable> action) {
        return super.whenComplete(endGivenTo(action));
    }

    @Override
    public CompletableFuture<T> whenCompleteAsync(BiConsumer<? super T, ? super Throwable> action) {
        return super.whenCompleteAsync(endGivenTo(action));
    }

    @Override
    public CompletableFuture<T> whenCompleteAsync(BiConsumer<? super T, ? super Throwable> action, Executor executor) {
        return super.whenCompleteAsync(endGivenTo(action), revokingIfRefused(executor));
    }

    @Override
    public CompletableFuture<Void> thenRun(Runnable action) {
        return thenAccept(value -> action.run());
    }

    @Override
    public CompletableFuture<Void> thenRunAsync(Runnable action) {
        return thenAcceptAsync(value -> action.run());
    }

    @Override
    public CompletableFuture<Void> thenRunAsync(Runnable action, Executor executor) {
        return thenAcceptAsync(value -> action.run(), executor);
    }

    @Override
    public CompletableFuture<Void> runAfterBoth(CompletionStage<?> other, Runnable action) {
        return thenAcceptBoth(other, (value, ignored) -> action.run());
    }

    @Override
    public CompletableFuture<Void> runAfterBothAsync(CompletionStage<?> other, Runnable action) {
        return thenAcceptBothAsync(other, (value, ignored) -> action.run());
    }

    @Override
    public CompletableFuture<Void> runAfterBothAsync(CompletionStage<?> other, Runnable action, Executor executor) {
        return thenAcceptBothAsync(other, (value, ignored) -> action.run(), executor);
    }
}
