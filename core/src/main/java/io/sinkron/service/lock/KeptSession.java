package io.sinkron.service.lock;

import io.sinkron.SinkronException;
import io.sinkron.machine.lock.LockAnswer.SessionOpened;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.runtime.Platform;
import io.sinkron.service.Calls;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;

/**
 * A session that this process keeps, from its opening until it is closed or lost. At its end it tells all that depends
 * on it. {@link SessionLease} keeps it alive, and {@link SessionGrants} takes its locks. Thread-safe.
 */
public final class KeptSession {
    private final Calls calls;
    private final Platform platform;
    private final SessionLease lease;
    private final SessionGrants grants;
    private final CompletableFuture<Void> over = new CompletableFuture<>();
    private final LossNotice endNotice;
    private final Candidates candidates = new Candidates();
    private final Set<Function<KeptSession, CompletableFuture<Void>>> dependents = new CopyOnWriteArraySet<>();
    /** Done when the holders have been told of the session's end. */
    private final CompletableFuture<Void> told = new CompletableFuture<>();
    /** Done when the session is lost, or the cluster knows that it is closed. */
    private final CompletableFuture<Void> gone = new CompletableFuture<>();

    private final AtomicBoolean isReleased = new AtomicBoolean();

    /** @param askedNanos when the cluster was asked to open the session */
    KeptSession(Calls calls, Claims claims, SessionOpened opened, long askedNanos) {
        this.calls = calls;
        this.platform = calls.platform();
        this.endNotice = new LossNotice(calls.callbacks());
        this.lease = new SessionLease(calls, opened, askedNanos, over::isDone, this::lost, this::ranOut);
        this.grants = new SessionGrants(calls, claims, lease);
    }

    public String id() {
        return lease.id();
    }

    public boolean isValid() {
        return lease.isValid();
    }

    SessionLease lease() {
        return lease;
    }

    SessionGrants grants() {
        return grants;
    }

    /** Returns the candidates that stand in this session. */
    Candidates candidates() {
        return candidates;
    }

    private void ranOut() {
        if (lost(lease.expired())) {
            // Others needn't wait until the cluster finds out, but the holders have the margin to stop in.
            platform.after(lease.marginNanos(), () -> closeAtCluster(new CompletableFuture<>()));
        }
    }

    /** Others may have the locks of this session, now or soon. Returns whether this call has ended the session. */
    public boolean lost(SinkronException why) {
        if (!over.completeExceptionally(why)) {
            grants.loseRest();
            return false;
        }
        Optional<String> locks = grants.describeHeld();
        Runnable tell = () -> {
            tellHolders();
            gone.complete(null);
        };
        Runnable log = () -> locks.ifPresent(held -> GrantHandle.LOG.warn(
                "Node {} has lost {}: {}", calls.port().status().self(), held, why.getMessage()));
        LossNotice.tellAndLog(tell, log);
        return true;
    }

    /** Ends all that depends on the session, which has just ended. */
    private void tellHolders() {
        lease.stop();
        List<CompletableFuture<Void>> stopping = new ArrayList<>();
        dependents.forEach(dependent -> stopping.add(dependent.apply(this)));
        stopping.addAll(List.of(candidates.end(), endNotice.tell()));
        stopping.addAll(grants.end());
        LossNotice.all(stopping).thenRun(() -> told.complete(null));
    }

    /** Done when the session is over, on the application's threads; fails if it was lost. */
    CompletableFuture<Void> whenOver() {
        if (over.isDone()) {
            return calls.outside(over);
        }
        CompletableFuture<Void> outside = new CompletableFuture<>();
        endNotice.onLost(() -> over.whenComplete((closed, lost) -> {
            if (lost == null) {
                outside.complete(null);
            } else {
                outside.completeExceptionally(lost);
            }
        }));
        return outside;
    }

    /** Tells the holders, and waits for them and for the cluster for a short time. */
    void close() {
        long until = platform.nanos() + GrantHandle.CLOSE_PATIENCE.toNanos();
        platform.awaitUninterruptibly(end(), LossNotice.PATIENCE.toNanos());
        platform.awaitUninterruptibly(release(), until - platform.nanos());
    }

    /**
     * Runs a step of the library at the session's end, unless that has passed. A close waits for the step's future as
     * it does for the holders. Adding the same step again has no effect.
     */
    public void onEnd(Function<KeptSession, CompletableFuture<Void>> step) {
        dependents.add(step);
    }

    /** Done when the session is lost, or the cluster knows that it is closed. */
    CompletableFuture<Void> gone() {
        return gone;
    }

    /**
     * Ends the session in this process; {@link #release} must follow. Done when the holders' actions and the leaders'
     * tasks have returned.
     */
    CompletableFuture<Void> end() {
        if (over.complete(null)) {
            tellHolders();
        }
        return over.isCompletedExceptionally() ? gone : told;
    }

    /** Ends the session at the cluster, without waiting for its holders; done when the cluster knows of it. */
    CompletableFuture<Void> release() {
        end();
        if (!over.isCompletedExceptionally() && isReleased.compareAndSet(false, true)) {
            closeAtCluster(gone);
        }
        return gone;
    }

    /** For as long as the session may live without keepalives. */
    private void closeAtCluster(CompletableFuture<Void> closed) {
        closeAtCluster(closed, platform.nanos() + 2 * lease.ttlNanos());
    }

    private void closeAtCluster(CompletableFuture<Void> closed, long untilNanos) {
        lease.replicate(new LockCommand.CloseSession(id())).whenComplete((done, error) -> {
            boolean isPointless = calls.port().whenStopped().isDone() || untilNanos - platform.nanos() < 0;
            if (error == null || isPointless) {
                closed.complete(null);
            } else {
                platform.after(SessionLease.RETRY_NANOS, () -> closeAtCluster(closed, untilNanos));
            }
        });
    }
}
