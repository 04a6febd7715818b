package io.sinkron.runtime;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.machine.raft.RaftEffects;
import io.sinkron.spi.LogBatch;
import io.sinkron.spi.LogStore;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** How the library's waits take time limits and interrupts, and how its threads end. */
@Timeout(30)
class WaitsTest {
    private static final long SHORT = ofMillis(20).toNanos();
    private static final long HOUR = Duration.ofHours(1).toNanos();

    private final SystemPlatform platform = new SystemPlatform("test");
    private final CompletableFuture<Void> never = new CompletableFuture<>();

    @AfterEach
    void release() {
        never.complete(null);
        platform.release();
    }

    private CompletableFuture<Void> soon() {
        CompletableFuture<Void> future = new CompletableFuture<>();
        platform.after(SHORT, () -> future.complete(null));
        return future;
    }

    private void assertOutlastsAnInterrupt(Runnable wait) {
        long began = platform.nanos();
        Thread.currentThread().interrupt();
        wait.run();
        assertTrue(Thread.interrupted());
        assertTrue(platform.nanos() - began >= SHORT);
    }

    @Test
    void uninterruptibleWaitsTakeTheirTimeAndKeepTheFlag() {
        Thread blocked = platform.thread("blocked", never::join);
        blocked.start();
        assertOutlastsAnInterrupt(() -> assertFalse(platform.awaitUninterruptibly(never, SHORT)));
        assertOutlastsAnInterrupt(() -> assertTrue(platform.awaitUninterruptibly(soon(), Platform.FOREVER)));
        assertOutlastsAnInterrupt(() -> assertFalse(Uninterrupted.await(never, SHORT)));
        assertOutlastsAnInterrupt(() -> assertTrue(Uninterrupted.await(soon(), HOUR)));
        assertOutlastsAnInterrupt(() -> Uninterrupted.join(blocked, SHORT));
        assertOutlastsAnInterrupt(() -> platform.awaitThreads(SHORT));
        never.complete(null);
        Uninterrupted.join(blocked, HOUR);
        assertFalse(blocked.isAlive() || Thread.interrupted());
    }

    @Test
    void anInterruptEndsAWaitUnlessItsFutureIsDone() throws InterruptedException {
        Thread.currentThread().interrupt();
        assertTrue(platform.await(CompletableFuture.completedFuture(1), HOUR));
        assertThrows(InterruptedException.class, () -> platform.await(never, HOUR));
        assertFalse(platform.await(never, -1));
    }

    @Test
    void aReleasedPlatformRunsItsDelayedStepsAndLateCallbacksAndEndsItsThreads() throws Exception {
        Platform.Pool callbacks = platform.callbackPool("test");
        Thread worker =
                CompletableFuture.supplyAsync(Thread::currentThread, callbacks).get();
        Thread pooled = CompletableFuture.supplyAsync(Thread::currentThread, platform.pool("pool", 1, 1))
                .get();
        CompletableFuture<Void> delayed = new CompletableFuture<>();
        platform.after(HOUR, () -> never.complete(null)).run();
        platform.after(HOUR, () -> delayed.complete(null));
        platform.release();
        delayed.get();
        CompletableFuture.runAsync(() -> platform.awaitThreads(HOUR), callbacks).get();
        platform.awaitThreads(ofSeconds(8).toNanos());
        assertFalse(never.isDone() || worker.isAlive() || pooled.isAlive());
    }

    @Test
    void aThreadGetsItsCallersLoaderOnlyIfThatFindsTheNodesClasses() {
        Thread thread = platform.thread("test", () -> {});
        ClassLoader ofNode = thread.getContextClassLoader();
        Platform.preferLoader(thread, new ClassLoader(null) {});
        assertSame(ofNode, thread.getContextClassLoader());
        ClassLoader child = new ClassLoader(ofNode) {};
        Platform.preferLoader(thread, child);
        assertSame(child, thread.getContextClassLoader());
    }

    @Test
    void aTaskThatItsExecutorForgetsIsWatchedUntilItsTime() throws Exception {
        long beginBy = platform.nanos() + 10 * SHORT;
        CompletableFuture<Long> begun = new CompletableFuture<>();
        new Callbacks(platform, "test", code -> {}).run(() -> begun.complete(platform.nanos()), beginBy);
        assertTrue(begun.get() - beginBy >= -SHORT);
    }

    @Test
    void theStorageThreadPausesBetweenItsAttemptsAtAFullDisk() throws InterruptedException {
        AtomicInteger attempts = new AtomicInteger();
        LogStore full = (LogStore) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {LogStore.class}, (proxy, method, arguments) -> {
                    attempts.addAndGet(method.getName().equals("append") ? 1 : 0);
                    throw new LogStore.NoRoomException("expected by the test");
                });
        StorageWriter writer =
                new StorageWriter(full, sequence -> {}, bytes -> {}, number -> {}, failure -> {}, Long.MAX_VALUE);
        writer.submit(
                new RaftEffects.Write(1, new LogBatch(Optional.empty(), 0, List.of()), Optional.empty(), List.of()));
        Thread thread = platform.thread("storage", writer);
        thread.start();
        while (attempts.get() < 2 && !(attempts.get() == 1 && thread.getState() == Thread.State.TIMED_WAITING)) {
            Thread.sleep(1);
        }
        writer.stop();
        thread.interrupt();
        thread.join();
        assertEquals(1, attempts.get());
    }

    @Test
    void aThreadGetsItsLoaderBackFromCodeThatThrows() {
        ClassLoader ordinary = Thread.currentThread().getContextClassLoader();
        ClassLoader own = new ClassLoader(ordinary) {};
        Thread.currentThread().setContextClassLoader(own);
        try {
            assertThrows(
                    IllegalStateException.class,
                    () -> platform.runForApplication(() -> {
                        throw new IllegalStateException();
                    }));
            assertSame(own, Thread.currentThread().getContextClassLoader());
        } finally {
            Thread.currentThread().setContextClassLoader(ordinary);
        }
    }
}
