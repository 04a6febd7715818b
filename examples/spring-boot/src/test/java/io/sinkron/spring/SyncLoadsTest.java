package io.sinkron.spring;

import static io.sinkron.spring.TwoInstances.hit;
import static io.sinkron.spring.TwoInstances.transaction;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Finding;
import io.sinkron.FindingCode;
import io.sinkron.Sinkron;
import io.sinkron.cache.LoadFailedException;
import io.sinkron.runtime.LoneTransport;
import io.sinkron.spi.ForwardingTransport;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * The loads of {@code sync = true}. The cache {@code rates} lets callers wait for ten minutes, so a wrong wait exceeds
 * the test's time.
 */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class SyncLoadsTest {
    private static TwoInstances apps;
    private static Reports first;
    private static Reports second;

    private final String id = UUID.randomUUID().toString();

    @EnableCaching
    static class Reports {
        @Cacheable(cacheNames = "rates", key = "#p0", sync = true)
        public String rate(String id, Supplier<String> source) {
            return source.get();
        }

        @Cacheable(cacheNames = "rates", key = "#p0", sync = true)
        public CompletableFuture<String> rateLater(String id, Supplier<CompletableFuture<String>> source) {
            return source.get();
        }

        @Cacheable(cacheNames = "reports", key = "#p0", sync = true)
        public String report(String id, Supplier<String> source) {
            return source.get();
        }

        @Cacheable(cacheNames = "hasty", key = "#p0", sync = true)
        public String hasty(String id, Supplier<String> source) {
            return source.get();
        }
    }

    @BeforeAll
    static void start() {
        apps = TwoInstances.start(
                Reports.class, "sinkron.caches.rates.load-timeout=10m", "sinkron.caches.hasty.load-timeout=50ms");
        first = apps.first().getBean(Reports.class);
        second = apps.second().getBean(Reports.class);
    }

    @AfterEach
    void noLockIsLeft() {
        for (String cache : List.of("rates", "reports", "hasty")) {
            Apps.await("the lock is free", () -> !Apps.isHeld(apps.cluster().node("n1"), lock(cache, id)));
        }
    }

    @AfterAll
    static void stop() {
        apps.close();
    }

    /** Instances of different releases must agree on this name. */
    private static String lock(String cache, String key) {
        try {
            byte[] text = ("\"" + key + "\"").getBytes(StandardCharsets.UTF_16BE);
            return "spring-cache/" + cache + "/"
                    + HexFormat.of()
                            .formatHex(MessageDigest.getInstance("SHA-256").digest(text), 0, 16);
        } catch (NoSuchAlgorithmException impossible) {
            throw new AssertionError(impossible);
        }
    }

    private void awaitWaiters(int count) {
        Apps.await(
                count + " callers wait",
                () -> apps.cluster()
                                .node("n1")
                                .locks()
                                .administration()
                                .status(lock("rates", id))
                                .waiters()
                                .size()
                        == count);
    }

    private static String sleep(Duration time, String result) {
        try {
            Thread.sleep(time.toMillis());
            return result;
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(interrupted);
        }
    }

    @Test
    void whileDisksHangALoadAsksForNoLock() throws Exception {
        AtomicReference<List<Finding>> found = new AtomicReference<>(List.of());
        try (Sinkron node = Sinkron.builder()
                        .node("n1")
                        .volatileLog()
                        .transport(new ForwardingTransport(new LoneTransport()) {
                            @Override
                            public List<Finding> findings() {
                                return found.get();
                            }
                        })
                        .start();
                var app = Apps.start(node, Reports.class, "spring.cache.type=sinkron")) {
            node.awaitReady(Duration.ofMinutes(1));
            Reports reports = app.getBean(Reports.class);
            assertEquals("true", reports.report("a", () -> "" + Apps.isHeld(node, lock("reports", "a"))));
            found.set(List.of(FindingCode.DISK_HANGS.finding("n1", "the disk of member n1 hangs")));
            assertEquals("false", reports.report("b", () -> "" + Apps.isHeld(node, lock("reports", "b"))));
        }
    }

    /** The role monitor may read the names of locks, and must not learn the keys of caches. */
    @Test
    void theNameOfALoadsLockDoesNotShowItsKey() {
        String names = first.report(
                id,
                () -> apps.cluster()
                        .node("n1")
                        .locks()
                        .administration()
                        .locks("spring-cache/", "", 100)
                        .locks()
                        .toString());
        assertTrue(names.contains("spring-cache/reports/"), names);
        assertFalse(names.contains(id), names);
    }

    @Test
    void transactionsAtAllInstancesLoadOnce() {
        AtomicInteger loads = new AtomicInteger();
        Supplier<String> source = () -> {
            if (loads.incrementAndGet() == 1) {
                awaitWaiters(5);
            }
            return "rate";
        };
        Stream.of(apps.first(), apps.second(), apps.first(), apps.second(), apps.first(), apps.second())
                .map(app -> Apps.inThread(() -> transaction(app)
                        .execute(status -> app.getBean(Reports.class).rate(id, source))))
                .toList()
                .forEach(read -> assertEquals("rate", read.join()));
        assertEquals(1, loads.get());
    }

    @Test
    void aWaitingCallerNeverGetsAValueThatIsRolledBack() {
        CompletableFuture<CompletableFuture<String>> waiting = new CompletableFuture<>();
        transaction(apps.first()).executeWithoutResult(status -> {
            first.rate(id, () -> {
                waiting.complete(Apps.inThread(() -> second.rate(id, () -> "committed")));
                awaitWaiters(1);
                return "uncommitted";
            });
            assertEquals("uncommitted", first.rate(id, hit()));
            status.setRollbackOnly();
        });
        assertEquals("committed", waiting.join().join());
        assertEquals("committed", first.rate(id, hit()));
    }

    @Test
    @Tag("slow")
    void aTransactionMayWaitForACallerThatWaitsForItsCommit() {
        apps.inTransaction(() -> {
            first.rate(id, () -> "uncommitted");
            assertEquals(
                    "committed",
                    Apps.inThread(() -> second.rate(id, () -> "committed")).join());
        });
    }

    @Test
    void aThreadNeverWaitsForItsOwnLoad() {
        assertEquals("outer inner", first.rate(id, () -> "outer " + first.rate(id, () -> "inner")));
        assertEquals("outer inner", second.rate(id, hit()));

        Supplier<CompletableFuture<String>> inner = () -> CompletableFuture.completedFuture("inner");
        assertEquals(
                "inner", first.rate(id + 1, () -> first.rateLater(id + 1, inner).join()));
        assertEquals(
                "inner",
                first.rateLater(id + 2, () -> first.rateLater(id + 2, inner)).join());

        TransactionTemplate separate = transaction(apps.first());
        separate.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
        apps.inTransaction(() -> {
            first.rate(id + 3, () -> "uncommitted");
            assertEquals("committed", separate.execute(status -> first.rate(id + 3, () -> "committed")));
        });
    }

    @Test
    void twoLoadsThatNeedEachOthersKeyBothEnd() {
        CountDownLatch begun = new CountDownLatch(2);
        Stream.of(List.of(id, id + 1), List.of(id + 1, id))
                .map(keys -> Apps.inThread(() -> first.rate(keys.get(0), () -> {
                    begun.countDown();
                    Apps.await("both loads run", () -> begun.getCount() == 0);
                    return first.rate(keys.get(1), () -> "rate");
                })))
                .toList()
                .forEach(read -> assertEquals("rate", read.join()));
    }

    @Test
    void aLoadTimeoutInterruptsTheMethodAndNothingAfterIt() {
        assertThrows(LoadFailedException.class, () -> first.hasty(id, () -> sleep(Duration.ofMinutes(10), "late")));
        assertFalse(Thread.interrupted());
    }

    @Test
    void aCallerWaitsNoLongerThanTheLoadTimeout() {
        Supplier<String> elsewhere = () -> {
            Supplier<String> own = () -> "own";
            return Apps.inThread(() -> first.hasty(id, own)).join()
                    + Apps.inThread(() -> second.hasty(id, own)).join();
        };
        assertEquals("ownown", first.hasty(id, elsewhere));
    }

    /** The loaders of other coherent caches are interrupted after 10 seconds by default. */
    @Test
    @Tag("slow")
    void withoutALoadTimeoutASlowMethodRunsToItsEndAndOnce() {
        CompletableFuture<CompletableFuture<String>> waiting = new CompletableFuture<>();
        assertEquals("report", first.report(id, () -> {
            waiting.complete(Apps.inThread(() -> second.report(id, () -> "loaded again")));
            return sleep(Duration.ofMillis(10_500), "report");
        }));
        assertEquals("report", waiting.join().join());
    }
}
