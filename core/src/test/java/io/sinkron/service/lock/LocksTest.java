package io.sinkron.service.lock;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.CallOptions;
import io.sinkron.CancelledException;
import io.sinkron.Sinkron;
import io.sinkron.lock.ClusterSemaphore;
import io.sinkron.lock.DeadlockException;
import io.sinkron.lock.LeaderElection;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockRequest;
import io.sinkron.lock.LockService;
import io.sinkron.lock.LockSession;
import io.sinkron.lock.LockStatus;
import io.sinkron.lock.LockTimeoutException;
import io.sinkron.lock.SessionExpiredException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Lock;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Locks as programs take them, on a cluster of one with its real threads. */
@Tag("slow")
@Timeout(30)
class LocksTest {
    private static final Duration SOON = Duration.ofSeconds(5);
    private static final LockRequest RIVAL = LockRequest.exclusive("a").owner("rival");

    private Sinkron node;
    private LockService locks;

    @BeforeEach
    void start() throws Exception {
        node = Sinkron.builder().node("n1").volatileLog().start();
        locks = node.locks();
    }

    @AfterEach
    void stop() {
        node.close();
    }

    private LockStatus view(String lock) {
        return locks.administration()
                .statusAsync(lock, false, CallOptions.DEFAULT)
                .toCompletableFuture()
                .join();
    }

    private void assertFree(String lock) {
        locks.lock(LockRequest.exclusive(lock).owner("somebody else").maxWait(SOON))
                .close();
    }

    @Test
    void twoThreadsNeverBothHoldAnExclusiveLock() {
        AtomicInteger inside = new AtomicInteger();
        Runnable work = () -> {
            for (int i = 0; i < 50; i++) {
                try (LockHandle lock = locks.lock("account", SOON)) {
                    assertEquals(1, inside.incrementAndGet());
                    assertTrue(lock.isValid());
                    inside.decrementAndGet();
                }
            }
        };
        CompletableFuture.allOf(
                        CompletableFuture.runAsync(work),
                        CompletableFuture.runAsync(work),
                        CompletableFuture.runAsync(work))
                .join();
    }

    @Test
    void locksAreReentrant() {
        try (LockHandle outer = locks.lock("a", SOON)) {
            LockHandle inner = locks.lock("a", SOON);
            assertEquals(outer.fencingToken(), inner.fencingToken());
            inner.close();
            inner.close();
            assertTrue(outer.isValid());
            assertTrue(locks.tryLock(RIVAL).isEmpty(), "closing twice gives one level back");
        }
        assertFree("a");
    }

    @Test
    void anyThreadMayCloseAHandle() {
        LockHandle lock = locks.lock("a", SOON);
        CompletableFuture.runAsync(lock::close).join();
        assertFalse(lock.isValid());
        assertFree("a");
    }

    @Test
    void asynchronousRequestsWithoutAnOwnerAreDifferentOwners() {
        LockHandle first = locks.lockAsync(LockRequest.exclusive("a")).join();
        CompletionException busy = assertThrows(
                CompletionException.class,
                () -> locks.lockAsync(LockRequest.exclusive("a")).join());
        assertInstanceOf(LockTimeoutException.class, busy.getCause());
        first.closeAsync().join();
        assertFree("a");
    }

    @Test
    void anUpgradeReturnsToSharedWhenItIsClosed() {
        try (LockHandle reader = locks.lock(LockRequest.shared("a"))) {
            try (LockHandle writer = reader.upgrade(SOON)) {
                assertTrue(writer.fencingToken() > reader.fencingToken());
                assertTrue(
                        locks.tryLock(LockRequest.shared("a").owner("reader")).isEmpty());
            }
            locks.tryLock(LockRequest.shared("a").owner("reader")).orElseThrow().close();
            assertTrue(locks.tryLock(RIVAL).isEmpty());
        }
        assertFree("a");
    }

    @Test
    void anUpgradeOutlivesTheHandleThatItCameFrom() {
        LockHandle reader = locks.lock(LockRequest.shared("a"));
        LockHandle writer = reader.upgrade(SOON);
        reader.close();
        assertTrue(locks.tryLock(LockRequest.shared("a").owner("reader")).isEmpty());
        writer.close();
        assertFree("a");
    }

    @Test
    void theSecondOfTwoReadersThatUpgradeIsRefused() {
        LockHandle one = locks.lock(LockRequest.shared("a").owner("one"));
        LockHandle two = locks.lock(LockRequest.shared("a").owner("two"));
        CompletableFuture<LockHandle> waits = one.upgradeAsync(SOON);
        await(() -> !view("a").waiters().isEmpty());
        assertThrows(DeadlockException.class, () -> two.upgrade(SOON));
        two.close();
        waits.join().close();
        one.close();
        assertFree("a");
    }

    private static void await(java.util.function.BooleanSupplier condition) {
        while (!condition.getAsBoolean()) {
            Thread.onSpinWait();
        }
    }

    @Test
    void aDeadlockBetweenThreadsReportsItsCycle() throws Exception {
        CountDownLatch bothHold = new CountDownLatch(2);
        List<DeadlockException> refused = new ArrayList<>();
        ExecutorService pool = Executors.newFixedThreadPool(2);
        CompletableFuture.allOf(
                        CompletableFuture.runAsync(() -> takeBoth("left", "right", bothHold, refused), pool),
                        CompletableFuture.runAsync(() -> takeBoth("right", "left", bothHold, refused), pool))
                .join();
        pool.shutdown();
        assertEquals(1, refused.size());
        assertEquals(2, refused.get(0).cycle().size());
        String message = refused.get(0).getMessage();
        assertTrue(
                message.matches("(?s).*n1/pool-\\d+-thread-\\d waits for '(left|right)'.*held by n1/pool.*"), message);
    }

    private void takeBoth(String first, String second, CountDownLatch bothHold, List<DeadlockException> refused) {
        try (LockHandle one = locks.lock(first, SOON)) {
            bothHold.countDown();
            assertTrue(bothHold.await(10, TimeUnit.SECONDS));
            locks.lock(second, SOON).close();
            assertTrue(one.isValid());
        } catch (DeadlockException e) {
            synchronized (refused) {
                refused.add(e);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Test
    void anyObjectOfANameIsTheSameJdkLock() throws Exception {
        locks.asLock("a").lock();
        locks.asLock("a").lock();
        Lock elsewhere = locks.asLock("a");
        assertFalse(CompletableFuture.supplyAsync(elsewhere::tryLock).get());
        locks.asLock("a").unlock();
        assertFalse(CompletableFuture.supplyAsync(elsewhere::tryLock).get());
        locks.asLock("a").unlock();
        assertThrows(IllegalMonitorStateException.class, elsewhere::unlock);
        assertFree("a");
        locks.asReadWriteLock("a").readLock().lock();
        assertThrows(IllegalMonitorStateException.class, elsewhere::unlock);
        locks.asReadWriteLock("a").readLock().unlock();
    }

    @Test
    void anInterruptedThreadGivesItsLocksBackAndStaysInterrupted() {
        Lock lock = locks.asLock("a");
        lock.lock();
        LockSession session = locks.openSession();
        session.lock("b", SOON);
        LockHandle handle = locks.lock("c", SOON);
        Thread.currentThread().interrupt();
        lock.unlock();
        session.close();
        handle.close();
        lock.lock();
        lock.unlock();
        assertTrue(Thread.interrupted(), "the flag stays set");
        for (String name : List.of("a", "b", "c")) {
            assertEquals(List.of(), view(name).holders(), name);
        }
    }

    @Test
    void anInterruptedWaitIsTakenBack() throws Exception {
        LockHandle held = locks.lock("a", SOON);
        Thread waiter = new Thread(() -> assertThrows(CancelledException.class, () -> locks.lock("a", SOON)));
        waiter.start();
        await(() -> !view("a").waiters().isEmpty());
        waiter.interrupt();
        waiter.join();
        await(() -> view("a").waiters().isEmpty());
        held.close();
    }

    @Test
    void noLockIsLeakedWhenAFutureEndsInAnyWay() throws Exception {
        LockHandle held = locks.lock("a", SOON);
        LockRequest patient = LockRequest.exclusive("a").maxWait(Duration.ofMinutes(1));
        CompletableFuture<LockHandle> cancelled = locks.lockAsync(patient);
        CompletableFuture<LockHandle> late = locks.lockAsync(patient).orTimeout(20, TimeUnit.MILLISECONDS);
        CompletableFuture<Long> derived = locks.lockAsync(patient).thenApply(LockHandle::fencingToken);
        CompletableFuture<Long> refused = locks.lockAsync(patient).thenApplyAsync(LockHandle::fencingToken, code -> {
            throw new RejectedExecutionException("the application's pool is full");
        });
        CompletableFuture<String> work =
                locks.withLockAsync(patient, lock -> CompletableFuture.completedFuture("never"));
        await(() -> view("a").waiters().size() >= 4);
        cancelled.cancel(true);
        derived.completeExceptionally(new IllegalStateException("given up"));
        work.cancel(false);
        assertThrows(CompletionException.class, late::join);
        await(() -> view("a").waiters().size() == 1);
        held.close();
        assertThrows(CompletionException.class, refused::join);
        assertFree("a");
    }

    @Test
    void workUnderALockReleasesItHoweverItEnds() {
        LockRequest request = LockRequest.exclusive("a").owner("transfer-42");
        assertEquals(
                "done",
                locks.withLockAsync(
                                request, lock -> CompletableFuture.supplyAsync(() -> lock.isValid() ? "done" : "lost"))
                        .join());
        assertFree("a");
        for (RuntimeException failure : List.of(new IllegalStateException("thrown"), new CancellationException())) {
            CompletionException failed = assertThrows(
                    CompletionException.class,
                    () -> locks.withLockAsync(request, lock -> {
                                throw failure;
                            })
                            .join());
            assertEquals(failure, failed.getCause());
            assertFree("a");
        }
    }

    @Test
    void startedWorkKeepsItsLockWhenItsFutureIsCancelled() {
        CompletableFuture<String> working = new CompletableFuture<>();
        CompletableFuture<LockHandle> begun = new CompletableFuture<>();
        CompletableFuture<String> given = locks.withLockAsync(LockRequest.exclusive("a"), lock -> {
            begun.complete(lock);
            return working;
        });
        begun.join();
        given.cancel(true);
        assertTrue(locks.tryLock(RIVAL).isEmpty());
        working.complete("done");
        assertFree("a");
    }

    @Test
    void aBusyPoolOfTheApplicationCostsNoLockAndNoTime() throws Exception {
        ExecutorService pool = Executors.newFixedThreadPool(1);
        CountDownLatch end = new CountDownLatch(1);
        try (Sinkron busy = Sinkron.builder()
                .node("n2")
                .volatileLog()
                .callbacks(pool)
                .lockTimeToLive(Duration.ofSeconds(1))
                .start()) {
            LockHandle lock = busy.locks().lock("a", SOON);
            pool.execute(() -> {
                try {
                    end.await();
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                }
            });
            CountDownLatch lost = new CountDownLatch(1);
            lock.onLost(lost::countDown);
            assertFalse(lost.await(1_500, TimeUnit.MILLISECONDS), "keepalives need nothing of the application");
            assertTrue(lock.isValid());
            pool.shutdown();
            busy.locks().lock("b", SOON).close();
            assertTrue(busy.locks().lockAsync(LockRequest.exclusive("c")).get().isValid());
        } finally {
            end.countDown();
        }
    }

    @Test
    void aClosedSessionReleasesItsLocksAndOthersStay() {
        LockHandle own = locks.lock("own", SOON);
        LockSession session = locks.openSession();
        LockHandle lock = session.lock("a", SOON);
        assertNotEquals(own.fencingToken(), lock.fencingToken());
        session.close();
        assertFalse(session.isValid());
        assertFalse(lock.isValid());
        assertTrue(own.isValid());
        assertFree("a");
        assertThrows(SessionExpiredException.class, () -> session.lock("a", SOON));
    }

    @Test
    void anExpiredSessionIsReplacedAndItsHoldersAreNotified() throws Exception {
        LockHandle lock = locks.lock("a", SOON);
        CountDownLatch lost = new CountDownLatch(1);
        lock.onLost(lost::countDown);
        String session = view("a").holders().get(0).owner().session();
        node.internals()
                .clientSessions()
                .closeAsync(session, CallOptions.DEFAULT)
                .toCompletableFuture()
                .join();
        locks.lock("b", SOON).close();
        assertTrue(lost.await(5, TimeUnit.SECONDS));
        assertFalse(lock.isValid());
        lock.close();
    }

    @Test
    void severalLocksAreTakenInOneStep() {
        try (LockHandle both = locks.lockAll(List.of("a", "b"), SOON)) {
            assertTrue(both.isValid());
            assertEquals("a, b", both.name());
            assertTrue(locks.tryLock(RIVAL).isEmpty());
        }
        assertFree("a");
        assertFree("b");
    }

    @Test
    void aLockIsKeptForItsLeastTimeFromItsLastHolderToo() {
        LockRequest job = LockRequest.exclusive("job").holdAtLeast(Duration.ofMillis(300));
        locks.tryLock(job).orElseThrow().close();
        LockTimeoutException kept = assertThrows(LockTimeoutException.class, () -> locks.lock(job));
        assertTrue(kept.getMessage().contains("is kept for another"), kept.getMessage());
        locks.lock(job.maxWait(SOON)).close();
    }

    @Test
    void aLockIsTakenFromAHolderThatHasItForTooLong() throws Exception {
        CountDownLatch told = new CountDownLatch(1);
        try (LockSession session = locks.openSession(Duration.ofSeconds(1), "job")) {
            LockHandle hung = session.lock(LockRequest.exclusive("a").holdAtMost(Duration.ofMillis(50)));
            hung.onLost(told::countDown);
            assertTrue(told.await(5, TimeUnit.SECONDS));
            assertFalse(hung.isValid());
            assertFree("a");
        }
    }

    @Test
    void aLeastTimeIsForExclusiveLocks() {
        assertThrows(
                IllegalArgumentException.class,
                () -> locks.lock(LockRequest.shared("a").holdAtLeast(Duration.ofSeconds(1))));
    }

    @Test
    void aSemaphoreLetsSoManyInAtOnce() {
        ClusterSemaphore two = locks.semaphore("imports", 2);
        LockHandle first = two.acquire(SOON);
        LockHandle second = two.tryAcquire().orElseThrow();
        assertTrue(two.tryAcquire().isEmpty());
        CompletableFuture<LockHandle> third = two.acquireAsync(SOON);
        first.close();
        third.join().close();
        second.close();
        assertFree("imports");
    }

    @Test
    void theNextCandidateLeadsWhenTheFirstGivesUp() throws Exception {
        CountDownLatch firstLeads = new CountDownLatch(1);
        CountDownLatch secondLeads = new CountDownLatch(1);
        LeaderElection first = locks.elect("scheduler", term -> {
            firstLeads.countDown();
            term.awaitLoss();
        });
        assertTrue(firstLeads.await(5, TimeUnit.SECONDS));
        assertTrue(first.isLeader());
        try (LeaderElection second = locks.elect("scheduler", term -> {
            assertFalse(term.awaitLoss(Duration.ZERO));
            secondLeads.countDown();
            term.awaitLoss();
        })) {
            assertFalse(second.isLeader());
            first.close();
            assertFalse(first.isLeader());
            assertTrue(secondLeads.await(5, TimeUnit.SECONDS));
        }
        assertFree("scheduler");
    }
}
