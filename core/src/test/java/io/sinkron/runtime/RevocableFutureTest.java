package io.sinkron.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.Timeout;

/** However the application ends a call's future before it has the result, the call is revoked once; once it has the result, never. */
@Timeout(20)
class RevocableFutureTest {
    private static final long HOUR = TimeUnit.HOURS.toNanos(1);

    private final CompletableFuture<String> call = new CompletableFuture<>();
    private final AtomicInteger revoked = new AtomicInteger();

    private RevocableFuture<String> future(Executor executor) {
        return future(call, revoked, executor);
    }

    private static RevocableFuture<String> future(
            CompletableFuture<String> call, AtomicInteger revoked, Executor executor) {
        return RevocableFuture.of(
                call,
                result -> result,
                revoked::incrementAndGet,
                new Callbacks(new SystemPlatform("test"), "test", executor),
                System.nanoTime() + HOUR,
                false);
    }

    private static final Map<String, Function<CompletableFuture<String>, CompletableFuture<?>>> STAGES =
            new LinkedHashMap<>();
    private static final Map<String, Consumer<CompletableFuture<?>>> ENDS = new LinkedHashMap<>();

    static {
        STAGES.put("the future", future -> future);
        STAGES.put("thenApply", future -> future.thenApply(String::length));
        STAGES.put(
                "thenApply.thenAccept",
                future -> future.thenApply(String::length).thenAccept(length -> {}));
        STAGES.put("thenCompose", future -> future.thenCompose(CompletableFuture::completedFuture));
        STAGES.put("handleAsync", future -> future.handleAsync((value, error) -> value));
        STAGES.put("thenCombine", future -> future.thenCombine(new CompletableFuture<String>(), String::concat));
        ENDS.put("cancel", stage -> stage.cancel(true));
        ENDS.put("completeExceptionally", stage -> stage.completeExceptionally(new IllegalStateException()));
        ENDS.put("complete", stage -> stage.complete(null));
        ENDS.put("orTimeout", stage -> assertTimesOut(stage.orTimeout(1, TimeUnit.MILLISECONDS)));
        ENDS.put(
                "completeOnTimeout",
                stage -> stage.completeOnTimeout(null, 1, TimeUnit.MILLISECONDS).join());
    }

    private static void assertTimesOut(CompletableFuture<?> stage) {
        CompletionException late = assertThrows(CompletionException.class, stage::join);
        assertInstanceOf(TimeoutException.class, late.getCause());
    }

    @TestFactory
    Stream<DynamicTest> anEndByTheApplicationRevokesTheCall() {
        return STAGES.entrySet().stream()
                .flatMap(stage -> ENDS.entrySet().stream()
                        .map(end -> DynamicTest.dynamicTest(end.getKey() + " of " + stage.getKey(), () -> {
                            CompletableFuture<String> pending = new CompletableFuture<>();
                            AtomicInteger revocations = new AtomicInteger();
                            RevocableFuture<String> future = future(pending, revocations, Runnable::run);
                            end.getValue().accept(stage.getValue().apply(future));
                            // The thread that times out ends the future first and revokes the call then.
                            assertThrows(CancellationException.class, pending::join);
                            assertEquals(1, revocations.get());
                        })));
    }

    @Test
    void aResultThatTheApplicationHasIsNotRevoked() {
        RevocableFuture<String> future = future(Runnable::run);
        CompletableFuture<String> never = new CompletableFuture<>();
        List<String> seen = new ArrayList<>();
        CompletableFuture<String> work = future.thenCompose(value -> {
            seen.add(value);
            return never;
        });
        call.complete("lock");
        assertEquals("lock", future.join());
        work.cancel(true);
        assertEquals(List.of("lock"), seen);
        assertEquals(0, revoked.get());
    }

    @Test
    void aResultIsRevokedIfItsContinuationNeverRan() throws Exception {
        List<Runnable> stalled = new ArrayList<>();
        AtomicInteger ran = new AtomicInteger();
        CompletableFuture<Integer> work =
                future(Runnable::run).thenApplyAsync(value -> ran.incrementAndGet(), stalled::add);
        call.complete("lock");
        while (stalled.isEmpty()) {
            Thread.onSpinWait();
        }
        work.cancel(true);
        assertEquals(1, revoked.get());
        stalled.forEach(Runnable::run);
        assertEquals(0, ran.get());
    }

    @Test
    void aResultIsRevokedIfItsContinuationIsRejected() {
        Executor full = code -> {
            throw new RejectedExecutionException("full");
        };
        CompletableFuture<Integer> early = future(Runnable::run).thenApplyAsync(String::length, full);
        call.complete("lock");
        assertThrows(CompletionException.class, early::join);
        assertEquals(1, revoked.get());

        AtomicInteger late = new AtomicInteger();
        CompletableFuture<Integer> done = future(CompletableFuture.completedFuture("lock"), late, Runnable::run)
                .thenApplyAsync(String::length, full);
        assertThrows(CompletionException.class, done::join);
        assertEquals(1, late.get());
    }

    @Test
    void aCallThatAnotherStageOvertakesIsRevoked() {
        CompletableFuture<String> first = new CompletableFuture<>();
        CompletableFuture<String> either = future(Runnable::run).applyToEither(first, value -> value);
        first.complete("too late");
        assertEquals("too late", either.join());
        assertEquals(1, revoked.get());
    }

    @Test
    void theWinnerOfTwoStagesIsNotRevoked() {
        CompletableFuture<String> either =
                future(Runnable::run).applyToEither(new CompletableFuture<>(), value -> value);
        call.complete("lock");
        assertEquals("lock", either.join());
        assertEquals(0, revoked.get());
    }

    @Test
    void aValueOfTheApplicationsOwnIsNotTakenForTheResult() {
        RevocableFuture<String> future = future(Runnable::run);
        CompletableFuture<Integer> length = future.thenApply(String::length);
        future.complete("its own");
        assertEquals("its own", future.join());
        assertEquals(7, length.join());
        assertEquals(1, revoked.get());
    }

    @Test
    void aContinuationSeesTheCancellation() {
        RevocableFuture<String> future = future(Runnable::run);
        CompletableFuture<Boolean> told = future.handle((value, error) -> error instanceof CancellationException);
        future.cancel(true);
        assertTrue(told.join());
    }

    @Test
    void waitingThreadsNeedNoExecutor() throws Exception {
        RevocableFuture<String> future = future(code -> {});
        CompletableFuture<Integer> length = future.thenApply(String::length);
        call.complete("lock");
        assertEquals("lock", future.get());
        assertEquals("lock", future.get(0, TimeUnit.SECONDS));
        assertEquals(4, length.get());
        AtomicInteger none = new AtomicInteger();
        CompletableFuture<String> other = new CompletableFuture<>();
        CompletableFuture<Integer> derived = future(other, none, code -> {}).thenApply(String::length);
        other.complete("lock");
        assertEquals(4, derived.get(1, TimeUnit.SECONDS));
        assertEquals(0, none.get());
    }

    @Test
    void aWaitingThreadRunsTheContinuationsWithoutWakingTheExecutor() throws Exception {
        AtomicInteger handedOver = new AtomicInteger();
        CompletableFuture<Thread> stage = future(new ScheduledThreadPoolExecutor(0, code -> {
                    handedOver.incrementAndGet();
                    return null;
                }))
                .thenApply(value -> Thread.currentThread());
        Thread waiter = new Thread(stage::join);
        waiter.start();
        while (waiter.getState() != Thread.State.WAITING) {
            Thread.onSpinWait();
        }
        call.complete("lock");
        waiter.join();
        assertEquals(waiter, stage.getNow(null));
        assertEquals(0, handedOver.get());
    }

    @Test
    void theExecutorRunsTheContinuationsAfterAllWaitersHaveGivenUp() throws Exception {
        RevocableFuture<String> future = future(ForkJoinPool.commonPool());
        CompletableFuture<String> told = new CompletableFuture<>();
        future.thenAccept(told::complete);
        assertThrows(TimeoutException.class, () -> future.get(1, TimeUnit.MILLISECONDS));
        Thread.currentThread().interrupt();
        assertThrows(InterruptedException.class, future::get);
        call.complete("lock");
        assertEquals("lock", told.get());
    }

    @Test
    void theThreadThatGetsTheResultMakesIt() throws Exception {
        CompletableFuture<Supplier<Thread>> making = new CompletableFuture<>();
        Callbacks stalled = new Callbacks(new SystemPlatform("test"), "test", code -> {});
        RevocableFuture<Thread> future = RevocableFuture.of(
                making, Supplier::get, revoked::incrementAndGet, stalled, System.nanoTime() + HOUR, false);
        new Thread(() -> making.complete(Thread::currentThread)).start();
        assertEquals(Thread.currentThread(), future.await());
        assertEquals(Thread.currentThread(), future.get());
        assertEquals(0, revoked.get());
    }

    @Test
    void aResultThatCannotBeMadeIsAFailureLikeAnyOther() {
        CompletableFuture<Supplier<String>> making = CompletableFuture.completedFuture(() -> {
            throw new IllegalStateException("unreadable");
        });
        Callbacks callbacks = new Callbacks(new SystemPlatform("test"), "test", Runnable::run);
        RevocableFuture<String> future = RevocableFuture.of(
                making, Supplier::get, revoked::incrementAndGet, callbacks, System.nanoTime() + HOUR, false);
        ExecutionException awaited = assertThrows(ExecutionException.class, future::await);
        assertInstanceOf(IllegalStateException.class, awaited.getCause());
        CompletionException joined = assertThrows(CompletionException.class, future::join);
        assertInstanceOf(IllegalStateException.class, joined.getCause());
    }

    @Test
    void aFailureIsNotWrapped() {
        RevocableFuture<String> future = future(Runnable::run);
        CompletableFuture<Throwable> seen = new CompletableFuture<>();
        future.whenComplete((value, error) -> seen.complete(error));
        call.completeExceptionally(new IllegalStateException("refused"));
        assertInstanceOf(IllegalStateException.class, seen.join());
        assertFalse(future.isCancelled());
        assertEquals(0, revoked.get());
    }

    @Test
    void aThreadThatWaitsUninterruptiblyCompletesTheFutureBesideABusyExecutor() {
        RevocableFuture<String> future = future(neverRun -> {});
        assertFalse(future.awaitUninterruptibly(0));
        call.complete("result");
        assertTrue(future.awaitUninterruptibly(0));
        assertTrue(future.isDone());
        assertEquals("result", future.join());
    }

    @Test
    void aNamedExecutorCompletesTheFutureInsteadOfTheApplications() {
        List<Runnable> tasks = new ArrayList<>();
        RevocableFuture<String> future = future(neverRun -> {});
        future.settleOn(tasks::add);
        call.complete("result");
        assertEquals(1, tasks.size());
        assertFalse(future.isDone());
        tasks.get(0).run();
        assertTrue(future.isDone());
    }

    @Test
    void onlyTheFirstEndByTheApplicationReportsSuccess() {
        RevocableFuture<String> future = future(Runnable::run);
        assertTrue(future.completeExceptionally(new IllegalStateException()));
        assertFalse(future.completeExceptionally(new IllegalStateException()));
        assertFalse(future.complete("late"));
        assertEquals(1, revoked.get());
    }
}
