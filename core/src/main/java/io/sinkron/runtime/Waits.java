package io.sinkron.runtime;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Waits for futures without running other tasks on the calling thread.
 *
 * <p>On a worker of the common pool, {@link CompletableFuture#join} and {@link CompletableFuture#get} run the pool's
 * other tasks, which then share the caller's transaction and locks. They also throw in a pool that can't add a thread.
 * The methods of this class avoid both problems. They always wait in real time, so code that must also run in the
 * simulator uses {@link Platform#await} instead.
 */
@NullMarked
public final class Waits {
    private Waits() {}

    /**
     * Waits for the result like {@link CompletableFuture#join}. An interrupt doesn't end the wait, and the thread's
     * interrupt flag is preserved.
     */
    public static <T extends @Nullable Object> T join(CompletableFuture<T> future) {
        boolean isInterrupted = false;
        while (mustAwait(future)) {
            try {
                await(future, Platform.FOREVER);
            } catch (InterruptedException again) {
                isInterrupted = true;
            }
        }
        if (isInterrupted) {
            Thread.currentThread().interrupt();
        }
        return future.join();
    }

    /** Waits for the result like {@link CompletableFuture#get()}, and throws the same exceptions. */
    public static <T extends @Nullable Object> T get(CompletableFuture<T> future)
            throws InterruptedException, ExecutionException {
        if (mustAwait(future)) {
            await(future, Platform.FOREVER);
        }
        return future.get();
    }

    /**
     * Whether the caller must wait with {@link #await} before it asks the future for its result. A
     * {@link TrackedFuture} is exempt: its own methods wait safely, and work even if the application's executor is
     * busy.
     */
    private static boolean mustAwait(CompletableFuture<?> future) {
        return !(future instanceof TrackedFuture) && !future.isDone();
    }

    /**
     * Waits until a future is done, successfully or not, or the time is over.
     *
     * @param nanos how long to wait, or {@link Platform#FOREVER}
     * @return whether the future is done
     */
    public static boolean await(CompletableFuture<?> future, long nanos) throws InterruptedException {
        if (future.isDone()) {
            return true;
        }
        CompletableFuture<Void> givenUp = new CompletableFuture<>();
        Parking parking = new Parking(nanos);
        // Completing givenUp makes anyOf unregister its callback from the future. Otherwise, repeated waits that time
        // out would pile up callbacks on the same future.
        var _ = CompletableFuture.anyOf(future, givenUp).whenComplete((value, error) -> parking.wake());
        try {
            ForkJoinPool.managedBlock(parking);
        } catch (InterruptedException | RuntimeException | OutOfMemoryError noSubstitute) {
            // The pool can't add a thread to compensate for this one, or is stopping. Wait without its help.
            parking.block();
        }
        if (future.isDone()) {
            return true;
        }
        givenUp.complete(null);
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        return false;
    }

    /** Parks the thread that created it until it is woken or interrupted, or the time is over. */
    private static final class Parking implements ForkJoinPool.ManagedBlocker {
        private final Thread thread = Thread.currentThread();
        private final long beginNanos = SystemClock.nanos();
        private final long nanos;
        private volatile boolean isWoken;

        Parking(long nanos) {
            this.nanos = Math.max(0, nanos);
        }

        void wake() {
            isWoken = true;
            if (thread != Thread.currentThread()) {
                LockSupport.unpark(thread);
            }
        }

        private long leftNanos() {
            return nanos - (SystemClock.nanos() - beginNanos);
        }

        @Override
        public boolean isReleasable() {
            return isWoken || thread.isInterrupted() || leftNanos() <= 0;
        }

        @Override
        public boolean block() {
            while (!isReleasable()) {
                if (nanos == Platform.FOREVER) {
                    LockSupport.park(this);
                } else {
                    LockSupport.parkNanos(this, leftNanos());
                }
            }
            return true;
        }
    }
}
