package io.sinkron.simulation;

import io.sinkron.runtime.Platform;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Delayed;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.RunnableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * An executor over virtual time: each task runs on a thread of its own in the client's process. The futures that it
 * returns may be waited for by threads of that process. Thread-safe as its platform is: one thread runs at a time.
 */
final class ClientScheduler extends AbstractExecutorService implements ScheduledExecutorService {
    private final Platform platform;
    private final String name;
    private final Set<Task<?>> unfinished = new LinkedHashSet<>();
    private final CompletableFuture<Void> terminated = new CompletableFuture<>();
    private boolean isShutdown;

    ClientScheduler(Platform platform, String name) {
        this.platform = platform;
        this.name = name;
    }

    private final class Task<V> extends FutureTask<V> implements ScheduledFuture<V> {
        private final CompletableFuture<Void> end = new CompletableFuture<>();
        private final long periodNanos;
        private final boolean isFixedRate;
        private long dueNanos;
        private boolean isStarted;

        Task(Callable<V> code, long delayNanos, long periodNanos, boolean isFixedRate) {
            super(code);
            this.periodNanos = periodNanos;
            this.isFixedRate = isFixedRate;
            this.dueNanos = platform.nanos() + Math.max(0, delayNanos);
        }

        void plan() {
            isStarted = false;
            unfinished.add(this);
            platform.after(Math.max(0, dueNanos - platform.nanos()), () -> {
                if (!isDone()) {
                    isStarted = true;
                    platform.thread(name, this).start();
                }
            });
        }

        @Override
        public void run() {
            if (periodNanos == 0) {
                super.run();
            } else if (runAndReset() && !isShutdown) {
                dueNanos = (isFixedRate ? dueNanos : platform.nanos()) + periodNanos;
                plan();
            } else {
                cancel(false);
            }
        }

        @Override
        protected void done() {
            unfinished.remove(this);
            end.complete(null);
            terminateIfDone();
        }

        @Override
        public V get() throws InterruptedException, ExecutionException {
            platform.await(end, Platform.FOREVER);
            return super.get();
        }

        @Override
        public V get(long timeout, TimeUnit unit) throws InterruptedException, ExecutionException, TimeoutException {
            if (!platform.await(end, unit.toNanos(timeout))) {
                throw new TimeoutException("the simulated task did not finish within " + timeout + " " + unit);
            }
            return super.get();
        }

        @Override
        public long getDelay(TimeUnit unit) {
            return unit.convert(dueNanos - platform.nanos(), TimeUnit.NANOSECONDS);
        }

        @Override
        public int compareTo(Delayed other) {
            return Long.compare(getDelay(TimeUnit.NANOSECONDS), other.getDelay(TimeUnit.NANOSECONDS));
        }
    }

    private <V> Task<V> plan(Callable<V> code, long delay, long period, TimeUnit unit, boolean isFixedRate) {
        if (isShutdown) {
            throw new RejectedExecutionException("the executor of " + name + " is shut down");
        }
        Task<V> task = new Task<>(code, unit.toNanos(delay), unit.toNanos(period), isFixedRate);
        task.plan();
        return task;
    }

    @Override
    public void execute(Runnable command) {
        schedule(command, 0, TimeUnit.NANOSECONDS);
    }

    /** A future that {@link #submit} returns: it waits by the platform. */
    @Override
    protected <T> RunnableFuture<T> newTaskFor(Callable<T> callable) {
        return new Task<>(callable, 0, 0, false);
    }

    @Override
    protected <T> RunnableFuture<T> newTaskFor(Runnable runnable, T value) {
        return newTaskFor(Executors.callable(runnable, value));
    }

    @Override
    public ScheduledFuture<?> schedule(Runnable command, long delay, TimeUnit unit) {
        return plan(Executors.callable(command), delay, 0, unit, false);
    }

    @Override
    public <V> ScheduledFuture<V> schedule(Callable<V> callable, long delay, TimeUnit unit) {
        return plan(callable, delay, 0, unit, false);
    }

    @Override
    public ScheduledFuture<?> scheduleAtFixedRate(Runnable command, long initialDelay, long period, TimeUnit unit) {
        return plan(Executors.callable(command), initialDelay, positive(period), unit, true);
    }

    @Override
    public ScheduledFuture<?> scheduleWithFixedDelay(Runnable command, long initialDelay, long delay, TimeUnit unit) {
        return plan(Executors.callable(command), initialDelay, positive(delay), unit, false);
    }

    private static long positive(long period) {
        if (period <= 0) {
            throw new IllegalArgumentException("a scheduled task's period is " + period + ", it must be at least 1");
        }
        return period;
    }

    /** Takes no more tasks. Delayed ones still run, periodic ones end. */
    @Override
    public void shutdown() {
        isShutdown = true;
        List.copyOf(unfinished).stream()
                .filter(task -> task.periodNanos > 0 && !task.isStarted)
                .forEach(task -> task.cancel(false));
        terminateIfDone();
    }

    @Override
    public List<Runnable> shutdownNow() {
        isShutdown = true;
        List<Runnable> never = new ArrayList<>();
        for (Task<?> task : List.copyOf(unfinished)) {
            if (!task.isStarted) {
                never.add(task);
            }
            task.cancel(true);
        }
        terminateIfDone();
        return never;
    }

    private void terminateIfDone() {
        if (isShutdown && unfinished.isEmpty()) {
            terminated.complete(null);
        }
    }

    @Override
    public boolean isShutdown() {
        return isShutdown;
    }

    @Override
    public boolean isTerminated() {
        return terminated.isDone();
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) throws InterruptedException {
        return platform.await(terminated, unit.toNanos(timeout));
    }
}
