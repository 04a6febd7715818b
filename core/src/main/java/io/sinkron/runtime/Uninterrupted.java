package io.sinkron.runtime;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Methods that keep waiting when the thread is interrupted, and restore its interrupt flag afterwards. They let a node
 * be closed even on an interrupted thread, such as a pool's worker after {@code shutdownNow()}.
 */
@NullMarked
final class Uninterrupted {
    private Uninterrupted() {}

    /** An interruptible wait with a timeout. It returns true if the awaited event has occurred. */
    @FunctionalInterface
    private interface Wait {
        boolean upTo(long nanos) throws InterruptedException;
    }

    /** Waits until the future is done, or the time is over. Returns whether it is done. */
    static boolean await(CompletableFuture<?> future, long nanos) {
        CountDownLatch done = new CountDownLatch(1);
        var _ = future.whenComplete((value, error) -> done.countDown());
        return run(nanos, left -> done.await(left, TimeUnit.NANOSECONDS));
    }

    /** Waits until the thread has ended, or the time is over. */
    static void join(Thread thread, long nanos) {
        run(nanos, left -> {
            TimeUnit.NANOSECONDS.timedJoin(thread, left);
            return !thread.isAlive();
        });
    }

    private static boolean run(long nanos, Wait wait) {
        long end = SystemClock.nanos() + nanos;
        boolean isInterrupted = false;
        boolean isDone = false;
        long left = nanos;
        while (!isDone && left > 0) {
            try {
                isDone = wait.upTo(left);
            } catch (InterruptedException e) {
                isInterrupted = true;
            }
            left = end - SystemClock.nanos();
        }
        if (isInterrupted) {
            Thread.currentThread().interrupt();
        }
        return isDone;
    }
}
