package io.sinkron.service.lock;

import io.sinkron.CallOptions;
import io.sinkron.lock.SessionExpiredException;
import io.sinkron.machine.lock.LockAnswer;
import io.sinkron.machine.lock.LockAnswer.Done;
import io.sinkron.machine.lock.LockAnswer.SessionOpened;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.node.Call;
import io.sinkron.runtime.Platform;
import io.sinkron.service.Calls;
import io.sinkron.service.Refusals;
import io.sinkron.service.Request;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * Keeps a session alive, and tracks how long it is valid. A keepalive is sent every third of the time to live, on the
 * library's threads. The session counts as valid for its time to live minus a margin, measured from when the last
 * successful keepalive was <em>sent</em>. This process therefore notices a loss before the cluster can grant the locks
 * to others. Thread-safe.
 */
@NullMarked
final class SessionLease {
    /**
     * The pause before a failed command of a session, such as a release, is retried. Keepalives use a different pause.
     */
    static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private final Calls calls;
    private final Platform platform;
    private final String id;
    private final long ttlNanos;
    private final long askedNanos;
    private final BooleanSupplier isOver;
    private final Consumer<SessionExpiredException> onEndAtCluster;
    private final Runnable onInvalid;

    private volatile long validUntilNanos;
    private volatile Runnable cancelKeepAlive = () -> {};
    private volatile Runnable cancelWatch = () -> {};

    /**
     * Creates the lease of a session that the cluster has just opened.
     *
     * @param askedNanos when the cluster was asked to open the session
     * @param isOver whether the session has ended in this process
     * @param onEndAtCluster ends the session in this process when the cluster reports that it has expired
     * @param onInvalid ends the session if it has not ended yet; runs each time that a check finds the session invalid
     */
    SessionLease(
            Calls calls,
            SessionOpened opened,
            long askedNanos,
            BooleanSupplier isOver,
            Consumer<SessionExpiredException> onEndAtCluster,
            Runnable onInvalid) {
        this.calls = calls;
        this.platform = calls.platform();
        this.id = opened.session();
        this.ttlNanos = TimeUnit.MILLISECONDS.toNanos(opened.ttlMillis());
        this.askedNanos = askedNanos;
        this.isOver = isOver;
        this.onEndAtCluster = onEndAtCluster;
        this.onInvalid = onInvalid;
        this.validUntilNanos = askedNanos + ttlNanos - marginNanos();
    }

    String id() {
        return id;
    }

    long ttlNanos() {
        return ttlNanos;
    }

    /** Returns the part of the time to live that is left for clock drift, and for the holders to stop. */
    long marginNanos() {
        return ttlNanos / 10;
    }

    boolean isOver() {
        return isOver.getAsBoolean();
    }

    boolean isValid() {
        return !isOver() && validUntilNanos - platform.nanos() > 0;
    }

    /**
     * As {@link #isValid}, but also ends an invalid session without waiting for the timer. When this method returns
     * false, all handles are therefore already marked as lost.
     */
    boolean checkValid() {
        if (isValid()) {
            return true;
        }
        onInvalid.run();
        return false;
    }

    /** Returns the exception with which calls fail once this session has ended. */
    SessionExpiredException expired() {
        return new SessionExpiredException(new LockAnswer.SessionExpired(id));
    }

    /** Ends the session in this process, because the cluster has reported that it has expired. */
    void endedAtCluster() {
        onEndAtCluster.accept(expired());
    }

    /** Sends a command that ends a grant or the session. It is not retried if it fails. */
    CompletableFuture<Done> replicate(LockCommand command) {
        return calls.inside(
                Request.replicate(command), CallOptions.DEFAULT, answer -> Refusals.expect(answer, Done.class));
    }

    void start() {
        keepAliveAfter(askedNanos);
        watch();
    }

    void stop() {
        cancelKeepAlive.run();
        cancelWatch.run();
    }

    /**
     * Schedules the keepalive that follows a successful request. Like the validity, the interval counts from when that
     * request was sent, so that a slow answer doesn't leave the next keepalive less time for its retries.
     */
    private void keepAliveAfter(long sentNanos) {
        keepAliveIn(Math.max(0, sentNanos + ttlNanos / 3 - platform.nanos()));
    }

    private void keepAliveIn(long nanos) {
        if (!isOver()) {
            cancelKeepAlive = platform.after(nanos, this::keepAlive);
        }
    }

    private void keepAlive() {
        if (isOver()) {
            return;
        }
        long sent = platform.nanos();
        CallOptions options = CallOptions.DEFAULT.within(Duration.ofNanos(Math.max(RETRY_NANOS, ttlNanos / 3)));
        var _ = calls.inside(
                        (call, deadline) -> new Call.KeepAlive(call, deadline, id),
                        options,
                        answer -> Refusals.expect(answer, SessionOpened.class))
                .whenComplete((answer, error) -> {
                    if (error == null) {
                        // planted: session-02
                        extendedFrom(sent);
                        keepAliveAfter(sent);
                    } else if (error instanceof SessionExpiredException expired) {
                        onEndAtCluster.accept(expired);
                    } else {
                        keepAliveIn(Math.max(RETRY_NANOS / 4, ttlNanos / 20));
                    }
                });
    }

    /**
     * Extends the validity after a successful keepalive, unless it has already run out. A lapsed session never becomes
     * valid again, because its holders may have acted on the loss.
     */
    private synchronized void extendedFrom(long sentNanos) {
        if (isValid()) {
            validUntilNanos = sentNanos + ttlNanos - marginNanos();
        }
    }

    /** Reports the session as lost when its validity runs out, even if the cluster is unreachable. */
    private void watch() {
        if (checkValid()) {
            // Check again after one margin at the latest, because timers stop while the machine is suspended, whereas
            // the clock keeps running.
            cancelWatch = platform.after(Math.min(validUntilNanos - platform.nanos(), marginNanos()), this::watch);
        }
    }
}
