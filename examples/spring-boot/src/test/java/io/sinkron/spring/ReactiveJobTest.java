package io.sinkron.spring;

import static io.sinkron.spring.Apps.PATIENCE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.sinkron.Finding;
import io.sinkron.FindingCode;
import io.sinkron.Sinkron;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockTimeoutException;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/** {@link RunOnce} on methods that return a {@code Mono} or a {@code Flux}. The daily jobs were due an hour ago. */
@Timeout(120)
class ReactiveJobTest {
    private final Sinkron node = Sinkron.inMemory();
    private final LocalTime due = LocalTime.now(ZoneOffset.UTC).minusHours(1);
    private final List<ConfigurableApplicationContext> apps = new ArrayList<>();
    private final FakeReactiveTransactions transactions = new FakeReactiveTransactions();
    private final Overlap runs = new Overlap();
    private final Logs logs = new Logs();

    record Work(Supplier<Mono<?>> steps) {}

    @EnableTransactionManagement
    static class Daily {
        private final Work work;

        Daily(Work work) {
            this.work = work;
        }

        @Scheduled(cron = "${at}", zone = "UTC")
        @RunOnce("report")
        public Flux<?> report() {
            return work.steps().get().flux();
        }

        @Scheduled(cron = "${at}", zone = "UTC")
        @RunOnce(value = "invoices", untilDone = true, retryDelay = "1ms")
        Mono<?> invoices() {
            return work.steps().get();
        }

        @WithLock(value = "#p0", maxWait = "0")
        public <T> Mono<T> locked(String name, Mono<T> inner) {
            return inner;
        }

        @Transactional
        public <T> Mono<T> inTransaction(Mono<T> inner) {
            return inner;
        }
    }

    static class Frequent {
        private final Work work;

        Frequent(Work work) {
            this.work = work;
        }

        @Scheduled(fixedRate = 20)
        @RunOnce(value = "poll", untilDone = true)
        public Mono<?> poll() {
            return work.steps().get();
        }
    }

    static class AtStart {
        private final Work work;

        AtStart(Work work) {
            this.work = work;
        }

        @Scheduled(fixedRateString = "100000d")
        @RunOnce("once")
        public Mono<?> once() {
            return work.steps().get();
        }
    }

    @EnableScheduling
    static class Scheduling {}

    @AfterEach
    void close() {
        apps.forEach(ConfigurableApplicationContext::close);
        logs.close();
        node.close();
    }

    private ConfigurableApplicationContext start(Supplier<Mono<?>> work, Object... beans) {
        String cron = "at=" + due.getSecond() + " " + due.getMinute() + " " + due.getHour() + " * * *";
        var app = Apps.start(Stream.concat(Stream.of(node, cron, new Work(work), transactions), Stream.of(beans))
                .toArray());
        apps.add(app);
        AvailabilityChangeEvent.publish(app, ReadinessState.ACCEPTING_TRAFFIC);
        return app;
    }

    private Daily daily(Supplier<Mono<?>> work) {
        return start(work, Daily.class).getBean(Daily.class);
    }

    private Daily first() {
        return apps.get(0).getBean(Daily.class);
    }

    private List<String> failures() {
        return node.cluster().findings().stream()
                .filter(FindingCode.JOB_FAILED::matches)
                .map(Finding::message)
                .toList();
    }

    private int waiters(String job) {
        return node.locks().administration().status(job).waiters().size();
    }

    @Test
    void aTickRunsOnceAndItsResultIsEmpty() {
        Flux<?> result = daily(() -> runs.work(1)).report();
        assertEquals(0, runs.most.get());
        assertNull(result.blockLast(PATIENCE));
        assertNull(result.blockLast(PATIENCE));
        assertEquals("1 done, 1 at a time", runs.toString());
        assertEquals(1, logs.with("'report' skips its tick", "has begun").size(), logs::toString);
    }

    @Test
    void eachSubscriptionOfTheSchedulerHasItsOwnTickAndSlowRunsDoNotPileUp() {
        Sinks.Empty<Void> end = Sinks.empty();
        List<Long> tokens = new CopyOnWriteArrayList<>();
        start(
                () -> ReactiveCurrentLock.get()
                        .doOnNext(lock -> tokens.add(lock.fencingToken()))
                        .then(runs.around(end.asMono())),
                Scheduling.class,
                Frequent.class);
        Apps.await(
                "ticks are skipped",
                () -> runs.running.get() == 1
                        && logs.with("an earlier call has not ended").size() >= 5);
        assertEquals(0, waiters("poll"));
        end.tryEmitEmpty();
        Apps.await("later ticks run", () -> Set.copyOf(tokens).size() >= 3);
        assertEquals(1, runs.most.get());
    }

    @Test
    void aSecondCallForTheSameTickIsBusy() {
        Daily daily = daily(() -> runs.around(Mono.never()));
        Disposable call = daily.invoices().subscribe();
        Apps.await("it runs", () -> runs.running.get() == 1);
        assertNull(daily.invoices().block(PATIENCE));
        assertEquals(1, logs.with("an earlier call has not ended").size(), logs::toString);
        call.dispose();
    }

    @Test
    void anErrorReachesTheSubscriberAndIsAFinding() {
        Daily daily = daily(() -> Mono.delay(Duration.ofMillis(1)).then(Mono.error(new ArithmeticException("odd"))));
        assertThrows(ArithmeticException.class, () -> daily.report().blockLast(PATIENCE));
        Apps.await("the finding", () -> failures().toString().contains("ArithmeticException: odd"));
    }

    @Test
    @Tag("slow")
    void untilDoneCallsTheMethodAgainAndASuccessClearsTheFinding() {
        AtomicInteger calls = new AtomicInteger();
        Sinks.Empty<Void> end = Sinks.empty();
        Daily daily = daily(() -> calls.incrementAndGet() == 1 ? Mono.error(new ArithmeticException()) : end.asMono());
        CompletableFuture<?> call = daily.invoices().toFuture();
        Apps.await("the second attempt", () -> calls.get() == 2 && failures().size() == 1);
        end.tryEmitEmpty();
        call.join();
        Apps.await("the finding has cleared", () -> failures().isEmpty());
    }

    @Test
    void startingInstancesTakeAnUnfinishedTickOverAndTheShutdownCancelsTheirRun() {
        Disposable call = daily(() -> runs.around(Mono.never())).invoices().subscribe();
        Apps.await("it runs", () -> runs.running.get() == 1);
        Overlap second = new Overlap();
        var next = start(() -> second.around(Mono.never()), Scheduling.class, Daily.class);
        Apps.await("the new instance waits", () -> waiters("invoices") == 1);
        apps.get(0).close();
        call.dispose();

        Apps.await("it has taken over", () -> second.running.get() == 1);
        next.close();
        Apps.await("it is cancelled", () -> second.running.get() == 0 && !Apps.isHeld(node, "invoices"));

        start(() -> runs.work(1), Scheduling.class, Daily.class);
        Apps.await(
                "the third ends the tick",
                () -> !logs.with("'invoices' has run").isEmpty());
        assertEquals("1 done, 1 at a time", runs.toString());
        assertEquals(List.of(), logs.with("has failed"));
    }

    @Test
    void aDeploymentThatStopsMoreInstancesThanTheJobHasAttemptsLeavesItsTickOpen() {
        for (int stopped = 0; stopped < 3; stopped++) {
            Disposable call = daily(() -> runs.around(Mono.never())).invoices().subscribe();
            Apps.await("it runs", () -> runs.running.get() == 1);
            apps.get(stopped).close();
            call.dispose();
            Apps.await("it is cancelled", () -> runs.running.get() == 0 && !Apps.isHeld(node, "invoices"));
        }
        daily(() -> runs.work(1)).invoices().block(PATIENCE);
        assertEquals(1, runs.done.get());
    }

    @Test
    @Tag("slow")
    void springCancelsAJobAtTheShutdownAndWithoutUntilDoneItsTickIsLost() {
        var app = start(() -> runs.around(Mono.never()), Scheduling.class, AtStart.class);
        Apps.await("it runs", () -> runs.running.get() == 1);
        app.close();
        Apps.await(
                "the loss is logged",
                () -> !logs.with("WARN", "is not repeated", "was cancelled").isEmpty());
        start(() -> runs.work(1), Scheduling.class, AtStart.class);
        Apps.await("the tick is skipped", () -> !logs.with("'once' skips").isEmpty());
        assertEquals("0 done, 1 at a time", runs.toString());
    }

    @Test
    void aCallThatOnlyWaitsEndsQuietlyWhenTheShutdownCancelsIt() {
        Disposable holder = daily(() -> runs.around(Mono.never())).invoices().subscribe();
        Apps.await("it runs", () -> runs.running.get() == 1);
        Disposable waiter = daily(Mono::empty).invoices().subscribe();
        Apps.await("the second waits", () -> waiters("invoices") == 1);
        apps.get(1).close();
        waiter.dispose();
        Apps.await(
                "it has left",
                () -> waiters("invoices") == 0 && !logs.with("skips its tick").isEmpty());
        assertEquals(logs.with("WARN", "Scheduling is not enabled"), logs.with("WARN"));
        holder.dispose();
    }

    @Test
    void aLockedMethodWithinAJobEntersItsLockAndTellsOfItsStop() {
        CompletableFuture<LockHandle> inner = new CompletableFuture<>();
        Mono<?> untilStopped = ReactiveCurrentLock.get()
                .doOnNext(inner::complete)
                .flatMap(lock -> Flux.interval(Duration.ofMillis(2))
                        .filter(step -> lock.isStopRequested())
                        .next())
                .then(Mono.error(new CancellationException()));
        Daily daily = daily(() -> first().locked("invoices", first().locked("other", untilStopped)));
        CompletableFuture<?> call = daily.invoices().toFuture();
        CompletableFuture.anyOf(inner, call).join();
        assertFalse(inner.join().isStopRequested());
        apps.get(0).close();
        assertNull(call.join());
        assertEquals(1, logs.with("leaves its tick", "stopped for the shutdown").size(), logs::toString);
        assertEquals(List.of(), failures());
    }

    @Test
    void aCancelledJobKeepsItsLockUntilItsCommitHasEnded() {
        Sinks.Empty<Void> ending = Sinks.empty();
        transactions.ending = ending.asMono();
        Daily daily = daily(() -> first().inTransaction(Mono.just("row")));
        Disposable call = daily.report().subscribe();
        Apps.await("the commit begins", () -> transactions.ends.contains("commit"));
        call.dispose();
        assertThrows(LockTimeoutException.class, () -> node.locks().lock("report", Duration.ofMillis(200)));
        ending.tryEmitEmpty();
        Apps.await("the lock is free", () -> !Apps.isHeld(node, "report"));
    }

    @Test
    void aJobDoesNotWaitForItsCallersTransaction() {
        Daily daily = daily(() -> first().inTransaction(runs.work(1)));
        daily.inTransaction(daily.report().then()).block(PATIENCE);
        assertEquals(1, runs.done.get());
        assertEquals(List.of("commit"), transactions.ends);
    }

    @Test
    void aCancelReachesTheResultEvenIfTheBodyHasSwallowedTheInterrupt() {
        CompletableFuture<Void> began = new CompletableFuture<>();
        Daily daily = daily(() -> {
            began.complete(null);
            assertThrows(InterruptedException.class, new CountDownLatch(1)::await);
            return runs.around(Mono.never());
        });
        Disposable call = daily.report().subscribe();
        began.join();
        call.dispose();
        Apps.await("the lock is free", () -> !Apps.isHeld(node, "report"));
        assertTrue(runs.most.get() == 1 && runs.running.get() == 0, runs::toString);
    }

    @Test
    void aJobContinuesItsSubscribersContextAndTrace() {
        ObservationRegistry registry = ObservationRegistry.create();
        registry.observationConfig().observationHandler(context -> true);
        Observation request = Observation.start("request", registry);
        CompletableFuture<ContextView> seen = new CompletableFuture<>();
        start(() -> Mono.deferContextual(context -> Mono.just(seen.complete(context))), Daily.class, registry);
        first().report()
                .contextWrite(Context.of("tenant", "anna", "micrometer.observation", request))
                .blockLast(PATIENCE);
        assertEquals("anna", seen.join().get("tenant"));
        assertSame(
                request,
                seen.join()
                        .<Observation>get("micrometer.observation")
                        .getContext()
                        .getParentObservation());
    }

    @Test
    void aJobThatStopsWithinALockedMethodFailsThatMethod() {
        Mono<?> untilStopped = ReactiveCurrentLock.get()
                .flatMap(lock -> Flux.interval(Duration.ofMillis(2)).any(step -> lock.isStopRequested()))
                .then(Mono.error(new IllegalStateException("stopped")));
        Daily daily = daily(() -> runs.around(untilStopped));
        CompletableFuture<String> call = daily.locked("books", daily.invoices().thenReturn("done"))
                .onErrorResume(failed -> Mono.just(failed.getMessage()))
                .toFuture();
        Apps.await("it runs", () -> runs.running.get() == 1);
        apps.get(0).close();
        assertEquals("stopped", call.join());
    }
}
