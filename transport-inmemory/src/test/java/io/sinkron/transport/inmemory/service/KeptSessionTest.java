package io.sinkron.transport.inmemory.service;

import static io.sinkron.CallOptions.DEFAULT;
import static io.sinkron.transport.inmemory.service.InterceptedNode.UNAVAILABLE;
import static io.sinkron.transport.inmemory.service.InterceptedNode.assertAbout;
import static io.sinkron.transport.inmemory.service.InterceptedNode.assertGaps;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Refusal;
import io.sinkron.UnavailableException;
import io.sinkron.lock.LeaderElection;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockRequest;
import io.sinkron.lock.LockService;
import io.sinkron.lock.LockSession;
import io.sinkron.lock.NotHolderException;
import io.sinkron.lock.SessionExpiredException;
import io.sinkron.machine.lock.LockAnswer;
import io.sinkron.machine.lock.LockCommand.Acquire;
import io.sinkron.machine.lock.LockCommand.CancelWait;
import io.sinkron.machine.lock.LockCommand.CloseGrant;
import io.sinkron.machine.lock.LockCommand.CloseSession;
import io.sinkron.machine.lock.LockCommand.OpenSession;
import io.sinkron.node.Call.KeepAlive;
import io.sinkron.node.NodeEffect;
import io.sinkron.service.lock.SessionLocks;
import io.sinkron.transport.inmemory.service.InterceptedNode.Rule;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A session of 30 s: it is extended every 10 s, and its holders are told 3 s before it can end at the cluster. */
class KeptSessionTest {
    private static final LockRequest A = LockRequest.exclusive("a").owner("me").maxWait(ofMinutes(1));

    @RegisterExtension
    private final InterceptedNode node = new InterceptedNode();

    private final LockService locks = node.sinkron.locks();

    private CompletableFuture<Long> lossOf(LockHandle handle) {
        CompletableFuture<Long> millis = new CompletableFuture<>();
        handle.onLost(() -> millis.complete(node.millis()));
        return millis;
    }

    private boolean isFree(String lock) {
        return locks.administration().status(lock).holders().isEmpty();
    }

    @Test
    void validityCountsFromTheSendingOfAKeepAlive() {
        CompletableFuture<Long> loss = lossOf(locks.lock(A));
        Rule late = node.holdAnswers(KeepAlive.class);
        late.awaitUse();
        node.answer(KeepAlive.class, UNAVAILABLE);
        node.pass(9_000);
        late.end();
        assertAbout(node.times(KeepAlive.class).get(0) + 27_000, node.await(loss));
    }

    @Test
    void validityCountsFromTheSendingOfTheOpening() {
        node.answer(KeepAlive.class, UNAVAILABLE);
        Rule late = node.holdAnswers(OpenSession.class);
        CompletableFuture<LockHandle> handle = locks.lockAsync(A);
        node.pass(4_000);
        late.end();
        assertAbout(27_000, node.await(lossOf(node.await(handle))));
    }

    /** Otherwise a slow answer would leave the next keepalive less time to reach another member. */
    @Test
    void aSlowAnswerDoesNotDelayTheNextKeepAlive() {
        Rule opening = node.holdAnswers(OpenSession.class);
        Rule late = node.holdAnswers(KeepAlive.class);
        var _ = node.begin(() -> node.sinkron.locks().lock("a", ofSeconds(20)));
        node.pass(3_000);
        opening.end();
        late.awaitUse();
        node.pass(6_000);
        late.end();
        node.pass(10_000);
        assertGaps(node.times(KeepAlive.class), 10_000);
        assertAbout(
                node.times(OpenSession.class).get(0) + 10_000,
                node.times(KeepAlive.class).get(0));
    }

    @Test
    void aKeepAliveThatFailsIsRepeatedSoon() {
        LockHandle handle = locks.lock(A);
        node.pass(15_000);
        Rule outage = node.answer(KeepAlive.class, UNAVAILABLE);
        node.pass(7_000);
        outage.end();
        node.pass(20_000);
        assertGaps(node.times(KeepAlive.class), 10_000, 1_500, 1_500, 10_000);
        assertAbout(10_000, node.timeoutMillis(KeepAlive.class));
        assertTrue(handle.isValid());
    }

    @Test
    void aLateAnswerDoesNotReviveASessionThatWasSeenInvalid() {
        LockHandle handle = locks.lock(A);
        Rule late = node.holdAnswers(KeepAlive.class);
        late.awaitUse();
        node.suspend(ofSeconds(18));
        assertFalse(handle.isValid());
        late.end();
        assertFalse(handle.isValid());
        long resumed = node.millis();
        assertTrue(node.await(lossOf(handle)) - resumed <= 3_000);
    }

    @Test
    void aLostSessionIsClosedAtTheClusterWhenItsHoldersHaveHadTheirMargin() {
        node.answer(KeepAlive.class, UNAVAILABLE);
        LockSession session = locks.openSession();
        CompletableFuture<Void> over = session.whenOver();
        long lost = node.await(lossOf(session.lock(A)));
        int keepAlives = node.calls(KeepAlive.class).size();
        node.failure(SessionExpiredException.class, over);
        node.failure(SessionExpiredException.class, session.whenOver());
        assertEquals(0, node.millisOf(session::close));
        node.pass(10_000);
        assertEquals(1, node.calls(CloseSession.class).size());
        assertAbout(lost + 3_000, node.times(CloseSession.class).get(0));
        assertEquals(List.of(), node.calls(CloseGrant.class));
        assertEquals(keepAlives, node.calls(KeepAlive.class).size());
        assertEquals(1, node.warnings("has lost 1 lock(s), such as lock 'a'"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anyAnswerThatTheSessionHasExpiredReachesItsHolders(boolean isOfAcquire) {
        node.hideLosses();
        LockSession session = locks.openSession();
        CompletableFuture<Long> loss = lossOf(session.lock(A));
        node.await(node.sinkron.internals().clientSessions().closeAsync(session.id(), DEFAULT));
        if (isOfAcquire) {
            assertThrows(SessionExpiredException.class, () -> session.tryLock("b"));
        }
        assertAbout(isOfAcquire ? node.millis() : 10_000, node.await(loss));
        assertFalse(session.isValid());
    }

    @Test
    void aGrantThatArrivesAfterTheValidityIsNotHandedOut() {
        LockSession session = locks.openSession();
        Rule late = node.holdAnswers(Acquire.class);
        CompletableFuture<LockHandle> handle = session.lockAsync(A);
        late.awaitUse();
        node.suspend(ofSeconds(28));
        late.end();
        node.failure(SessionExpiredException.class, handle);
        node.pass(10_000);
        assertEquals(List.of(), locks.administration().sessions());
    }

    @Test
    void aWaitEndsWithASessionThatEndsWhileTheRequestIsMade() {
        locks.lock(A.owner("other"));
        LockSession session = locks.openSession();
        node.during(Acquire.class, () -> node.tell(new NodeEffect.Loss.OfSession(session.id())));
        assertAbout(0, node.millisOf(() -> assertThrows(SessionExpiredException.class, () -> session.lock(A))));
        assertTrue(node.wasCancelled(Acquire.class));
        int made = node.calls(Acquire.class).size();
        assertThrows(SessionExpiredException.class, () -> session.lock(A));
        assertEquals(made, node.calls(Acquire.class).size());
    }

    @Test
    void aGrantThatWouldEnterALostLockAgainIsGivenBack() {
        LockHandle first = locks.lock(A);
        Rule late = node.holdCalls(Acquire.class);
        CompletableFuture<LockHandle> again = locks.lockAsync(A);
        locks.administration().forceRelease("a");
        node.failure(NotHolderException.class, again);
        late.end();
        node.pass(100);
        assertTrue(isFree("a"));
        assertEquals(1, node.calls(CancelWait.class).size());
        first.close();
        assertTrue(locks.lock(A).isValid());
    }

    @Test
    void aHolderThatClosesAnInvalidHandleBeforeTheTimerIsToldOfTheLoss() {
        LockHandle handle = locks.lock(A);
        CompletableFuture<Long> loss = lossOf(handle);
        node.suspend(ofSeconds(28));
        handle.close();
        assertAbout(node.millis(), node.await(loss));
    }

    @Test
    void aClosedHandleIsNotLost() {
        LockSession session = locks.openSession();
        LockHandle handle = session.lock(A.holdAtMost(ofSeconds(5)));
        CompletableFuture<Long> before = lossOf(handle);
        assertEquals("lock 'a' with token " + handle.fencingToken(), handle.toString());
        node.pass(2_000);
        handle.close();
        CompletableFuture<Long> after = lossOf(handle);
        node.pass(5_000);
        CompletableFuture<Void> over = session.whenOver();
        session.close();
        node.await(over);
        node.pass(30_000);
        assertFalse(before.isDone() || after.isDone());
        assertTrue(handle.toString().endsWith(", over"));
        assertEquals(0, node.warnings("has lost"));
        assertEquals(List.of(), node.calls(KeepAlive.class));
        assertAbout(2_000, node.sinkron.metrics().lockHolds().totalNanos() / 1_000_000);
    }

    @Test
    void aHolderHasTheMarginToStopAfterHoldAtMost() {
        long lost = node.await(lossOf(locks.lock(A.holdAtMost(ofSeconds(5)))));
        assertAbout(5_000, lost);
        assertAbout(lost + 3_000, node.until(() -> isFree("a")));
        assertEquals(1, node.warnings("holdAtMost"));
    }

    @Test
    void aReleaseIsRepeatedUntilItIsAnswered() {
        LockHandle handle = locks.lock(A);
        Rule outage = node.answer(CloseGrant.class, UNAVAILABLE);
        CompletableFuture<Void> closed = handle.closeAsync();
        node.pass(500);
        outage.end();
        node.await(closed);
        handle.close();
        assertGaps(node.times(CloseGrant.class), 200, 200, 200);
        assertTrue(isFree("a"));
    }

    @Test
    void inAnOutageCloseReturnsAndItsRepetitionsEnd() {
        LockSession session = locks.openSession();
        LockHandle handle = session.lock(A);
        node.answer(CloseGrant.class, UNAVAILABLE);
        node.answer(CloseSession.class, UNAVAILABLE);
        assertAbout(2_000, node.millisOf(handle::close));
        long closing = node.millis();
        assertAbout(2_000, node.millisOf(session::close));
        node.pass(70_000);
        assertTrue(Collections.max(node.times(CloseGrant.class)) <= closing + 250);
        assertEquals(closing + 60_100.0, (double) Collections.max(node.times(CloseSession.class)), 150);
    }

    @Test
    void aSessionIsClosedOnceAndAfterItsHoldersActions() {
        LockSession session = locks.openSession();
        session.lock(A).onLost(() -> node.pass(600));
        long closing = node.millis();
        session.close();
        session.close();
        assertEquals(1, node.calls(CloseSession.class).size());
        assertAbout(closing + 600, node.times(CloseSession.class).get(0));
        assertAbout(closing + 600, node.millis());
    }

    @Test
    void aListOfTheRemainingGrantsEndsThoseThatLackALock() {
        LockSession session = locks.openSession();
        LockSession unlisted = locks.openSession();
        LockHandle whole = session.lockAll(List.of("a", "b"), Duration.ZERO);
        LockHandle halved = session.lockAll(List.of("c", "d"), Duration.ZERO);
        LockHandle gone = session.lock("e", Duration.ZERO);
        node.tell(new NodeEffect.Loss.AllExcept(Map.of(
                session.id(), Map.of(node.grants().get(0), 2, node.grants().get(1), 1))));
        assertEquals(
                List.of(true, false, true, false, false),
                List.of(session.isValid(), unlisted.isValid(), whole.isValid(), halved.isValid(), gone.isValid()));
        assertEquals("a, b", whole.name());
    }

    @Test
    void requestsShareOneOpeningAndWaitOnlyForTheRestOfTheirTime() {
        Rule late = node.holdAnswers(OpenSession.class);
        CompletableFuture<LockHandle> patient = locks.lockAsync(A);
        CompletableFuture<LockHandle> hasty =
                locks.lockAsync(LockRequest.exclusive("b").maxWait(ofSeconds(1)));
        node.pass(2_000);
        late.end();
        node.await(patient.thenCombine(hasty, List::of));
        locks.lock("c", ofSeconds(7));
        assertEquals(1, node.calls(OpenSession.class).size());
        Map<String, Long> waits =
                node.calls(Acquire.class).stream().collect(Collectors.toMap(Acquire::lock, Acquire::waitMillis));
        assertEquals(Map.of("a", 58_000L, "b", 0L, "c", 7_000L), waits);
    }

    @Test
    void aRequestTriesOneOtherSessionIfItsOwnHasExpired() {
        Refusal expired = new LockAnswer.SessionExpired("any");
        node.answer(Acquire.class, expired).once();
        locks.lock(A).close();
        assertEquals(2, node.calls(OpenSession.class).size());
        node.answer(Acquire.class, expired);
        assertThrows(SessionExpiredException.class, () -> locks.lock(A));
        assertEquals(3, node.calls(OpenSession.class).size());
    }

    @Test
    void aSessionThatOpensWhileTheNodeStopsIsClosedAgain() {
        Rule late = node.holdAnswers(OpenSession.class);
        CompletableFuture<LockSession> session = locks.openSessionAsync(ofSeconds(30), "");
        late.awaitUse();
        node.sinkron.halt();
        late.end();
        assertInstanceOf(
                UnavailableException.class,
                assertThrows(CompletionException.class, session::join).getCause());
        assertEquals(1, node.calls(CloseSession.class).size());
    }

    @Test
    void aHaltedNodeTellsItsHoldersAndEndsItsCandidates() {
        CompletableFuture<Long> loss = lossOf(locks.lock(A));
        LeaderElection election = locks.elect("leader", LeaderElection.Term::awaitLoss);
        long halted = node.until(election::isLeader);
        node.sinkron.halt();
        assertAbout(halted, node.await(loss));
        assertAbout(0, node.millisOf(election::close));
        assertThrows(UnavailableException.class, () -> locks.tryLock("b"));
        assertEquals(1, node.calls(OpenSession.class).size());
    }

    @Test
    void aHolderThatClosesWhileAnotherThreadEndsTheSessionIsToldOfTheLoss() {
        LockSession session = locks.openSession();
        LockHandle handle = session.lock(A);
        CompletableFuture<Long> loss = lossOf(handle);
        ((SessionLocks) session).kept().onEnd(ended -> handle.closeAsync());
        node.tell(new NodeEffect.Loss.OfSession(session.id()));
        assertAbout(0, node.await(loss));
    }

    @Test
    void aLostGrantThatIsGivenBackDoesNotBlockItsOwner() {
        CompletableFuture<LockHandle> grant = locks.lockAsync(A);
        node.await(grant);
        locks.administration().forceRelease("a");
        assertEquals(
                "not-holder",
                assertThrows(NotHolderException.class, () -> locks.lock(A))
                        .refusal()
                        .code());
        node.sinkron.internals().clientSessions().giveBack(grant);
        CompletableFuture<LockHandle> again = locks.lockAsync(A);
        CompletableFuture<Long> loss = lossOf(node.await(again));
        node.sinkron.internals().clientSessions().giveBack(again);
        assertAbout(node.millis(), node.await(loss));
    }

    @Test
    void twoRequestsThatFindTheSessionOverOpenOneSuccessor() {
        locks.openSession(Duration.ofHours(1), "").lock(A);
        CompletableFuture<LockHandle> waiting = locks.lockAsync(A);
        node.pass(100);
        node.suspend(ofSeconds(28));
        node.answer(Acquire.class, UNAVAILABLE);
        assertThrows(UnavailableException.class, () -> locks.tryLock("b"));
        node.failure(UnavailableException.class, waiting);
        assertEquals(3, node.calls(OpenSession.class).size());
    }

    @Test
    void aCancellationThatOvertakesItsCallEndsTheWait() {
        locks.openSession().lock(A);
        CompletableFuture<LockHandle> handle = locks.lockAsync(A);
        node.during(Acquire.class, () -> handle.cancel(false));
        node.pass(200);
        assertTrue(handle.isCancelled());
        assertEquals(List.of(), locks.administration().status("a").waiters());
    }

    @Test
    void aShortSessionRepeatsItsKeepAliveAfterATwentiethOfItsTime() {
        node.answer(KeepAlive.class, UNAVAILABLE).once();
        locks.openSession(ofSeconds(2), "");
        node.pass(1_000);
        assertGaps(node.times(KeepAlive.class), 100);
    }
}
