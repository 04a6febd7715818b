package io.sinkron.runtime;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Each way to continue a stage notices whether the application's code has got the grant. */
@Timeout(30)
class TrackedFutureTest {
    private static final String GRANT = "grant";

    private final Callbacks callbacks = new Callbacks(new SystemPlatform("test"), "test", Runnable::run);
    private final CompletableFuture<String> call = new CompletableFuture<>();
    private final AtomicInteger revoked = new AtomicInteger();
    private final RevocableFuture<String> future = future(call, revoked);
    private final AtomicInteger runs = new AtomicInteger();

    private RevocableFuture<String> future(CompletableFuture<String> of, AtomicInteger revocations) {
        return RevocableFuture.of(
                of,
                result -> result,
                revocations::incrementAndGet,
                callbacks,
                SystemClock.nanos() + ofMinutes(9).toNanos(),
                true);
    }

    static Stream<Method> continuations() {
        return Stream.of(CompletionStage.class.getMethods())
                .filter(method -> !method.getName().matches("exceptionally.*|toCompletableFuture|runAfterEither.*"))
                .sorted(Comparator.comparing(Method::toString));
    }

    static Stream<Method> withExecutor() {
        return continuations()
                .filter(method -> List.of(method.getParameterTypes()).contains(Executor.class));
    }

    static Stream<Method> ofBoth() {
        return continuations().filter(method -> method.getName().matches(".*(Combine|Both).*"));
    }

    static Stream<Method> ofEither() {
        return continuations().filter(method -> method.getName().contains("Either"));
    }

    private CompletableFuture<?> follow(Method method, CompletionStage<String> other, Executor executor)
            throws Exception {
        List<Object> arguments = new ArrayList<>();
        for (Class<?> type : method.getParameterTypes()) {
            InvocationHandler code =
                    (proxy, called, values) -> CompletableFuture.completedFuture(runs.incrementAndGet());
            arguments.add(
                    type == Executor.class
                            ? executor
                            : type == CompletionStage.class
                                    ? other
                                    : Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {type}, code));
        }
        return (CompletableFuture<?>) method.invoke(future, arguments.toArray());
    }

    private static void until(BooleanSupplier condition) throws InterruptedException {
        while (!condition.getAsBoolean()) {
            Thread.sleep(1);
        }
    }

    private static CompletableFuture<String> harmless(Method method) {
        return method.getName().contains("Either")
                ? new CompletableFuture<>()
                : CompletableFuture.completedFuture("other");
    }

    @ParameterizedTest
    @MethodSource("continuations")
    void aGrantThatAContinuationHasGotStays(Method method) throws Exception {
        CompletableFuture<?> stage = follow(method, harmless(method), Runnable::run);
        call.complete(GRANT);
        stage.get();
        future.unreachable();
        assertEquals(List.of(1, 0), List.of(runs.get(), revoked.get()));
    }

    @ParameterizedTest
    @MethodSource("withExecutor")
    void aGrantWhoseContinuationIsRefusedGoesBack(Method method) throws Exception {
        CompletableFuture<?> stage = follow(method, harmless(method), code -> {
            throw new RejectedExecutionException();
        });
        call.complete(GRANT);
        assertThrows(CompletionException.class, stage::join);
        assertEquals(List.of(0, 1), List.of(runs.get(), revoked.get()));
    }

    @ParameterizedTest
    @MethodSource("ofBoth")
    void aGrantGoesBackIfTheOtherStageFails(Method method) throws Exception {
        call.complete(GRANT);
        var _ = follow(method, CompletableFuture.failedFuture(new IllegalStateException()), Runnable::run);
        until(() -> revoked.get() > 0);
        assertEquals(List.of(0, 1), List.of(runs.get(), revoked.get()));
    }

    @ParameterizedTest
    @MethodSource("ofBoth")
    void theGrantOfTheOtherStageStaysToo(Method method) throws Exception {
        RevocableFuture<String> other = future(CompletableFuture.completedFuture("second"), revoked);
        call.complete(GRANT);
        var _ = follow(method, other, Runnable::run).get(20, TimeUnit.SECONDS);
        other.unreachable();
        assertEquals(0, revoked.get());
    }

    @ParameterizedTest
    @MethodSource("ofEither")
    void aCallThatTheOtherStageOvertakesEnds(Method method) throws Exception {
        CompletableFuture<String> other = new CompletableFuture<>();
        var _ = follow(method, other, Runnable::run);
        other.complete("faster");
        assertThrows(CancellationException.class, call::get);
        assertEquals(1, revoked.get());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void eachWayToReadAGrantTakesIt(boolean isDerived) throws Exception {
        interface Read {
            String of(TrackedFuture<String> stage) throws Exception;
        }
        for (Read read : List.<Read>of(
                TrackedFuture::get,
                TrackedFuture::join,
                TrackedFuture::await,
                stage -> stage.get(20, TimeUnit.SECONDS),
                stage -> {
                    until(stage::isDone);
                    return stage.getNow("absent");
                })) {
            CompletableFuture<String> next = new CompletableFuture<>();
            RevocableFuture<String> source = future(next, revoked);
            TrackedFuture<String> stage =
                    isDerived ? (TrackedFuture<String>) source.exceptionally(failure -> "") : source;
            assertEquals("absent", stage.getNow("absent"));
            assertTrue(stage.isGrant());
            assertSame(callbacks, stage.defaultExecutor());
            next.complete(GRANT);
            assertEquals(GRANT, read.of(stage));
            until(stage::isDone);
            assertFalse(stage.complete("")
                    || stage.cancel(false)
                    || stage.completeExceptionally(new IllegalStateException()));
            stage.unreachable();
        }
        assertEquals(0, revoked.get());
    }

    @Test
    void aGrantThatWasRevokedAMomentAgoIsNotHandedOut() throws InterruptedException {
        call.complete(GRANT);
        until(future::isDone);
        future.abandon();
        future.abandon();
        assertThrows(CancellationException.class, future::join);
        assertEquals(1, revoked.get());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void completeAsyncRevokesTheCall(boolean fails) {
        Supplier<String> supplier =
                () -> Optional.of("mine").filter(value -> !fails).orElseThrow();
        assertSame(future, future.completeAsync(supplier, Runnable::run));
        assertEquals(fails, future.isCompletedExceptionally());
        assertTrue(call.isCancelled());
    }

    @Test
    void aDerivedStageIsWaitedForWithinTheSameTime() {
        CompletableFuture<String> never = future.thenCompose(grant -> new CompletableFuture<>());
        assertThrows(TimeoutException.class, () -> never.get(1, TimeUnit.MILLISECONDS));
        call.complete(GRANT);
        assertThrows(TimeoutException.class, () -> never.get(1, TimeUnit.MILLISECONDS));
    }

    @Test
    void aResultThatOnlyABusyExecutorHoldsBackBeatsATimeout() throws InterruptedException {
        Callbacks forgetful = new Callbacks(new SystemPlatform("test"), "test", code -> {});
        call.complete(GRANT);
        CompletableFuture<String> held = RevocableFuture.of(
                        call,
                        result -> result,
                        revoked::incrementAndGet,
                        forgetful,
                        SystemClock.nanos() + ofMinutes(9).toNanos(),
                        false)
                .orTimeout(1, TimeUnit.MILLISECONDS);
        until(held::isDone);
        assertEquals(GRANT, held.getNow(""));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aThreadThatWaitsNeedsNoExecutor(boolean isDerived) throws Exception {
        Callbacks forgetful = new Callbacks(new SystemPlatform("test"), "test", code -> {});
        call.complete(GRANT);
        Supplier<CompletableFuture<String>> held = () -> {
            CompletableFuture<String> source = RevocableFuture.of(
                    call,
                    result -> result,
                    () -> {},
                    forgetful,
                    SystemClock.nanos() + ofMinutes(9).toNanos(),
                    false);
            return isDerived ? source.thenApply(result -> result) : source;
        };
        assertEquals(GRANT, held.get().get());
        assertEquals(GRANT, held.get().get(20, TimeUnit.SECONDS));
        assertEquals(
                GRANT, CompletableFuture.supplyAsync(() -> held.get().join()).get());
    }

    @Test
    void theTimerOfAStageCanBeCancelled() {
        SystemPlatform platform = (SystemPlatform) callbacks.platform();
        for (TrackedFuture<?> stage : List.of(future, (TrackedFuture<?>) future.thenApply(String::length))) {
            stage.after(Long.MAX_VALUE / 2, runs::incrementAndGet).run();
        }
        platform.release();
        platform.awaitThreads(ofSeconds(20).toNanos());
        assertEquals(0, runs.get());
    }

    @Test
    void aGrantGoesBackIfAStageAfterItIsOvertaken() {
        var _ = future.exceptionally(failure -> "")
                .acceptEither(CompletableFuture.completedFuture("faster"), value -> {});
        assertEquals(1, revoked.get());
    }
}
