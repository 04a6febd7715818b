package io.sinkron.service.cache;

import static org.junit.jupiter.api.Assertions.assertNotSame;

import io.sinkron.runtime.Callbacks;
import io.sinkron.runtime.Platform;
import io.sinkron.runtime.SystemPlatform;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class CallingThreadTest {
    /** A stack overflow on the caller's thread can break off the step that announces the call's end. */
    @Test
    @Timeout(20)
    void theCallerStopsWaitingAtTheDeadlineAndLeavesALateLoadToTheExecutor() throws Exception {
        Platform platform = new SystemPlatform("test");
        CallingThread caller = new CallingThread(new Callbacks(platform, "test", platform.callbackPool("test")));
        caller.help(platform.nanos() + TimeUnit.MILLISECONDS.toNanos(20));

        CompletableFuture<Thread> loading = new CompletableFuture<>();
        caller.run(() -> loading.complete(Thread.currentThread()), platform.nanos());
        assertNotSame(Thread.currentThread(), loading.get());
    }
}
