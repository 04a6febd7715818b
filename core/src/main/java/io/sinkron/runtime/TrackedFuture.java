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
 * A stage of a call that notices when the application's code gets the call's result, and when the result can't reach
 * that code any more. Its dependent stages must be of this class, too. Thread-safe.
 */
@NullMarked
public abstract class TrackedFuture<T> extends CompletableFuture<T> {
    TrackedFuture() {}

    /** Whether the call's result is something to give back, such as a lock. */
    public abstract boolean isGrant();

    /**
     * Waits for the result on behalf of a blocking method, which shares this future with no other code. Needs no thread
     * of the application's executor.
     *
     * @throws TimeoutException if the node hasn't ended the call some time after its deadline, as it should
     */
    public abstract T await() throws InterruptedException, ExecutionException, TimeoutException;

    /** Whether a value is the call's result. */
    abstract boolean isResult(Object value);

    /** Notes that the application's code gets a value, and returns it. Throws if it was revoked a moment ago. */
    abstract <R> R taken(R value);

    /** Notes that the code that was to get the result will not run. */
    abstract void unreachable();

    /** Notes that the code that was to get the result has run with the value of another stage. */
    abstract void overtaken();

    /**
     * Ends this stage after a delay, on a thread of the application, because that runs continuations.
     *
     * @return cancels the delay
     */
    abstract Runnable after(long nanos, Runnable end);

    /** Runs a step of the library when this stage is done. */
    final void onEnd(Runnable step) {
        var unused = super.whenComplete((value, error) -> step.run());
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

    /** {@inheritDoc} The JDK's version would bypass {@link #complete}. */
    @Override
    public CompletableFuture<T> completeAsync(Supplier<? extends T> supplier, Executor executor) {
        var unused = supplyAsync(supplier, executor).whenComplete((value, error) -> {
            if (error == null) {
                complete(value);
            } else {
                completeExceptionally(error);
            }
        });
        return this;
    }

    /**
     * Revokes the call if an executor of the application refuses the continuation, because the result would reach no
     * code.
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

    /** Gives the grants of this stage and another one back if the stage that combines them fails without them. */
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

    /** For functions that run after success and failure; after a failure there is no result to take. */
    private <R> BiFunction<T, Throwable, R> takingEnd(BiFunction<? super T, Throwable, ? extends R> function) {
        return (value, error) -> function.apply(error == null ? taken(value) : value, error);
    }

    private BiConsumer<T, Throwable> endGivenTo(BiConsumer<? super T, ? super Throwable> action) {
        return (value, error) -> action.accept(error == null ? taken(value) : value, error);
    }

    /** The value is this call's or that of another stage, which was faster. In that case this call is revoked. */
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
