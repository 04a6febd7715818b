package io.sinkron.runtime;

import io.sinkron.logging.ServingThreads;
import io.sinkron.machine.cache.LineTable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.NullMarked;

/**
 * The thread that stores the current time in the cache's {@link LineTable} once a millisecond, which is called a
 * <em>tick</em>. Reads in the mode {@link io.sinkron.cache.ReadMode#TICK} check the node's lease against that time,
 * which is cheaper than reading the clock.
 *
 * <p>The thread stops ticking after a few seconds without a cache hit. It tells the table that it has stopped, because
 * a lease would never appear to expire if the stored time stood still. Reads then use the clock, and the thread checks
 * once a second whether it is needed again.
 */
@NullMarked
final class Ticker implements Runnable {
    private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final long STOP_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final int TICKS_WITHOUT_HITS = 2_000;

    private final LineTable lines;
    private final int idleTicks;
    private final Thread thread;
    private volatile boolean isStopped;

    Ticker(String name, LineTable lines) {
        this(name, lines, TICKS_WITHOUT_HITS);
    }

    /**
     * Creates a ticker without starting it.
     *
     * @param idleTicks the number of ticks between two checks for cache hits; ticking stops if a check finds no new
     *     hit. The idle thread checks every {@code idleTicks / 2} milliseconds whether it is needed again
     */
    Ticker(String name, LineTable lines, int idleTicks) {
        this.lines = lines;
        this.idleTicks = idleTicks;
        this.thread = new Thread(ServingThreads.marked(this), name);
        thread.setDaemon(true);
    }

    void start() {
        thread.start();
    }

    /** Stops the thread and waits briefly for it. A short wait is enough, because the thread does no blocking work. */
    void stop() {
        isStopped = true;
        LockSupport.unpark(thread);
        Uninterrupted.join(thread, STOP_NANOS);
    }

    @Override
    public void run() {
        while (!isStopped) {
            if (lines.isTickWanted()) {
                tick();
            }
            LockSupport.parkNanos(this, idleTicks / 2 * TICK_NANOS);
        }
    }

    /** Updates the time once a millisecond, until the cache has had no hit for {@link #idleTicks} ticks. */
    private void tick() {
        try {
            long hits = lines.stats().hits();
            for (int ticks = 1; !isStopped; ticks++) {
                lines.tick(SystemClock.nanos());
                LockSupport.parkNanos(this, TICK_NANOS);
                if (ticks % idleTicks == 0) {
                    long before = hits;
                    hits = lines.stats().hits();
                    if (hits == before) {
                        return;
                    }
                }
            }
        } finally {
            lines.stopTicking();
        }
    }
}
