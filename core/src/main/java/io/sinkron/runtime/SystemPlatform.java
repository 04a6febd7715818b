package io.sinkron.runtime;

import java.security.SecureRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.LockSupport;
import java.util.random.RandomGenerator;

/**
 * The clock of this process, and the threads of one node.
 *
 * <p>Delayed steps run on one daemon thread, which ends when it has been idle for some time. The JDK's own
 * delays (such as {@code CompletableFuture.orTimeout}) are no substitute: applications' continuations run on their
 * thread, and a single blocking one stops them all.
 */
public final class SystemPlatform extends Platform {
    private final NodeThreads threads;
    private final SecureRandom random = new SecureRandom();

    /**
     * Creates the platform of a node. The application's code gets the calling thread's context class loader.
     *
     * @param name the prefix of the timer's name
     */
    public SystemPlatform(String name) {
        this.threads = new NodeThreads(name);
    }

    @Override
    public long nanos() {
        return SystemClock.nanos();
    }

    @Override
    public long nanosRoundedUp() {
        return SystemClock.nanosRoundedUp();
    }

    @Override
    public long wallMillis() {
        return System.currentTimeMillis();
    }

    @Override
    public Runnable after(long nanos, Runnable step) {
        return threads.after(nanos, step);
    }

    @Override
    public Thread thread(String name, Runnable code) {
        return threads.thread(name, code);
    }

    @Override
    public Pool pool(String name, int most, int waiting) {
        return threads.pool(name, most, waiting);
    }

    /**
     * Creates the executor of a node that is configured without one: a bounded pool of daemon threads, which end when
     * idle. Continuations may block there; while all of its threads are blocked, further ones begin at their call's
     * deadline.
     */
    @Override
    public Pool callbackPool(String name) {
        return threads.callbackPool(name + "-callback", callbackThreads());
    }

    @Override
    int callbackThreads() {
        return Math.max(super.callbackThreads(), 2 * Runtime.getRuntime().availableProcessors());
    }

    /**
     * These are the waits for which a {@link ForkJoinPool} adds a thread: {@link #await}, those of a
     * {@link CompletableFuture}, and those of a {@link Condition} without a time limit, on which other futures build.
     */
    @Override
    boolean waitsForFuture(Thread thread) {
        Object blocker = LockSupport.getBlocker(thread);
        return blocker instanceof ForkJoinPool.ManagedBlocker
                || (blocker instanceof Condition && thread.getState() == Thread.State.WAITING);
    }

    @Override
    public void runForApplication(Runnable code) {
        threads.runForApplication(code);
    }

    /** Lets all threads end as soon as they are idle, because the node has stopped. */
    void release() {
        threads.release();
    }

    @Override
    public void awaitThreads(long nanos) {
        threads.await(nanos, this::nanos);
    }

    /**
     * {@inheritDoc}
     *
     * <p>{@code CompletableFuture.get} won't do. It throws in a {@link ForkJoinPool} that can add no thread, and it may
     * run other tasks of the pool on the waiting thread, which would enter that thread's locks.
     */
    @Override
    public boolean await(CompletableFuture<?> future, long nanos) throws InterruptedException {
        if (future.isDone()) {
            return true;
        }
        CompletableFuture<Void> givenUp = new CompletableFuture<>();
        Parking parking = new Parking(nanos);
        // The end of anyOf removes this step from the future, for which a thread may wait any number of times.
        CompletableFuture.anyOf(future, givenUp).whenComplete((value, error) -> parking.wake());
        try {
            ForkJoinPool.managedBlock(parking);
        } catch (InterruptedException | RuntimeException | OutOfMemoryError noSubstitute) {
            // The pool can't replace this thread, or is stopping.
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
                if (nanos == FOREVER) {
                    LockSupport.park(this);
                } else {
                    LockSupport.parkNanos(this, leftNanos());
                }
            }
            return true;
        }
    }

    @Override
    public RandomGenerator random() {
        return random;
    }
}
