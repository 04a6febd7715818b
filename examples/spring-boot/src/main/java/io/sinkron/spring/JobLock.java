package io.sinkron.spring;

import io.sinkron.lock.LockHandle;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * Wraps a lock that is held within a {@link RunOnce} method, so that {@link #isStopRequested} is true as soon as the
 * application begins to shut down. The node's own stop request would come too late, because Spring first waits for its
 * scheduler, then destroys the beans, and closes the node last. Thread-safe.
 */
@NullMarked
final class JobLock implements LockHandle {
    private final LockHandle lock;
    private final BooleanSupplier isStopping;
    private volatile boolean wasAsked;

    JobLock(LockHandle lock, BooleanSupplier isStopping) {
        this.lock = lock;
        this.isStopping = isStopping;
    }

    /** Wraps another lock that the job has acquired, so that it also reports this job's stop request. */
    LockHandle around(LockHandle inner) {
        return new JobLock(inner, this::isStopRequested);
    }

    /**
     * Whether the job has called {@link #isStopRequested}. If it hasn't, an exception that it throws during a shutdown
     * is an ordinary failure, and not a response to the stop request.
     */
    boolean wasAsked() {
        return wasAsked;
    }

    @Override
    public boolean isStopRequested() {
        wasAsked = true;
        // Don't short-circuit: with nested jobs, both calls lead to a JobLock that must set its wasAsked flag.
        boolean isOwnStop = lock.isStopRequested();
        return isStopping.getAsBoolean() || isOwnStop;
    }

    @Override
    public String name() {
        return lock.name();
    }

    @Override
    public long fencingToken() {
        return lock.fencingToken();
    }

    @Override
    public boolean isValid() {
        return lock.isValid();
    }

    @Override
    public void onLost(Runnable action) {
        lock.onLost(action);
    }

    @Override
    public LockHandle upgrade(Duration maxWait) {
        return lock.upgrade(maxWait);
    }

    @Override
    public CompletableFuture<LockHandle> upgradeAsync(Duration maxWait) {
        return lock.upgradeAsync(maxWait);
    }

    @Override
    public void close() {
        lock.close();
    }

    @Override
    public CompletableFuture<Void> closeAsync() {
        return lock.closeAsync();
    }

    @Override
    public String toString() {
        return lock.toString();
    }
}
