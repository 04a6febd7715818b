package io.sinkron.micrometer;

import static java.util.stream.Collectors.joining;

import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.sinkron.Codec;
import io.sinkron.Sinkron;
import io.sinkron.release.JavaApi;
import io.sinkron.release.Surface;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Lists the binder's types, and the names, kinds, units and tags of its meters. */
@Timeout(60)
class ReleasedBinderTest {
    @Test
    void surfaceListsTheTypes() throws Exception {
        Surface.assertListed(JavaApi.ofPackage("io.sinkron.micrometer"));
    }

    @Test
    void surfaceListsTheMeters() throws Exception {
        MeterRegistry registry = new SimpleMeterRegistry();
        try (Sinkron node = Sinkron.inMemory();
                SinkronMetrics meters = new SinkronMetrics(node, Duration.ZERO)) {
            node.queue("mails", Codec.utf8()).send("hello");
            node.cache("stock", Codec.utf8(), Codec.longs()).put("apples", 1L);
            // A member measures its caches a few milliseconds after a write.
            while (node.cluster().status().state().caches().isEmpty()) {
                Thread.sleep(5);
            }
            meters.bindTo(registry);
            meters.refresh().join();
            Surface.assertListed(
                    "meters.txt",
                    registry.getMeters().stream()
                            .map(ReleasedBinderTest::line)
                            .sorted()
                            .toList());
        }
    }

    /** The value of the tag {@code release} changes with each release, so it is no part of the list. */
    private static String line(Meter meter) {
        Meter.Id id = meter.getId();
        return id.getName() + " " + id.getType() + (id.getBaseUnit() == null ? "" : " in " + id.getBaseUnit())
                + id.getTags().stream()
                        .map(tag -> " " + tag.getKey() + "="
                                + (tag.getKey().equals("release") ? "VERSION" : tag.getValue()))
                        .collect(joining());
    }
}
