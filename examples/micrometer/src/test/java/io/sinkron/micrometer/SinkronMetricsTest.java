package io.sinkron.micrometer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.composite.CompositeMeterRegistry;
import io.micrometer.core.instrument.config.MeterFilter;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.Sinkron;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CoherentCache;
import io.sinkron.queue.QueueSettings;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class SinkronMetricsTest {
    private final Sinkron node = Sinkron.inMemory();
    private final MeterRegistry simple = new SimpleMeterRegistry();

    @AfterEach
    void stop() {
        node.close();
    }

    @Test
    void durationsAreHistogramsForPrometheusAndTimersForOthers() {
        PrometheusMeterRegistry prometheus = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        prometheus.config().commonTags("application", "shop");
        prometheus.config().meterFilter(MeterFilter.denyNameStartsWith("sinkron.log"));
        new SinkronMetrics(node, Duration.ZERO)
                .bindTo(new CompositeMeterRegistry().add(prometheus).add(simple));

        node.locks().lock("a", Duration.ofSeconds(30)).close();

        String scrape = prometheus.scrape();
        assertTrue(scrape.contains("sinkron_lock_wait_seconds_bucket{application=\"shop\",le=\"+Inf\"} 1"), scrape);
        assertFalse(scrape.contains("sinkron_log_write"), scrape);
        assertEquals(1, simple.get("sinkron.lock.wait").functionTimer().count());
    }

    @Test
    void metersOfAQueueComeAndGoWithIt() throws InterruptedException {
        try (SinkronMetrics meters = new SinkronMetrics(node, Duration.ofMillis(10))) {
            meters.bindTo(simple);
            node.queue("mails", Codec.utf8()).send("hello");
            while (simple.find("sinkron.queue.enqueued").functionCounters().stream()
                    .noneMatch(counter -> counter.count() == 1)) {
                Thread.sleep(5);
            }
            node.queues().drop("mails");
            while (!simple.find("sinkron.queue.messages").gauges().isEmpty()) {
                Thread.sleep(5);
            }
        }
    }

    @Test
    @Timeout(60)
    void aCacheShowsItsSizeAndItsEvictions() throws InterruptedException {
        try (SinkronMetrics meters = new SinkronMetrics(node, Duration.ofMillis(10))) {
            meters.bindTo(simple);
            CoherentCache<String, String> pages = node.cache(
                    CacheConfig.builder("pages").maxStoredBytes(15_000).build());
            pages.put("a", "x".repeat(10_000));
            pages.put("b", "x".repeat(10_000));
            while (simple.find("sinkron.cache.stored.evictions").functionCounters().stream()
                    .noneMatch(counter -> counter.count() == 1)) {
                Thread.sleep(5);
            }
            meters.refresh().join();
            assertEquals(
                    1,
                    simple.get("sinkron.cache.stored.entries")
                            .tag("cache", "pages")
                            .gauge()
                            .value());
            assertEquals(10_250, simple.get("sinkron.cache.stored").gauge().value(), 50);
            assertEquals(
                    15_000, simple.get("sinkron.cache.stored.limit").gauge().value());
        }
    }

    @Test
    @Tag("slow")
    void onlyAffectedJobsHaveMetersEvenBeyondTheFirstPage() {
        for (int i = 0; i <= 1_000; i++) {
            node.locks().runOnce("job-" + i, 1, lock -> {});
            node.locks().jobs().run("job-" + i);
        }
        node.locks().jobs().pause("job-999");
        SinkronMetrics meters = new SinkronMetrics(node, Duration.ZERO);
        meters.bindTo(simple);
        meters.refresh().join();
        assertEquals(
                1,
                simple.get("sinkron.job.paused")
                        .tag("job.name", "job-999")
                        .gauge()
                        .value());
        node.locks().jobs().resume("job-999");
        meters.refresh().join();
        assertTrue(simple.getMeters().stream()
                .noneMatch(meter -> meter.getId().getName().startsWith("sinkron.job")));
    }

    @Test
    void queuesBeyondTheLimitAreCountedTogether() {
        for (int i = 0; i < 103; i++) {
            node.queue("queue-" + i, Codec.utf8()).send("hello");
        }
        SinkronMetrics meters = new SinkronMetrics(node, Duration.ZERO);
        meters.bindTo(simple);
        meters.refresh().join();

        assertEquals(100, simple.get("sinkron.queue.enqueued").meters().size());
        assertNull(
                simple.find("sinkron.queue.enqueued").tag("queue", "(others)").meter());
        assertEquals(
                3,
                simple.get("sinkron.queue.messages")
                        .tags("queue", "(others)", "state", "ready")
                        .gauge()
                        .value());
    }

    @Test
    @Tag("slow")
    void theBacklogIncludesTheQueuesAfterTheFirstPage() {
        CallOptions patient = CallOptions.DEFAULT.within(Duration.ofMinutes(2));
        IntStream.range(0, 10_000)
                .mapToObj(
                        i -> node.queue("tenant-" + i, Codec.utf8()).configureAsync(QueueSettings.defaults(), patient))
                .toList()
                .forEach(CompletableFuture::join);
        node.queue("work", Codec.utf8()).send("hello");
        SinkronMetrics meters = new SinkronMetrics(node, Duration.ZERO);
        meters.bindTo(simple);
        meters.refresh().join();

        assertEquals(
                1,
                simple.get("sinkron.queue.messages")
                        .tags("queue", "(others)", "state", "ready")
                        .gauge()
                        .value());
    }
}
