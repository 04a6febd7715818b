package io.sinkron.transport.inmemory.promise;

import static io.sinkron.lock.LockRequest.exclusive;
import static io.sinkron.lock.LockRequest.shared;
import static io.sinkron.transport.inmemory.sim.SimulatedNodes.assertBetween;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.CallOptions;
import io.sinkron.lock.CycleStep;
import io.sinkron.lock.DeadlockException;
import io.sinkron.lock.LockAdministration;
import io.sinkron.lock.LockGraph;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockRequest;
import io.sinkron.lock.LockService;
import io.sinkron.lock.LockStatus;
import io.sinkron.lock.LockTimeoutException;
import io.sinkron.lock.SessionStatus;
import io.sinkron.service.ClientSessions;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import io.sinkron.transport.inmemory.sim.world.SimulatedHost.Stopped;
import io.sinkron.transport.inmemory.sim.world.SimulatedNode;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The promises of locks that need one exact story. The seeded applications check the others. */
class LockPromisesTest {
    private static final Duration TIME_TO_LIVE = Duration.ofSeconds(5);
    private static final Duration LONG = Duration.ofMinutes(1);

    private final SimulatedNodes three = new SimulatedNodes(Memory.REPLICATED);

    @AfterEach
    void stop() {
        three.close();
    }

    private LockService locks(int node) {
        return three.node(node).locks();
    }

    /** Asks for a lock, and returns when the request has its place in the line. */
    private CompletableFuture<LockHandle> ask(int node, LockRequest request) {
        CompletableFuture<LockHandle> handle =
                three.begin(node, () -> locks(node).lock(request.maxWait(LONG)));
        three.pass(Duration.ofMillis(50));
        return handle;
    }

    private LockStatus status(int node, String lock) {
        return three.call(node, () -> locks(node).administration().status(lock));
    }

    private LockHandle lockInSession(int node, LockRequest request) {
        return three.call(node, () -> locks(node).openSession(TIME_TO_LIVE, "").lock(request));
    }

    @Test
    void aTimeoutNamesTheHoldersNodeAndThread() {
        int client = three.addClient();
        three.run(0, () -> {
            Thread.currentThread().setName("importer");
            three.node(0).locks().lock("stock", LONG);
        });
        for (int asker : new int[] {1, client}) {
            String message = assertThrows(
                            LockTimeoutException.class,
                            () -> three.run(
                                    asker, () -> three.node(asker).locks().lock("stock", Duration.ofMillis(300))))
                    .getMessage();
            assertTrue(message.endsWith("holders: 1 (n1/importer)"), message);
        }
    }

    @Test
    void tokensGrowOverANewFounding() {
        long before = three.await(ask(0, exclusive("a"))).fencingToken();
        three.machines().forEach(node -> node.crash(true));
        three.machines().forEach(node -> node.disk().wipe());
        // Longer than the simulated wall clocks are wrong.
        three.pass(Duration.ofHours(3));
        three.machines().forEach(SimulatedNode::start);
        three.awaitReady();
        assertTrue(three.await(ask(0, exclusive("b"))).fencingToken() > before);
    }

    @Test
    void lockAllHoldsNoLockUntilItHoldsAll() {
        LockHandle b = three.await(ask(0, exclusive("b")));
        assertThrows(
                LockTimeoutException.class,
                () -> three.call(1, () -> locks(1).lockAll(List.of("a", "b"), Duration.ofSeconds(1))));
        assertEquals(List.of(), status(2, "a").holders());

        CompletableFuture<LockHandle> both = three.begin(1, () -> locks(1).lockAll(List.of("a", "b"), LONG));
        three.pass(Duration.ofSeconds(1));
        assertEquals(List.of(), status(2, "a").holders());
        three.run(0, b::close);
        three.await(both);
        assertEquals(status(2, "a").holders(), status(2, "b").holders());
        assertEquals(1, status(2, "a").holders().size());
    }

    @Test
    void requestsAreGrantedInOrderAndReadersOfOneGrantShareAToken() {
        LockHandle first = three.await(ask(0, shared("a")));
        CompletableFuture<LockHandle> writer = ask(1, exclusive("a"));
        List<CompletableFuture<LockHandle>> readers = List.of(ask(2, shared("a")), ask(0, shared("a")));
        CompletableFuture<LockHandle> last = ask(1, exclusive("a"));
        assertFalse(readers.get(0).isDone(), "a reader has overtaken the writer");

        three.run(0, first::close);
        three.await(writer);
        assertFalse(readers.get(0).isDone() || last.isDone());
        three.run(1, writer.join()::close);
        assertEquals(
                three.await(readers.get(0)).fencingToken(),
                three.await(readers.get(1)).fencingToken());
        three.run(2, readers.get(0).join()::close);
        assertFalse(last.isDone());
        three.run(0, readers.get(1).join()::close);
        three.await(last);
    }

    @Test
    void onlyTheRequestThatClosesACycleIsRefused() {
        for (int node = 0; node < 3; node++) {
            three.await(ask(node, exclusive("lock-" + node).owner("o")));
        }
        List<CompletableFuture<LockHandle>> chain = List.of(
                ask(0, exclusive("lock-1").owner("o")),
                ask(1, exclusive("lock-2").owner("o")),
                ask(2, exclusive("lock-0").owner("another")));
        DeadlockException refused = assertThrows(
                DeadlockException.class,
                () -> three.await(ask(2, exclusive("lock-1").owner("o"))));
        assertEquals(
                Set.of("lock-1", "lock-2"),
                refused.cycle().stream().map(CycleStep::waitsFor).collect(Collectors.toSet()));
        assertTrue(chain.stream().noneMatch(CompletableFuture::isDone));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSessionLivesItsTimeAndLittleLonger(boolean losesLeader) {
        int leader = three.leader();
        int node = (leader + 1) % 3;
        ClientSessions clients = three.node(node).internals().clientSessions();
        String session = three.call(
                        node,
                        () -> clients.openAsync(TIME_TO_LIVE, "", CallOptions.DEFAULT)
                                .get())
                .id();
        three.pass(TIME_TO_LIVE.minusSeconds(1));
        Duration keptAlive = three.now();
        three.run(
                node, () -> clients.keepAliveAsync(session, CallOptions.DEFAULT).get());
        if (losesLeader) {
            three.pass(TIME_TO_LIVE.minusSeconds(2));
            three.machine(leader).pause(LONG.toNanos());
        }
        three.until(() -> three.node(node).cluster().status().state().sessions() == 0);
        assertBetween(
                TIME_TO_LIVE,
                TIME_TO_LIVE.multipliedBy(losesLeader ? 2 : 1).plusSeconds(2),
                three.now().minus(keptAlive));
    }

    @Test
    void aHolderKnowsOfItsLossAfterASuspension() {
        LockHandle handle = lockInSession(0, exclusive("a"));
        CompletableFuture<Duration> told = new CompletableFuture<>();
        handle.onLost(() -> told.complete(three.now()));
        three.isolate(0);
        three.machine(0).pause(LONG.toNanos(), Stopped.MACHINE);
        three.pass(LONG);
        Duration awake = three.now();
        assertFalse(handle.isValid());
        assertBetween(
                Duration.ZERO, TIME_TO_LIVE.dividedBy(10), three.await(told).minus(awake));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aLockThatIsReleasedInAnOutageBecomesFree(boolean dies) {
        LockHandle handle = three.await(ask(0, exclusive("a")));
        three.isolate(0);
        three.run(0, () -> {
            Thread.currentThread().interrupt();
            handle.close();
        });
        three.pass(Duration.ofSeconds(5));
        CompletableFuture<LockHandle> next = ask(1, exclusive("a"));
        assertFalse(next.isDone());
        if (dies) {
            three.machine(0).crash(true);
        }
        three.heal();
        Duration healed = three.now();
        three.await(next);
        assertBetween(
                Duration.ZERO, Duration.ofSeconds(dies ? 32 : 3), three.now().minus(healed));
    }

    @Test
    void aMinimumHoldOutlivesItsHolderButNotAForcedRelease() {
        Duration least = Duration.ofSeconds(20);
        Duration asked = three.now();
        lockInSession(0, exclusive("job").holdAtLeast(least));
        three.machine(0).crash(true);
        LockHandle next = three.await(ask(1, exclusive("job").holdAtLeast(least)));
        assertBetween(least, least.plusSeconds(3), three.now().minus(asked));

        three.run(1, next::close);
        assertTrue(three.call(2, () -> locks(2).tryLock("job")).isEmpty());
        three.run(2, () -> locks(2).administration().forceRelease("job"));
        assertTrue(three.call(2, () -> locks(2).tryLock("job")).isPresent());
    }

    @Test
    void aNodeThatLagsReadsWhatWasAcknowledgedUnlessTheReadIsStale() {
        int leader = three.leader();
        int lagging = (leader + 1) % 3;
        LockAdministration reads = locks(lagging).administration();
        three.isolate(lagging);
        three.await(ask(leader, exclusive("a")));
        assertFalse(ask(leader, exclusive("a")).isDone());

        Duration asked = three.now();
        LockStatus stale = three.call(
                lagging, () -> reads.statusAsync("a", true, CallOptions.DEFAULT).get());
        assertEquals(List.of(), stale.holders());
        assertBetween(Duration.ZERO, Duration.ofMillis(5), three.now().minus(asked));

        CompletableFuture<LockStatus> lock = three.begin(lagging, () -> reads.status("a"));
        CompletableFuture<List<SessionStatus>> sessions = three.begin(lagging, reads::sessions);
        CompletableFuture<LockGraph> graph = three.begin(lagging, reads::graph);
        three.pass(Duration.ofMillis(100));
        three.heal();
        assertEquals(1, three.await(lock).holders().size());
        assertEquals(1, three.await(sessions).size());
        assertEquals(1, three.await(graph).edges().size());
    }

    @Test
    void aWriterThatTakesTheReadLockAndUnlocksAdmitsReadersAndNoWriter() {
        int client = three.addClient();
        three.run(client, () -> {
            ReadWriteLock rates = locks(client).asReadWriteLock("rates");
            rates.writeLock().lock();
            try {
                assertTrue(rates.readLock().tryLock());
            } finally {
                rates.writeLock().unlock();
            }
            assertTrue(locks(client)
                    .tryLock(LockRequest.exclusive("rates").owner("writer"))
                    .isEmpty());
            locks(client).lock(LockRequest.shared("rates").owner("reader")).close();
            rates.readLock().unlock();
        });
        assertTrue(three.call(0, () -> locks(0).tryLock("rates")).isPresent());
    }
}
