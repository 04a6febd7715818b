package io.sinkron.runtime;

import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The future that an asynchronous method returns to the application. It differs from its parent in two ways:
 *
 * <ul>
 * <li><b>No result is left behind.</b> The application may end this future, or a stage derived from it, before it has
 *   the result: by {@code cancel}, {@code orTimeout}, {@code complete}, {@code completeExceptionally}, an executor that
 *   refuses the continuation, or another future that was faster. The call is then revoked: a wait ends, and a result
 *   that was on its way is given back. Once the application's code has received the result, the result belongs to the
 *   application.
 * <li><b>No code of the application runs on the library's threads.</b> {@link Callbacks} runs continuations. A thread
 *   that waits in {@link #get} or {@link #join} gets the result from the library directly, even if the application's
 *   executor is busy; as with its parent, it may run continuations then.
 * </ul>
 *
 * Thread-safe.
 */
public final class RevocableFuture<T> extends CompletableFuture<T> {
    /** How long after a call's deadline a waiting thread gives up, because the node doesn't respond. */
    private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(2);

    private enum Result {
        UNUSED,
        TAKEN,
        REVOKED
    }

    private final CompletableFuture<?> call;
    private final Supplier<T> making;
    private final Runnable revocation;
    private final Callbacks callbacks;
    private final long deadlineNanos;
    private final AtomicReference<Result> result = new AtomicReference<>(Result.UNUSED);
    /** The threads that wait for the call. They complete this future themselves, which saves waking another thread. */
    private final AtomicInteger waiters = new AtomicInteger();

    private final Object makingLock = new Object();
    private volatile boolean isMade;
    private T made;

    private RevocableFuture(
            CompletableFuture<?> call,
            Supplier<T> making,
            Runnable revocation,
            Callbacks callbacks,
            long deadlineNanos) {
        this.call = call;
        this.making = making;
        this.revocation = revocation;
        this.callbacks = callbacks;
        this.deadlineNanos = deadlineNanos;
    }

    /**
     * Creates the application's side of a call.
     *
     * @param call completed by the library's threads
     * @param revocation ends the call, or gives its result back; runs once at most, on any thread
     * @param callbacks runs the continuations
     * @param deadlineNanos when the call has ended at the latest, by {@link Platform#nanos}
     */
    public static <T> RevocableFuture<T> of(
            CompletableFuture<T> call, Runnable revocation, Callbacks callbacks, long deadlineNanos) {
        return of(call, call::join, revocation, callbacks, deadlineNanos);
    }

    /**
     * As {@link #of}, for a call whose result is created by code of the application, such as a codec. That code runs on
     * the application's thread that gets the result.
     *
     * @param call completed with the supplier of the result
     */
    public static <T> RevocableFuture<T> making(
            CompletableFuture<Supplier<T>> call, Runnable revocation, Callbacks callbacks, long deadlineNanos) {
        return of(call, () -> call.join().get(), revocation, callbacks, deadlineNanos);
    }

    private static <T> RevocableFuture<T> of(
            CompletableFuture<?> call,
            Supplier<T> making,
            Runnable revocation,
            Callbacks callbacks,
            long deadlineNanos) {
        RevocableFuture<T> future = new RevocableFuture<>(call, making, revocation, callbacks, deadlineNanos);
        call.whenComplete((value, error) -> {
            if (future.waiters.get() == 0) {
                callbacks.run(future::settle, deadlineNanos);
            }
        });
        return future;
    }

    /** Completes this future like the call. Runs on a thread of the application, because continuations run here. */
    private void settle() {
        if (!isDone()) {
            try {
                super.complete(make());
            } catch (Throwable failed) {
                super.completeExceptionally(cause(failed));
            }
        }
    }

    /** Returns the call's result, or throws its failure. Only for threads of the application. */
    private T make() {
        if (!isMade) {
            T value = making.get();
            synchronized (makingLock) {
                if (!isMade) {
                    made = value;
                    isMade = true;
                }
            }
        }
        return made;
    }

    private static Throwable cause(Throwable error) {
        return error instanceof CompletionException && error.getCause() != null ? error.getCause() : error;
    }

    /**
     * Marks the call's result as received by the application, so that it isn't revoked any more. Throws if it was
     * revoked a moment ago. Other values are only passed on.
     */
    private <R> R taken(R value) {
        if (isResult(value) && !result.compareAndSet(Result.UNUSED, Result.TAKEN) && result.get() == Result.REVOKED) {
            throw new CancellationException("the call was cancelled before its result was used");
        }
        return value;
    }

    /** Whether a value is the call's result; the application may have completed this future with another one. */
    private boolean isResult(Object value) {
        return isMade && made == value;
    }

    private void revoke() {
        if (result.compareAndSet(Result.UNUSED, Result.REVOKED)) {
            revocation.run();
            // Wakes threads that wait in get().
            call.cancel(false);
        }
    }

    private boolean revokeIf(boolean isEndedByApplication) {
        if (isEndedByApplication) {
            revoke();
        }
        return isEndedByApplication;
    }

    /**
     * Waits for the result on behalf of a blocking method, which shares this future with no other code. Needs no thread
     * of the application's executor.
     *
     * @throws TimeoutException if the node hasn't ended the call some time after its deadline, as it should
     */
    public T await() throws InterruptedException, ExecutionException, TimeoutException {
        waiters.incrementAndGet();
        try {
            awaitCall(deadlineNanos + GRACE_NANOS - platform().nanos());
        } catch (InterruptedException | TimeoutException givenUp) {
            revoke();
            throw givenUp;
        }
        if (call.isCompletedExceptionally()) {
            call.get();
        }
        T value;
        try {
            value = make();
        } catch (RuntimeException failed) {
            throw new ExecutionException(failed);
        }
        return taken(value);
    }

    private Platform platform() {
        return callbacks.platform();
    }

    private void awaitCall(long nanos) throws InterruptedException, TimeoutException {
        if (!platform().await(call, nanos)) {
            throw new TimeoutException();
        }
    }

    /** Waits until the call has ended, successfully or not, and completes this future on the waiting thread. */
    private void awaitEnd() throws InterruptedException {
        waiters.incrementAndGet();
        try {
            platform().await(call, Platform.FOREVER);
        } catch (InterruptedException givenUp) {
            stopWaiting();
            throw givenUp;
        }
        settle();
    }

    private void awaitEnd(long nanos) throws InterruptedException, TimeoutException {
        waiters.incrementAndGet();
        try {
            awaitCall(nanos);
        } catch (InterruptedException | TimeoutException givenUp) {
            stopWaiting();
            throw givenUp;
        }
        settle();
    }

    private void joinEnd() {
        waiters.incrementAndGet();
        platform().awaitUninterruptibly(call, Platform.FOREVER);
        settle();
    }

    /**
     * Leaves the completion to the executor again. The call may end just as a waiter gives up: its end reads
     * {@link #waiters} after it is done, and this checks the call after leaving, so at least one of the two sees the other.
     */
    private void stopWaiting() {
        waiters.decrementAndGet();
        if (call.isDone()) {
            callbacks.run(this::settle, deadlineNanos);
        }
    }

    @Override
    public T get() throws InterruptedException, ExecutionException {
        if (!isDone()) {
            awaitEnd();
        }
        return taken(super.get());
    }

    @Override
    public T get(long timeout, TimeUnit unit) throws InterruptedException, ExecutionException, TimeoutException {
        if (!isDone()) {
            awaitEnd(unit.toNanos(timeout));
        }
        return taken(super.get());
    }

    @Override
    public T join() {
        if (!isDone()) {
            joinEnd();
        }
        return taken(super.join());
    }

    @Override
    public CompletableFuture<T> orTimeout(long timeout, TimeUnit unit) {
        endAfter(timeout, unit, () -> completeExceptionally(new TimeoutException()));
        return this;
    }

    @Override
    public CompletableFuture<T> completeOnTimeout(T value, long timeout, TimeUnit unit) {
        endAfter(timeout, unit, () -> complete(value));
        return this;
    }

    /** Ends this future for the application, on a thread of the application, because that runs continuations. */
    private void endAfter(long timeout, TimeUnit unit, Runnable end) {
        Runnable cancellation = platform()
                .after(
                        unit.toNanos(timeout),
                        () -> callbacks.run(end, platform().nanos()));
        call.whenComplete((value, error) -> cancellation.run());
    }

    /** Gives a result back, or ends the call, even if the application has used it already. */
    public void abandon() {
        if (result.getAndSet(Result.REVOKED) != Result.REVOKED) {
            revocation.run();
            call.cancel(false);
        }
    }

    @Override
    public T getNow(T valueIfAbsent) {
        return isDone() ? taken(super.getNow(valueIfAbsent)) : valueIfAbsent;
    }

    @Override
    public boolean complete(T value) {
        return revokeIf(super.complete(value));
    }

    @Override
    public boolean completeExceptionally(Throwable error) {
        return revokeIf(super.completeExceptionally(error));
    }

    @Override
    public boolean cancel(boolean mayInterruptIfRunning) {
        return revokeIf(super.cancel(mayInterruptIfRunning));
    }

    @Override
    public Executor defaultExecutor() {
        return callbacks;
    }

    @Override
    public <U> CompletableFuture<U> newIncompleteFuture() {
        return new Derived<>(this);
    }

    /** A stage after the call. Ending it revokes the call as well. */
    private static final class Derived<U> extends CompletableFuture<U> {
        private final RevocableFuture<?> source;

        Derived(RevocableFuture<?> source) {
            this.source = source;
        }

        private boolean revokeIf(boolean isEndedByApplication) {
            if (isEndedByApplication) {
                source.cancel(false);
                source.revoke();
            }
            return isEndedByApplication;
        }

        @Override
        public boolean complete(U value) {
            return revokeIf(super.complete(value));
        }

        @Override
        public boolean completeExceptionally(Throwable error) {
            return revokeIf(super.completeExceptionally(error));
        }

        @Override
        public boolean cancel(boolean mayInterruptIfRunning) {
            return revokeIf(super.cancel(mayInterruptIfRunning));
        }

        @Override
        public U get() throws InterruptedException, ExecutionException {
            if (!isDone()) {
                source.awaitEnd();
                source.platform().await(end(), Platform.FOREVER);
            }
            return super.get();
        }

        @Override
        public U get(long timeout, TimeUnit unit) throws InterruptedException, ExecutionException, TimeoutException {
            if (!isDone()) {
                Platform platform = source.platform();
                long nanos = unit.toNanos(timeout);
                long end = platform.nanos() + nanos;
                source.awaitEnd(nanos);
                if (!platform.await(end(), end - platform.nanos())) {
                    throw new TimeoutException();
                }
            }
            return super.get();
        }

        @Override
        public U join() {
            if (!isDone()) {
                source.joinEnd();
                source.platform().awaitUninterruptibly(end(), Platform.FOREVER);
            }
            return super.join();
        }

        /** Returns a future that is done when this stage is. It has the JDK's {@code get}, unlike this one. */
        private CompletableFuture<Void> end() {
            CompletableFuture<Void> end = new CompletableFuture<>();
            whenComplete((value, error) -> end.complete(null));
            return end;
        }

        @Override
        public Executor defaultExecutor() {
            return source.callbacks;
        }

        @Override
        public <V> CompletableFuture<V> newIncompleteFuture() {
            return new Derived<>(source);
        }
    }

    // The following methods detect when the application's code gets the result, which isn't revoked from then on.

    /**
     * Revokes the call if an executor of the application refuses the continuation, because the result would reach no
     * code.
     */
    private Executor revokingIfRefused(Executor executor) {
        return code -> {
            try {
                executor.execute(code);
            } catch (RuntimeException | Error refused) {
                revoke();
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

    private <U, R> BiFunction<T, U, R> taking(BiFunction<? super T, ? super U, ? extends R> function) {
        return (value, other) -> function.apply(taken(value), other);
    }

    private <U> BiConsumer<T, U> givenTo(BiConsumer<? super T, ? super U> action) {
        return (value, other) -> action.accept(taken(value), other);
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
                cancel(false);
                revoke();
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
        return super.thenCombine(other, taking(function));
    }

    @Override
    public <U, V> CompletableFuture<V> thenCombineAsync(
            CompletionStage<? extends U> other, BiFunction<? super T, ? super U, ? extends V> function) {
        return super.thenCombineAsync(other, taking(function));
    }

    @Override
    public <U, V> CompletableFuture<V> thenCombineAsync(
            CompletionStage<? extends U> other,
            BiFunction<? super T, ? super U, ? extends V> function,
            Executor executor) {
        return super.thenCombineAsync(other, taking(function), revokingIfRefused(executor));
    }

    @Override
    public <U> CompletableFuture<Void> thenAcceptBoth(
            CompletionStage<? extends U> other, BiConsumer<? super T, ? super U> action) {
        return super.thenAcceptBoth(other, givenTo(action));
    }

    @Override
    public <U> CompletableFuture<Void> thenAcceptBothAsync(
            CompletionStage<? extends U> other, BiConsumer<? super T, ? super U> action) {
        return super.thenAcceptBothAsync(other, givenTo(action));
    }

    @Override
    public <U> CompletableFuture<Void> thenAcceptBothAsync(
            CompletionStage<? extends U> other, BiConsumer<? super T, ? super U> action, Executor executor) {
        return super.thenAcceptBothAsync(other, givenTo(action), revokingIfRefused(executor));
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
