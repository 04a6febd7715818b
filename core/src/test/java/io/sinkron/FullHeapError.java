package io.sinkron;

import java.util.concurrent.atomic.AtomicBoolean;

/** An error as it strikes in a full heap: the first attempt to describe it, such as for a log line, fails as well. */
@SuppressWarnings("serial")
public final class FullHeapError extends OutOfMemoryError {
    private final AtomicBoolean isFull = new AtomicBoolean(true);

    @Override
    public String getMessage() {
        if (isFull.getAndSet(false)) {
            throw new OutOfMemoryError("Java heap space");
        }
        return "Java heap space";
    }

    /** Throws a new error of this kind. */
    @SuppressWarnings("DoNotCallSuggester")
    public static void strike() {
        throw new FullHeapError();
    }
}
