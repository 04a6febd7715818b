package io.sinkron.micrometer;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.sinkron.Finding;
import io.sinkron.FindingCode;
import io.sinkron.ServiceKind;
import io.sinkron.Sinkron;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Registers gauges for the number of findings (health problems) with each code, and for the readiness of each service.
 * Each of Sinkron's own codes always has a series, so that 0 can be told from missing data. The gauges query the node
 * whenever they are read, so they are also correct after the node has stopped.
 */
@NullMarked
final class FindingMeters {
    static final String HELP = "Current findings (health problems) of this node, by code and severity";

    private FindingMeters() {}

    static void register(Sinkron node, MeterRegistry registry) {
        for (FindingCode code : FindingCode.values()) {
            Gauge.builder(
                            "sinkron.findings",
                            node,
                            at -> at.cluster().findings().stream()
                                    .filter(code::matches)
                                    .count())
                    .description(HELP)
                    .tags(tags(code.code(), code.severity()))
                    .register(registry);
        }
        for (ServiceKind service : ServiceKind.values()) {
            Gauge.builder("sinkron.service.ready", node, at -> at.cluster().isReady(service) ? 1 : 0)
                    .description("1 if this node is ready for the service (locks, queues or caches), otherwise 0")
                    .tag("service", service.name().toLowerCase(Locale.ROOT))
                    .register(registry);
        }
    }

    /**
     * Whether a finding's code is not one of Sinkron's own, as with a third-party adapter. Such a code has a series
     * only while the finding exists.
     */
    static boolean isForeign(Finding finding) {
        return Stream.of(FindingCode.values()).noneMatch(code -> code.matches(finding));
    }

    static Tags tags(String code, Finding.Severity severity) {
        return Tags.of("code", code, "severity", severity.name().toLowerCase(Locale.ROOT));
    }
}
