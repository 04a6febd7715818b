package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Sinkron;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockRequest;
import java.time.Duration;
import java.util.ConcurrentModificationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.Lock;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.aop.support.AopUtils;
import org.springframework.util.ClassUtils;

/**
 * The registry's locks as Spring Integration 7 sees them. Version 6 has no type for their methods with a time to live.
 */
class DistributedLockTest {
    private static final String TYPE = "org.springframework.integration.support.locks.DistributedLock";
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

    /** Calls a method of {@code DistributedLock}, through that interface if it exists. */
    private static Object call(Lock lock, String method, Object... times) throws Throwable {
        Class<?> type = ClassUtils.isPresent(TYPE, null) ? Class.forName(TYPE) : lock.getClass();
        Class<?>[] parameters =
                times.length == 1 ? new Class<?>[] {Duration.class} : new Class<?>[] {Duration.class, Duration.class};
        return AopUtils.invokeJoinpointUsingReflection(lock, type.getMethod(method, parameters), times);
    }

    @Test
    void holdsWithAndWithoutATimeToLiveAreReentrant() throws Throwable {
        Lock lock = registry.obtain("a");
        lock.lock();
        call(lock, "lock", HOUR);
        assertEquals(true, call(lock, "tryLock", Duration.ofDays(1), HOUR));
        for (int holds = 3; holds > 0; holds--) {
            assertFalse(Apps.inThread(() -> registry.obtain("a").tryLock()).join());
            registry.obtain("a").unlock();
        }
        assertFalse(Apps.isHeld(node, "a"));
        assertThrows(IllegalMonitorStateException.class, lock::unlock);
    }

    @Test
    void onlyTryLockHeedsAnInterruptOrGivesUp() throws Throwable {
        Lock lock = registry.obtain("b");
        Thread.currentThread().interrupt();
        assertThrows(InterruptedException.class, () -> call(lock, "tryLock", HOUR, HOUR));
        Thread.currentThread().interrupt();
        call(lock, "lock", HOUR);
        assertTrue(Thread.interrupted());
        lock.unlock();

        assertTrue(
                Apps.inThread(() -> node.locks().lock("b", HOUR.dividedBy(60)).isValid())
                        .join());
        assertEquals(false, call(lock, "tryLock", Duration.ofSeconds(-1), HOUR));
    }

    @Test
    @Tag("slow")
    @Tag("boot4")
    void aLockIsLostAfterItsTimeToLive() throws Throwable {
        Lock lock = registry.obtain("c");
        call(lock, "lock", Duration.ofMillis(100));
        Apps.await("the lock has expired", () -> !Apps.isHeld(node, "c"));
        assertThrows(ConcurrentModificationException.class, lock::unlock);
        assertTrue(lock.tryLock());
        lock.unlock();
    }

    @Test
    @Tag("slow")
    @Tag("boot4")
    void aThreadCanLockAKeyAgainThatItHasLetExpire() throws Throwable {
        Lock lock = registry.obtain("d");
        for (int round = 0; round < 2; round++) {
            assertEquals(true, call(lock, "tryLock", HOUR, Duration.ofMillis(100)));
            Apps.await("the lock has expired", () -> !Apps.isHeld(node, "d"));
        }
        assertTrue(lock.tryLock());
        lock.unlock();
        assertFalse(Apps.isHeld(node, "d"));
    }

    @Test
    void anUnlockLeavesTheThreadsOtherLocksHeld() throws Throwable {
        Lock first = registry.obtain("first");
        Lock second = registry.obtain("second");
        call(first, "lock", HOUR);
        call(second, "lock", HOUR);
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
                    () -> call(registry.obtain(held.name()), "tryLock", Apps.PATIENCE, HOUR));
            interrupt.join();
            assertFalse(Thread.interrupted());
        }
    }
}
