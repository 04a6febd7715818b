package io.sinkron.runtime;

import io.sinkron.logging.Log;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Interrupts one task without blocking the caller, and keeps the interrupt away from the thread's next task.
 *
 * <p>{@link Thread#interrupt} closes the channel that the thread is reading, and that can take as long as the read
 * itself. A separate thread therefore delivers the interrupt. A task occupies at most one such thread. Thread-safe.
 */
@NullMarked
public final class Interrupter {
    private static final Log LOG = Log.of(Interrupter.class);

    /**
     * The number of short steps into which {@link #end} divides its wait for an interrupt to be delivered. A pause of
     * the whole process, such as a garbage collection, then uses up only one step instead of the entire wait.
     */
    private static final int END_STEPS = 10;

    private static final long END_STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** The unfinished delivery of an interrupt to the current thread, if {@link #end} has given up waiting for it. */
    private static final ThreadLocal<@Nullable CompletableFuture<Void>> OVERDUE = new ThreadLocal<>();

    private final Platform platform;
    private final Thread thread;

    /** The future of an interrupt that was requested, but whose delivery hasn't begun; null if there is none. */
    private @Nullable CompletableFuture<Void> requested;

    /** The future of the interrupt whose call of {@link Thread#interrupt} is in progress; null if there is none. */
    private @Nullable CompletableFuture<Void> delivering;

    private boolean wasInterrupted;
    private boolean hasEnded;

    /**
     * Creates an interrupter for the task that the calling thread is about to run. That thread must call {@link #end}
     * after the task.
     */
    public Interrupter(Platform platform) {
        this(platform, Thread.currentThread());
    }

    /**
     * Creates an interrupter for the task that runs on the given thread. If the thread exits after that task, calling
     * {@link #end} is optional.
     */
    public Interrupter(Platform platform, Thread thread) {
        this.platform = platform;
        this.thread = thread;
    }

    /** Interrupts the task soon, unless it has ended. Never blocks, so the caller may hold a monitor. */
    public void interrupt() {
        synchronized (this) {
            if (hasEnded) {
                return;
            }
            wasInterrupted = true;
            if (thread == Thread.currentThread()) {
                thread.interrupt();
                return;
            }
            if (requested != null) {
                return;
            }
            requested = new CompletableFuture<>();
            if (delivering != null) {
                return;
            }
        }
        platform.interruptPool().execute(this::deliver);
    }

    private void deliver() {
        CompletableFuture<Void> delivery = nextDelivery();
        while (delivery != null) {
            try {
                thread.interrupt();
            } catch (Throwable failed) {
                LOG.warn(
                        "Could not interrupt the thread {}, so the application's code on it may keep running",
                        thread.getName(),
                        failed);
            }
            delivery.complete(null);
            delivery = nextDelivery();
        }
    }

    private synchronized @Nullable CompletableFuture<Void> nextDelivery() {
        delivering = requested;
        requested = null;
        return delivering;
    }

    /** Completes when the interrupts so far have been delivered. That may never happen, so limit any wait for it. */
    public synchronized CompletableFuture<Void> whenDelivered() {
        CompletableFuture<Void> last = requested != null ? requested : delivering;
        return last != null ? last : CompletableFuture.completedFuture(null);
    }

    /**
     * Marks the task as ended, and must be called on the task's thread. The thread's interrupt flag is then in the same
     * state as if each interrupt had been delivered immediately. Further calls do nothing.
     *
     * <p>Waits up to a second for a delivery in progress, so the caller must not hold a monitor. The JDK sets the flag
     * before it closes a channel, so a delivery that blocks for longer has already had its effect on the thread.
     *
     * @return whether this call has ended a task that was interrupted
     */
    public boolean end() {
        CompletableFuture<Void> undelivered;
        CompletableFuture<Void> inProgress;
        synchronized (this) {
            boolean isAffected = wasInterrupted && !hasEnded;
            hasEnded = true;
            if (!isAffected) {
                return false;
            }
            undelivered = requested;
            inProgress = delivering;
            requested = null;
        }
        if (inProgress != null) {
            await(inProgress);
        }
        if (undelivered != null) {
            Thread.currentThread().interrupt();
            undelivered.complete(null);
        }
        return true;
    }

    /** As {@link #end}, but clears the interrupt flag if the result is true. */
    public boolean endAndClear() {
        boolean isAffected = end();
        if (isAffected) {
            Thread.interrupted();
        }
        return isAffected;
    }

    private void await(CompletableFuture<Void> delivery) {
        for (int step = 0; step < END_STEPS; step++) {
            if (platform.awaitUninterruptibly(delivery, END_STEP_NANOS)) {
                return;
            }
        }
        OVERDUE.set(delivery);
    }

    /**
     * Whether the calling thread can safely run another task. It can't while an interrupt for an earlier task is still
     * being delivered, because that interrupt could hit the next task. The risk arises if a subclass of {@link Thread}
     * blocks in {@code interrupt} before it sets the flag. A pool that gets its threads from the application must
     * therefore replace a thread that isn't reusable.
     */
    public static boolean isThreadReusable() {
        CompletableFuture<Void> delivery = OVERDUE.get();
        return delivery == null || delivery.isDone();
    }
}
