package io.sinkron.spring;

import io.sinkron.Sinkron;
import io.sinkron.lock.LockOperations;
import io.sinkron.lock.LockService;
import io.sinkron.lock.NotHolderException;
import java.util.ConcurrentModificationException;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;
import org.jspecify.annotations.NullMarked;
import org.springframework.integration.support.locks.LockRegistry;

/**
 * Spring Integration's locks in Sinkron. The starter provides this bean if Spring Integration is on the class path and
 * the
 * application has no other {@link LockRegistry}.
 *
 * <p>The locks are those of {@link LockOperations#asLock}: re-entrant, fair, and without a time to live. After a loss,
 * {@code unlock()} throws {@link ConcurrentModificationException}, as the registries for JDBC and Redis do.
 * Thread-safe.
 */
@NullMarked
public final class SinkronLockRegistry implements LockRegistry {
    private final LockService locks;
    private final String prefix;

    /**
     * Creates a registry whose locks have their keys as names.
     *
     * @param node has the locks
     */
    public SinkronLockRegistry(Sinkron node) {
        this(node, "");
    }

    /**
     * Creates a registry with names of its own, such as for one of several applications in a cluster.
     *
     * @param node has the locks
     * @param prefix begins the name of each lock
     */
    public SinkronLockRegistry(Sinkron node, String prefix) {
        this.locks = node.locks();
        this.prefix = prefix;
    }

    @Override
    public Lock obtain(Object key) {
        Objects.requireNonNull(key, "key");
        return new RegistryLock(locks.asLock(prefix + (key instanceof String name ? name : KeyTexts.of(key))));
    }

    private record RegistryLock(Lock inner) implements Lock {
        @Override
        public void lock() {
            inner.lock();
        }

        @Override
        public void lockInterruptibly() throws InterruptedException {
            inner.lockInterruptibly();
        }

        @Override
        public boolean tryLock() {
            return inner.tryLock();
        }

        @Override
        public boolean tryLock(long time, TimeUnit unit) throws InterruptedException {
            return inner.tryLock(time, unit);
        }

        @Override
        public void unlock() {
            try {
                inner.unlock();
            } catch (NotHolderException lost) {
                throw new ConcurrentModificationException(lost.getMessage(), lost);
            }
        }

        @Override
        public Condition newCondition() {
            return inner.newCondition();
        }
    }
}
