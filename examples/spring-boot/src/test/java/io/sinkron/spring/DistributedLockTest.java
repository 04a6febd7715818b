package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Sinkron;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockRequest;
import java.time.Duration;
import java.util.ConcurrentModificationException;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.integration.support.locks.DistributedLock;

/** The registry's locks with a time to live. */
class DistributedLockTest {
    private static final Duration HOUR = Duration.ofHours(1);

    private static Sinkron node;
    private static SinkronLockRegistry registry;

    @BeforeAll
    static void start() {
        node = Sinkron.inMemory();
        registry = new SinkronLockRegistry(node);
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @Test
    @SuppressWarnings("LockNotBeforeTry") // the test unlocks as a step of its own
    void holdsWithAndWithoutATimeToLiveAreReentrant() throws InterruptedException {
        DistributedLock lock = registry.obtain("a");
        lock.lock();
        lock.lock(HOUR);
        assertTrue(lock.tryLock(Duration.ofDays(1), HOUR));
        for (int holds = 3; holds > 0; holds--) {
            assertFalse(Apps.inThread(() -> registry.obtain("a").tryLock()).join());
            registry.obtain("a").unlock();
        }
        assertFalse(Apps.isHeld(node, "a"));
        assertThrows(IllegalMonitorStateException.class, lock::unlock);
    }

    @Test
    @SuppressWarnings("LockNotBeforeTry") // the test unlocks as a step of its own
    void onlyTryLockHeedsAnInterruptOrGivesUp() throws InterruptedException {
        DistributedLock lock = registry.obtain("b");
        Thread.currentThread().interrupt();
        assertThrows(InterruptedException.class, () -> lock.tryLock(HOUR, HOUR));
        Thread.currentThread().interrupt();
        lock.lock(HOUR);
        assertTrue(Thread.interrupted());
        lock.unlock();

        assertTrue(
                Apps.inThread(() -> node.locks().lock("b", HOUR.dividedBy(60)).isValid())
                        .join());
        assertFalse(lock.tryLock(Duration.ofSeconds(-1), HOUR));
    }

    @Test
    @Tag("slow")
    @SuppressWarnings("LockNotBeforeTry") // the test unlocks as a step of its own
    void aLockIsLostAfterItsTimeToLive() throws InterruptedException {
        DistributedLock lock = registry.obtain("c");
        lock.lock(Duration.ofMillis(100));
        Apps.await("the lock has expired", () -> !Apps.isHeld(node, "c"));
        assertThrows(ConcurrentModificationException.class, lock::unlock);
        assertTrue(lock.tryLock());
        lock.unlock();
    }

    @Test
    @Tag("slow")
    void aThreadCanLockAKeyAgainThatItHasLetExpire() throws InterruptedException {
        DistributedLock lock = registry.obtain("d");
        for (int round = 0; round < 2; round++) {
            assertTrue(lock.tryLock(HOUR, Duration.ofMillis(100)));
            Apps.await("the lock has expired", () -> !Apps.isHeld(node, "d"));
        }
        assertTrue(lock.tryLock());
        lock.unlock();
        assertFalse(Apps.isHeld(node, "d"));
    }

    @Test
    @SuppressWarnings("LockNotBeforeTry") // the test unlocks as a step of its own
    void anUnlockLeavesTheThreadsOtherLocksHeld() throws InterruptedException {
        DistributedLock first = registry.obtain("first");
        DistributedLock second = registry.obtain("second");
        first.lock(HOUR);
        second.lock(HOUR);
        first.unlock();
        assertTrue(Apps.isHeld(node, "second"));
        second.unlock();
    }

    @Test
    void anInterruptDuringTheWaitIsAnInterruptedException() {
        Thread waiter = Thread.currentThread();
        try (LockHandle held = node.locks().lock(LockRequest.exclusive("e").owner("other"))) {
            CompletableFuture<?> interrupt = Apps.inThread(() -> {
                Apps.await(
                        "the thread waits",
                        () -> !node.locks()
                                .administration()
                                .status("e")
                                .waiters()
                                .isEmpty());
                waiter.interrupt();
                return null;
            });
            assertThrows(
                    InterruptedException.class,
                    () -> registry.obtain(held.name()).tryLock(Apps.PATIENCE, HOUR));
            interrupt.join();
            assertFalse(Thread.interrupted());
        }
    }
}
