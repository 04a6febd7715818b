package io.sinkron.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PlatformTest {
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anUninterruptibleWaitLeavesTheInterruptFlagAsItWas(boolean isInterrupted) {
        if (isInterrupted) {
            Thread.currentThread().interrupt();
        }
        boolean isDone = SystemPlatform.shared().awaitUninterruptibly(new CompletableFuture<>(), 20_000_000);
        assertEquals(isInterrupted, Thread.interrupted());
        assertFalse(isDone);
    }
}
