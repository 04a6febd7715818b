package io.sinkron.spring;

import io.sinkron.lock.LockHandle;
import io.sinkron.spring.support.LostLocks;
import java.lang.ScopedValue.CallableOp;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.interceptor.ExposeInvocationInterceptor;

/**
 * The lock of the {@link WithLock} or {@link RunOnce} method that runs on this thread.
 *
 * <pre>{@code
 * ledger.book(transfer, CurrentLock.get().fencingToken());
 * }</pre>
 *
 * A method that returns a {@code Mono}, a {@code Flux} or a {@code Flow}, or that suspends, uses
 * {@link ReactiveCurrentLock} instead.
 */
@NullMarked
public final class CurrentLock {
    private static final ScopedValue<@Nullable CurrentLock> INNERMOST = ScopedValue.newInstance();

    private final Thread thread = Thread.currentThread();
    private final LockHandle handle;
    private final String owner;
    private final @Nullable CurrentLock outer;
    private boolean hasCommitted;

    private CurrentLock(LockHandle handle, String owner, @Nullable CurrentLock outer) {
        // If a @RunOnce job calls a @WithLock method, get() returns that method's handle instead of the job's. The
        // method's handle must therefore also report a request to stop the job.
        this.handle = outer != null && outer.handle instanceof JobLock job ? job.around(handle) : handle;
        this.owner = owner;
        this.outer = outer;
    }

    /**
     * Returns the lock of the innermost {@link WithLock} or {@link RunOnce} method on this thread. Don't close it. If
     * the work continues on another thread, pass the lock to that thread. A method with several locks gets one handle
     * for all of them, as from {@link io.sinkron.lock.LockOperations#lockAll(java.util.List) lockAll}.
     *
     * @return the lock
     * @throws IllegalStateException if no such method runs on this thread
     */
    public static LockHandle get() {
        CurrentLock current = innermost();
        if (current == null) {
            throw new IllegalStateException("No @WithLock or @RunOnce method holds a lock on this thread."
                    + " Call the method through its bean: a call from within the same class acquires no lock."
                    + " A reactive or suspending method uses ReactiveCurrentLock.get()");
        }
        return current.handle;
    }

    /**
     * Returns the lock owner that a nested method must use to re-enter this thread's locks. An empty string means that
     * the thread itself is the owner.
     */
    static String owner() {
        CurrentLock current = innermost();
        return current == null ? "" : current.owner;
    }

    /**
     * Runs a method with {@code handle} as the current lock. Fails if the lock has been lost when the method returns,
     * unless the method has committed a transaction.
     */
    static @Nullable Object proceed(CallableOp<@Nullable Object, Throwable> method, LockHandle handle, String owner)
            throws Throwable {
        CurrentLock current = new CurrentLock(handle, owner, innermost());
        Object result = ScopedValue.where(INNERMOST, current).call(method);
        // After a commit, an exception would make the caller repeat work that is done.
        if (!current.hasCommitted) {
            LostLocks.check(handle);
        }
        return result;
    }

    /**
     * Runs the body of a reactive method with no current lock. The body may run on the thread of a blocking locked
     * method that has subscribed to it, and must not mistake that method's lock for its own.
     */
    static @Nullable Object proceedWithoutLock(MethodInvocation call) throws Throwable {
        // Spring's aspects look the invocation up in a thread-local variable, so it must be exposed on this thread.
        return ScopedValue.where(INNERMOST, null).call(() -> ExposeInvocationInterceptor.INSTANCE.invoke(call));
    }

    /** Ignores a lock that a forked subtask has inherited. Subtasks with one owner wouldn't exclude each other. */
    private static @Nullable CurrentLock innermost() {
        CurrentLock current = INNERMOST.isBound() ? INNERMOST.get() : null;
        return current != null && current.thread == Thread.currentThread() ? current : null;
    }

    static boolean isPresent() {
        return innermost() != null;
    }

    /** Whether a grant is no newer than the current lock, and so has only re-entered locks that were held before. */
    static boolean includes(LockHandle grant) {
        CurrentLock current = innermost();
        return current != null && grant.fencingToken() <= current.handle.fencingToken();
    }

    /**
     * Prevents a commit by throwing if one of this thread's current locks is lost. Otherwise, records the commit so
     * that {@link #proceed} skips its final check.
     */
    static void beforeCommit() {
        for (CurrentLock lock = innermost(); lock != null; lock = lock.outer) {
            LostLocks.check(lock.handle);
            lock.hasCommitted = true;
        }
    }
}
