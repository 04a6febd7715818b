package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Sinkron;
import io.sinkron.lock.LockGraph;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockRequest;
import io.sinkron.spring.job.ExtraCalls;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.SchedulingConfigurer;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;
import org.springframework.scheduling.config.ScheduledTask;
import org.springframework.scheduling.config.ScheduledTaskHolder;
import org.springframework.scheduling.config.ScheduledTaskRegistrar;
import org.springframework.test.util.ReflectionTestUtils;

/** What a deployment does to a daily {@link RunOnce#untilDone} job whose latest tick was due an hour ago. */
@Timeout(120)
class RunOnceTakeOverTest {
    private static final String COUNT = "invoices#attempts";

    private final Sinkron node = Sinkron.inMemory();
    private final LocalTime due = LocalTime.now(ZoneOffset.UTC).minusHours(1);
    private final List<ConfigurableApplicationContext> apps = new ArrayList<>();
    private final CompletableFuture<Void> begun = new CompletableFuture<>();
    private volatile boolean mayEnd;

    /** The threads on which new instances have run the job. */
    private final List<String> runs = new CopyOnWriteArrayList<>();

    record Work(Runnable step) {}

    static class Invoices {
        private final Work work;

        Invoices(Work work) {
            this.work = work;
        }

        @Scheduled(cron = "${at}", zone = "UTC", scheduler = "jobs")
        @RunOnce(value = "invoices", untilDone = true)
        public void write() {
            work.step().run();
        }
    }

    static class InvoicesWithAnInterval extends Invoices {
        InvoicesWithAnInterval(Work work) {
            super(work);
        }

        @Override
        @Scheduled(cron = "${at}", zone = "UTC")
        @Scheduled(fixedDelayString = "100000d", initialDelayString = "1h")
        @RunOnce(value = "invoices", untilDone = true)
        public void write() {
            super.write();
        }
    }

    static class InvoicesInACycle extends Invoices {
        @Autowired
        Invoices self;

        InvoicesInACycle(Work work) {
            super(work);
        }
    }

    static class Schedulers {
        @Bean
        @Primary
        ThreadPoolTaskScheduler taskScheduler() {
            return new ThreadPoolTaskScheduler();
        }

        @Bean
        ThreadPoolTaskScheduler jobs() {
            return new ThreadPoolTaskScheduler();
        }
    }

    @EnableScheduling
    static class Scheduling {}

    static class WithoutCronTasks implements SchedulingConfigurer {
        @Override
        public void configureTasks(ScheduledTaskRegistrar registrar) {
            registrar.setCronTasksList(new ArrayList<>());
        }
    }

    static class Closing {
        @WithLock("'books'")
        public void close(Runnable work) {
            work.run();
        }
    }

    @AfterEach
    void close() {
        mayEnd = true;
        apps.forEach(ConfigurableApplicationContext::close);
        node.close();
        Apps.await("the threads have ended", () -> takeOverThreads().findAny().isEmpty());
    }

    private static String cron(LocalTime at) {
        return "at=" + at.getSecond() + " " + at.getMinute() + " " + at.getHour() + " * * *";
    }

    private ConfigurableApplicationContext start(Runnable work, Object... parts) {
        Stream<Object> common = Stream.of(node, cron(due), new Work(work), Schedulers.class);
        var app = Apps.start(Stream.concat(common, Stream.of(parts)).toArray());
        apps.add(app);
        return app;
    }

    private ConfigurableApplicationContext startNew(Object... parts) {
        var app = start(() -> runs.add(Thread.currentThread().getName()), parts);
        AvailabilityChangeEvent.publish(app, ReadinessState.ACCEPTING_TRAFFIC);
        return app;
    }

    /** Returns an instance that runs the tick until it may end. Closing the instance hands the tick over. */
    private ConfigurableApplicationContext beginTick() {
        Runnable work = () -> {
            LockHandle lock = CurrentLock.get();
            begun.complete(null);
            Apps.await("the end or the shutdown", () -> mayEnd || lock.isStopRequested());
            if (!mayEnd) {
                throw new CancellationException();
            }
        };
        var old = start(work, Invoices.class);
        CompletableFuture.anyOf(begun, onScheduler(old, old.getBean(Invoices.class)::write))
                .join();
        assertTrue(begun.isDone(), "the tick was used before");
        return old;
    }

    private static CompletableFuture<Void> onScheduler(ConfigurableApplicationContext app, Runnable call) {
        return CompletableFuture.runAsync(call, task -> {
            var _ = app.getBean("jobs", TaskScheduler.class).schedule(task, Instant.now());
        });
    }

    private int waiters() {
        return node.locks().administration().status("invoices").waiters().size();
    }

    private void awaitTwoWaitingInstances() {
        Apps.await(
                "both instances wait",
                () -> node.locks().administration().graph().edges().stream()
                                .map(LockGraph.Edge::from)
                                .distinct()
                                .count()
                        == 2);
    }

    private static Stream<Thread> takeOverThreads() {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().equals("sinkron-take-over-invoices"));
    }

    private void awaitRecord() {
        Apps.await(
                "the run is recorded",
                () -> node.locks().jobs().list("", "", 1).jobs().stream()
                        .anyMatch(job -> job.lastRun().isPresent()));
    }

    /** Returns when every instance has decided, and this instance's schedulers have run what it has given them. */
    private static void awaitDecision(ConfigurableApplicationContext app) {
        Apps.await(
                "no instance waits to take over",
                () -> takeOverThreads().findAny().isEmpty());
        onScheduler(app, () -> {}).join();
        app.getBean(ThreadPoolTaskScheduler.class).submitCompletable(() -> {}).join();
    }

    @Test
    void anInstanceThatStartsAfterAHandOverFinishesTheTickOnTheJobsScheduler() {
        beginTick().close();
        var app = start(() -> runs.add(Thread.currentThread().getName()), Scheduling.class, Invoices.class);
        AvailabilityChangeEvent.publish(app, ReadinessState.REFUSING_TRAFFIC);
        awaitDecision(app);
        assertEquals(List.of(), runs);

        AvailabilityChangeEvent.publish(app, ReadinessState.ACCEPTING_TRAFFIC);
        awaitDecision(app);
        assertEquals(List.of("jobs-1"), runs);
        assertEquals(List.of(), node.cluster().findings());
    }

    @Test
    void aBeanInACircularReferenceTakesOverUnderItsLock() {
        beginTick().close();
        var app = start(() -> runs.add("locked " + CurrentLock.isPresent()), Scheduling.class, InvoicesInACycle.class);
        AvailabilityChangeEvent.publish(app, ReadinessState.ACCEPTING_TRAFFIC);
        awaitDecision(app);
        assertEquals(List.of("locked true"), runs);
    }

    @Test
    void anInstanceThatStartsDuringTheRunWaitsWithoutItsScheduler() {
        var old = beginTick();
        var app = startNew(Scheduling.class, Invoices.class);
        Apps.await("the new instance waits", () -> waiters() == 1);
        onScheduler(app, () -> {}).join();
        old.close();
        awaitDecision(app);
        assertEquals(1, runs.size());
    }

    @Test
    void onlyTheInstanceThatContinuesTheTickOccupiesItsScheduler() {
        var old = beginTick();
        Runnable work = () -> {
            runs.add("new");
            Apps.await("the end", () -> mayEnd);
        };
        var first = start(work, Scheduling.class, Invoices.class);
        AvailabilityChangeEvent.publish(first, ReadinessState.ACCEPTING_TRAFFIC);
        Apps.await("the first instance waits", () -> waiters() == 1);
        var second = start(work, Scheduling.class, Invoices.class);
        AvailabilityChangeEvent.publish(second, ReadinessState.ACCEPTING_TRAFFIC);
        awaitTwoWaitingInstances();
        old.close();
        Apps.await("the take-over", () -> runs.size() == 1);
        onScheduler(second, () -> {}).orTimeout(10, TimeUnit.SECONDS).join();
        assertEquals(0, waiters());
        mayEnd = true;
        awaitDecision(second);
        assertEquals(List.of("new"), runs);
    }

    @Test
    void anInstanceWithABusySchedulerLeavesTheTickToAnother() {
        var old = beginTick();
        var busy = start(() -> runs.add("busy"), Scheduling.class, Invoices.class);
        CompletableFuture<Void> otherTask = new CompletableFuture<>();
        var _ = onScheduler(busy, otherTask::join);
        try {
            AvailabilityChangeEvent.publish(busy, ReadinessState.ACCEPTING_TRAFFIC);
            Apps.await("the busy instance waits", () -> waiters() == 1);
            startNew(Scheduling.class, Invoices.class);
            awaitTwoWaitingInstances();
            old.close();
            Apps.await("the take-over", () -> !runs.isEmpty());
        } finally {
            otherTask.complete(null);
        }
        awaitDecision(busy);
        assertEquals(List.of("jobs-1"), runs);
    }

    @Test
    void anInstanceThatStartsWhileAHandOverRewritesTheCountTakesOver() {
        beginTick().close();
        awaitRecord();
        var locks = node.locks();
        long count = locks.administration().ticks(COUNT, "", 1).ticks().get(0).tick();
        ConfigurableApplicationContext app;
        try (LockHandle old = locks.lock(LockRequest.exclusive("invoices").owner("old"))) {
            locks.administration().forgetTick(COUNT);
            app = startNew(Scheduling.class, Invoices.class);
            Apps.await("the new instance waits without a count", () -> waiters() == 1);
            assertTrue(locks.runOnce(LockRequest.exclusive(COUNT), count, lock -> {}));
            assertTrue(old.isValid());
        }
        awaitDecision(app);
        assertEquals(List.of("jobs-1"), runs);
    }

    /** A full cluster has no room for the count. */
    @Test
    void aTickWhoseAttemptsWereNotCountedIsTakenOver() {
        beginTick().close();
        awaitRecord();
        node.locks().administration().forgetTick(COUNT);
        awaitDecision(startNew(Scheduling.class, Invoices.class));
        assertEquals(List.of("jobs-1"), runs);
    }

    /** Release 0.5.0 deletes the count when it hands a first attempt over. */
    @Test
    void aWaitingInstanceTakesOverEvenIfTheCountIsDeleted() {
        beginTick().close();
        ConfigurableApplicationContext app;
        try (LockHandle old =
                node.locks().lock(LockRequest.exclusive("invoices").owner("old"))) {
            app = startNew(Scheduling.class, Invoices.class);
            Apps.await("the new instance waits", () -> waiters() == 1);
            node.locks().administration().forgetTick(COUNT);
            assertTrue(old.isValid());
        }
        awaitDecision(app);
        assertEquals(List.of("jobs-1"), runs);
    }

    @Test
    void anInstanceWithAMovedScheduleDoesNotWaitForTheRunningJob() {
        beginTick();
        awaitDecision(startNew(Scheduling.class, Invoices.class, cron(due.minusMinutes(30))));
        assertEquals(List.of(), runs);
        assertEquals(List.of(), node.cluster().findings());
    }

    @Test
    @Tag("slow")
    void anotherInstanceContinuesAfterAFailedAttempt() {
        var old = beginTick();
        Runnable failing = () -> {
            throw new IllegalStateException("the disk is full");
        };
        var faulty = start(failing, Scheduling.class, Invoices.class);
        AvailabilityChangeEvent.publish(faulty, ReadinessState.ACCEPTING_TRAFFIC);
        Apps.await("the faulty instance waits", () -> waiters() == 1);
        startNew(Scheduling.class, Invoices.class);
        awaitTwoWaitingInstances();
        old.close();
        Apps.await("the take-over", () -> runs.size() == 1);
    }

    @Test
    void anInstanceThatHasRemovedOrCancelledItsTasksTakesNothingOver() {
        beginTick().close();
        awaitDecision(startNew(Scheduling.class, WithoutCronTasks.class, Invoices.class));
        var app = start(() -> runs.add("cancelled"), Scheduling.class, Invoices.class);
        app.getBean(ScheduledTaskHolder.class).getScheduledTasks().forEach(ScheduledTask::cancel);
        AvailabilityChangeEvent.publish(app, ReadinessState.ACCEPTING_TRAFFIC);
        awaitDecision(app);
        assertEquals(List.of(), runs);
    }

    @Test
    void aTickThatEndsWellOrHasNotBegunIsNotRun() {
        awaitDecision(startNew(Scheduling.class, Invoices.class));
        beginTick();
        var app = startNew(Scheduling.class, Invoices.class);
        Apps.await("the new instance waits", () -> waiters() == 1);
        mayEnd = true;
        awaitDecision(app);
        assertEquals(List.of(), runs);
    }

    @Test
    void noTickIsTakenOverWithoutSchedulingWithAnIntervalOrWithAnotherTime() {
        beginTick().close();
        awaitDecision(startNew(Invoices.class));
        awaitDecision(startNew(Scheduling.class, InvoicesWithAnInterval.class));
        awaitDecision(startNew(Scheduling.class, Invoices.class, cron(due.minusMinutes(30))));
        assertEquals(List.of(), runs);
    }

    @Test
    void theShutdownEndsTheWaitsForTheJobsLock() {
        beginTick();
        var idle = startNew(Scheduling.class, Invoices.class);
        CompletableFuture<Void> call = onScheduler(idle, idle.getBean(Invoices.class)::write);
        Apps.await("the call and the take-over wait", () -> waiters() == 2);
        idle.close();
        // Spring's own interrupt at the end of its patience would make the call throw.
        call.join();
        Apps.await("both have left the queue", () -> waiters() == 0);
        assertEquals(List.of(), runs);
    }

    @Test
    @Tag("slow")
    void theShutdownDoesNotEndAWaitWithinALockedMethod() throws InterruptedException {
        var app = startNew(Invoices.class, Closing.class);
        Runnable write = app.getBean(Invoices.class)::write;
        Closing closing = app.getBean(Closing.class);
        CompletableFuture<Void> call;
        try (LockHandle other =
                node.locks().lock(LockRequest.exclusive("invoices").owner("other"))) {
            call = onScheduler(app, () -> closing.close(write));
            Apps.await("the call waits", () -> waiters() == 1);
            new Thread(app::close).start();
            Apps.await("the shutdown", app::isClosed);
            Thread.sleep(ShutdownWatch.GRANT_TIME.multipliedBy(2).toMillis());
            assertTrue(other.isValid());
            assertFalse(call.isDone());
        }
        call.join();
        assertEquals(1, runs.size());
    }

    /** Spring passes the events of a child context, such as that of a Feign client, on to its parent. */
    @Test
    void aChildContextNeitherStartsNorEndsTheTakeOver() {
        var old = beginTick();
        var app = start(() -> runs.add("new"), Scheduling.class, Invoices.class);
        try (GenericApplicationContext child = new GenericApplicationContext(app)) {
            child.refresh();
            AvailabilityChangeEvent.publish(child, ReadinessState.ACCEPTING_TRAFFIC);
            assertEquals(List.of(), takeOverThreads().toList());
        }
        AvailabilityChangeEvent.publish(app, ReadinessState.ACCEPTING_TRAFFIC);
        old.close();
        Apps.await("the take-over", () -> runs.size() == 1);
    }

    @Test
    void aTickIsNotTakenOverOnceTheNextOneIsDue() {
        var old = beginTick();
        var app = startNew(Scheduling.class, Invoices.class);
        Apps.await("the new instance waits", () -> waiters() == 1);
        ReflectionTestUtils.setField(
                app.getBean(ExtraCalls.class), "clock", Clock.offset(Clock.systemUTC(), Duration.ofDays(1)));
        old.close();
        awaitDecision(app);
        assertEquals(List.of(), runs);
    }
}
