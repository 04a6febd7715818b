package io.sinkron.service;

import io.sinkron.Answer;
import io.sinkron.CallOptions;
import io.sinkron.common.Arguments;
import io.sinkron.lock.ClientSessions;
import io.sinkron.lock.LockAdministration;
import io.sinkron.lock.LockGraph;
import io.sinkron.lock.LockOwner;
import io.sinkron.lock.LockService;
import io.sinkron.lock.LockSession;
import io.sinkron.lock.LockStatus;
import io.sinkron.lock.SessionStatus;
import io.sinkron.machine.lock.LockAnswer.ForceReleased;
import io.sinkron.machine.lock.LockAnswer.GraphView;
import io.sinkron.machine.lock.LockAnswer.LockView;
import io.sinkron.machine.lock.LockAnswer.LockViews;
import io.sinkron.machine.lock.LockAnswer.SessionViews;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.node.Call;
import io.sinkron.runtime.RevocableFuture;
import io.sinkron.service.Calls.Blocking;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/** The lock service over the replicated lock table. Locks are taken in one session of the node, which is opened when the first one is. */
public final class Locks extends ThreadLocks implements LockService {
    private final Calls calls;
    private final ClientLocks clients;
    private final LockReports reports;
    private final Duration ttl;
    private final Map<String, KeptSession> kept = new ConcurrentHashMap<>();
    private CompletableFuture<KeptSession> own;

    /** @param ttl the time to live of the node's own session */
    public Locks(Calls calls, Duration ttl) {
        super(calls);
        this.calls = calls;
        this.clients = new ClientLocks(calls);
        this.reports = new LockReports(calls);
        this.ttl = ttl;
        calls.node().whenStopped().whenComplete((done, error) -> kept.values().forEach(KeptSession::stopped));
    }

    @Override
    void take(Taking taking, Taking.Wanted wanted) {
        taking.acquireIn(this::own, wanted);
    }

    @Override
    public ClientSessions clientSessions() {
        return clients;
    }

    @Override
    public LockAdministration administration() {
        return reports;
    }

    /** The node's own session; another one if that is over, as after an outage. */
    synchronized CompletableFuture<KeptSession> own() {
        boolean isUsable = own != null
                && (!own.isDone()
                        || !own.isCompletedExceptionally() && own.join().isValid());
        if (!isUsable) {
            own = open(ttl, "");
        }
        return own;
    }

    private CompletableFuture<KeptSession> open(Duration itsTtl, String label) {
        return KeptSession.open(calls, clients.openCommand(itsTtl, label)).thenApply(session -> {
            kept.put(session.id(), session);
            session.over().whenComplete((done, lost) -> kept.remove(session.id()));
            if (calls.node().whenStopped().isDone()) {
                session.stopped();
            }
            return session;
        });
    }

    /** Ends the sessions that this node keeps, so that others get their locks at once; done when the cluster knows of it. */
    public CompletableFuture<Void> close() {
        return CompletableFuture.allOf(
                kept.values().stream().map(KeptSession::release).toArray(CompletableFuture[]::new));
    }

    @Override
    public CompletableFuture<LockSession> openSessionAsync(Duration itsTtl, String label) {
        return Calls.checked(() -> {
            CompletableFuture<LockSession> opening = open(itsTtl, label).thenApply(Function.identity());
            Runnable closing = () -> opening.thenAccept(LockSession::close);
            return RevocableFuture.of(
                    opening,
                    closing,
                    calls.callbacks(),
                    calls.platform().nanos() + CallOptions.DEFAULT.timeout().toNanos());
        });
    }

    // Blocking forms

    @Override
    public LockSession openSession() {
        return openSession(Duration.ofSeconds(30), "");
    }

    @Override
    public LockSession openSession(Duration itsTtl, String label) {
        return Blocking.join(() -> openSessionAsync(itsTtl, label));
    }

    /** Reads the replicated lock table for administrators, and releases locks for them. Thread-safe. */
    static final class LockReports implements LockAdministration {
        private static final int MAX_PAGE = 1_000;

        private final Calls calls;

        LockReports(Calls calls) {
            this.calls = calls;
        }

        /** @param isStale whether this node's copy of the table will do */
        private <T> CompletableFuture<T> read(
                LockCommand read, boolean isStale, CallOptions options, Function<Answer, T> result) {
            return calls.call(
                    options,
                    Duration.ZERO,
                    (id, deadline) -> isStale
                            ? new Call.ReadStale(id, deadline, read)
                            : new Call.Replicate(id, deadline, read, 0),
                    result,
                    ignored -> {});
        }

        @Override
        public CompletableFuture<LockStatus> statusAsync(String lock, boolean isStale, CallOptions options) {
            return Calls.checked(() -> {
                Arguments.name("name", lock);
                return read(
                        new LockCommand.ReadLock(lock),
                        isStale,
                        options,
                        answer -> status(Refusals.expect(answer, LockView.class)));
            });
        }

        private static LockStatus status(LockView view) {
            return new LockStatus(view.lock(), view.holders(), view.waiters(), view.keptMillis());
        }

        @Override
        public CompletableFuture<LockPage> locksAsync(String prefix, String after, int limit, CallOptions options) {
            return Calls.checked(() -> {
                Arguments.bytes("prefix", prefix, 0, Arguments.MAX_NAME_BYTES);
                Arguments.bytes("after", after, 0, Arguments.MAX_NAME_BYTES);
                Arguments.range("limit", limit, 1, MAX_PAGE);
                return read(new LockCommand.ReadLocks(prefix, after, limit), false, options, answer -> {
                    LockViews page = Refusals.expect(answer, LockViews.class);
                    return new LockPage(
                            page.locks().stream().map(LockReports::status).toList(), page.next());
                });
            });
        }

        @Override
        public CompletableFuture<LockGraph> graphAsync(boolean isStale, CallOptions options) {
            return Calls.checked(() -> read(new LockCommand.ReadGraph(), isStale, options, answer -> {
                GraphView graph = Refusals.expect(answer, GraphView.class);
                return new LockGraph(graph.edges(), graph.deadlocks());
            }));
        }

        @Override
        public CompletableFuture<List<LockOwner>> forceReleaseAsync(String lock, CallOptions options) {
            return Calls.checked(() -> {
                Arguments.name("name", lock);
                return calls.replicate(new LockCommand.ForceRelease(lock), options, ForceReleased.class)
                        .thenApply(ForceReleased::released);
            });
        }

        @Override
        public CompletableFuture<List<SessionStatus>> sessionsAsync(CallOptions options) {
            return Calls.checked(() -> sessions("", options));
        }

        @Override
        public CompletableFuture<SessionStatus> sessionAsync(String session, CallOptions options) {
            return Calls.checked(() -> {
                Arguments.name("session", session);
                return sessions(session, options).thenApply(one -> one.get(0));
            });
        }

        /** @param session one session's id; empty for all */
        private CompletableFuture<List<SessionStatus>> sessions(String session, CallOptions options) {
            return read(
                    new LockCommand.ReadSessions(session),
                    false,
                    options,
                    answer -> Refusals.expect(answer, SessionViews.class).sessions());
        }

        // Blocking forms

        @Override
        public LockStatus status(String lock) {
            return Blocking.join(() -> statusAsync(lock, false, CallOptions.DEFAULT));
        }

        @Override
        public LockPage locks(String prefix, String after, int limit) {
            return Blocking.join(() -> locksAsync(prefix, after, limit, CallOptions.DEFAULT));
        }

        @Override
        public LockGraph graph() {
            return Blocking.join(() -> graphAsync(false, CallOptions.DEFAULT));
        }

        @Override
        public List<SessionStatus> sessions() {
            return Blocking.join(() -> sessionsAsync(CallOptions.DEFAULT));
        }

        @Override
        public List<LockOwner> forceRelease(String lock) {
            return Blocking.join(() -> forceReleaseAsync(lock, CallOptions.DEFAULT));
        }
    }
}
