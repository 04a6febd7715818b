package io.sinkron.runtime;

import io.sinkron.runtime.Platform.Pool;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Makes the threads of one node, and ends them with it. They are daemons, and have the context class loader of the
 * thread that started the node, whichever thread happens to need them first.
 *
 * <p>No pool refuses a task after {@link #release}, because calls of a closed node must still end. Its threads only
 * stop waiting for further tasks. Thread-safe.
 */
@NullMarked
final class NodeThreads {
    private static final long IDLE_MILLIS = 10_000;
    private static final long RELEASED_IDLE_MILLIS = 5;

    private final @Nullable ClassLoader loader = Thread.currentThread().getContextClassLoader();

    // Weak, because caches, consumers and elections come and go. A running thread keeps itself and its pool.
    private final Set<Thread> threads = Collections.newSetFromMap(new WeakHashMap<>());
    private final Set<ThreadPoolExecutor> pools = Collections.newSetFromMap(new WeakHashMap<>());
    private final List<ForkJoinPool> callbackPools = new ArrayList<>(1);
    private final ScheduledThreadPoolExecutor timer;
    private long idleMillis = IDLE_MILLIS;

    /** @param name the prefix of the timer's name */
    NodeThreads(String name) {
        timer = new ScheduledThreadPoolExecutor(1, task -> thread(name + "-timer", task));
        timer.setRemoveOnCancelPolicy(true);
        endWhenIdle(timer);
    }

    /** See {@link Platform#after}. */
    Runnable after(long nanos, Runnable step) {
        var planned = timer.schedule(step, nanos, TimeUnit.NANOSECONDS);
        return () -> planned.cancel(false);
    }

    /** See {@link Platform#thread}. */
    Thread thread(String name, Runnable code) {
        return adopt(new Thread(code), name);
    }

    private synchronized <T extends Thread> T adopt(T thread, String name) {
        thread.setName(name);
        thread.setDaemon(true);
        thread.setContextClassLoader(loader);
        threads.add(thread);
        return thread;
    }

    /** See {@link Platform#pool}. */
    Pool pool(String name, int most, int waiting) {
        AtomicInteger number = new AtomicInteger();
        ThreadPoolExecutor pool = new ThreadPoolExecutor(
                waiting == 0 ? 0 : most,
                most,
                IDLE_MILLIS,
                TimeUnit.MILLISECONDS,
                waiting == 0 ? new SynchronousQueue<>() : new LinkedBlockingQueue<>(waiting),
                task -> thread(name + "-" + number.incrementAndGet(), task));
        endWhenIdle(pool);
        return pool::execute;
    }

    private synchronized void endWhenIdle(ThreadPoolExecutor pool) {
        pool.setKeepAliveTime(idleMillis, TimeUnit.MILLISECONDS);
        pool.allowCoreThreadTimeOut(true);
        pools.add(pool);
    }

    /** See {@link SystemPlatform#callbackPool}. */
    synchronized Pool callbackPool(String name, int parallelism) {
        AtomicInteger number = new AtomicInteger();
        ForkJoinPool pool = new ForkJoinPool(
                parallelism,
                owner -> adopt(
                        ForkJoinPool.defaultForkJoinWorkerThreadFactory.newThread(owner),
                        name + "-" + number.incrementAndGet()),
                null,
                true,
                0,
                Platform.STRETCH * parallelism,
                1,
                saturated -> true,
                IDLE_MILLIS,
                TimeUnit.MILLISECONDS);
        callbackPools.add(pool);
        // The idle time of a ForkJoinPool is fixed, so it is shut down, and another pool takes what comes later.
        Pool late = pool(name + "-late", parallelism, Integer.MAX_VALUE);
        return task -> {
            try {
                pool.execute(task);
            } catch (RejectedExecutionException released) {
                late.execute(task);
            }
        };
    }

    /** See {@link Platform#runForApplication}. The thread may be one of the application's own executor. */
    void runForApplication(Runnable code) {
        Thread thread = Thread.currentThread();
        ClassLoader before = thread.getContextClassLoader();
        boolean isChanged = before != loader && setLoader(thread, loader);
        try {
            code.run();
        } finally {
            if (isChanged) {
                setLoader(thread, before);
            }
        }
    }

    /** The workers of some common pools refuse another loader. */
    private static boolean setLoader(Thread thread, @Nullable ClassLoader wanted) {
        try {
            thread.setContextClassLoader(wanted);
            return true;
        } catch (SecurityException refused) {
            return false;
        }
    }

    /** Lets each thread end as soon as it is idle. Delayed steps run at once: they end what is still open. */
    synchronized void release() {
        idleMillis = RELEASED_IDLE_MILLIS;
        pools.forEach(pool -> pool.setKeepAliveTime(idleMillis, TimeUnit.MILLISECONDS));
        callbackPools.forEach(ForkJoinPool::shutdown);
        for (Runnable step : List.copyOf(timer.getQueue())) {
            if (timer.remove(step)) {
                timer.execute(step);
            }
        }
    }

    /** See {@link Platform#awaitThreads}. One of these threads doesn't wait, because the others may wait for it. */
    void await(long nanos, LongSupplier clock) {
        long end = clock.getAsLong() + nanos;
        boolean isInterrupted = false;
        for (Thread other = alive(); other != null && end - clock.getAsLong() > 0; other = alive()) {
            try {
                TimeUnit.NANOSECONDS.timedJoin(other, end - clock.getAsLong());
            } catch (InterruptedException again) {
                isInterrupted = true;
            }
        }
        if (isInterrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private synchronized @Nullable Thread alive() {
        return threads.contains(Thread.currentThread())
                ? null
                : threads.stream().filter(Thread::isAlive).findAny().orElse(null);
    }
}
