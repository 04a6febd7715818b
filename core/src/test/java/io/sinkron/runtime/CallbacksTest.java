package io.sinkron.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.LoggerFactory;

/** Code of the application runs once, by its time, and never on the thread that hands it over, whatever the application's executor does. */
@Timeout(20)
class CallbacksTest {
    private static final long AT_ONCE = 0;
    private static final long LATER = TimeUnit.HOURS.toNanos(1);

    private static String threadThatRuns(Executor executor, long beginInNanos) throws Exception {
        CompletableFuture<String> ran = new CompletableFuture<>();
        AtomicInteger times = new AtomicInteger();
        new Callbacks(new SystemPlatform("test"), "test", executor)
                .run(
                        () -> {
                            assertEquals(1, times.incrementAndGet());
                            ran.complete(Thread.currentThread().getName());
                        },
                        System.nanoTime() + beginInNanos);
        return ran.get(10, TimeUnit.SECONDS);
    }

    @Test
    void aThreadOfTheApplicationGetsItsOwnClassLoaderBack() {
        SystemPlatform platform = new SystemPlatform("test");
        Thread thread = Thread.currentThread();
        ClassLoader ofNode = thread.getContextClassLoader();
        ClassLoader own = new ClassLoader(null) {};
        thread.setContextClassLoader(own);
        try {
            platform.runForApplication(() -> assertEquals(ofNode, thread.getContextClassLoader()));
            assertEquals(own, thread.getContextClassLoader());
        } finally {
            thread.setContextClassLoader(ofNode);
        }
    }

    @Test
    void codeRunsOnTheApplicationsExecutor() throws Exception {
        ExecutorService pool = Executors.newFixedThreadPool(1, task -> new Thread(task, "application"));
        try {
            assertEquals("application", threadThatRuns(pool, LATER));
        } finally {
            pool.shutdown();
        }
    }

    @Test
    void aSpareThreadRunsWhatTheExecutorRefuses() throws Exception {
        assertEquals(
                "test-spare-1",
                threadThatRuns(
                        code -> {
                            throw new RejectedExecutionException("full");
                        },
                        LATER));
        assertEquals(
                "test-spare-1",
                threadThatRuns(
                        code -> {
                            throw new StackOverflowError("an Error of the executor");
                        },
                        LATER));
    }

    @Test
    void callbacksRunOnASpareThreadWhenThePoolIsShutDown() throws Exception {
        ExecutorService pool = Executors.newFixedThreadPool(1);
        pool.shutdown();
        assertEquals("test-spare-1", threadThatRuns(pool, LATER));
    }

    @Test
    void codeNeverRunsOnTheThreadThatHandsItOver() throws Exception {
        String me = Thread.currentThread().getName();
        assertNotSame(me, threadThatRuns(Runnable::run, LATER));
        ThreadPoolExecutor callerRuns = new ThreadPoolExecutor(
                1, 1, 1, TimeUnit.SECONDS, new SynchronousQueue<>(), new ThreadPoolExecutor.CallerRunsPolicy());
        CountDownLatch end = new CountDownLatch(1);
        callerRuns.execute(() -> awaitQuietly(end));
        assertEquals("test-spare-1", threadThatRuns(callerRuns, LATER));
        end.countDown();
        callerRuns.shutdown();
    }

    @Test
    void aSpareThreadRunsCallbacksThatABusyPoolDelays() throws Exception {
        CountDownLatch end = new CountDownLatch(1);
        ExecutorService pool = Executors.newFixedThreadPool(1);
        pool.execute(() -> awaitQuietly(end));
        assertEquals("test-spare-1", threadThatRuns(pool, AT_ONCE));
        end.countDown();
        pool.shutdown();
        assertTrue(pool.awaitTermination(10, TimeUnit.SECONDS), "the pool finds nothing left to run");
    }

    @Test
    void aBlockingExecutorBlocksOnlyItsOwnThread() throws Exception {
        CountDownLatch end = new CountDownLatch(1);
        assertEquals("test-spare-1", threadThatRuns(code -> awaitQuietly(end), AT_ONCE));
        end.countDown();
    }

    @Test
    void aSpareThreadRunsWhatTheExecutorForgets() throws Exception {
        assertEquals("test-spare-1", threadThatRuns(code -> {}, AT_ONCE));
    }

    @Test
    void theDefaultPoolHasNamedDaemonThreads() throws Exception {
        Executor pool = new SystemPlatform("test").callbackPool("sinkron-n1");
        CompletableFuture<Thread> thread = new CompletableFuture<>();
        pool.execute(() -> thread.complete(Thread.currentThread()));
        assertTrue(thread.get().isDaemon());
        assertTrue(
                thread.get().getName().startsWith("sinkron-n1-callback-"),
                thread.get().getName());
    }

    @Test
    void theTasksOfATurnBeginAfterItAndDontWaitForEachOther() throws Exception {
        SystemPlatform platform = new SystemPlatform("test");
        Executor pool = platform.callbackPool("sinkron-n1");
        CountDownLatch begun = new CountDownLatch(platform.callbackThreads());
        platform.runTurn(() -> {
            for (int i = 0; i < platform.callbackThreads(); i++) {
                pool.execute(() -> {
                    begun.countDown();
                    awaitQuietly(begun);
                });
            }
            CompletableFuture<Void> ofAnotherThread = new CompletableFuture<>();
            new Thread(() -> pool.execute(() -> ofAnotherThread.complete(null))).start();
            ofAnotherThread.orTimeout(10, TimeUnit.SECONDS).join();
            assertEquals(platform.callbackThreads(), begun.getCount());
        });
        assertTrue(begun.await(10, TimeUnit.SECONDS), () -> begun.getCount() + " tasks wait behind blocked ones");
    }

    private static void awaitQuietly(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Test
    void onlyAnExecutorThatStaysBehindIsCalledBusy() throws Exception {
        Logger logger = (Logger) LoggerFactory.getLogger(Callbacks.class);
        Level before = logger.getLevel();
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        logger.addAppender(log);
        logger.setLevel(Level.WARN);
        try {
            Callbacks callbacks = new Callbacks(new SystemPlatform("test"), "behind", task -> {});
            long began = System.nanoTime();
            while (List.copyOf(log.list).stream()
                    .noneMatch(
                            line -> line.getFormattedMessage().startsWith("behind: the callback executor is busy"))) {
                CountDownLatch ran = new CountDownLatch(1);
                callbacks.run(ran::countDown, callbacks.platform().nanos());
                ran.await();
            }
            assertTrue(System.nanoTime() - began > TimeUnit.MILLISECONDS.toNanos(900));
        } finally {
            logger.detachAppender(log);
            logger.setLevel(before);
        }
    }

    @Test
    void aPoolOfTheNodeIsNotTheApplicationsExecutor() {
        SystemPlatform platform = new SystemPlatform("test");
        assertFalse(new Callbacks(platform, "test", platform.pool("own", 1, 1)).hasExecutorOfApplication());
        assertTrue(new Callbacks(platform, "test", Runnable::run).hasExecutorOfApplication());
    }
}
