package io.sinkron.micrometer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.sinkron.Sinkron;
import io.sinkron.lock.JobStatus;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class TaggedMetersTest {
    @Test
    void anOverdueJobHasTheSeriesThatItsAlertReads() {
        JobStatus job = new JobStatus(
                "billing",
                false,
                false,
                true,
                OptionalLong.empty(),
                OptionalLong.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty());
        PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        TaggedMeters meters = new TaggedMeters();
        meters.bindTo(registry);
        try (Sinkron node = Sinkron.inMemory()) {
            meters.update(node, List.of(), Stream.of(job));
            assertEquals(
                    List.of("sinkron_job_overdue{job_name=\"billing\"} 1.0"),
                    registry.scrape()
                            .lines()
                            .filter(line -> line.startsWith("sinkron_job"))
                            .toList());
            meters.update(node, List.of(), Stream.empty());
            assertFalse(registry.scrape().contains("billing"));
        }
    }
}
