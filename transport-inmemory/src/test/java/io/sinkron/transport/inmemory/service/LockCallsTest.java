package io.sinkron.transport.inmemory.service;

import static io.sinkron.CallOptions.DEFAULT;
import static io.sinkron.transport.inmemory.service.InterceptedNode.UNAVAILABLE;
import static io.sinkron.transport.inmemory.service.InterceptedNode.assertAbout;
import static io.sinkron.transport.inmemory.service.InterceptedNode.assertGaps;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.BadRequestException;
import io.sinkron.IdempotencyMismatchException;
import io.sinkron.IndeterminateException;
import io.sinkron.Refusal;
import io.sinkron.UnavailableException;
import io.sinkron.lock.ClusterSemaphore;
import io.sinkron.lock.LockAdministration;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockMode;
import io.sinkron.lock.LockOwner;
import io.sinkron.lock.LockRequest;
import io.sinkron.lock.LockService;
import io.sinkron.lock.LockSession;
import io.sinkron.lock.LockTimeoutException;
import io.sinkron.lock.NotHolderException;
import io.sinkron.lock.SessionExpiredException;
import io.sinkron.machine.lock.LockAnswer;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.machine.lock.LockCommand.Acquire;
import io.sinkron.machine.lock.LockCommand.AcquireAll;
import io.sinkron.node.Call;
import io.sinkron.service.ClientSessions;
import io.sinkron.service.ClientSessions.LockGrant;
import io.sinkron.transport.inmemory.service.InterceptedNode.Rule;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** What each call of the lock service passes on to the node, and what it makes of the answer. */
@Tag("slow")
class LockCallsTest {
    @RegisterExtension
    private final InterceptedNode node = new InterceptedNode();

    private final LockService locks = node.sinkron.locks();
    private final ClientSessions sessions = node.sinkron.internals().clientSessions();
    private final LockAdministration administration = locks.administration();

    private String open() {
        return node.await(sessions.openAsync(ofSeconds(20), "label", DEFAULT)).id();
    }

    @Test
    void aClientsHoldIsUpgradedDowngradedAndReleasedByItsToken() {
        String session = open();
        assertEquals(
                new ClientSessions.ClientSession(session, ofSeconds(20)),
                node.await(sessions.keepAliveAsync(session, DEFAULT)));
        LockGrant shared = node.await(sessions.acquireAsync(session, LockRequest.shared("a"), DEFAULT));
        String owner = LockRequest.DEFAULT_OWNER;
        assertEquals(new LockGrant(new LockOwner(session, owner), "a", LockMode.SHARED, shared.token(), 1), shared);
        LockGrant upgraded =
                node.await(sessions.upgradeAsync(session, owner, "a", shared.token(), ofSeconds(3), DEFAULT));
        assertEquals(LockMode.EXCLUSIVE, upgraded.mode());
        assertAbout(8_000, node.timeoutMillis(Acquire.class));
        LockGrant downgraded = node.await(sessions.downgradeAsync(session, owner, "a", upgraded.token(), DEFAULT));
        assertEquals(LockMode.SHARED, downgraded.mode());
        node.await(sessions.acquireAsync(session, LockRequest.shared("a"), DEFAULT));
        Supplier<CompletableFuture<Integer>> release =
                () -> sessions.releaseAsync(session, owner, "a", downgraded.token(), DEFAULT.idempotent("k"));
        assertEquals(1, node.await(release.get()));
        assertEquals(1, node.await(release.get()));
        node.failure(
                IdempotencyMismatchException.class,
                sessions.releaseAsync(session, owner, "b", 1, DEFAULT.idempotent("k")));
        node.await(sessions.closeAsync(session, DEFAULT));
        node.failure(SessionExpiredException.class, sessions.keepAliveAsync(session, DEFAULT));
    }

    @Test
    void aClientsGrantIsGivenBackAfterItWasUsed() {
        CompletableFuture<List<LockGrant>> both =
                sessions.acquireAllAsync(open(), List.of(LockRequest.exclusive("a"), LockRequest.shared("b")), DEFAULT);
        assertEquals(
                List.of(LockMode.EXCLUSIVE, LockMode.SHARED),
                node.await(both).stream().map(LockGrant::mode).toList());
        sessions.giveBack(both);
        locks.lockAll(List.of("a", "b"), ofSeconds(1));
    }

    @Test
    void wrongArgumentsReachNoNode() {
        String broken = "\ud800";
        LockRequest a = LockRequest.exclusive("a");
        List<CompletableFuture<?>> refused = List.of(
                sessions.openAsync("", ofSeconds(5), "", DEFAULT),
                sessions.openAsync(ofSeconds(5), broken, DEFAULT),
                sessions.keepAliveAsync(broken, DEFAULT),
                sessions.closeAsync(broken, DEFAULT),
                sessions.acquireAsync(broken, a, DEFAULT),
                sessions.acquireAsync("s", a.holdAtMost(ofSeconds(1)), DEFAULT),
                sessions.acquireAsync("s", a.owner("x".repeat(600)), DEFAULT),
                sessions.acquireAsync("s", a.label("x".repeat(6_000)), DEFAULT),
                sessions.acquireAllAsync("s", List.of(a, LockRequest.shared("b").owner(broken)), DEFAULT),
                sessions.acquireAllAsync("s", List.of(a, LockRequest.shared("b").label(broken)), DEFAULT),
                sessions.acquireAllAsync("s", List.of(a.holdAtLeast(ofSeconds(1))), DEFAULT),
                sessions.releaseAsync(broken, "o", "a", 1, DEFAULT),
                sessions.releaseAsync("s", "", "a", 1, DEFAULT),
                sessions.downgradeAsync("s", "o", "", 1, DEFAULT),
                sessions.upgradeAsync("s", "o", "a", 0, Duration.ZERO, DEFAULT),
                administration.statusAsync("", true, DEFAULT),
                administration.sessionAsync("", DEFAULT),
                administration.forceReleaseAsync("", DEFAULT),
                administration.forgetTickAsync("", DEFAULT),
                administration.locksAsync(broken, "", 1, DEFAULT),
                administration.locksAsync("", broken, 1, DEFAULT),
                administration.ticksAsync("", "", 1_001, DEFAULT));
        refused.forEach(call -> node.failure(BadRequestException.class, call));
        assertThrows(BadRequestException.class, () -> locks.asLock(""));
        assertThrows(BadRequestException.class, () -> locks.semaphore("", 1));
        assertThrows(BadRequestException.class, () -> locks.semaphore("s", 0));
        assertThrows(BadRequestException.class, () -> locks.elect("", term -> {}));
        assertEquals(List.of(), node.calls(Object.class));
    }

    @Test
    void anAdministratorSeesLocksSessionsAndWaits() {
        LockSession session = locks.openSession(ofSeconds(20), "mine");
        session.lockAll(List.of("a", "b", "c"), Duration.ZERO);
        CompletableFuture<LockHandle> waiting =
                locks.lockAsync(LockRequest.exclusive("a").maxWait(ofMinutes(1)));
        node.pass(100);
        LockAdministration.LockPage page = administration.locks("", "a", 1);
        assertEquals("b", page.locks().get(0).lock());
        assertEquals("b", page.next());
        assertEquals(2, administration.sessions().size());
        assertEquals(
                "mine",
                node.await(administration.sessionAsync(session.id(), DEFAULT)).label());
        assertEquals(1, administration.graph().edges().size());
        assertEquals(List.of(), node.calls(Call.ReadStale.class));
        assertEquals(
                1, node.await(administration.graphAsync(true, DEFAULT)).edges().size());
        assertEquals(
                1,
                node.await(administration.statusAsync("a", true, DEFAULT))
                        .waiters()
                        .size());
        assertEquals(2, node.calls(Call.ReadStale.class).size());
        assertEquals(session.id(), administration.forceRelease("a").get(0).session());
        assertTrue(node.await(waiting).isValid());
    }

    @Test
    void aForgottenTickRunsAgain() {
        assertEquals(Optional.empty(), administration.forgetTick("job"));
        assertTrue(locks.runOnce("job", 7, lock -> {}));
        assertFalse(locks.runOnce("job", 7, lock -> {}));
        assertEquals(
                administration.ticks("", "", 10).ticks(),
                List.of(administration.forgetTick("job").orElseThrow()));
        assertTrue(locks.runOnce("job", 7, lock -> {}));
    }

    @Test
    void aRequestIsLabelledWithItsThreadUnlessItHasALabel() {
        Thread.currentThread().setName("t".repeat(100));
        locks.lock(LockRequest.exclusive("a"));
        locks.lock(LockRequest.exclusive("b").label("mine"));
        assertEquals(
                List.of("n1/" + "t".repeat(37), "mine"),
                node.calls(Acquire.class).stream().map(Acquire::label).toList());
    }

    @Test
    void aRefusalAfterAWaitSpeaksOfTheCallersWait() {
        node.answer(Acquire.class, new LockAnswer.LockTimeout("a", List.of(), 900, 0))
                .once();
        assertTrue(assertThrows(LockTimeoutException.class, () -> locks.lock("a", ofSeconds(1)))
                .getMessage()
                .contains("1000 ms"));
        node.answer(Acquire.class, new LockAnswer.LockTimeout("a", List.of(), 1_100, 0))
                .once();
        assertTrue(assertThrows(LockTimeoutException.class, () -> locks.lock("a", ofSeconds(1)))
                .getMessage()
                .contains("1100 ms"));
        node.answer(Acquire.class, new Refusal.Cancelled());
        assertThrows(UnavailableException.class, () -> locks.lock("a", ofSeconds(1)));
    }

    @Test
    void anUpgradeTakesAllLocksOfItsHandle() {
        LockHandle one = locks.lock(LockRequest.shared("a"));
        one.upgrade(Duration.ZERO);
        assertEquals(List.of(), node.calls(AcquireAll.class));
        LockHandle both = locks.lockAll(List.of(LockRequest.shared("b"), LockRequest.shared("c")));
        assertTrue(both.upgrade(Duration.ZERO).fencingToken() > both.fencingToken());
        assertEquals(
                LockMode.EXCLUSIVE, administration.status("c").holders().get(0).mode());
    }

    @Test
    void aSemaphoreHasItsPermits() {
        ClusterSemaphore semaphore = locks.semaphore("s", 2);
        assertEquals("s", semaphore.name());
        assertEquals(2, semaphore.permits());
        LockHandle first = semaphore.tryAcquire().orElseThrow();
        node.await(semaphore.acquireAsync(Duration.ZERO));
        assertEquals(Optional.empty(), semaphore.tryAcquire());
        first.close();
        assertTrue(semaphore.acquire(Duration.ZERO).isValid());
    }

    @Test
    void jdkLocksShareReadsAndTimeOutAndHeedInterrupts() throws InterruptedException {
        ReadWriteLock lock = locks.asReadWriteLock("a");
        lock.readLock().lockInterruptibly();
        assertThrows(IllegalMonitorStateException.class, lock.writeLock()::unlock);
        assertFalse(node.await(node.begin(() -> lock.writeLock().tryLock())));
        assertAbout(
                2_000,
                node.millisOf(() ->
                        assertFalse(node.await(node.begin(() -> lock.writeLock().tryLock(2, TimeUnit.SECONDS))))));
        assertTrue(node.await(node.begin(() -> lock.readLock().tryLock(-1, TimeUnit.SECONDS))));
        lock.readLock().unlock();
        assertThrows(IllegalMonitorStateException.class, lock.readLock()::unlock);

        int made = node.calls(Acquire.class).size();
        Thread.currentThread().interrupt();
        assertThrows(InterruptedException.class, lock.readLock()::lockInterruptibly);
        assertEquals(made, node.calls(Acquire.class).size());
        node.during(Acquire.class, Thread.currentThread()::interrupt);
        assertThrows(InterruptedException.class, lock.readLock()::lockInterruptibly);
        assertFalse(Thread.interrupted());
    }

    @Test
    void aJdkLockAsksAgainWhenItsWaitEnds() throws InterruptedException {
        Refusal timeout = new LockAnswer.LockTimeout("a", List.of(), 0, 0);
        node.answer(Acquire.class, timeout).once();
        locks.asLock("a").lock();
        node.answer(Acquire.class, timeout).once();
        locks.asLock("a").lockInterruptibly();
        assertEquals(2, administration.status("a").holders().get(0).holds());
    }

    @Test
    void theLocksOfEachDeadThreadAreReleasedOnce() {
        for (int round = 1; round <= 2; round++) {
            assertTrue(node.await(node.begin(() -> locks.asLock("a").tryLock())));
            locks.lock("a", ofSeconds(1)).close();
            node.pass(2_000);
            assertEquals(round, node.warnings("has died without unlocking"));
        }
    }

    @Test
    void aFinishedTickIsRepeatedWhileItsLockIsHeld() {
        Rule outage = node.answer(LockCommand.FinishTick.class, UNAVAILABLE);
        LockRequest job = LockRequest.exclusive("job");
        assertAbout(
                5_000,
                node.millisOf(() ->
                        assertThrows(IndeterminateException.class, () -> locks.runUntilDone(job, 1, lock -> {}))));
        assertGaps(node.times(LockCommand.FinishTick.class).subList(0, 3), 200, 200);
        outage.end();
        locks.lock(job.owner("next").maxWait(ofSeconds(1))).close();
        assertFalse(locks.runUntilDone(job, 1, lock -> {}));
    }

    @Test
    void aTickWhoseLockIsLostIsUnknownOnlyAfterAnUnansweredAttempt() {
        LockRequest job = LockRequest.exclusive("job");
        node.answer(LockCommand.FinishTick.class, new LockAnswer.SessionExpired("any"))
                .once();
        assertThrows(NotHolderException.class, () -> locks.runUntilDone(job, 1, lock -> {}));
        node.loseAnswers(LockCommand.FinishTick.class).once();
        node.during(LockCommand.FinishTick.class, () -> administration.forceRelease("job"));
        assertAbout(
                200,
                node.millisOf(() ->
                        assertThrows(IndeterminateException.class, () -> locks.runUntilDone(job, 1, lock -> {}))));
    }
}
