package io.sinkron.service.lock;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.sinkron.Sinkron;
import io.sinkron.TestLog;
import io.sinkron.lock.LeaderElection;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockRequest;
import io.sinkron.lock.LockService;
import io.sinkron.lock.LockSession;
import io.sinkron.lock.LockTimeoutException;
import io.sinkron.runtime.SystemPlatform;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.Lock;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.LoggerFactory;

/** Locks, sessions, threads and waits that have ended leave nothing in the process. */
@Timeout(60)
class LockLeftoversTest {
    private static final Duration SOON = Duration.ofSeconds(20);

    @Test
    void theLockOfADeadThreadIsReleasedWithAWarningThatNamesTheThread() throws Exception {
        Logger logger = (Logger) LoggerFactory.getLogger(JdkLocks.class);
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        logger.setLevel(Level.WARN);
        logger.addAppender(log);
        try (Sinkron node = Sinkron.inMemory()) {
            Thread careless = new Thread(node.locks().asLock("account")::lock, "careless worker");
            careless.start();
            careless.join();
            node.locks().lock("account", SOON).close();
            TestLog.awaitWritten();
            assertEquals(1, log.list.size());
            assertEquals(Level.WARN, log.list.get(0).getLevel());
            String message = log.list.get(0).getFormattedMessage();
            assertTrue(message.contains("'careless worker'") && message.contains("'account'"), message);
        } finally {
            logger.detachAppender(log);
            logger.setLevel(null);
        }
    }

    @Test
    void aUsedNameAndAClosedSessionAreCollected() throws Exception {
        try (Sinkron node = Sinkron.inMemory()) {
            List<WeakReference<Object>> used = useOnce(node.locks());
            while (used.stream().anyMatch(reference -> reference.get() != null)) {
                Thread.sleep(50);
                System.gc();
            }
            assertEquals(0, node.cluster().status().state().locks());
        }
    }

    private static List<WeakReference<Object>> useOnce(LockService locks) {
        String name = "once-" + locks.hashCode();
        try (LockHandle held = locks.lock(LockRequest.exclusive(name).holdAtMost(Duration.ofDays(1)))) {
            assertThrows(
                    LockTimeoutException.class, () -> locks.semaphore(name, 1).acquire(Duration.ofMillis(1)));
            assertTrue(locks.lockAsync(LockRequest.shared(held.name()).maxWait(SOON))
                    .cancel(false));
        }
        Lock lock = locks.asLock(name);
        lock.lock();
        try {
            locks.elect(name, LeaderElection.Term::awaitLoss).close();
        } finally {
            lock.unlock();
        }
        LockSession session = locks.openSession(Duration.ofHours(1), "");
        session.lockAll(List.of(name, "another"), SOON);
        session.close();
        return List.of(new WeakReference<>(name), new WeakReference<>(session));
    }

    @Test
    void onlyTheLatestLostLocksAreRemembered() {
        Claims claims = new Claims();
        for (int i = 0; i <= Claims.MAX_LOST; i++) {
            claims.addLost(wanted("lock " + i));
        }
        assertTrue(claims.objection(wanted("lock 0")).isEmpty());
        assertTrue(claims.objection(wanted("lock 1")).isPresent());
    }

    private static Wanted wanted(String lock) {
        return Wanted.one(LockRequest.exclusive(lock).owner("me"));
    }

    @Test
    void waitsThatTimeOutLeaveNothingOnTheirFuture() throws Exception {
        CompletableFuture<Void> loss = new CompletableFuture<>();
        for (int i = 0; i < 100; i++) {
            assertFalse(new SystemPlatform("test").await(loss, 1_000));
        }
        assertEquals(0, loss.getNumberOfDependents());
    }
}
