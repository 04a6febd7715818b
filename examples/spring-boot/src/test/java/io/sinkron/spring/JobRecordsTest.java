package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.FindingCode;
import io.sinkron.lock.JobAdministration;
import io.sinkron.lock.JobRun;
import io.sinkron.lock.JobStatus;
import io.sinkron.lock.LockService;
import io.sinkron.transport.inmemory.TestCluster;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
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
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.concurrent.SimpleAsyncTaskScheduler;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;
import reactor.core.publisher.Mono;

/** What operators see of {@link RunOnce} jobs, and what they can do with them. Daily jobs were due two hours ago. */
@Tag("slow")
@Timeout(180)
class JobRecordsTest {
    private final TestCluster cluster = TestCluster.start(1);
    private final LockService operator = cluster.node("n1").locks();
    private final Instant due = Instant.now().minus(Duration.ofHours(2)).truncatedTo(ChronoUnit.HOURS);
    private final List<ConfigurableApplicationContext> apps = new ArrayList<>();
    private final CompletableFuture<Void> testEnded = new CompletableFuture<>();
    private final AtomicInteger runs = new AtomicInteger();

    record Work(Runnable step) {}

    @EnableScheduling
    static class Scheduling {
        @Bean
        SimpleAsyncTaskScheduler taskScheduler() {
            return new SimpleAsyncTaskScheduler();
        }

        @Bean
        ThreadPoolTaskScheduler nightly() {
            return new ThreadPoolTaskScheduler();
        }
    }

    static class Jobs {
        @Autowired
        private Work work;

        @Scheduled(cron = "${at}", zone = "UTC", scheduler = "nightly")
        @RunOnce(value = "billing", untilDone = true, maxAttempts = "2", retryDelay = "0s")
        public void bill() {
            work.step().run();
        }

        @Scheduled(cron = "${at}", zone = "UTC")
        @RunOnce("mail")
        public Mono<Void> mail() {
            return Mono.fromRunnable(work.step());
        }

        @Scheduled(fixedDelayString = "10000d")
        @RunOnce("seldom")
        public void seldom() {}

        @Scheduled(cron = "${sync:-}")
        @RunOnce("sync")
        public void sync() {
            work.step().run();
        }
    }

    @AfterEach
    void stop() {
        testEnded.complete(null);
        apps.forEach(ConfigurableApplicationContext::close);
        cluster.close();
    }

    private Jobs start(String name, Runnable work, Object... parts) {
        String cron = "at=0 0 " + due.atZone(ZoneOffset.UTC).getHour() + " * * *";
        Stream<Object> common =
                Stream.of(cluster.addClient(name), new Work(work), cron, "sinkron.namespace=shop", Jobs.class);
        var app = Apps.start(Stream.concat(common, Stream.of(parts)).toArray());
        apps.add(app);
        AvailabilityChangeEvent.publish(app, ReadinessState.ACCEPTING_TRAFFIC);
        return app.getBean(Jobs.class);
    }

    private List<JobStatus> all() {
        return operator.jobs().list("", "", 10).jobs();
    }

    @Test
    void eachKindOfJobIsAnnouncedPausedAndRerun() {
        List<String> threads = new CopyOnWriteArrayList<>();
        Runnable work = () -> {
            threads.add(Thread.currentThread().getName());
            if (runs.incrementAndGet() <= 3) {
                throw new IllegalStateException("secret");
            }
        };
        Jobs bean = start("a", work, Scheduling.class);
        JobAdministration jobs = operator.jobs();
        List<String> names = List.of("shop:billing", "shop:mail", "shop:seldom");
        Apps.await(
                "the announcements",
                () -> all().stream().map(JobStatus::name).toList().equals(names));
        assertEquals(
                due.plus(Duration.ofDays(1)).toEpochMilli(),
                jobs.status("shop:mail").nextDueMillis().orElseThrow());

        jobs.pause("shop:billing");
        bean.bill();
        assertEquals(0, runs.get());
        jobs.resume("shop:billing");
        assertThrows(IllegalStateException.class, bean::bill);
        assertThrows(IllegalStateException.class, () -> bean.mail().block());
        Apps.await(
                "the failures",
                () -> all().stream().filter(JobStatus::isFailing).count() == 2);
        assertFalse(all().toString().contains("secret"));

        for (String name : names) {
            Apps.await(
                    "a run has ended",
                    () -> jobs.status(name).lastRun().isPresent() && !Apps.isHeld(cluster.node("n1"), name));
            JobRun before = jobs.run(name).lastRun().orElseThrow();
            Apps.await(
                    "the rerun of " + name,
                    () -> jobs.status(name)
                            .lastSuccess()
                            .filter(run -> run.fencingToken() > before.fencingToken() && run.tick() == before.tick())
                            .isPresent());
        }
        assertEquals(5, runs.get());
        assertEquals("nightly-1", threads.get(3));
        assertTrue(all().stream().noneMatch(JobStatus::isFailing));
    }

    @Test
    void aSuccessElsewhereEndsTheFindingOfAFailedAttempt() {
        Jobs second = start("b", runs::incrementAndGet);
        Jobs first = start("a", () -> {
            new Thread(second::bill).start();
            Apps.await(
                    "the other instance waits",
                    () -> !operator.administration()
                            .status("shop:billing")
                            .waiters()
                            .isEmpty());
            throw new IllegalStateException("deadlock detected");
        });
        assertThrows(IllegalStateException.class, first::bill);
        assertEquals(1, runs.get());
        Apps.await(
                "the finding ends",
                () -> cluster.node("a").cluster().findings().stream().noneMatch(FindingCode.JOB_FAILED::matches));
    }

    @Test
    void laterTicksRunAfterTheLockOfAHungRunIsReleasedByForce() {
        Runnable hangsOnce = () -> {
            if (runs.incrementAndGet() == 1) {
                testEnded.join();
            }
        };
        start("a", hangsOnce, Scheduling.class, "sync=* * * * * *");
        Apps.await("the first run", () -> runs.get() == 1);
        operator.administration().forceRelease("shop:sync");
        Apps.await("a later run", () -> runs.get() > 1);
    }

    @Test
    void oneWarningNamesTheJobsIfSchedulingIsOff() {
        try (Logs logs = new Logs()) {
            start("a", () -> {});
            AvailabilityChangeEvent.publish(apps.get(0), ReadinessState.ACCEPTING_TRAFFIC);
            start("b", () -> {}, Scheduling.class);
            assertEquals(
                    1,
                    logs.with("WARN", "@EnableScheduling", "[shop:billing, shop:mail, shop:seldom]")
                            .size(),
                    logs::toString);
        }
    }
}
