package io.sinkron.runtime;

import org.jspecify.annotations.NullMarked;

/**
 * The thread of a node's event loop. A blocking call on this thread would wait forever, because the same thread has to
 * produce its answer. Blocking calls therefore check {@link #isCurrent} first.
 */
@NullMarked
public final class LoopThread extends Thread {
    LoopThread(Runnable loop, String name) {
        super(loop, name);
        setDaemon(true);
    }

    /** Whether the calling thread is the event loop thread of any node. */
    public static boolean isCurrent() {
        return Thread.currentThread() instanceof LoopThread;
    }
}
