package io.sinkron.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Pools that get no thread for a while. {@code ThreadLimitTest} runs a node at a real limit. */
@Timeout(30)
class ThreadStartsTest {
    private static final AtomicBoolean IS_AT_LIMIT = new AtomicBoolean();

    /** Makes the creation of a thread fail in the test's thread and its descendants. */
    private static final InheritableThreadLocal<Boolean> LIMIT = new InheritableThreadLocal<>() {
        @Override
        protected Boolean childValue(Boolean parent) {
            if (IS_AT_LIMIT.get()) {
                throw new OutOfMemoryError("unable to create native thread");
            }
            return parent;
        }
    };

    private final SystemPlatform platform = new SystemPlatform("test");
    private final BlockingQueue<Integer> ran = new LinkedBlockingQueue<>();

    /** Not a {@code BeforeEach} method, because JUnit starts the thread for its timeout after those. */
    private void reachLimit() {
        LIMIT.set(true);
        platform.after(Platform.FOREVER, () -> {});
        IS_AT_LIMIT.set(true);
    }

    @AfterEach
    void release() {
        IS_AT_LIMIT.set(false);
        LIMIT.remove();
        platform.release();
    }

    @Test
    void delayedTasksKeepTheirOrderAndTheirBound() throws InterruptedException {
        reachLimit();
        Executor roomy = platform.pool("roomy", 1, 10);
        Executor full = platform.pool("full", 1, 1);
        roomy.execute(() -> ran.add(1));
        full.execute(() -> {});
        assertThrows(RejectedExecutionException.class, () -> full.execute(() -> {}));
        IS_AT_LIMIT.set(false);
        roomy.execute(() -> ran.add(2));
        assertEquals(List.of(1, 2), List.of(ran.take(), ran.take()));
    }

    @Test
    void aWorkerThatDiesIsReportedAndReplaced() {
        List<Runnable> planned = new ArrayList<>();
        List<Throwable> reported = new ArrayList<>();
        ThreadGroup group = new ThreadGroup("workers") {
            @Override
            public void uncaughtException(Thread thread, Throwable failure) {
                reported.add(failure);
            }
        };
        Error noThread = new OutOfMemoryError("unable to create native thread");
        new ThreadStarts((nanos, step) -> planned.add(step), () -> ran.add(1))
                .workerDied(new Thread(group, () -> {}), noThread);
        assertEquals(List.of(noThread), reported);
        planned.forEach(Runnable::run);
        assertEquals(List.of(1), List.copyOf(ran));
    }

    @Test
    void everyKindOfPoolRunsItsTaskWithoutAFurtherCall() throws InterruptedException {
        reachLimit();
        platform.pool("queued", 1, 1).execute(() -> ran.add(1));
        new SharedThreads(platform, "direct").fixed("share", 1).execute(() -> ran.add(2));
        platform.callbackPool("callbacks").execute(() -> ran.add(3));
        new SystemPlatform("idle timer").after(0, () -> ran.add(4));
        IS_AT_LIMIT.set(false);
        assertEquals(Set.of(1, 2, 3, 4), Set.copyOf(List.of(ran.take(), ran.take(), ran.take(), ran.take())));
    }
}
