package io.sinkron.runtime;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Answer;
import io.sinkron.LeftThreads;
import io.sinkron.NodeId;
import io.sinkron.Refusal;
import io.sinkron.cluster.NodeEvent;
import io.sinkron.machine.cache.CacheAnswer;
import io.sinkron.machine.lock.LockAnswer;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.machine.lock.LockMessage;
import io.sinkron.machine.raft.RaftMessage;
import io.sinkron.node.Call;
import io.sinkron.node.Input;
import io.sinkron.node.Machine;
import io.sinkron.node.NodeOptions;
import io.sinkron.service.Blocking;
import io.sinkron.spi.Message;
import io.sinkron.spi.Transport;
import io.sinkron.wal.VolatileLogStore;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What a member's loop passes between its transport and its node, and how it ends. */
@Timeout(60)
class EventLoopTest {
    private static final NodeId SELF = NodeId.of("n1");
    private static final NodeId PEER = NodeId.of("n2");
    private static final Message MESSAGE = new LockMessage.KeepAlive(1, "s");

    /** The first argument of each method that the transport has seen. */
    private final Map<String, Object> told = new ConcurrentHashMap<>();

    private final Map<String, Runnable> hooks = new ConcurrentHashMap<>();
    private final CompletableFuture<Long> renumbered = new CompletableFuture<>();
    private final SystemPlatform platform = new SystemPlatform("test");
    private EventLoop loop;

    private void start(NodeId... members) throws IOException {
        Transport transport = (Transport) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {Transport.class}, (proxy, method, arguments) -> {
                    if (method.getDeclaringClass() == Object.class) {
                        return method.invoke(this, arguments);
                    }
                    told.put(method.getName(), arguments == null ? "" : arguments[0]);
                    if (method.getName().equals("renumbered")) {
                        renumbered.complete((Long) arguments[0]);
                    }
                    hooks.getOrDefault(method.getName(), () -> {}).run();
                    return method.isDefault() ? InvocationHandler.invokeDefault(proxy, method, arguments) : null;
                });
        loop = EventLoop.start(
                new EventLoop.Parts(
                        "test",
                        NodeOptions.of(SELF, List.of(members)),
                        transport,
                        new VolatileLogStore(1),
                        Optional.empty(),
                        Optional.empty(),
                        1),
                platform);
    }

    @AfterEach
    void stop() {
        if (loop != null) {
            loop.halt();
        }
    }

    private Transport.Receiver receiver() {
        return ((Transport.Context) told.get("start")).receiver();
    }

    private CompletableFuture<Answer> call(LockCommand command) {
        CompletableFuture<Answer> answer = new CompletableFuture<>();
        loop.call(
                new Call.Replicate(
                        loop.nextCall(), SystemClock.nanos() + ofMinutes(1).toNanos(), command, 0),
                answer::complete);
        return answer;
    }

    /** Returns after a turn that has begun after this call. */
    private void awaitTurn() {
        for (int i = 0; i < 2; i++) {
            CompletableFuture<Answer> answer = new CompletableFuture<>();
            loop.call(
                    new Call.ReadStale(loop.nextCall(), SystemClock.nanos(), new LockCommand.ReadGraph()),
                    answer::complete);
            answer.join();
        }
    }

    private String reasonOfStop() {
        return assertThrows(CompletionException.class, loop.whenStopped()::join)
                .getCause()
                .getMessage();
    }

    @Test
    void eachReportOfTheTransportReachesTheNodeUnchanged() throws IOException {
        start(SELF, PEER);
        loop.halt();
        loop.whenStopped().join();
        receiver().received(PEER, 7, MESSAGE);
        receiver().receivedMore(PEER, 8, MESSAGE);
        receiver().reached(PEER, "address");
        receiver().closed(PEER, 9);
        List<Object> inputs = new ArrayList<>();
        loop.mailbox.deliver(
                (Machine) Proxy.newProxyInstance(
                        getClass().getClassLoader(),
                        new Class<?>[] {Machine.class},
                        (proxy, step, arguments) -> inputs.add(arguments[0])),
                100);
        assertEquals(
                List.of(
                        new Input.Received(PEER, 7, MESSAGE),
                        new Input.Received(PEER, 8, MESSAGE),
                        new Input.Reached(PEER, "address"),
                        new Input.PeerClosed(PEER, 9)),
                inputs.subList(inputs.size() - 4, inputs.size()));
    }

    @Test
    void theTransportLearnsTheClusterItsLevelAndItsPeers() throws IOException {
        start(SELF);
        loop.whenReady().join();
        awaitTurn();
        assertEquals(loop.status().level(), told.get("featureLevelIs"));
        assertNotEquals(0L, assertInstanceOf(Long.class, told.get("belongsTo")));
        assertTrue(told.keySet().containsAll(List.of("serveClients", "peers", "flush")), told::toString);
        assertTrue(loop.recentEvents().stream().anyMatch(past -> past.event() instanceof NodeEvent.LeaseGained));
        assertTrue(loop.metrics().logWrites().count() > 0);
    }

    @Test
    void aStartThatIsOutnumberedBeforeItServesGetsAGreaterNumber() throws IOException {
        start(SELF, PEER);
        CompletableFuture<Answer> open = call(new LockCommand.PassTime());
        receiver().outnumbered(1_000);
        assertTrue(renumbered.join() > 1_000);
        assertInstanceOf(Refusal.OutcomeUnknown.class, open.join());
        assertEquals(renumbered.join(), loop.status().incarnation());
    }

    @Test
    void aNodeThatHasServedStopsForALaterStartAndNotForAnEarlierOne() throws IOException {
        start(SELF);
        loop.whenReady().join();
        long number = loop.status().incarnation();
        receiver().outnumbered(number - 1);
        assertInstanceOf(LockAnswer.Done.class, call(new LockCommand.PassTime()).join());
        receiver().outnumbered(number);
        assertTrue(reasonOfStop().contains("another process with this node's name"));
    }

    /** If each call waited for the loop's next timer, this would take minutes. */
    @Test
    void aCallWakesTheLoopAlsoAfterTurnsOfOtherThreads() throws IOException {
        start(SELF, PEER);
        for (int i = 0; i < 500; i++) {
            receiver().receivedMore(PEER, 1, MESSAGE);
            receiver().receivedAll();
            awaitTurn();
        }
        assertEquals(Set.of(PEER), loop.status().heard());
    }

    @Test
    void everyCallEndsWithTheLoop() throws IOException {
        start(SELF, PEER);
        CompletableFuture<Answer> open = call(new LockCommand.PassTime());
        awaitTurn();
        CompletableFuture<CompletableFuture<Answer>> untaken = new CompletableFuture<>();
        hooks.put("flush", () -> {
            untaken.complete(call(new LockCommand.PassTime()));
            loop.halt();
        });
        receiver().received(PEER, 1, new RaftMessage.PreVoteRequest(1, 0, 0, 1));
        assertInstanceOf(Refusal.OutcomeUnknown.class, open.join());
        assertInstanceOf(Refusal.Closed.class, untaken.join().join());
        assertInstanceOf(Refusal.Closed.class, call(new LockCommand.PassTime()).getNow(null));
        loop.whenStopped().join();
        assertTrue(told.containsKey("close"));
        assertTrue(loop.whenReady().isCompletedExceptionally());
        assertTrue(loop.findings().toString().contains("the node has stopped"));
        assertEquals(Optional.empty(), loop.shutdown(ofMinutes(5)));
    }

    @Test
    void theFirstFailureOfATurnIsTheReasonOfTheStop() throws IOException {
        start(SELF, PEER);
        hooks.put("close", () -> loop.stop("a later failure"));
        hooks.put("flush", () -> {
            throw new IllegalStateException("expected by the test");
        });
        receiver().received(PEER, 1, new RaftMessage.PreVoteRequest(1, 0, 0, 1));
        assertEquals("node n1 stops: internal error: expected by the test", reasonOfStop());
    }

    @Test
    void aBlockingCallOnTheLoopIsRefused() throws IOException {
        start(SELF);
        CompletableFuture<IllegalStateException> refusal = new CompletableFuture<>();
        hooks.put(
                "close",
                () -> refusal.complete(assertThrows(
                        IllegalStateException.class, () -> Blocking.join(() -> CompletableFuture.completedFuture(1)))));
        loop.halt();
        loop.whenStopped().join();
        assertTrue(refusal.isDone());
    }

    @Test
    void aNodeThatHandsOverSaysSoAndIgnoresALaterStart() throws IOException {
        start(SELF);
        loop.whenReady().join();
        CompletableFuture<String> reasons = new CompletableFuture<>();
        hooks.put("close", () -> {
            loop.outnumbered(Long.MAX_VALUE);
            reasons.complete(loop.findings().toString());
        });
        assertEquals(Optional.of(CacheAnswer.Flushed.ALL), loop.shutdown(ofSeconds(30)));
        assertTrue(reasons.join().contains("this node is stopping"));
        loop.whenStopped().join();
    }

    @Test
    void aNodeThatWaitsForItsPeerNamesIt() throws IOException {
        start(SELF, PEER);
        awaitTurn();
        assertNotEquals(0L, told.get("belongsTo"));
        String reasons = loop.findings().toString();
        assertTrue(
                reasons.contains("a new cluster starts only when all of [n1, n2]")
                        && reasons.contains("not heard from yet: [n2]"),
                reasons);
    }

    @Test
    void theEndOfTheLoopEndsItsThreadsAndItsListeners() throws Exception {
        CompletableFuture<Void> released = new CompletableFuture<>();
        platform.after(Long.MAX_VALUE / 2, () -> released.complete(null));
        LeftThreads.assertNone(() -> {
            start(SELF, PEER);
            loop.subscribe(event -> {});
            loop.halt();
            return released.get();
        });
    }

    @Test
    void aStartThatFailsClosesTheTransportAndReleasesThePlatform() throws Exception {
        CompletableFuture<Thread> released = new CompletableFuture<>();
        platform.after(Long.MAX_VALUE / 2, () -> released.complete(Thread.currentThread()));
        hooks.put("start", () -> {
            throw new IllegalStateException("expected by the test");
        });
        assertThrows(IllegalStateException.class, () -> start(SELF));
        assertTrue(told.containsKey("close"));
        Thread timer = released.get();
        timer.join();
    }

    @Test
    void theLoopClosesNothingWhileAnotherThreadRunsATurn() throws Exception {
        start(SELF, PEER);
        Thread test = Thread.currentThread();
        CompletableFuture<Boolean> closed = new CompletableFuture<>();
        CompletableFuture<Boolean> wasClosedInTurn = new CompletableFuture<>();
        hooks.put("close", () -> closed.complete(true));
        hooks.put("flush", () -> {
            if (Thread.currentThread().equals(test)) {
                loop.halt();
                wasClosedInTurn.complete(
                        Uninterrupted.await(closed, ofMillis(100).toNanos()));
            }
        });
        // Now and then the node's own thread is awake, and runs the turn.
        for (int round = 1; !wasClosedInTurn.isDone(); round++) {
            Thread.sleep(1);
            receiver().receivedMore(PEER, 1, new RaftMessage.PreVoteRequest(1, 0, 0, round));
            receiver().receivedAll();
        }
        assertFalse(wasClosedInTurn.get());
        closed.get();
    }
}
