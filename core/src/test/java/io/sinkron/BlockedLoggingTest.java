package io.sinkron;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import ch.qos.logback.classic.Level;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockRequest;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An appender is the application's code, so a node works while it blocks. */
@Timeout(60)
class BlockedLoggingTest {
    @ParameterizedTest
    @ValueSource(strings = {"forced release", "time limit", "halt"})
    void aHolderLearnsOfItsLossAndTheLineFollowsLater(String cause) throws Exception {
        try (Sinkron node = Sinkron.inMemory();
                TestLog log = new TestLog("io.sinkron", Level.INFO)) {
            log.block();
            LockRequest request = LockRequest.exclusive("orders").maxWait(Duration.ofSeconds(20));
            LockHandle lock =
                    node.locks().lock(cause.equals("time limit") ? request.holdAtMost(Duration.ofMillis(50)) : request);
            CompletableFuture<Void> lost = new CompletableFuture<>();
            lock.onLost(() -> lost.complete(null));
            if (cause.equals("forced release")) {
                node.locks().administration().forceRelease("orders");
            } else if (cause.equals("halt")) {
                node.halt();
            }

            lost.get(20, SECONDS);
            assertFalse(lock.isValid());
            if (!cause.equals("halt")) {
                node.locks().lock("other", Duration.ofSeconds(20)).close();
            }
            // On a caller's thread, the holder is told first, so the line may not even have been queued yet.
            while (log.events("has lost").isEmpty()) {
                Thread.sleep(10);
            }
            assertEquals(1, log.events("lock 'orders' with token").size());
        }
    }

    /** An action that exits the process leaves time only for the lines that are already queued. */
    @Test
    void theLineIsQueuedBeforeTheHolderCanReact() throws Exception {
        try (Sinkron node = Sinkron.inMemory();
                TestLog log = new TestLog("io.sinkron", Level.WARN)) {
            for (int losses = 1; losses <= 100; losses++) {
                CompletableFuture<Integer> lines = new CompletableFuture<>();
                try (LockHandle lock = node.locks().lock("orders", Duration.ofSeconds(20))) {
                    lock.onLost(() -> lines.complete(log.events("has lost").size()));
                    node.locks().administration().forceRelease("orders");
                    assertEquals(losses, lines.get(20, SECONDS));
                }
            }
        }
    }
}
