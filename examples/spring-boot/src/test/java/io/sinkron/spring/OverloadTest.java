package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Codec;
import io.sinkron.FullBudget;
import io.sinkron.Sinkron;
import io.sinkron.UnavailableException;
import io.sinkron.spring.OutageTest.Prices;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import net.javacrumbs.shedlock.core.LockConfiguration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.transaction.support.TransactionTemplate;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** An instance whose node refuses new calls as overloaded. */
@Timeout(120)
class OverloadTest {
    private final Sinkron node = Sinkron.inMemory();

    @AfterEach
    void stop() {
        node.close();
    }

    /** Waits for two further refusals, which must have a pause between them. */
    private void awaitBackoff() {
        long began = System.nanoTime();
        long before = node.metrics().overloaded();
        Apps.await("the call is repeated", () -> node.metrics().overloaded() >= before + 2);
        assertTrue(System.nanoTime() - began > Duration.ofMillis(100).toNanos());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @Tag("slow")
    void refusedEvictionsAndPutsAreMadeUpForWithOneWarning(boolean isRequired) {
        try (var app = Apps.start(node, Prices.class, "sinkron.required=" + isRequired);
                Logs logs = new Logs()) {
            Prices prices = app.getBean(Prices.class);
            Cache cache = app.getBean(CacheManager.class).getCache("prices");
            prices.price(0, () -> 0);
            for (Runnable change : List.<Runnable>of(() -> cache.evict(1), () -> cache.put(1, 11))) {
                prices.price(1, () -> 10);
                FullBudget.during(node, () -> {
                    // On an event loop, no caller gets the failure.
                    Mono.fromRunnable(change).subscribeOn(Schedulers.parallel()).block();
                    Apps.await("the cache is bypassed", () -> cache.get(0) == null);
                    awaitBackoff();
                    assertEquals(11, prices.priceOnce(1, () -> 11));
                });
                Apps.await("the cache is in use", () -> cache.get(0) != null);
                assertNull(cache.get(1));
            }
            assertEquals(1, logs.with("WARN").size(), logs::toString);
            assertEquals(1, logs.with("in use again").size(), logs::toString);
        }
    }

    @Test
    void jobsGetTheirLocksWhileOtherAcquiresAreRefused() {
        try (var app = Apps.start(node, RunOnceTest.Job.class, "job=billing")) {
            FullBudget.during(node, () -> {
                var report = new LockConfiguration(Instant.now(), "report", Apps.PATIENCE, Duration.ZERO);
                new SinkronLockProvider(node).lock(report).orElseThrow().unlock();
                assertEquals(
                        "ran under billing",
                        assertThrows(IOException.class, app.getBean(RunOnceTest.Job.class)::run)
                                .getMessage());
                assertThrows(UnavailableException.class, new SinkronLockRegistry(node).obtain("other")::lock);
                assertEquals(1, node.metrics().overloaded());
            });
        }
    }

    @Test
    void aCommittedMessageOutlastsAShortOverload() {
        try (var app = Apps.start(node)) {
            QueueSender sender = app.getBean(QueueSender.class);
            commit(sender, "orders");
            CompletableFuture<Void> full = new CompletableFuture<>();
            CompletableFuture<Void> committed =
                    full.thenRunAsync(() -> commit(sender, "orders"), task -> new Thread(task).start());
            FullBudget.during(node, () -> {
                full.complete(null);
                awaitBackoff();
            });
            committed.join();
            assertEquals(2, node.queue("orders", Codec.utf8()).stats().enqueued());
        }
    }

    private static void commit(QueueSender sender, String queue) {
        new TransactionTemplate(new FakeTransactions()).executeWithoutResult(status -> sender.send(queue, "paid"));
    }
}
