package io.sinkron.service.cache;

import io.sinkron.runtime.Callbacks;
import io.sinkron.runtime.Platform;
import io.sinkron.runtime.Signal;
import java.net.ConnectException;
import java.nio.channels.ClosedByInterruptException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Runs application code, such as a cache loader, on the thread that is blocked in the call that needs it. The code
 * therefore sees its caller's transaction, security context and locks. Code that is submitted after the thread has
 * stopped waiting must still run, because other callers may need its result. It is passed to {@link #callbacks}, called
 * the <em>executor</em> below. Thread-safe.
 */
@NullMarked
final class CallingThread {
    /** Limits the walk through an exception's causes, because they may form a cycle. */
    private static final int MAX_CAUSES = 64;

    private final Callbacks callbacks;
    private final Thread thread = Thread.currentThread();
    private final Deque<Runnable> given = new ArrayDeque<>();
    private final Signal change = new Signal();
    private boolean isOver;

    CallingThread(Callbacks callbacks) {
        this.callbacks = callbacks;
    }

    /** Runs code on the calling thread, or on the executor if that thread has stopped waiting. */
    void run(Runnable code, long beginBy) {
        boolean isLate;
        synchronized (this) {
            isLate = isOver;
            if (!isLate) {
                given.add(code);
            }
        }
        if (isLate) {
            callbacks.run(code, beginBy);
        } else {
            change.wakeAll();
        }
    }

    /**
     * Returns whether the code that has just ended ran on the calling thread and was interrupted. Libraries often wrap
     * an interrupt in their own exceptions, so the causes are checked too. An {@link java.io.InterruptedIOException}
     * alone doesn't count, because a socket timeout is also of that type.
     *
     * @param thrown the code's exception; null if it returned normally
     */
    boolean wasInterrupted(@Nullable Throwable thrown) {
        // A set interrupt flag normally counts as an interrupt. It is ignored after a timeout or a failed connect,
        // because applications often catch IOException and InterruptedException together, and set the flag for both.
        return thread.equals(Thread.currentThread())
                && (isFromInterrupt(thrown) || (thread.isInterrupted() && !hasCause(thrown, CallingThread::isOfStore)));
    }

    /** Whether the failure or one of its causes is an exception that only an interrupt produces. */
    static boolean isFromInterrupt(@Nullable Throwable thrown) {
        return hasCause(
                thrown, cause -> cause instanceof InterruptedException || cause instanceof ClosedByInterruptException);
    }

    /**
     * Whether an exception reports a failed connect or a timeout, for example from the application's database. Timeouts
     * are recognized by class name, because the timeout exceptions of sockets, HTTP and JDBC share no specific type.
     */
    private static boolean isOfStore(Throwable cause) {
        return cause instanceof ConnectException || cause.getClass().getName().endsWith("TimeoutException");
    }

    private static boolean hasCause(@Nullable Throwable thrown, Predicate<Throwable> test) {
        Throwable cause = thrown;
        for (int i = 0; cause != null && i < MAX_CAUSES; i++) {
            if (test.test(cause)) {
                return true;
            }
            cause = cause.getCause();
        }
        return false;
    }

    /** Notes that the call has ended, so that the calling thread stops waiting for tasks. */
    void end() {
        synchronized (this) {
            isOver = true;
        }
        change.wakeAll();
    }

    /** Waits for the next task. Returns null when the call has ended, or its deadline has passed. */
    private @Nullable Runnable next(long deadlineNanos) throws InterruptedException {
        while (true) {
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
            CompletableFuture<Void> next;
            synchronized (this) {
                if (isOver || !given.isEmpty()) {
                    return isOver ? null : given.poll();
                }
                next = change.next();
            }
            // Wait only until the deadline, because end() may never be called: a StackOverflowError on this thread can
            // abort the step that would have called it.
            Platform platform = callbacks.platform();
            if (!platform.await(next, deadlineNanos - platform.nanos())) {
                return null;
            }
        }
    }

    /**
     * Runs submitted tasks on the calling thread until the call ends, its deadline passes, or the thread is interrupted.
     * The interrupt flag stays set.
     */
    void help(long deadlineNanos) {
        try {
            for (Runnable next = next(deadlineNanos); next != null; next = next(deadlineNanos)) {
                next.run();
            }
        } catch (InterruptedException givenUp) {
            Thread.currentThread().interrupt();
        }
        end();
        // Pass the remaining tasks to the executor. No lock is needed, because nothing is added after end().
        given.forEach(code -> callbacks.run(code, callbacks.platform().nanos()));
    }
}
