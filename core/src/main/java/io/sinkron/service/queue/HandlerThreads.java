package io.sinkron.service.queue;

import io.sinkron.runtime.Interrupter;
import io.sinkron.runtime.Platform;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The threads that subscriptions share for their handlers. Their number follows the handlers that run, and no task
 * waits for another one's end. The subscriptions bound both the tasks and the threads, by their concurrency.
 *
 * <p>Only one thread is started or woken at a time. When it has taken a task, it calls the next thread if tasks are
 * left. So a burst of quick tasks is done by the threads that finish first, and each task that blocks gets a thread.
 * Thread-safe.
 */
@NullMarked
final class HandlerThreads {
    private static final Logger LOG = LoggerFactory.getLogger(HandlerThreads.class);
    private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** Work for a thread. Exactly one of the two methods is called. */
    interface Task {
        /** Runs on one of the threads. It may change the thread's name and context class loader for its own duration. */
        void run(boolean isThreadOfFactory);

        /** Takes the news that the process can start no further thread. Must not block. */
        void refused();
    }

    private final Platform platform;
    private final String name;
    private final @Nullable ThreadFactory factory;
    private final Deque<Task> tasks = new ArrayDeque<>();

    /** Each idle thread waits for one of these. The last one is woken first, so that surplus threads end. */
    private final Deque<CompletableFuture<Void>> idle = new ArrayDeque<>();

    private boolean isThreadComing;
    private boolean isClosed;

    /**
     * @param name the name of a thread without a task
     * @param factory null for daemon threads of the node
     */
    HandlerThreads(Platform platform, String name, @Nullable ThreadFactory factory) {
        this.platform = platform;
        this.name = name;
        this.factory = factory;
    }

    /** Lets a thread run the task soon. Never blocks. */
    void execute(Task task) {
        synchronized (this) {
            tasks.add(task);
        }
        callThread();
    }

    private void callThread() {
        CompletableFuture<Void> sleeper;
        synchronized (this) {
            if (tasks.isEmpty() || isThreadComing) {
                return;
            }
            isThreadComing = true;
            sleeper = idle.pollLast();
        }
        if (sleeper != null) {
            sleeper.complete(null);
            return;
        }
        try {
            platform.thread(name, this::begin).start();
        } catch (OutOfMemoryError none) {
            refuseAll();
        }
    }

    private void refuseAll() {
        List<Task> refused;
        synchronized (this) {
            isThreadComing = false;
            refused = List.copyOf(tasks);
            tasks.clear();
        }
        LOG.warn(
                "The process cannot start threads for {} handler(s), so their messages return to the"
                        + " queue. Check its thread limit",
                refused.size());
        refused.forEach(Task::refused);
    }

    /** The factory is code of the application, so a new thread of the node calls it, and then leaves its place. */
    private void begin() {
        if (factory == null) {
            work(false);
            return;
        }
        try {
            Thread successor = Objects.requireNonNull(
                    factory.newThread(() -> work(true)), "the consumer's thread factory returned null");
            successor.setContextClassLoader(Thread.currentThread().getContextClassLoader());
            successor.start();
        } catch (Throwable none) {
            LOG.warn(
                    "The thread factory of a consumer has failed; one of the node's threads runs the handler instead",
                    none);
            work(false);
        }
    }

    private void work(boolean isThreadOfFactory) {
        Thread thread = Thread.currentThread();
        ClassLoader loader = thread.getContextClassLoader();
        for (Task task = next(true); task != null; task = next(false)) {
            callThread();
            task.run(isThreadOfFactory);
            if (!Interrupter.isThreadReusable()) {
                return;
            }
            thread.setContextClassLoader(loader);
            if (!isThreadOfFactory) {
                thread.setName(name);
            }
        }
    }

    /** Waits for the calling thread's next task. Returns null if the thread is to end. */
    private @Nullable Task next(boolean isNew) {
        for (boolean wasCalled = isNew; ; wasCalled = true) {
            CompletableFuture<Void> call;
            synchronized (this) {
                isThreadComing &= !wasCalled;
                if (!tasks.isEmpty() || isClosed) {
                    return tasks.poll();
                }
                call = new CompletableFuture<>();
                idle.add(call);
            }
            if (!platform.awaitUninterruptibly(call, IDLE_NANOS) && leaves(call)) {
                return null;
            }
        }
    }

    /** Returns false if the thread was called at the last moment. */
    private synchronized boolean leaves(CompletableFuture<Void> call) {
        return idle.removeIf(each -> each == call);
    }

    /** Lets each thread end as soon as it has no task. */
    void close() {
        List<CompletableFuture<Void>> sleepers;
        synchronized (this) {
            isClosed = true;
            sleepers = List.copyOf(idle);
            idle.clear();
        }
        sleepers.forEach(sleeper -> sleeper.complete(null));
    }
}
