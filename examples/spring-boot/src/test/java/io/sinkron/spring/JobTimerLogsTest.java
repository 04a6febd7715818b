package io.sinkron.spring;

import io.sinkron.Sinkron;
import io.sinkron.lock.JobTimer;
import io.sinkron.lock.Schedule;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The warnings of the node's own timers, as an application's logger gets them. */
@Timeout(120)
class JobTimerLogsTest {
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
