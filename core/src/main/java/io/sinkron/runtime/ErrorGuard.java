package io.sinkron.runtime;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * Notices when an {@link Error} aborts the library's own code on a thread or timer of one node. The aborted code can't
 * be resumed, so a consumer or a session that depends on it would hang unnoticed. The guard therefore stops the node,
 * which makes the failure visible to the application. The code that calls a handler, loader or job catches their errors
 * before they get here.
 *
 * <p>The usual error is a full heap, so nothing on the way from an error to the stop allocates memory. Thread-safe.
 */
@NullMarked
final class ErrorGuard {
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
    private static final int MOST_PAUSES = 240;
    private static final int ROOM_BYTES = 2 << 20;

    /** Written only so that the compiler keeps the allocation in {@link #awaitRoom}. */
    @SuppressWarnings("UnusedVariable")
    private static volatile Object room = "";

    static {
        // The JVM allocates when it first resolves a class or a string constant, so run this class's code once in
        // advance, while the heap has room.
        new ErrorGuard().check(new RuntimeException(new OutOfMemoryError("")));
        LockSupport.parkNanos(0);
    }

    private volatile Consumer<Throwable> stop = error -> {};

    /** Sets the callback that stops the node. The callback must not allocate memory. */
    void onError(Consumer<Throwable> step) {
        stop = step;
    }

    /** Wraps code so that anything it throws is passed to {@link #check}, and then rethrown. */
    Runnable guarded(Runnable code) {
        return () -> {
            try {
                code.run();
            } catch (Throwable failure) {
                check(failure);
                throw failure;
            }
        };
    }

    /**
     * Stops the node if a failure is an {@link Error} or has one as its direct cause. The {@link OutOfMemoryError} of a
     * thread that can't be started is ignored, because the start can be retried.
     */
    void check(Throwable failure) {
        Throwable cause = failure instanceof Error ? failure : failure.getCause();
        if (cause instanceof Error && (isOutOfMemory(cause) || !(cause instanceof OutOfMemoryError))) {
            stop.accept(cause);
        }
    }

    /** Whether a failure is an {@link OutOfMemoryError}, other than the one for a thread that can't be started. */
    static boolean isOutOfMemory(Throwable failure) {
        if (!(failure instanceof OutOfMemoryError)) {
            return false;
        }
        String message = failure.getMessage();
        return message == null || !message.contains("thread");
    }

    /** Waits up to a minute until the heap has room for the work of stopping a node. */
    static void awaitRoom() {
        for (int i = 0; i < MOST_PAUSES; i++) {
            try {
                room = new byte[ROOM_BYTES];
                room = "";
                return;
            } catch (OutOfMemoryError stillFull) {
                LockSupport.parkNanos(PAUSE_NANOS);
            }
        }
    }
}
