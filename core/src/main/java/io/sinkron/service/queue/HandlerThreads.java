package io.sinkron.service.queue;

import io.sinkron.logging.Log;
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

/**
 * The thread pool that queue subscriptions share for their handlers. It grows and shrinks with the number of running
 * handlers, and no task has to wait for another to finish. The pool has no limit of its own, because each
 * subscription's concurrency limits its tasks.
 *
 * <p>Only one thread is started or woken at a time. After it has taken a task, it starts or wakes the next thread if
 * tasks are left. A burst of quick tasks therefore needs few threads, while each blocking task gets its own.
 * Thread-safe.
 */
@NullMarked
final class HandlerThreads {
    private static final Log LOG = Log.of(HandlerThreads.class);
    private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** Work for a thread. Exactly one of the two methods is called. */
    interface Task {
        /** Runs on a pool thread. It may change the thread's name and context class loader while it runs. */
        void run(boolean isThreadOfFactory);

        /** Called instead of {@link #run} if the process can't start another thread. Must not block. */
        void refused();
    }

    private final Platform platform;
    private final String name;
    private final @Nullable ThreadFactory factory;
    private final Deque<Task> tasks = new ArrayDeque<>();

    /**
     * The futures on which the idle threads wait, one for each. The thread that became idle last is woken first, so
     * surplus threads time out.
     */
    private final Deque<CompletableFuture<Void>> idle = new ArrayDeque<>();

    private boolean isThreadComing;
    private boolean isClosed;

    /**
     * @param name the name of the pool's threads between tasks; not applied to threads from the factory
     * @param factory the application's thread factory; null to use the node's daemon threads
     */
    HandlerThreads(Platform platform, String name, @Nullable ThreadFactory factory) {
        this.platform = platform;
        this.name = name;
        this.factory = factory;
    }

    /** Queues the task for a pool thread. The task is refused if no thread can be started. Never blocks. */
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

    /**
     * The body of a new thread of the node. If the application has a thread factory, this thread only starts a worker
     * from that factory and then ends, or runs the tasks itself if the factory fails. The factory is called here
     * because it is application code, which may block.
     */
    private void begin() {
        if (factory == null) {
            work(false);
            return;
        }
        try {
            Thread successor = Objects.requireNonNull(
                    factory.newThread(platform.guarded(() -> work(true))),
                    "the consumer's thread factory returned null");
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

    /** Removes a timed-out thread from {@link #idle}. Returns false if the thread was woken at the last moment. */
    @SuppressWarnings("ReferenceEquality") // asks for the same instance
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
