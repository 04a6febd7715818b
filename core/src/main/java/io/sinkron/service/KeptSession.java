package io.sinkron.service;

import io.sinkron.CallOptions;
import io.sinkron.Refusal;
import io.sinkron.SinkronException;
import io.sinkron.UnavailableException;
import io.sinkron.common.Command.CommandId;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockRequest;
import io.sinkron.lock.LockSession;
import io.sinkron.lock.SessionExpiredException;
import io.sinkron.machine.lock.LockAnswer;
import io.sinkron.machine.lock.LockAnswer.Done;
import io.sinkron.machine.lock.LockAnswer.Granted;
import io.sinkron.machine.lock.LockAnswer.GrantedAll;
import io.sinkron.machine.lock.LockAnswer.SessionOpened;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.node.Call;
import io.sinkron.runtime.Platform;
import io.sinkron.runtime.RevocableFuture;
import io.sinkron.service.Calls.Blocking;
import io.sinkron.service.Taking.Wanted;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A session that is extended every third of its time to live, on the library's threads. Valid until its time to live, less a tenth for clock drift and for the holders to stop, after
 * the last successful keepalive was <em>sent</em>: so this side knows of a loss before the cluster may give its locks to others.
 *
 * <p>A release names the command that was granted, and ends exactly that level of the hold or that upgrade. So the order in which answers arrive doesn't matter.
 * A release is repeated until it is answered or the session has ended.
 */
final class KeptSession extends ThreadLocks implements LockSession, Taking.Session {
    /** How long a blocking close waits for the cluster before it leaves the rest to the background. */
    private static final Duration CLOSE_PATIENCE = Duration.ofSeconds(2);

    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private static final Logger LOG = LoggerFactory.getLogger(KeptSession.class);

    private final Calls calls;
    private final Platform platform;
    private final String id;
    private final long ttlNanos;
    private final CompletableFuture<Void> over = new CompletableFuture<>();
    private final Map<CommandId, Handle> held = new ConcurrentHashMap<>();
    private volatile long validUntilNanos;

    private KeptSession(Calls calls, SessionOpened opened, long askedNanos) {
        super(calls);
        this.calls = calls;
        this.platform = calls.platform();
        this.id = opened.session();
        this.ttlNanos = TimeUnit.MILLISECONDS.toNanos(opened.ttlMillis());
        this.validUntilNanos = askedNanos + ttlNanos - margin();
    }

    /** Opens a session; the future completes on the library's threads. */
    static CompletableFuture<KeptSession> open(Calls calls, LockCommand.OpenSession command) {
        long asked = calls.platform().nanos();
        return calls.inside(command, SessionOpened.class).thenApply(opened -> {
            KeptSession session = new KeptSession(calls, opened, asked);
            session.keepAliveIn(session.ttlNanos / 3);
            session.watch();
            return session;
        });
    }

    /** Stops extending the session, because the node has stopped. */
    void stopped() {
        lost(new UnavailableException(new Refusal.Closed()));
    }

    private long margin() {
        return ttlNanos / 10;
    }

    // Keeping alive

    private void keepAliveIn(long nanos) {
        platform.after(nanos, this::keepAlive);
    }

    private void keepAlive() {
        if (over.isDone()) {
            return;
        }
        long sent = platform.nanos();
        CallOptions options = CallOptions.DEFAULT.within(Duration.ofNanos(Math.max(RETRY_NANOS, ttlNanos / 3)));
        calls.inside(
                        options,
                        Duration.ZERO,
                        (call, deadline) -> new Call.KeepAlive(call, deadline, id),
                        answer -> Refusals.expect(answer, SessionOpened.class),
                        ignored -> {})
                .whenComplete((answer, error) -> {
                    if (error == null) {
                        extendedFrom(sent);
                        keepAliveIn(ttlNanos / 3);
                    } else if (error instanceof SessionExpiredException expired) {
                        lost(expired);
                    } else {
                        keepAliveIn(Math.max(RETRY_NANOS / 4, ttlNanos / 20));
                    }
                });
    }

    /** A loss that could have been seen is final: the holders may have acted on it. */
    private synchronized void extendedFrom(long sentNanos) {
        if (isValid()) {
            validUntilNanos = sentNanos + ttlNanos - margin();
        }
    }

    /** Reports the session as lost when its time is over, with or without an answer of the cluster. */
    private void watch() {
        if (over.isDone()) {
            return;
        }
        long left = validUntilNanos - platform.nanos();
        if (left > 0) {
            // The timer stands still while the machine is suspended; the clock doesn't.
            platform.after(Math.min(left, margin()), this::watch);
        } else {
            lost(new SessionExpiredException(new LockAnswer.SessionExpired(id)));
            // Others needn't wait until the cluster finds out, but the holders have the margin to stop in.
            platform.after(margin(), () -> closeAtCluster(new CompletableFuture<>()));
        }
    }

    /** Others may have the locks of this session, now or soon. */
    @Override
    public void lost(SinkronException why) {
        if (over.completeExceptionally(why)) {
            if (!held.isEmpty()) {
                LOG.warn(
                        "Node {} has lost {} lock(s), such as {}: {}",
                        calls.node().status().self(),
                        held.size(),
                        held.values().iterator().next(),
                        why.getMessage());
            }
            held.values().forEach(Handle::lost);
            held.clear();
        }
    }

    // Taking locks

    @Override
    void take(Taking taking, Wanted wanted) {
        taking.acquire(this, wanted);
    }

    @Override
    public CompletableFuture<List<Granted>> acquire(Wanted wanted) {
        if (over.isDone()) {
            return CompletableFuture.failedFuture(new SessionExpiredException(new LockAnswer.SessionExpired(id)));
        }
        LockCommand command = command(id, wanted, Optional.empty());
        Duration maxWait = wanted.first().maxWait();
        return calls.inside(
                CallOptions.DEFAULT,
                maxWait,
                (call, deadline) -> new Call.Replicate(call, deadline, command, maxWait.toNanos()),
                answer -> wanted.isForAll()
                        ? Refusals.expect(Refusals.afterWait(answer, maxWait), GrantedAll.class)
                                .locks()
                        : List.of(Refusals.expect(Refusals.afterWait(answer, maxWait), Granted.class)),
                granted -> {});
    }

    @Override
    public Taking.Grant held(Wanted wanted, CompletableFuture<List<Granted>> acquire) {
        CommandId grant = calls.node().grant(acquire).orElseThrow();
        Handle handle = new Handle(acquire.join(), grant, wanted.first().holdAtMost());
        held.put(grant, handle);
        // planted: own-38
        if (!isValid()) {
            // The session ended while the grant was on its way, so others may have the lock by now.
            held.remove(grant);
            handle.lost();
            throw new SessionExpiredException(new LockAnswer.SessionExpired(id));
        }
        return handle;
    }

    /** Repeats a command without a refusal, such as giving something back, until it is answered or the session is over. */
    private void untilAnswered(LockCommand command, CompletableFuture<Void> answered) {
        calls.inside(command, Done.class).whenComplete((done, error) -> {
            if (error == null || over.isDone()) {
                answered.complete(null);
            } else {
                platform.after(RETRY_NANOS, () -> untilAnswered(command, answered));
            }
        });
    }

    /** Waits for the cluster, within {@link #CLOSE_PATIENCE}, also if the thread is interrupted. */
    private void awaitPatiently(CompletableFuture<Void> done) {
        platform.awaitUninterruptibly(done, CLOSE_PATIENCE.toNanos());
    }

    /** One grant, of one lock or of several. */
    private final class Handle implements Taking.Grant {
        private final List<Granted> granted;
        private final CommandId grant;
        private final AtomicBoolean isClosed = new AtomicBoolean();
        private final CompletableFuture<Void> released = new CompletableFuture<>();
        private final CompletableFuture<Void> loss = new CompletableFuture<>();
        private final Runnable endOfMost;
        private final long grantedNanos = platform.nanos();

        Handle(List<Granted> granted, CommandId grant, Duration holdAtMost) {
            this.granted = granted;
            this.grant = grant;
            this.endOfMost = holdAtMost.isZero() ? () -> {} : platform.after(holdAtMost.toNanos(), this::heldTooLong);
        }

        private void lost() {
            loss.complete(null);
        }

        /** Notifies the holder at once. It has the session's margin to stop before others get the lock. */
        private void heldTooLong() {
            if (!isClosed.get() && loss.complete(null)) {
                LOG.warn(
                        "Node {} takes the {} from its holder, which has had it for the time of holdAtMost",
                        calls.node().status().self(),
                        this);
                platform.after(margin(), this::release);
            }
        }

        @Override
        public String name() {
            return granted.stream().map(Granted::lock).collect(Collectors.joining(", "));
        }

        @Override
        public long fencingToken() {
            return granted.stream().mapToLong(Granted::token).max().orElseThrow();
        }

        @Override
        public boolean isValid() {
            return !isClosed.get() && !loss.isDone() && KeptSession.this.isValid();
        }

        @Override
        public void onLost(Runnable action) {
            loss.thenRun(() -> {
                if (!isClosed.get()) {
                    calls.callbacks().run(action, platform.nanos());
                }
            });
        }

        @Override
        public LockHandle upgrade(Duration maxWait) {
            return Blocking.join(() -> upgradeAsync(maxWait));
        }

        @Override
        public CompletableFuture<LockHandle> upgradeAsync(Duration maxWait) {
            String owner = granted.get(0).owner().name();
            List<LockRequest> exclusive = granted.stream()
                    .map(each -> LockRequest.exclusive(each.lock()).owner(owner).maxWait(maxWait))
                    .toList();
            return exclusive.size() == 1 ? lockAsync(exclusive.get(0)) : lockAllAsync(exclusive);
        }

        @Override
        public void close() {
            awaitPatiently(release());
        }

        @Override
        public String toString() {
            return "lock '" + name() + "' with token " + fencingToken() + (isValid() ? "" : ", over");
        }

        @Override
        public CompletableFuture<Void> closeAsync() {
            return RevocableFuture.of(
                    release().copy(), () -> {}, calls.callbacks(), platform.nanos() + CLOSE_PATIENCE.toNanos());
        }

        private CompletableFuture<Void> release() {
            return release(new LockCommand.CloseGrant(grant));
        }

        @Override
        public void revoke() {
            release(new LockCommand.CancelWait(grant, false, true));
        }

        private CompletableFuture<Void> release(LockCommand command) {
            if (isClosed.compareAndSet(false, true)) {
                endOfMost.run();
                held.remove(grant);
                calls.node().lockWasHeld(platform.nanos() - grantedNanos);
                if (over.isDone()) {
                    released.complete(null);
                } else {
                    untilAnswered(command, released);
                }
            }
            return released;
        }
    }

    // The session's own end

    @Override
    public String id() {
        return id;
    }

    @Override
    public boolean isValid() {
        return !over.isDone() && validUntilNanos - platform.nanos() > 0;
    }

    @Override
    public CompletableFuture<Void> whenOver() {
        return calls.outside(over);
    }

    @Override
    public void close() {
        awaitPatiently(release());
    }

    /** Done when the session is over, on the library's threads; fails if it was lost. */
    CompletableFuture<Void> over() {
        return over;
    }

    /** Ends the session; done when the cluster knows of it. */
    CompletableFuture<Void> release() {
        CompletableFuture<Void> closed = new CompletableFuture<>();
        if (over.complete(null)) {
            held.clear();
            closeAtCluster(closed);
        } else {
            closed.complete(null);
        }
        return closed;
    }

    /** For as long as the session may live without keepalives. */
    private void closeAtCluster(CompletableFuture<Void> closed) {
        closeAtCluster(closed, platform.nanos() + 2 * ttlNanos);
    }

    private void closeAtCluster(CompletableFuture<Void> closed, long untilNanos) {
        calls.inside(new LockCommand.CloseSession(id), Done.class).whenComplete((done, error) -> {
            boolean isPointless = calls.node().whenStopped().isDone() || untilNanos - platform.nanos() < 0;
            if (error == null || isPointless) {
                closed.complete(null);
            } else {
                platform.after(RETRY_NANOS, () -> closeAtCluster(closed, untilNanos));
            }
        });
    }
}
