package io.sinkron.service.lock;

import io.sinkron.Answer;
import io.sinkron.CallOptions;
import io.sinkron.Refusal;
import io.sinkron.SinkronException;
import io.sinkron.common.Command.CommandId;
import io.sinkron.common.FeatureLevel;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockOwner;
import io.sinkron.lock.LockRequest;
import io.sinkron.lock.SessionExpiredException;
import io.sinkron.machine.lock.LockAnswer;
import io.sinkron.machine.lock.LockAnswer.Done;
import io.sinkron.machine.lock.LockAnswer.Granted;
import io.sinkron.machine.lock.LockAnswer.GrantedAll;
import io.sinkron.machine.lock.LockAnswer.SessionOpened;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.node.Call;
import io.sinkron.runtime.Platform;
import io.sinkron.runtime.Port;
import io.sinkron.service.Blocking;
import io.sinkron.service.Calls;
import io.sinkron.service.Operation;
import io.sinkron.service.Refusals;
import io.sinkron.service.Request;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A session that is extended every third of its time to live, on the library's threads. Valid until its time to live, less a tenth for clock drift and for the holders to stop, after
 * the last successful keepalive was <em>sent</em>: so this side knows of a loss before the cluster may give its locks to others.
 *
 * <p>A release names the command that was granted, and ends exactly that level of the hold or that upgrade. So the order in which answers arrive doesn't matter.
 * A release is repeated until it is answered or the session has ended.
 *
 * <p>A handle is made on the node's thread, in the order of the log. So a loss that the node reports later finds it.
 */
public final class KeptSession {
    /** How long a blocking close waits for the cluster before it leaves the rest to the background. */
    private static final Duration CLOSE_PATIENCE = Duration.ofSeconds(2);

    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private static final Logger LOG = LoggerFactory.getLogger(KeptSession.class);

    private final Calls calls;
    private final Platform platform;
    private final Claims claims;
    private final String id;
    private final long ttlNanos;
    private final CompletableFuture<Void> over = new CompletableFuture<>();
    private final LossNotice endNotice;
    private final Candidates candidates = new Candidates();
    private final Set<Function<KeptSession, CompletableFuture<Void>>> dependents = new CopyOnWriteArraySet<>();
    /** Done when the holders have been told of the session's end. */
    private final CompletableFuture<Void> told = new CompletableFuture<>();
    /** Done when the session is lost, or the cluster knows that it is closed. */
    private final CompletableFuture<Void> gone = new CompletableFuture<>();

    private final AtomicBoolean isReleased = new AtomicBoolean();
    private final Map<CommandId, Handle> held = new ConcurrentHashMap<>();
    /** The acquires under way, by their numbers. */
    private final Map<Long, Acquire> acquires = new ConcurrentHashMap<>();

    private volatile long validUntilNanos;
    private volatile Runnable cancelKeepAlive = () -> {};
    private volatile Runnable cancelWatch = () -> {};

    /** @param askedNanos when the cluster was asked to open the session */
    KeptSession(Calls calls, Claims claims, SessionOpened opened, long askedNanos) {
        this.calls = calls;
        this.platform = calls.platform();
        this.claims = claims;
        this.endNotice = new LossNotice(calls.callbacks());
        this.id = opened.session();
        this.ttlNanos = TimeUnit.MILLISECONDS.toNanos(opened.ttlMillis());
        this.validUntilNanos = askedNanos + ttlNanos - margin();
    }

    /** Begins to keep the session alive. */
    void start() {
        keepAliveIn(ttlNanos / 3);
        watch();
    }

    private long margin() {
        return ttlNanos / 10;
    }

    // Keeping alive

    private void keepAliveIn(long nanos) {
        if (!over.isDone()) {
            cancelKeepAlive = platform.after(nanos, this::keepAlive);
        }
    }

    private void keepAlive() {
        if (over.isDone()) {
            return;
        }
        long sent = platform.nanos();
        CallOptions options = CallOptions.DEFAULT.within(Duration.ofNanos(Math.max(RETRY_NANOS, ttlNanos / 3)));
        calls.inside(
                        (call, deadline) -> new Call.KeepAlive(call, deadline, id),
                        options,
                        answer -> Refusals.expect(answer, SessionOpened.class))
                .whenComplete((answer, error) -> {
                    if (error == null) {
                        // planted: session-02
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
        if (checkValid()) {
            // The timer stands still while the machine is suspended; the clock doesn't.
            cancelWatch = platform.after(Math.min(validUntilNanos - platform.nanos(), margin()), this::watch);
        }
    }

    /** As {@link #isValid}, but if this returns false, all handles are lost already. The timer may be later. */
    boolean checkValid() {
        if (isValid()) {
            return true;
        }
        if (lost(expired())) {
            // Others needn't wait until the cluster finds out, but the holders have the margin to stop in.
            platform.after(margin(), () -> closeAtCluster(new CompletableFuture<>()));
        }
        return false;
    }

    private SessionExpiredException expired() {
        return new SessionExpiredException(new LockAnswer.SessionExpired(id));
    }

    // Losses

    /** Others may have the locks of this session, now or soon. Returns whether this call has ended the session. */
    public boolean lost(SinkronException why) {
        if (!over.completeExceptionally(why)) {
            // The thread that has ended the session may not have reached every handle yet. Each close of a lost handle
            // comes here, and a walk over an emptied map would still visit all its slots.
            if (!held.isEmpty()) {
                held.values().forEach(Handle::lose);
            }
            return false;
        }
        held.values().stream()
                .findFirst()
                .ifPresent(handle -> LOG.warn(
                        "Node {} has lost {} lock(s), such as {}: {}",
                        calls.port().status().self(),
                        held.size(),
                        handle,
                        why.getMessage()));
        tellHolders();
        gone.complete(null);
        return true;
    }

    /** Ends all that depends on the session, which has just ended. */
    private void tellHolders() {
        cancelKeepAlive.run();
        cancelWatch.run();
        List<CompletableFuture<Void>> stopping = new ArrayList<>();
        dependents.forEach(dependent -> stopping.add(dependent.apply(this)));
        stopping.addAll(List.of(candidates.end(), endNotice.tell()));
        for (Handle handle : held.values()) {
            stopping.add(handle.lose());
            handle.release();
        }
        // planted: own-38.1
        acquires.values().forEach(Acquire::endIfPointless);
        LossNotice.all(stopping).thenRun(() -> told.complete(null));
    }

    /** The cluster has ended the session. */
    void endedAtCluster() {
        lost(expired());
    }

    /** The cluster has ended a grant, or one of its locks. */
    void revoked(CommandId grant) {
        Handle handle = held.get(grant);
        if (handle != null) {
            handle.takeAway("it was released by force, or by another user of its session");
        }
    }

    /** The cluster has only these grants left, each with so many locks. */
    void revokedExcept(Map<CommandId, Integer> grants) {
        held.forEach((grant, handle) -> {
            if (grants.getOrDefault(grant, 0) < handle.granted.size()) {
                revoked(grant);
            }
        });
    }

    // Taking locks

    /** Returns the candidates that stand in this session. */
    Candidates candidates() {
        return candidates;
    }

    /** Takes locks in this session. */
    Operation<Grant> acquire(Wanted wanted) {
        Operation<Grant> operation = wanted.begin(calls);
        acquire(operation, wanted, operation::fail);
        return operation;
    }

    /**
     * Takes locks as the next step of an operation, which ends with their handle.
     *
     * @param onRefusal ends the operation instead, or goes on with it
     */
    void acquire(Operation<Grant> operation, Wanted wanted, Consumer<RuntimeException> onRefusal) {
        // The answer that opened this session has brought the cluster's level.
        int level = calls.port().status().level();
        int needed = wanted.isUntilDone() ? FeatureLevel.V3 : FeatureLevel.V2;
        if (wanted.tick().isPresent() && level < needed) {
            String call = wanted.isUntilDone() ? "runUntilDone" : "runOnce";
            onRefusal.accept(Refusals.exception(FeatureLevel.tooLow(call, needed, level)));
            return;
        }
        objection(wanted)
                .ifPresentOrElse(
                        onRefusal, () -> new Acquire(operation, claims.request(wanted, calls), onRefusal).send());
    }

    /** Returns why a request must not be granted: the session is over, or its owner has lost the lock. */
    private Optional<SinkronException> objection(Wanted wanted) {
        return over.isDone() ? Optional.of(expired()) : claims.objection(wanted).map(SinkronException.class::cast);
    }

    /** An acquire under way. It ends once: by its answer, or by an {@linkplain #objection objection}. */
    private final class Acquire {
        private final Operation<Grant> operation;
        private final Wanted wanted;
        private final Consumer<RuntimeException> onRefusal;
        private final long number = calls.nextNumber();

        /** The id of its call; 0 until that is made. */
        private volatile long call;

        Acquire(Operation<Grant> operation, Wanted wanted, Consumer<RuntimeException> onRefusal) {
            this.operation = operation;
            this.wanted = wanted;
            this.onRefusal = onRefusal;
        }

        void send() {
            acquires.put(number, this);
            call = operation.send(wanted.request(id, Optional.empty()), this::answered);
            endIfPointless();
        }

        private void answered(Answer answer) {
            Handle handle;
            try {
                handle = handle(wanted, answer);
            } catch (RuntimeException refused) {
                if (ends()) {
                    onRefusal.accept(refused);
                }
                return;
            }
            if (ends()) {
                operation.complete(handle);
            } else {
                handle.revoke();
            }
        }

        void endIfPointless() {
            objection(wanted).filter(why -> call != 0 && ends()).ifPresent(why -> {
                calls.port().cancel(call);
                onRefusal.accept(why);
            });
        }

        private boolean ends() {
            boolean isFirst = acquires.remove(number) != null;
            if (isFirst) {
                claims.remove(wanted);
            }
            return isFirst;
        }
    }

    /** Returns the handle of a granted acquire, or throws the refusal. Runs on the node's thread. */
    private Handle handle(Wanted wanted, Answer answer) {
        if (!(answer instanceof Port.Grant grant)) {
            if (answer instanceof LockAnswer.SessionExpired) {
                endedAtCluster();
            }
            throw Refusals.exception((Refusal) Refusals.afterWait(answer, wanted.askedWait()));
        }
        Handle handle = new Handle(wanted, grant);
        held.put(grant.id(), handle);
        // planted: own-38.2
        if (!checkValid()) {
            // The session ended while the grant was on its way, so others may have the lock by now.
            handle.revoke();
            throw expired();
        }
        claims.objection(wanted).ifPresent(lost -> {
            handle.revoke();
            throw lost;
        });
        return handle;
    }

    private CompletableFuture<Done> replicate(LockCommand command) {
        return calls.inside(
                Request.replicate(command), CallOptions.DEFAULT, answer -> Refusals.expect(answer, Done.class));
    }

    /** Repeats a command without a refusal, such as giving something back, until it is answered or the session is over. */
    private void untilAnswered(LockCommand command, CompletableFuture<Void> answered) {
        replicate(command).whenComplete((done, error) -> {
            if (error == null || over.isDone()) {
                answered.complete(null);
            } else {
                platform.after(RETRY_NANOS, () -> untilAnswered(command, answered));
            }
        });
    }

    /** One grant, of one lock or of several. */
    private final class Handle implements Grant {
        private final Wanted wanted;
        private final List<Granted> granted;
        private final CommandId grant;
        private final LossNotice loss = new LossNotice(calls.callbacks());
        private final AtomicBoolean isReleasing = new AtomicBoolean();
        private final CompletableFuture<Void> released = new CompletableFuture<>();
        private final long grantedNanos = platform.nanos();
        private volatile Runnable cancelMost = () -> {};
        private volatile boolean isClosed;
        private volatile boolean isLost;

        Handle(Wanted wanted, Port.Grant answer) {
            this.wanted = wanted;
            this.granted = answer.answer() instanceof GrantedAll all ? all.locks() : List.of((Granted) answer.answer());
            this.grant = answer.id();
            claims.granted(wanted);
            Duration most = wanted.first().holdAtMost();
            if (!most.isZero()) {
                cancelMost = platform.after(
                        most.toNanos(), () -> takeAway("its holder has had it for the time of holdAtMost"));
            }
        }

        /** Tells the holder that the lock is lost, unless it has closed it. Done when its actions have returned. */
        private CompletableFuture<Void> lose() {
            synchronized (this) {
                if (isClosed && !isLost) {
                    return CompletableFuture.completedFuture(null);
                }
                if (!isLost) {
                    claims.addLost(wanted);
                    isLost = true;
                }
            }
            return loss.tell();
        }

        /** Tells the holder at once. It has the session's margin to stop before the grant, or its rest, is released. */
        private void takeAway(String why) {
            if (!isClosed && !isLost) {
                LOG.warn("Node {} has lost the {}: {}", calls.port().status().self(), this, why);
                lose();
                acquires.values().forEach(Acquire::endIfPointless);
                platform.after(margin(), this::release);
            }
        }

        @Override
        public String name() {
            return granted.stream().map(Granted::lock).collect(Collectors.joining(", "));
        }

        @Override
        public LockOwner owner() {
            return granted.get(0).owner();
        }

        @Override
        public long fencingToken() {
            return granted.stream().mapToLong(Granted::token).max().orElseThrow();
        }

        @Override
        public boolean isValid() {
            return !isClosed && !isLost && KeptSession.this.isValid();
        }

        @Override
        public void onLost(Runnable action) {
            if (!isClosed) {
                loss.onLost(action);
            }
        }

        @Override
        public CompletableFuture<Void> whenLost() {
            return loss.whenLost();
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
            return Calls.checked(() -> {
                Wanted upgrade = exclusive.size() == 1 ? Wanted.one(exclusive.get(0)) : Wanted.all("locks", exclusive);
                return acquire(upgrade.labelled(calls)).future(handle -> handle);
            });
        }

        @Override
        public void close() {
            platform.awaitUninterruptibly(closed(), CLOSE_PATIENCE.toNanos());
        }

        @Override
        public String toString() {
            return "lock '" + name() + "' with token " + fencingToken() + (isValid() ? "" : ", over");
        }

        @Override
        public CompletableFuture<Void> closeAsync() {
            return calls.outside(closed(), CLOSE_PATIENCE);
        }

        /** The holder gives the lock back. */
        private CompletableFuture<Void> closed() {
            // A holder that has seen the handle invalid must get its onLost actions, even if the timer is late.
            checkValid();
            markClosed();
            return release();
        }

        private synchronized void markClosed() {
            if (isLost && !isClosed) {
                claims.removeLost(wanted);
            }
            isClosed = true;
        }

        @Override
        public void revoke() {
            markClosed();
            // The handle may have reached the application by a way that no future of the library sees.
            loss.tell();
            release(new LockCommand.CancelWait(grant, false, true));
        }

        private CompletableFuture<Void> release() {
            return release(new LockCommand.CloseGrant(grant));
        }

        private CompletableFuture<Void> release(LockCommand command) {
            if (isReleasing.compareAndSet(false, true)) {
                cancelMost.run();
                held.remove(grant);
                calls.port().lockWasHeld(platform.nanos() - grantedNanos);
                CompletableFuture<Void> answered = new CompletableFuture<>();
                answered.thenRun(() -> {
                    claims.remove(wanted);
                    released.complete(null);
                });
                if (over.isDone()) {
                    answered.complete(null);
                } else {
                    untilAnswered(command, answered);
                }
            }
            return released;
        }
    }

    // The session's own end

    public String id() {
        return id;
    }

    public boolean isValid() {
        return !over.isDone() && validUntilNanos - platform.nanos() > 0;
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
        long until = platform.nanos() + CLOSE_PATIENCE.toNanos();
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
        closeAtCluster(closed, platform.nanos() + 2 * ttlNanos);
    }

    private void closeAtCluster(CompletableFuture<Void> closed, long untilNanos) {
        replicate(new LockCommand.CloseSession(id)).whenComplete((done, error) -> {
            boolean isPointless = calls.port().whenStopped().isDone() || untilNanos - platform.nanos() < 0;
            if (error == null || isPointless) {
                closed.complete(null);
            } else {
                platform.after(RETRY_NANOS, () -> closeAtCluster(closed, untilNanos));
            }
        });
    }
}
