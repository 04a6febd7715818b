package io.sinkron.service.lock;

import io.sinkron.CancelledException;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockMode;
import io.sinkron.lock.LockRequest;
import io.sinkron.lock.LockTimeoutException;
import io.sinkron.logging.Log;
import io.sinkron.service.Blocking;
import io.sinkron.service.Calls;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * Adapts the cluster's locks to {@link Lock}. Each thread's lock handles are kept in this object, so all its
 * {@code Lock} objects with the same name and mode act as one lock. Only the thread that holds such a lock can unlock
 * it. The lock is therefore released automatically when that thread dies, or when the queue handler's run
 * ({@link HandlerRun}) that acquired it ends. Thread-safe.
 */
@NullMarked
final class JdkLocks {
    private static final Log LOG = Log.of(JdkLocks.class);
    private static final long WATCH_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final Calls calls;
    private final Function<LockRequest, CompletableFuture<LockHandle>> take;
    /** The threads and handler runs that hold a lock, by their lock owner names. */
    private final Map<String, Holder> holders = new ConcurrentHashMap<>();

    private final AtomicBoolean isWatching = new AtomicBoolean();
    private final Consumer<String> atEndOfRun = this::releaseForgotten;

    /**
     * The handles of one thread or handler run for each lock, the newest first. While the thread is alive, no other
     * thread uses them.
     */
    private record Holder(Thread thread, Map<Key, Deque<Grant>> handles) {}

    private record Key(String lock, LockMode mode) {}

    /** @param take starts to acquire a lock for the calling thread; it may wait up to {@link Wanted#LONGEST_WAIT} */
    JdkLocks(Calls calls, Function<LockRequest, CompletableFuture<LockHandle>> take) {
        this.calls = calls;
        this.take = take;
    }

    Lock lock(String name, LockMode mode) {
        return new View(new Key(name, mode));
    }

    private void add(Key key, Grant handle) {
        Thread thread = Thread.currentThread();
        holders.computeIfAbsent(HandlerRun.ownerOfCaller(), owner -> new Holder(thread, new LinkedHashMap<>(2)))
                .handles()
                .computeIfAbsent(key, first -> new ArrayDeque<>(2))
                .push(handle);
        HandlerRun.atEnd(atEndOfRun);
        watch();
    }

    private Grant remove(Key key) {
        Thread thread = Thread.currentThread();
        String owner = HandlerRun.ownerOfCaller();
        Holder holder = holders.get(owner);
        Deque<Grant> handles = holder == null ? null : holder.handles().get(key);
        if (holder == null || handles == null) {
            throw new IllegalMonitorStateException(
                    "the thread " + thread.getName() + " does not hold the lock '" + key.lock() + "'");
        }
        Grant last = handles.pop();
        if (handles.isEmpty()) {
            holder.handles().remove(key);
        }
        if (holder.handles().isEmpty()) {
            holders.remove(owner);
        }
        return last;
    }

    /** Periodically releases the locks of dead threads, for as long as any thread holds a lock. */
    private void watch() {
        if (!holders.isEmpty() && !calls.port().whenStopped().isDone() && isWatching.compareAndSet(false, true)) {
            calls.platform().after(WATCH_NANOS, () -> {
                holders.values().removeIf(this::releaseIfDead);
                isWatching.set(false);
                watch();
            });
        }
    }

    private boolean releaseIfDead(Holder holder) {
        if (holder.thread().getState() != Thread.State.TERMINATED) {
            return false;
        }
        release(holder, "its thread '" + holder.thread().getName() + "' has died");
        return true;
    }

    private void releaseForgotten(String queue) {
        Holder holder = holders.remove(HandlerRun.ownerOfCaller());
        if (holder != null) {
            release(holder, "a handler of the queue '" + queue + "' has ended");
            // Waits for the last release as unlock() would, so that the next handler finds the locks free.
            holder.handles().values().stream()
                    .map(Deque::getLast)
                    .reduce((earlier, later) -> later)
                    .ifPresent(Grant::close);
        }
    }

    private void release(Holder holder, String why) {
        holder.handles().forEach((key, handles) -> {
            LOG.warn(
                    "Node {} releases the lock '{}', because {} without unlocking it; check the data that the lock"
                            + " guards, and call unlock() in a finally block",
                    calls.port().status().self(),
                    key.lock(),
                    why);
            for (Grant handle : handles) {
                var _ = handle.closeAsync();
            }
        });
    }

    private final class View implements Lock {
        private final Key key;

        View(Key key) {
            this.key = key;
        }

        private boolean acquire(Duration wait, Function<Supplier<CompletableFuture<LockHandle>>, LockHandle> join) {
            try {
                add(key, (Grant) join.apply(
                        () -> take.apply(LockRequest.of(key.lock(), key.mode()).maxWait(wait))));
                return true;
            } catch (LockTimeoutException busy) {
                return false;
            }
        }

        @Override
        public void lock() {
            while (!acquire(Wanted.LONGEST_WAIT, Blocking::joinUninterruptibly)) {
                // Each attempt times out after LONGEST_WAIT, but lock() must wait without a limit.
            }
        }

        @Override
        public void lockInterruptibly() throws InterruptedException {
            while (!tryLock(Long.MAX_VALUE, TimeUnit.NANOSECONDS)) {
                // Each attempt times out after LONGEST_WAIT, but this method must wait without a limit.
            }
        }

        /** {@inheritDoc} Like the JDK's locks, this method ignores interrupts. */
        @Override
        public boolean tryLock() {
            return acquire(Duration.ZERO, Blocking::joinUninterruptibly);
        }

        @Override
        public boolean tryLock(long time, TimeUnit unit) throws InterruptedException {
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
            long nanos = Math.max(0, Math.min(unit.toNanos(time), Wanted.LONGEST_WAIT.toNanos()));
            try {
                return acquire(Duration.ofNanos(nanos), Blocking::join);
            } catch (CancelledException e) {
                if (Thread.interrupted()) {
                    InterruptedException interrupted = new InterruptedException();
                    interrupted.initCause(e);
                    throw interrupted;
                }
                throw e;
            }
        }

        /** {@inheritDoc} Throws if the lock was lost, because {@link Lock} has no other way to report that. */
        @Override
        public void unlock() {
            Grant last = remove(key);
            boolean isLost = !last.isValid();
            last.close();
            if (isLost) {
                throw Claims.lost(key.lock(), "check or undo the work that it guarded. Don't repeat this unlock()");
            }
        }

        @Override
        public Condition newCondition() {
            throw new UnsupportedOperationException(
                    "Sinkron's locks don't support newCondition(); use a queue to wake others");
        }
    }
}
