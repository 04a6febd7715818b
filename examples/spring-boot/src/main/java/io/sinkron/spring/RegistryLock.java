package io.sinkron.spring;

import io.sinkron.CancelledException;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockRequest;
import io.sinkron.lock.LockService;
import io.sinkron.lock.LockTimeoutException;
import io.sinkron.lock.NotHolderException;
import io.sinkron.spring.support.LostLocks;
import java.time.Duration;
import java.util.ArrayList;
import java.util.ConcurrentModificationException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;
import org.jspecify.annotations.NullMarked;
import org.springframework.integration.support.locks.DistributedLock;

/**
 * A lock of the {@link SinkronLockRegistry}. The holding thread can unlock it through any {@code RegistryLock} with the
 * same node and name. Thread-safe.
 */
@NullMarked
record RegistryLock(LockService locks, String name) implements DistributedLock {
    /** This thread's lock acquisitions that have a time to live, the most recent one last. */
    private static final ThreadLocal<List<Expiring>> EXPIRING = ThreadLocal.withInitial(ArrayList::new);

    private record Expiring(RegistryLock lock, LockHandle handle) {}

    @Override
    public void lock() {
        forAcquiring().lock();
    }

    /** Ignores interrupts, like {@link #lock()}. */
    @Override
    public void lock(Duration timeToLive) {
        boolean wasInterrupted = false;
        try {
            while (true) {
                try {
                    if (tryLock(LockRequest.MAX_WAIT, timeToLive)) {
                        return;
                    }
                } catch (InterruptedException ignored) {
                    wasInterrupted = true;
                }
            }
        } finally {
            if (wasInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    @Override
    public void lockInterruptibly() throws InterruptedException {
        forAcquiring().lockInterruptibly();
    }

    @Override
    public boolean tryLock() {
        return forAcquiring().tryLock();
    }

    @Override
    public boolean tryLock(long time, TimeUnit unit) throws InterruptedException {
        return forAcquiring().tryLock(time, unit);
    }

    @Override
    public boolean tryLock(Duration maxWait, Duration timeToLive) throws InterruptedException {
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        closeExpired();
        Duration left = maxWait.isNegative() ? Duration.ZERO : maxWait;
        do {
            Duration wait = left.compareTo(LockRequest.MAX_WAIT) < 0 ? left : LockRequest.MAX_WAIT;
            try {
                LockHandle handle =
                        locks.lock(LockRequest.exclusive(name).maxWait(wait).holdAtMost(timeToLive));
                EXPIRING.get().add(new Expiring(this, handle));
                return true;
            } catch (LockTimeoutException busy) {
                left = left.minus(wait);
            } catch (CancelledException cancelled) {
                if (!Thread.interrupted()) {
                    throw cancelled;
                }
                throw (InterruptedException) new InterruptedException().initCause(cancelled);
            }
        } while (!left.isZero());
        return false;
    }

    private Lock forAcquiring() {
        closeExpired();
        return locks.asLock(name);
    }

    /**
     * Closes this thread's expired handles of this lock. A thread may let a lock expire without unlocking it, and the
     * open handle would make its next acquisition fail.
     */
    private void closeExpired() {
        EXPIRING.get().removeIf(hold -> {
            boolean isExpired = hold.lock().equals(this) && !hold.handle().isValid();
            if (isExpired) {
                hold.handle().close();
            }
            return isExpired;
        });
    }

    @Override
    public void unlock() {
        try {
            if (!unlockExpiring()) {
                locks.asLock(name).unlock();
            }
        } catch (NotHolderException lost) {
            throw new ConcurrentModificationException(lost.getMessage(), lost);
        }
    }

    private boolean unlockExpiring() {
        List<Expiring> holds = EXPIRING.get();
        for (int i = holds.size() - 1; i >= 0; i--) {
            if (holds.get(i).lock().equals(this)) {
                try (LockHandle handle = holds.remove(i).handle()) {
                    LostLocks.check(handle);
                }
                return true;
            }
        }
        return false;
    }

    @Override
    public Condition newCondition() {
        return locks.asLock(name).newCondition();
    }
}
