package io.sinkron.spring;

import io.sinkron.lock.LockHandle;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * A lock within a {@link RunOnce} method, which tells of the application's shutdown. The node's own word would come too
 * late: Spring first waits for its scheduler, then destroys the beans, and closes the node last. Thread-safe.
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

    /** Returns a lock that the job has taken as one that tells of the job's stop. */
    LockHandle around(LockHandle inner) {
        return new JobLock(inner, this::isStopRequested);
    }

    /** Whether the job asks for a stop. If it never does, its exception during a shutdown is an ordinary failure. */
    boolean wasAsked() {
        return wasAsked;
    }

    @Override
    public boolean isStopRequested() {
        wasAsked = true;
        // Both are asked, because each of two nested jobs must know that it was.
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
