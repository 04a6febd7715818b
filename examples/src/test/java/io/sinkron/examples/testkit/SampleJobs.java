package io.sinkron.examples.testkit;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Sinkron;
import io.sinkron.lock.LockRequest;
import io.sinkron.lock.LockService;
import io.sinkron.lock.NotHolderException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** One job in each state that an operator can meet. Their names begin with {@code shop/}. */
public final class SampleJobs implements AutoCloseable {
    /** 2026-01-01T00:00:00Z. */
    public static final long TICK = 1_767_225_600_000L;

    private final CompletableFuture<Void> mayEnd = new CompletableFuture<>();
    private final CompletableFuture<Void> running;

    /** Returns once the jobs are in their states, and the node lists its findings about them. */
    public SampleJobs(Sinkron node) throws Exception {
        LockService locks = node.locks();
        locks.runOnce("shop/counted", 7, lock -> {});
        locks.runOnce("shop/invoices", TICK, lock -> {});
        // The first run of this job loses its lock, so the job has a finding and no tick.
        assertThrows(
                NotHolderException.class,
                () -> locks.runUntilDone(LockRequest.exclusive("shop/reminders"), TICK, lock -> {
                    locks.administration().forceRelease("shop/reminders");
                    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(30);
                    while (node.cluster().findings().stream()
                            .noneMatch(finding -> finding.subject().equals("shop/reminders"))) {
                        assertTrue(System.nanoTime() - end < 0, "no finding about the lost lock");
                        LockSupport.parkNanos(1_000_000);
                    }
                }));
        CompletableFuture<Void> begun = new CompletableFuture<>();
        running = CompletableFuture.runAsync(
                () -> locks.runOnce(LockRequest.exclusive("shop/export").label("shop-2"), TICK, lock -> {
                    begun.complete(null);
                    mayEnd.join();
                }),
                task -> new Thread(task).start());
        begun.get(30, TimeUnit.SECONDS);
    }

    /** Lets the running job return. */
    public void finish() {
        mayEnd.complete(null);
        running.join();
    }

    @Override
    public void close() {
        finish();
    }
}
