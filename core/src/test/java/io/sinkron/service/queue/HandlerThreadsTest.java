package io.sinkron.service.queue;

import static org.junit.jupiter.api.Assertions.assertEquals;

import ch.qos.logback.classic.Level;
import io.sinkron.TestLog;
import io.sinkron.runtime.Platform;
import io.sinkron.runtime.SystemPlatform;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;

class HandlerThreadsTest {
    private final LimitedPlatform platform = new LimitedPlatform();
    private final HandlerThreads threads = new HandlerThreads(platform, "test", null);

    private String outcomeOfATask() throws Exception {
        CompletableFuture<String> outcome = new CompletableFuture<>();
        threads.execute(new HandlerThreads.Task() {
            @Override
            public void run(boolean isThreadOfFactory) {
                outcome.complete("run");
            }

            @Override
            public void refused() {
                outcome.complete("refused");
            }
        });
        return outcome.get(30, TimeUnit.SECONDS);
    }

    @Test
    void aTaskThatGetsNoThreadIsRefusedWithAWarningAndALaterOneRuns() throws Exception {
        try (TestLog log = new TestLog(HandlerThreads.class.getName(), Level.WARN)) {
            platform.isAtLimit = true;
            assertEquals("refused", outcomeOfATask());
            assertEquals(1, log.events("cannot start threads for 1 handler(s)").size());

            platform.isAtLimit = false;
            assertEquals("run", outcomeOfATask());
        } finally {
            threads.close();
        }
    }

    /** The real platform, except that it can behave as a process at its limit of threads does. */
    private static final class LimitedPlatform extends Platform {
        private final Platform real = new SystemPlatform("test");
        volatile boolean isAtLimit;

        @Override
        public Thread thread(String name, Runnable code) {
            if (isAtLimit) {
                throw new OutOfMemoryError("unable to create native thread");
            }
            return real.thread(name, code);
        }

        @Override
        public long nanos() {
            return real.nanos();
        }

        @Override
        public long nanosRoundedUp() {
            return real.nanosRoundedUp();
        }

        @Override
        public long wallMillis() {
            return real.wallMillis();
        }

        @Override
        public Runnable after(long nanos, Runnable step) {
            return real.after(nanos, step);
        }

        @Override
        public Pool pool(String name, int most, int waiting) {
            return real.pool(name, most, waiting);
        }

        @Override
        public boolean await(CompletableFuture<?> future, long nanos) throws InterruptedException {
            return real.await(future, nanos);
        }

        @Override
        public RandomGenerator random() {
            return real.random();
        }
    }
}
