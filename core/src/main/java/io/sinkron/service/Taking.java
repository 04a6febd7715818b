package io.sinkron.service;

import io.sinkron.Refusal;
import io.sinkron.SinkronException;
import io.sinkron.UnavailableException;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockRequest;
import io.sinkron.lock.SessionExpiredException;
import io.sinkron.machine.lock.LockAnswer.Granted;
import io.sinkron.runtime.Callbacks;
import io.sinkron.runtime.Platform;
import io.sinkron.runtime.RevocableFuture;
import io.sinkron.service.LineCalls.CacheCall;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * An acquire in progress: it opens a session if necessary, and waits for the lock. It can be cancelled at any moment; a grant that arrives after that is
 * released.
 */
final class Taking {
    private final CompletableFuture<LockHandle> end = new CompletableFuture<>();
    private volatile Grant grant;
    private final Platform platform;
    private final long deadlineNanos;
    private CompletableFuture<?> step;
    private boolean isOver;

    /**
     * The locks to take.
     *
     * @param requests one, or several to be taken in one step; owner, wait, label and deadlock policy are those of the first
     * @param isForAll whether the request came from {@code lockAll}, even if it names only one lock
     * @param permits makes a lock a semaphore; 0 for an ordinary one
     */
    record Wanted(List<LockRequest> requests, boolean isForAll, int permits) {
        LockRequest first() {
            return requests.get(0);
        }
    }

    /** A handle that knows whether it was ever handed out. */
    interface Grant extends LockHandle {
        /** Gives the lock back as if it had never been granted. */
        void revoke();
    }

    /** A session in which locks can be taken. */
    interface Session {
        /** The library's own side of an acquire. */
        CompletableFuture<List<Granted>> acquire(Wanted wanted);

        /**
         * The handle of what {@link #acquire} got.
         *
         * @throws SessionExpiredException if the session has ended meanwhile, and what it got with it
         */
        Grant held(Wanted wanted, CompletableFuture<List<Granted>> acquire);

        /** The cluster reports that the session has ended. */
        void lost(SinkronException why);
    }

    /** @param nanos how long it may take in all */
    Taking(Platform platform, long nanos) {
        this.platform = platform;
        this.deadlineNanos = platform.nanos() + nanos;
    }

    /**
     * Takes the lock in a session that may have to be opened first, and once more in another one if the session turns out to be over: nothing of this lock was lost with it.
     *
     * @param sessions the session to use at present
     */
    void acquireIn(Supplier<CompletableFuture<? extends Session>> sessions, Wanted wanted) {
        acquireIn(sessions, wanted, true);
    }

    private void acquireIn(Supplier<CompletableFuture<? extends Session>> sessions, Wanted wanted, boolean isFirst) {
        CompletableFuture<? extends Session> opening = sessions.get();
        if (!opening.isDone()) {
            Runnable cancellation = platform.after(
                    deadlineNanos - platform.nanos(),
                    () -> fail(new UnavailableException(
                            new Refusal.Unavailable("no session could be opened in time", 500))));
            end.whenComplete((handle, error) -> cancellation.run());
        }
        opening.whenComplete((session, error) -> {
            if (error != null) {
                end.completeExceptionally(CacheCall.cause(error));
                return;
            }
            acquire(session, wanted, refused -> {
                if (isFirst && refused instanceof SessionExpiredException) {
                    acquireIn(sessions, wanted, false);
                } else {
                    end.completeExceptionally(refused);
                }
            });
        });
    }

    /** Takes the lock in this session. */
    void acquire(Session session, Wanted wanted) {
        acquire(session, wanted, end::completeExceptionally);
    }

    private void acquire(Session session, Wanted wanted, Consumer<Throwable> onRefusal) {
        CompletableFuture<List<Granted>> acquire = session.acquire(wanted);
        synchronized (this) {
            step = acquire;
        }
        if (isOver()) {
            acquire.cancel(false);
        }
        acquire.whenComplete((granted, error) -> {
            if (error != null) {
                if (CacheCall.cause(error) instanceof SessionExpiredException expired) {
                    session.lost(expired);
                }
                onRefusal.accept(CacheCall.cause(error));
                return;
            }
            try {
                grant = session.held(wanted, acquire);
            } catch (SessionExpiredException late) {
                onRefusal.accept(late);
                return;
            }
            if (!end.complete(grant)) {
                grant.revoke();
            }
        });
    }

    /** The application's side. */
    CompletableFuture<LockHandle> future(Callbacks callbacks) {
        return RevocableFuture.of(end, this::revoke, callbacks, deadlineNanos);
    }

    private synchronized boolean isOver() {
        return isOver;
    }

    private void fail(SinkronException why) {
        if (end.completeExceptionally(why)) {
            cancelStep();
        }
    }

    private void revoke() {
        cancelStep();
        if (!end.cancel(false) && !end.isCompletedExceptionally()) {
            grant.revoke();
        }
    }

    private void cancelStep() {
        CompletableFuture<?> underWay;
        synchronized (this) {
            isOver = true;
            underWay = step;
        }
        if (underWay != null) {
            underWay.cancel(false);
        }
    }
}
