package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Finding;
import io.sinkron.FindingCode;
import io.sinkron.Sinkron;
import io.sinkron.lock.LockHandle;
import io.sinkron.transport.inmemory.TestCluster;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.autoconfigure.context.LifecycleAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.concurrent.SimpleAsyncTaskScheduler;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;

/** What becomes of a {@link RunOnce} job when its application shuts down, or when it hangs. */
@Timeout(120)
class RunOnceEndsTest {
    private final CompletableFuture<Void> begun = new CompletableFuture<>();
    private final AtomicInteger runs = new AtomicInteger();

    static class Jobs {
        @Scheduled(fixedRate = 1_000_000, timeUnit = TimeUnit.DAYS)
        @RunOnce(value = "invoices", untilDone = true, maxAttempts = "${attempts:1}", retryDelay = "1ms")
        public void invoices(Runnable work) {
            work.run();
        }

        @Scheduled(fixedRate = 1_000_000, timeUnit = TimeUnit.DAYS)
        @RunOnce("report")
        @WithLock("'printer'")
        public void report(Runnable work) {
            work.run();
        }

        @Scheduled(cron = "* * * * * *")
        @RunOnce("sync")
        public void sync(Runnable work) {
            work.run();
        }

        @Scheduled(fixedDelay = 100)
        @RunOnce("poll")
        public void poll(Runnable work) {
            work.run();
        }
    }

    record Script(Runnable work, List<String> events) {}

    @EnableScheduling
    static class Shop implements DisposableBean {
        private final Script script;

        Shop(Script script) {
            this.script = script;
        }

        @Scheduled(fixedRate = 100_000, timeUnit = TimeUnit.DAYS)
        @RunOnce(value = "invoices", untilDone = true, maxAttempts = "1", retryDelay = "1h")
        public void invoices() {
            script.work().run();
        }

        @Override
        public void destroy() {
            script.events().add("destroyed");
        }
    }

    /** Makes the node a bean that the application closes. */
    private static BeanFactoryPostProcessor owning(Sinkron node) {
        RootBeanDefinition bean = new RootBeanDefinition(Sinkron.class, () -> node);
        bean.setPrimary(true);
        return beans -> ((BeanDefinitionRegistry) beans).registerBeanDefinition("ownNode", bean);
    }

    private void workUntilTold() {
        LockHandle lock = CurrentLock.get();
        Assertions.assertFalse(lock.isStopRequested());
        begun.complete(null);
        Apps.await("the job is told", lock::isStopRequested);
    }

    private void handOver() {
        workUntilTold();
        throw new CancellationException();
    }

    private void failAttempt() {
        runs.incrementAndGet();
        throw new IllegalStateException("no database");
    }

    /** Returns when the application has closed and the call has ended. */
    private void closeDuring(ConfigurableApplicationContext app, Runnable call) {
        CompletableFuture<Void> ended = CompletableFuture.runAsync(call, task -> {
            var _ = app.getBean(TaskScheduler.class).schedule(task, Instant.now());
        });
        CompletableFuture.anyOf(begun, ended).join();
        app.close();
        ended.join();
    }

    @Tag("slow")
    @ParameterizedTest
    @ValueSource(classes = {ThreadPoolTaskScheduler.class, SimpleAsyncTaskScheduler.class})
    void aWaitingInstanceTakesOverTheOnlyAttempt(Class<?> scheduler) {
        List<String> events = new CopyOnWriteArrayList<>();
        Runnable work = () -> {
            workUntilTold();
            events.add("valid " + CurrentLock.get().isValid());
            throw new CancellationException();
        };
        try (TestCluster cluster = TestCluster.start(1);
                var successor = Apps.start(cluster.node("n1"), Jobs.class)) {
            var app = Apps.start(owning(cluster.addClient("old")), scheduler, Shop.class, new Script(work, events));
            begun.join();
            CompletableFuture<?> waiting = Apps.inThread(() -> {
                successor.getBean(Jobs.class).invoices(runs::incrementAndGet);
                return null;
            });
            var locks = cluster.node("n1").locks().administration();
            Apps.await(
                    "the successor waits",
                    () -> !locks.status("invoices").waiters().isEmpty());
            app.close();
            waiting.join();
            assertEquals(1, runs.get());
            // Only the pool makes Spring wait for the job before it destroys the beans.
            boolean isPool = scheduler.equals(ThreadPoolTaskScheduler.class);
            assertTrue((isPool ? events.subList(0, 1) : events).contains("valid true"), events::toString);
        }
    }

    @Test
    void aHandOverKeepsTheCountOfEarlierFailuresAndWarnsIfNoInstanceWaits() {
        try (Sinkron node = Sinkron.inMemory();
                var app = Apps.start(node, Jobs.class, ThreadPoolTaskScheduler.class, "attempts=4");
                var successor = Apps.start(node, Jobs.class, "attempts=4");
                Logs logs = new Logs()) {
            closeDuring(
                    app,
                    () -> app.getBean(Jobs.class).invoices(() -> {
                        if (runs.get() < 2) {
                            failAttempt();
                        }
                        handOver();
                    }));
            assertEquals(1, logs.with("WARN", "no instance waits").size(), logs::toString);
            assertThrows(
                    IllegalStateException.class,
                    () -> successor.getBean(Jobs.class).invoices(this::failAttempt));
            assertEquals(4, runs.get());
            assertEquals(
                    List.of("job-failed"),
                    node.cluster().findings().stream().map(Finding::code).toList());
        }
    }

    @ParameterizedTest
    @CsvSource({"false, 2, 0", "true, 2, 1", "true, 1, 0"})
    void aJobThatTheShutdownInterruptsIsRepeatedWithinItsAttempts(boolean isInterrupted, int most, int repeats) {
        String attempts = "attempts=" + most;
        String patience = "spring.lifecycle.timeout-per-shutdown-phase=" + (isInterrupted ? "10ms" : "60s");
        Runnable untilInterrupt = () -> {
            begun.complete(null);
            Apps.await("the interrupt", Thread.currentThread()::isInterrupted);
        };
        try (Sinkron node = Sinkron.inMemory();
                var app = Apps.start(
                        node,
                        Jobs.class,
                        ThreadPoolTaskScheduler.class,
                        LifecycleAutoConfiguration.class,
                        patience,
                        attempts);
                var successor = Apps.start(node, Jobs.class, attempts)) {
            Runnable work = isInterrupted ? untilInterrupt : this::workUntilTold;
            closeDuring(app, () -> app.getBean(Jobs.class).invoices(work));
            successor.getBean(Jobs.class).invoices(runs::incrementAndGet);
            assertEquals(repeats, runs.get());
        }
    }

    @Test
    void aJobThatNeverAsksKeepsItsRetriesDuringTheShutdown() {
        try (Sinkron node = Sinkron.inMemory();
                var app = Apps.start(node, Jobs.class, ThreadPoolTaskScheduler.class, "attempts=2")) {
            closeDuring(
                    app,
                    () -> app.getBean(Jobs.class).invoices(() -> {
                        begun.complete(null);
                        Apps.await("the shutdown", app::isClosed);
                        if (runs.incrementAndGet() == 1) {
                            throw new IllegalStateException("no database");
                        }
                    }));
            assertEquals(2, runs.get());
        }
    }

    @Test
    void aJobThatRunsOnceIsToldThroughAnInnerLockAndHasUsedItsTick() {
        try (Sinkron node = Sinkron.inMemory();
                var app = Apps.start(node, Jobs.class, ThreadPoolTaskScheduler.class);
                var successor = Apps.start(node, Jobs.class);
                Logs logs = new Logs()) {
            closeDuring(app, () -> app.getBean(Jobs.class).report(this::handOver));
            successor.getBean(Jobs.class).report(Assertions::fail);
            assertEquals(1, logs.with("WARN", "'report'", "not repeated").size(), logs::toString);
        }
    }

    @Test
    @Tag("slow")
    void aLoneInstancesJobThatHangsIsStuckUnlessItHasAFixedDelay() {
        try (Sinkron node = Sinkron.inMemory();
                var app = Apps.start(node, Jobs.class)) {
            Supplier<List<String>> stuck = () -> node.cluster().findings().stream()
                    .filter(FindingCode.JOB_STUCK::matches)
                    .map(Finding::subject)
                    .toList();
            Jobs jobs = app.getBean(Jobs.class);
            jobs.poll(() -> jobs.sync(() -> {
                var before = node.locks().administration().ticks("", "", 9);
                Apps.await("the finding", () -> !stuck.get().isEmpty());
                assertEquals(List.of("sync"), stuck.get());
                assertEquals(before, node.locks().administration().ticks("", "", 9));
                runs.incrementAndGet();
            }));
            assertEquals(1, runs.get());
        }
    }
}
