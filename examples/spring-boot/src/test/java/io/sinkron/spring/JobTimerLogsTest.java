package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.Sinkron;
import io.sinkron.lock.JobTimer;
import io.sinkron.lock.Schedule;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The warnings of the node's own timers, as an application's logger gets them. */
@Timeout(120)
class JobTimerLogsTest {
    @Test
    void aRuleThatMovesWithTheQuestionGetsOneWarningAndRuns() throws InterruptedException {
        try (Sinkron node = Sinkron.inMemory();
                Logs logs = new Logs(JobTimer.class.getName())) {
            JobTimer.Job idle = (due, lock) -> {};
            node.locks().schedule("fixed-period", Schedule.every(Duration.ofHours(1)), idle);
            node.locks().schedule("fixed-time", Schedule.dailyAt(LocalTime.MAX, ZoneOffset.UTC), idle);
            node.locks().schedule("fixed-never", after -> null, idle);
            AtomicBoolean wasAsked = new AtomicBoolean();
            Schedule breaking = after -> wasAsked.getAndSet(true) ? Instant.MAX.plusSeconds(1) : Instant.MAX;
            node.locks().schedule("breaking", breaking, idle);
            CountDownLatch runs = new CountDownLatch(3);
            node.locks().schedule("moving", after -> after.plusMillis(20), (due, lock) -> runs.countDown());
            runs.await();
            assertEquals(1, logs.with("WARN", "schedule of the job 'moving'").size(), logs::toString);
            assertEquals(1, logs.with("WARN", "'breaking'").size(), logs::toString);
            assertEquals(0, logs.with("WARN", "'fixed").size(), logs::toString);
        }
    }

    @Test
    void anInterruptedJobWhoseTickIsUsedGetsAWarning() throws InterruptedException {
        try (Sinkron node = Sinkron.inMemory();
                Logs logs = new Logs(JobTimer.class.getName())) {
            CountDownLatch begun = new CountDownLatch(1);
            node.locks().schedule("long", Schedule.every(Duration.ofMillis(50)), (due, lock) -> {
                begun.countDown();
                Apps.await("the interrupt", Thread.currentThread()::isInterrupted);
            });
            begun.await();
            node.shutdown(Duration.ofMillis(400));
            Apps.await(
                    "the warning",
                    () -> logs.with("WARN", "'long'", "interrupted").size() == 1);
        }
    }
}
