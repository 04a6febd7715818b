package io.sinkron.spring;

import io.sinkron.runtime.SystemPlatform;
import io.sinkron.spring.support.Futures;
import java.lang.ScopedValue.CallableOp;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The committed messages that one run of a listener or job couldn't send in time. The run must wait for them, because a
 * retry would skip the committed work. It does so at its end: within its transaction, it would keep the connection and
 * the locks that the consumers of a full queue may need. Only the run's thread uses an instance.
 */
@NullMarked
final class WorkerSends {
    private static final ScopedValue<WorkerSends> CURRENT = ScopedValue.newInstance();

    private final Thread thread = Thread.currentThread();
    private CompletableFuture<Boolean> sent = CompletableFuture.completedFuture(true);

    private WorkerSends() {}

    /** Runs the method of a listener or job, and then waits until its committed messages are sent. */
    static <T extends @Nullable Object, X extends Throwable> T run(CallableOp<T, X> method) throws X {
        if (current().isPresent()) {
            return method.call();
        }
        WorkerSends sends = new WorkerSends();
        try {
            return ScopedValue.where(CURRENT, sends).call(method);
        } finally {
            sends.await();
        }
    }

    static Optional<WorkerSends> current() {
        return CURRENT.isBound() && CURRENT.get().thread.equals(Thread.currentThread())
                ? Optional.of(CURRENT.get())
                : Optional.empty();
    }

    boolean isIdle() {
        return sent.isDone();
    }

    /**
     * Runs sends on another thread, after the earlier ones. If those are still running, it waits up to this long, which
     * slows down a run that commits faster than its messages leave.
     */
    void continueWith(Runnable sends, Duration longestWait) {
        boolean isBehind = !isIdle();
        sent = sent.whenCompleteAsync((_, _) -> sends.run(), task -> SystemPlatform.runLater(Duration.ZERO, task));
        if (isBehind) {
            SystemPlatform.shared().awaitUninterruptibly(sent, longestWait.toNanos());
        }
    }

    /** Waits for all sends, and throws {@link UnsentMessagesException} if one of them has given up. */
    void await() {
        CompletableFuture<Boolean> earlier = sent;
        sent = CompletableFuture.completedFuture(true);
        Futures.join(earlier);
    }
}
