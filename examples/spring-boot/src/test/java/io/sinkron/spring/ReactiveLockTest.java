package io.sinkron.spring;

import static io.sinkron.spring.Apps.PATIENCE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import io.sinkron.Codec;
import io.sinkron.NodeId;
import io.sinkron.Sinkron;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockMode;
import io.sinkron.lock.LockRequest;
import io.sinkron.lock.LockService;
import io.sinkron.lock.LockStatus;
import io.sinkron.lock.LockTimeoutException;
import io.sinkron.lock.NotHolderException;
import io.sinkron.spring.reactive.Invocation;
import io.sinkron.spring.reactive.LockedSubscription;
import io.sinkron.spring.reactive.ResultKind;
import io.sinkron.spring.support.LockSet;
import io.sinkron.transport.inmemory.TestCluster;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.interceptor.ExposeInvocationInterceptor;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.transaction.support.TransactionTemplate;
import reactor.core.Disposable;
import reactor.core.Exceptions;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/** {@link WithLock} on methods that return a {@code Mono} or a {@code Flux}. {@code BankIT} has a real database. */
class ReactiveLockTest {
    private static final List<Observation.Context> OBSERVED = new CopyOnWriteArrayList<>();

    private static ConfigurableApplicationContext app;
    private static Sinkron node;
    private static Locked locked;
    private static Bank bank;
    private static FakeReactiveTransactions transactions;

    static class Locked {
        @WithLock(value = "#p0", maxWait = "60s")
        public <T> Mono<T> one(String name, Supplier<Mono<T>> work) {
            return work.get();
        }

        @WithLock(value = "#p0", maxWait = "0")
        public <T> Mono<T> ifFree(String name, Supplier<Mono<T>> work) {
            return work.get();
        }

        @WithLock(value = "#p0", maxWait = "60s", mode = LockMode.SHARED)
        public <T> Mono<T> shared(String name, Mono<T> work) {
            return work;
        }

        @WithLock(value = "#p0", maxWait = "60s")
        public <T> Flux<T> many(String name, Flux<T> work) {
            return work;
        }

        @WithLock("blocking")
        public <T> T blocking(Supplier<T> work) {
            return work.get();
        }
    }

    @EnableTransactionManagement
    static class Bank {
        @Transactional
        public <T> Mono<T> inTransaction(Supplier<Mono<T>> work) {
            return work.get();
        }

        @Transactional
        public <T> Flux<T> allInTransaction(Flux<T> work) {
            return work;
        }

        @Transactional(readOnly = true)
        public <T> Mono<T> reading(Mono<T> work) {
            return work;
        }

        @WithLock(value = "a", maxWait = "60s")
        @Transactional
        public <T> Mono<T> inBoth(Supplier<Mono<T>> work) {
            return work.get();
        }
    }

    /** The places of a transaction beside the lock "a". */
    enum Layout {
        SAME_METHOD,
        WITHIN_THE_LOCK,
        FLUX_WITHIN_THE_LOCK,
        WITHIN_A_SECOND_LOCK,
        AROUND_THE_LOCK,
        OPERATOR_AROUND_THE_LOCK;

        <T> Mono<T> call(Supplier<Mono<T>> work) {
            return switch (this) {
                case SAME_METHOD -> bank.inBoth(work);
                case WITHIN_THE_LOCK -> locked.one("a", () -> bank.inTransaction(work));
                case FLUX_WITHIN_THE_LOCK ->
                    locked.many("a", bank.allInTransaction(Flux.defer(work))).singleOrEmpty();
                case WITHIN_A_SECOND_LOCK -> locked.one("a", () -> locked.one("b", () -> bank.inTransaction(work)));
                case AROUND_THE_LOCK -> bank.inTransaction(() -> locked.one("a", work));
                case OPERATOR_AROUND_THE_LOCK ->
                    TransactionalOperator.create(transactions).transactional(locked.one("a", work));
            };
        }
    }

    @BeforeAll
    static void start() {
        ObservationRegistry registry = ObservationRegistry.create();
        registry.observationConfig().observationHandler(new ObservationHandler<>() {
            @Override
            public boolean supportsContext(Observation.Context context) {
                return true;
            }

            @Override
            public void onStop(Observation.Context context) {
                OBSERVED.add(context);
            }
        });
        transactions = new FakeReactiveTransactions();
        app = Apps.start(Locked.class, Bank.class, transactions, registry);
        node = app.getBean(Sinkron.class);
        locked = app.getBean(Locked.class);
        bank = app.getBean(Bank.class);
    }

    @AfterAll
    static void stop() {
        app.close();
    }

    @BeforeEach
    void forgetEarlierTests() {
        transactions.ends.clear();
        transactions.ending = Mono.empty();
        OBSERVED.clear();
    }

    @AfterEach
    void nothingStaysHeld() {
        Apps.await(
                "all locks are free",
                () -> node.locks().administration().locks("", "", 10).locks().isEmpty());
    }

    private static LockStatus status(String lock) {
        return node.locks().administration().status(lock);
    }

    private static Mono<Long> token() {
        return ReactiveCurrentLock.get().map(LockHandle::fencingToken);
    }

    private static Mono<String> done() {
        return Mono.just("done");
    }

    private static Throwable failure(Mono<?> call) {
        return Exceptions.unwrap(assertThrows(RuntimeException.class, () -> call.block(PATIENCE)));
    }

    /** Releases the current lock by force, and completes when its handle knows. */
    private static Mono<LockHandle> loseCurrent() {
        return ReactiveCurrentLock.get().publishOn(Schedulers.boundedElastic()).doOnNext(lock -> {
            node.locks().administration().forceRelease(lock.name());
            Apps.await("the holder knows", () -> !lock.isValid());
        });
    }

    /** Loses the lock "a" through a re-entrant call, because the current lock may be another one. */
    private static Mono<Void> lose() {
        return locked.one("a", ReactiveLockTest::loseCurrent)
                .onErrorComplete(NotHolderException.class)
                .then();
    }

    @Test
    void callsThatShareOneEventLoopRunOneAtATime() {
        Scheduler loop = Schedulers.newSingle("event-loop", true);
        try {
            Overlap runs = new Overlap();
            Flux.range(0, 10)
                    .flatMap(i -> locked.one("a", () -> runs.around(Mono.delay(Duration.ofMillis(2), loop)))
                            .subscribeOn(loop))
                    .blockLast(PATIENCE);
            assertEquals("10 done, 1 at a time", runs.toString());
        } finally {
            loop.dispose();
        }
    }

    @Test
    void eachSubscriptionAcquiresAndCallsTheMethodThroughItsAspects() {
        List<String> calls = new CopyOnWriteArrayList<>();
        Mono<Long> result = locked.ifFree("a", () -> {
            calls.add(
                    ExposeInvocationInterceptor.currentInvocation().getMethod().getName());
            return token();
        });
        assertFalse(Apps.isHeld(node, "a"));
        assertEquals(List.of(), calls);

        List<Long> tokens = result.repeat(1).collectList().block(PATIENCE);
        assertTrue(tokens.get(0) < tokens.get(1), tokens::toString);
        assertEquals(List.of("ifFree", "ifFree"), calls);
    }

    @Test
    void theSubscriberSeesEachKindOfEndAfterTheRelease() {
        List<Supplier<Mono<String>>> works = List.of(
                ReactiveLockTest::done,
                Mono::empty,
                () -> Mono.error(new IOException()),
                () -> {
                    throw new ArithmeticException();
                },
                () -> null);
        List<String> seen = Flux.fromIterable(works)
                .concatMap(work -> locked.ifFree("a", work)
                        .defaultIfEmpty("empty")
                        .onErrorResume(failed -> Mono.just(failed.getClass().getSimpleName())))
                .collectList()
                .block(PATIENCE);
        assertEquals(List.of("done", "empty", "IOException", "ArithmeticException", "NullPointerException"), seen);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("slow")
    void anOutageHoldsTheEndBackForTwoSecondsOnly(boolean fails) throws IOException {
        NodeId name = NodeId.of("client");
        try (TestCluster cluster = TestCluster.start(1);
                // The session of a client that the cluster adds would end within the two seconds.
                Sinkron patient = Sinkron.client()
                        .node(name.value())
                        .servers(cluster.names())
                        .transport(cluster.network().transport(name))
                        .start();
                var client = Apps.start(patient, Locked.class)) {
            long[] endedNanos = new long[1];
            String seen = client.getBean(Locked.class)
                    .one("a", () -> {
                        cluster.isolate("client");
                        endedNanos[0] = System.nanoTime();
                        return fails ? Mono.error(new IOException()) : done();
                    })
                    .onErrorReturn(IOException.class, "failed")
                    .block(PATIENCE);
            assertEquals(fails ? "failed" : "done", seen);
            assertTrue(
                    System.nanoTime() - endedNanos[0] >= Duration.ofSeconds(2).toNanos());
            assertTrue(Apps.isHeld(cluster.node("n1"), "a"));
            cluster.heal();
            Apps.await("the release arrives", () -> !Apps.isHeld(cluster.node("n1"), "a"));
        }
    }

    @Test
    void aCancelEndsAWaitAndReleasesAHold() {
        Overlap held = new Overlap();
        AtomicBoolean hasRun = new AtomicBoolean();
        Disposable holder = locked.one("a", () -> held.around(Mono.never())).subscribe();
        Apps.await("the holder runs", () -> held.running.get() == 1);
        assertInstanceOf(LockTimeoutException.class, failure(locked.ifFree("a", ReactiveLockTest::done)));

        Disposable waiter =
                locked.one("a", () -> Mono.just(hasRun.getAndSet(true))).subscribe();
        Apps.await("it waits", () -> status("a").waiters().size() == 1);
        waiter.dispose();
        long beganNanos = System.nanoTime();
        Apps.await("it has left", () -> status("a").waiters().isEmpty());
        assertTrue(System.nanoTime() - beganNanos < PATIENCE.toNanos() / 2, "the wait has only timed out");
        holder.dispose();

        assertEquals(
                List.of(0, 1),
                locked.many("a", Flux.range(0, 9)).take(2).collectList().block(PATIENCE));
        assertFalse(hasRun.get());
    }

    @Test
    void aCancelKeepsTheLockUntilTheMethodsBodyHasReturned() {
        CompletableFuture<Void> began = new CompletableFuture<>();
        CompletableFuture<Void> mayReturn = new CompletableFuture<>();
        Disposable caller = locked.one("a", () -> {
                    began.complete(null);
                    mayReturn.join();
                    return done();
                })
                .subscribeOn(Schedulers.boundedElastic())
                .subscribe();
        began.join();
        caller.dispose();
        try {
            assertInstanceOf(LockTimeoutException.class, failure(locked.ifFree("a", ReactiveLockTest::done)));
        } finally {
            mayReturn.complete(null);
        }
    }

    private static LockSet lockA(Duration maxWait) {
        return new LockSet(List.of("a"), LockMode.EXCLUSIVE, "", System.nanoTime() + maxWait.toNanos());
    }

    @Test
    void aGrantThatOvertakesItsCancelIsReleased() {
        CompletableFuture<LockHandle> asked = new CompletableFuture<>() {
            @Override
            public boolean cancel(boolean mayInterrupt) {
                return false;
            }
        };
        LockService locks = (LockService) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {LockService.class}, (proxy, method, arguments) -> asked);
        Mono<?> result = (Mono<?>) LockedSubscription.result(
                new Invocation(null, ResultKind.MONO, CurrentLock::proceedWithoutLock),
                () -> locks,
                () -> lockA(Duration.ZERO),
                request -> Observation.NOOP);
        result.subscribe().dispose();
        asked.complete(node.locks().lock(LockRequest.exclusive("a")));
        Apps.await("the grant is released", () -> !Apps.isHeld(node, "a"));
    }

    /**
     * Work that is cancelled during its subscription may still begin after the release of its lock. Only the calls that
     * are not cancelled must therefore exclude each other.
     */
    @Test
    void cancelsAtRandomMomentsLeaveNoLockBehind() {
        Set<Integer> running = Collections.synchronizedSet(new HashSet<>());
        Set<Integer> cancelled = ConcurrentHashMap.newKeySet();
        AtomicInteger most = new AtomicInteger();
        IntFunction<Supplier<Mono<Long>>> work = call -> () -> Mono.using(
                () -> {
                    running.add(call);
                    List<Integer> concurrent = new ArrayList<>(running);
                    concurrent.removeIf(cancelled::contains);
                    return most.accumulateAndGet(concurrent.size(), Math::max);
                },
                any -> Mono.delay(Duration.ZERO),
                any -> running.remove(call));
        Random random = new Random(1);
        Flux.range(0, 240)
                .flatMap(
                        i -> Layout.values()[i % Layout.values().length]
                                .call(i % 5 < 2 ? work.apply(i) : () -> locked.one("a", work.apply(i)))
                                .doOnCancel(() -> cancelled.add(i))
                                .timeout(Duration.ofNanos(random.nextInt(8_000_000)), Mono.empty()),
                        3)
                .then(locked.one("a", work.apply(-1)))
                .block(PATIENCE);
        assertEquals(1, most.get());
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 128})
    void concurrentCallsWithinTheSameLockShareItsTokenAndTakeTurns(int nameLength) {
        String name = "\uD83D\uDD12".repeat(nameLength);
        Overlap runs = new Overlap();
        Flux<Long> nested = Flux.range(0, 4)
                .flatMap(i -> locked.one(name, () -> runs.work(5).then(locked.ifFree(name, ReactiveLockTest::token))));
        List<Long> tokens =
                locked.many(name, token().concatWith(nested)).collectList().block(PATIENCE);
        assertEquals(5, tokens.size());
        assertEquals(1, Set.copyOf(tokens).size());
        assertEquals("4 done, 1 at a time", runs.toString());
    }

    /** The test reads the requests, because a busy machine would blur the time at which the call gives up. */
    @Test
    void theWaitsForTheTurnAndForTheLockShareOneMaxWait() throws InterruptedException {
        List<Duration> waits = new CopyOnWriteArrayList<>();
        LockService recording = (LockService) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {LockService.class}, (proxy, method, arguments) -> {
                    waits.add(((LockRequest) arguments[0]).maxWait());
                    return method.invoke(node.locks(), arguments);
                });
        Duration maxWait = Duration.ofMinutes(5);
        Mono<?> second = (Mono<?>) LockedSubscription.result(
                new Invocation(null, ResultKind.MONO, CurrentLock::proceedWithoutLock),
                () -> recording,
                () -> lockA(maxWait),
                request -> Observation.NOOP);
        Sinks.Empty<Void> secondBegins = Sinks.empty();
        Sinks.Empty<Void> firstGivesUp = Sinks.empty();
        Duration turnTaken = Duration.ofMillis(200);
        long beganNanos = System.nanoTime();

        try (LockHandle held = node.locks().lock(LockRequest.exclusive("a"))) {
            Disposable caller = bank.inTransaction(() -> Mono.when(
                            locked.one(held.name(), ReactiveLockTest::done).takeUntilOther(firstGivesUp.asMono()),
                            secondBegins.asMono().then(second)))
                    .subscribe();
            try {
                Apps.await(
                        "the first call has the turn",
                        () -> status("a").waiters().size() == 1);
                secondBegins.tryEmitEmpty();
                Apps.await("the second call waits for the turn", () -> !waits.isEmpty());
                Thread.sleep(turnTaken.toMillis());
                firstGivesUp.tryEmitEmpty();
                Apps.await("the second call waits for the lock", () -> waits.size() == 2);
            } finally {
                caller.dispose();
            }
            Apps.await("both calls have left", () -> status("a").waiters().isEmpty());
        }
        assertTrue(waits.get(0).compareTo(maxWait) <= 0, waits::toString);
        assertTrue(waits.get(0).minus(waits.get(1)).compareTo(turnTaken) >= 0, waits::toString);
        assertTrue(maxWait.minus(waits.get(1)).toNanos() <= System.nanoTime() - beganNanos, waits::toString);
    }

    @Test
    void concurrentCallsWithinAnotherLockExcludeEachOther() {
        Overlap runs = new Overlap();
        locked.many("batch", Flux.range(0, 5).flatMap(i -> locked.one("a", () -> runs.work(5))))
                .blockLast(PATIENCE);
        assertEquals("5 done, 1 at a time", runs.toString());
    }

    @Test
    void sharedCallsRunTogetherEvenIfTheyAreNested() {
        Sinks.Empty<Void> second = Sinks.empty();
        Mono<Void> both = Mono.when(
                locked.shared("a", second.asMono()), locked.shared("a", Mono.fromRunnable(second::tryEmitEmpty)));
        assertEquals("done", locked.shared("a", both.then(done())).block(PATIENCE));
    }

    @Test
    void aLostLockFailsTheCompletionAndTheNextValue() {
        assertInstanceOf(NotHolderException.class, failure(locked.one("a", ReactiveLockTest::lose)));
        assertInstanceOf(
                NotHolderException.class,
                failure(locked.many("a", lose().thenMany(done().concatWith(Mono.never())))
                        .next()));
        assertEquals("done", locked.one("a", ReactiveLockTest::done).block(PATIENCE));
    }

    @Test
    void eachKindOfCurrentLockNamesTheOther() {
        Throwable inReactive = locked.blocking(() -> failure(locked.one("a", () -> Mono.just(CurrentLock.get()))));
        assertTrue(inReactive.getMessage().contains("uses ReactiveCurrentLock.get()"), inReactive::toString);
        Throwable inBlocking = locked.blocking(() -> failure(token()));
        assertTrue(inBlocking.getMessage().contains("uses CurrentLock.get()"), inBlocking::toString);
    }

    /** A grant that is quicker than its subscriber lets the body run on the subscriber's thread. */
    @Test
    void aReactiveBodyDoesNotSeeTheLockOfItsThread() {
        Runnable body = () -> assertThrows(IllegalStateException.class, CurrentLock::get);
        ProxyFactory proxy = new ProxyFactory(body);
        proxy.addAdvice((MethodInterceptor) CurrentLock::proceedWithoutLock);
        assertEquals("blocking", locked.blocking(() -> {
            ((Runnable) proxy.getProxy()).run();
            return CurrentLock.get().name();
        }));
    }

    @Test
    void aWrongNameIsAnErrorOfTheResult() {
        Mono<String> result = locked.one(null, ReactiveLockTest::done);
        assertInstanceOf(IllegalArgumentException.class, failure(result));
    }

    @Test
    void theWaitIsObservedWithinTheSubscribersObservation() {
        Observation request = Observation.start("request", app.getBean(ObservationRegistry.class));
        try (LockHandle held = node.locks().lock(LockRequest.exclusive("a"))) {
            failure(locked.ifFree(held.name(), ReactiveLockTest::done)
                    .contextWrite(context -> context.put("micrometer.observation", request)));
        }
        assertEquals(1, locked.one("a", () -> Mono.just(OBSERVED.size() - 1)).block(PATIENCE));
        assertEquals("sinkron.lock.acquire", OBSERVED.get(0).getName());
        assertSame(request, OBSERVED.get(0).getParentObservation());
        assertInstanceOf(LockTimeoutException.class, OBSERVED.get(0).getError());
    }

    @ParameterizedTest
    @EnumSource
    void aLostLockRollsTheTransactionBack(Layout layout) {
        Mono<Void> call = layout.call(ReactiveLockTest::lose);
        assertInstanceOf(NotHolderException.class, failure(call));
        assertEquals(List.of("rollback"), transactions.ends);
    }

    /** Calls a transactional method once, and retries its result after a conflict. */
    private static <T> Mono<T> retried(boolean isFlux, Mono<T> work) {
        AtomicBoolean hasFailed = new AtomicBoolean();
        Mono<T> attempt = Mono.defer(() -> hasFailed.getAndSet(true) ? work : Mono.error(new ArithmeticException()));
        return (isFlux ? bank.allInTransaction(attempt.flux()).singleOrEmpty() : bank.inTransaction(() -> attempt))
                .retry(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRetriedTransactionChecksTheLock(boolean isFlux) {
        assertInstanceOf(NotHolderException.class, failure(locked.one("a", () -> retried(isFlux, loseCurrent()))));
        assertEquals(List.of("rollback", "rollback"), transactions.ends);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRetriedTransactionKeepsTheLockAfterACancel(boolean isFlux) {
        Sinks.Empty<Void> ending = Sinks.empty();
        Mono<Void> work = Mono.fromRunnable(() -> transactions.ending = ending.asMono());
        Disposable caller = locked.one("a", () -> retried(isFlux, work)).subscribe();
        Apps.await("the commit begins", () -> transactions.ends.contains("commit"));
        caller.dispose();
        try {
            assertInstanceOf(LockTimeoutException.class, failure(locked.ifFree("a", ReactiveLockTest::done)));
        } finally {
            ending.tryEmitEmpty();
        }
    }

    @Test
    void aLockThatIsLostAfterItsMethodRollsTheCallersTransactionBack() {
        Mono<Void> call =
                bank.inTransaction(() -> locked.one("a", ReactiveLockTest::done).then(lose()));
        assertInstanceOf(NotHolderException.class, failure(call));
        assertEquals(List.of("rollback"), transactions.ends);
    }

    @Test
    void aLossAfterACommitIsNoFailureUnlessTheTransactionHasOnlyRead() {
        assertEquals(
                "done",
                locked.one("a", () -> bank.inTransaction(ReactiveLockTest::done).delayUntil(any -> lose()))
                        .block(PATIENCE));
        assertInstanceOf(
                NotHolderException.class,
                failure(locked.one("a", () -> bank.reading(done()).delayUntil(any -> lose()))));
    }

    @ParameterizedTest
    @EnumSource
    void aCancelKeepsTheLockUntilTheCommitOrTheRollbackHasEnded(Layout layout) {
        for (String end : List.of("commit", "rollback")) {
            Sinks.Empty<Void> ending = Sinks.empty();
            transactions.ending = ending.asMono();
            Overlap runs = new Overlap();
            Disposable caller = layout.call(() -> runs.around(end.equals("commit") ? done() : Mono.never()))
                    .subscribe();
            Apps.await("the work runs", () -> runs.running.get() == 1 || transactions.ends.contains(end));
            if (end.equals("commit")) {
                Apps.await("the commit begins", () -> transactions.ends.contains(end));
            }
            caller.dispose();
            Apps.await("the end begins", () -> transactions.ends.contains(end));
            assertInstanceOf(LockTimeoutException.class, failure(locked.ifFree("a", ReactiveLockTest::done)), end);
            ending.tryEmitEmpty();
            assertEquals("done", locked.one("a", ReactiveLockTest::done).block(PATIENCE));
        }
    }

    @Test
    void aNestedCallThatIsCancelledKeepsItsTurnUntilItsCommitHasEnded() {
        Sinks.Empty<Void> ending = Sinks.empty();
        Sinks.Empty<Void> began = Sinks.empty();
        transactions.ending = ending.asMono().doOnSubscribe(any -> began.tryEmitEmpty());
        Mono<String> next =
                locked.ifFree("a", ReactiveLockTest::done).onErrorReturn(LockTimeoutException.class, "busy");
        String seen = locked.one(
                        "a",
                        () -> bank.inBoth(ReactiveLockTest::done)
                                .takeUntilOther(began.asMono().publishOn(Schedulers.parallel()))
                                .then(next))
                .block(PATIENCE);
        ending.tryEmitEmpty();
        assertEquals("busy", seen);
    }

    @Test
    void theCallersTransactionOwnsTheLockUntilItsEndAndItsCallsTakeTurns() {
        Overlap runs = new Overlap();
        Sinks.Empty<Void> mayCommit = Sinks.empty();
        List<Long> tokens = new CopyOnWriteArrayList<>();
        Supplier<Mono<Long>> work = () -> runs.work(5).then(token());
        CompletableFuture<Long> next = bank.inTransaction(() -> Flux.range(0, 4)
                        .flatMap(i -> i % 2 == 0 ? locked.one("a", work) : bank.inBoth(work))
                        .concatWith(locked.ifFree("a", work))
                        .doOnNext(tokens::add)
                        .then(mayCommit.asMono()))
                .then(locked.ifFree("a", ReactiveLockTest::token))
                .toFuture();
        Apps.await("all calls have ended", () -> tokens.size() == 5 || next.isDone());
        assertInstanceOf(LockTimeoutException.class, failure(locked.ifFree("a", ReactiveLockTest::done)));
        mayCommit.tryEmitEmpty();
        assertNotEquals(tokens.get(0), next.join());
        assertEquals(1, Set.copyOf(tokens).size());
        assertEquals("5 done, 1 at a time", runs.toString());
    }

    @Test
    void concurrentTransactionsWithinALockTakeTurnsUntilTheirCommits() {
        Overlap runs = new Overlap();
        AtomicLong committed = new AtomicLong();
        Supplier<Mono<Long>> read = () -> runs.work(1).then(Mono.fromSupplier(committed::get));
        Supplier<Mono<Long>> credit = () -> Mono.zip(locked.one("a", read), locked.one("a", read), Math::max)
                .delayElement(Duration.ofMillis(20))
                .doOnNext(before -> committed.set(before + 1));
        locked.many("a", Flux.range(0, 8).flatMap(i -> bank.inTransaction(credit)))
                .blockLast(PATIENCE);
        assertEquals(8, committed.get());
        assertEquals("16 done, 1 at a time", runs.toString());
    }

    @Test
    void aLockThatIsGrantedAfterTheEndOfItsCallersTransactionIsReleased() {
        CompletableFuture<String> detached;
        try (LockHandle held = node.locks().lock(LockRequest.exclusive("a"))) {
            detached = bank.inTransaction(() ->
                            Mono.deferContextual(context -> Mono.just(locked.one(held.name(), ReactiveLockTest::done)
                                    .contextWrite(context)
                                    .toFuture())))
                    .block(PATIENCE);
        }
        assertEquals("done", detached.join());
        assertFalse(Apps.isHeld(node, "a"));
    }

    /** A limit that the guide names. */
    @Test
    void anOperatorWithinTheLockCommitsAfterALoss() {
        Mono<LockHandle> unseen = loseCurrent().as(TransactionalOperator.create(transactions)::transactional);
        assertInstanceOf(NotHolderException.class, failure(locked.one("a", () -> unseen)));
        assertEquals(List.of("commit"), transactions.ends);
    }

    @Test
    void aSendWithinAReactiveTransactionIsRefusedOnAnyThread() {
        QueueSender sender = app.getBean(QueueSender.class);
        Runnable send = () -> sender.send("mails", "hello");
        for (Mono<?> call : List.of(
                bank.inTransaction(() -> {
                    send.run();
                    return done();
                }),
                bank.inTransaction(() -> Mono.fromRunnable(send).subscribeOn(Schedulers.boundedElastic())),
                Mono.fromRunnable(send)
                        .subscribeOn(Schedulers.parallel())
                        .as(TransactionalOperator.create(transactions)::transactional))) {
            assertTrue(failure(call).getMessage().contains("sendAsync after the transaction"));
        }
        assertEquals(List.of("rollback", "rollback", "rollback"), transactions.ends);

        send.run();
        Mono.fromRunnable(() -> new TransactionTemplate(new FakeTransactions()).executeWithoutResult(any -> send.run()))
                .block(PATIENCE);
        assertEquals(2, node.queue("mails", Codec.utf8()).stats().enqueued());
    }

    @Test
    void transactionsWithoutLocksEndAsBefore() {
        assertEquals("done", bank.inTransaction(ReactiveLockTest::done).block(PATIENCE));
        assertInstanceOf(
                ArithmeticException.class, failure(bank.inTransaction(() -> Mono.error(new ArithmeticException()))));
        assertEquals(
                "done", bank.allInTransaction(done().concatWith(Mono.never())).blockFirst(PATIENCE));
        assertEquals(List.of("commit", "rollback", "rollback"), transactions.ends);
    }
}
