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
 * Runs code of a blocking call on the very thread that waits for the call. So a loader sees the transaction, the security context and the locks of its caller. Code that comes when the
 * thread no longer waits runs on the application's executor, since other callers may wait for it as well. Thread-safe.
 */
@NullMarked
final class CallingThread {
    /** A chain of causes may be a circle. */
    private static final int MAX_CAUSES = 64;

    private final Callbacks callbacks;
    private final Thread thread = Thread.currentThread();
    private final Deque<Runnable> given = new ArrayDeque<>();
    private final Signal change = new Signal();
    private boolean isOver;

    CallingThread(Callbacks callbacks) {
        this.callbacks = callbacks;
    }

    /** Runs code on the calling thread, or on the executor if that thread has gone. */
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
     * Whether code that has just ended on the current thread ran for this caller, and was interrupted. Libraries report
     * that in exceptions of their own. An {@link java.io.InterruptedIOException} alone doesn't count, because a socket's
     * timeout is one.
     *
     * @param thrown null if the code has returned
     */
    boolean wasInterrupted(@Nullable Throwable thrown) {
        // One catch block often takes both an IOException and an InterruptedException, and sets the flag for either.
        return thread.equals(Thread.currentThread())
                && (isFromInterrupt(thrown) || (thread.isInterrupted() && !hasCause(thrown, CallingThread::isOfStore)));
    }

    /** Whether a failure has a cause that only an interrupt brings about. */
    static boolean isFromInterrupt(@Nullable Throwable thrown) {
        return hasCause(
                thrown, cause -> cause instanceof InterruptedException || cause instanceof ClosedByInterruptException);
    }

    /** The timeouts of sockets, HTTP, JDBC and futures have no common type, and core doesn't read their modules. */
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

    /** The call has ended: its thread needn't wait any more. */
    void end() {
        synchronized (this) {
            isOver = true;
        }
        change.wakeAll();
    }

    /** Waits for the next task. Returns null when the call has ended. */
    private @Nullable Runnable next() throws InterruptedException {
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
            callbacks.platform().await(next, Platform.FOREVER);
        }
    }

    /** Runs submitted tasks on the calling thread until the call ends or the thread is interrupted. The interrupt flag stays set. */
    void help() {
        try {
            for (Runnable next = next(); next != null; next = next()) {
                next.run();
            }
        } catch (InterruptedException givenUp) {
            Thread.currentThread().interrupt();
        }
        end();
        // Nothing is added any more.
        given.forEach(code -> callbacks.run(code, callbacks.platform().nanos()));
    }
}
