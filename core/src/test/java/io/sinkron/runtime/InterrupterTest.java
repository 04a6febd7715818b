package io.sinkron.runtime;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class InterrupterTest {
    private final Platform platform = new SystemPlatform("test");

    private static void interruptFromElsewhere(Interrupter task) {
        Waits.join(CompletableFuture.runAsync(task::interrupt));
    }

    @Test
    void anInterruptIsSetAtTheEndOfItsTaskAndNeverAfterwards() {
        for (int i = 0; i < 200; i++) {
            Interrupter task = new Interrupter(platform);
            interruptFromElsewhere(task);
            assertTrue(task.end());
            assertTrue(Thread.interrupted());
            interruptFromElsewhere(task);
            Waits.join(task.whenDelivered());
            assertFalse(task.end());
            assertFalse(Thread.interrupted());
        }
    }

    @Test
    void aTaskCanBeInterruptedAgain() {
        Interrupter task = new Interrupter(platform);
        for (int i = 0; i < 2; i++) {
            interruptFromElsewhere(task);
            assertThrows(InterruptedException.class, new CountDownLatch(1)::await);
        }
        assertTrue(task.endAndClear());
    }

    @Test
    void aTaskThatInterruptsItselfSeesTheInterruptImmediately() {
        Interrupter task = new Interrupter(platform);
        task.interrupt();
        assertTrue(Thread.interrupted());
        assertTrue(task.end());
    }

    @Test
    void theApplicationsOwnInterruptIsNotCleared() {
        Thread.currentThread().interrupt();
        assertFalse(new Interrupter(platform).endAndClear());
        assertTrue(Thread.interrupted());
    }
}
