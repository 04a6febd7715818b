package io.sinkron.runtime;

import io.sinkron.Finding;
import io.sinkron.FindingCode;
import io.sinkron.logging.ServingThreads;
import java.util.List;
import java.util.concurrent.ThreadFactory;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Watches the threads without which a transport or store can't work, such as Netty's event loops. Nothing replaces such
 * a thread when an {@link Error} has ended it. The transport or store (the <em>adapter</em>) then lists the finding
 * {@code node-stopped}, and the node that reads this finding stops. The threads are also marked as
 * {@link ServingThreads}, so that logging never blocks them. Thread-safe.
 */
@NullMarked
public final class AdapterThreads {
    private volatile @Nullable Thread dead;
    private volatile boolean isClosed;

    /** Creates an instance for the threads of one adapter. */
    public AdapterThreads() {}

    /** Wraps a factory so that {@link #findings} reports it if one of its threads ends before {@link #close}. */
    public ThreadFactory watched(ThreadFactory factory) {
        return code -> factory.newThread(() -> {
            Thread current = Thread.currentThread();
            try {
                ServingThreads.run(code);
            } finally {
                // Netty catches an Error and lets the thread end normally, so any exit before close() is a failure.
                if (!isClosed) {
                    dead = current;
                }
            }
        });
    }

    /** Returns the finding for the adapter to list if one of its threads has died. */
    public List<Finding> findings() {
        Thread thread = dead;
        return thread == null
                ? List.of()
                : List.of(FindingCode.NODE_STOPPED.finding(
                        "the thread " + thread.getName() + " has died. Look for an OutOfMemoryError or another Error"));
    }

    /** Notes that the adapter is about to end its threads on purpose. */
    public void close() {
        isClosed = true;
    }
}
