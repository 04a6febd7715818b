package io.sinkron.micrometer;

import io.micrometer.core.instrument.FunctionTimer;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.composite.CompositeMeterRegistry;
import io.micrometer.core.instrument.noop.NoopFunctionTimer;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.prometheus.metrics.model.snapshots.ClassicHistogramBuckets;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot.HistogramDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.sinkron.Metrics;
import io.sinkron.Metrics.Timing;
import io.sinkron.Sinkron;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.DoubleStream;
import org.jspecify.annotations.NullMarked;

/** Registers the timers for lock waits, lock holds and log writes. In a Prometheus registry, they are histograms. */
@NullMarked
final class Timings {
    private static final boolean HAS_PROMETHEUS = hasClass("io.micrometer.prometheusmetrics.PrometheusMeterRegistry");

    private Timings() {}

    static void register(Sinkron node, MeterRegistry registry) {
        if (registry instanceof CompositeMeterRegistry composite
                && !composite.getRegistries().isEmpty()) {
            composite.getRegistries().forEach(part -> register(node, part));
            return;
        }
        timing(node, registry, "lock.wait", "Time spent waiting to acquire a lock", Metrics::lockWaits);
        timing(node, registry, "lock.hold", "Time for which a lock was held", Metrics::lockHolds);
        timing(node, registry, "log.write", "Time until log entries are durable, fsync included", Metrics::logWrites);
    }

    private static void timing(
            Sinkron node, MeterRegistry registry, String name, String help, Function<Metrics, Timing> timing) {
        FunctionTimer timer = FunctionTimer.builder(
                        "sinkron." + name,
                        node,
                        at -> timing.apply(at.metrics()).count(),
                        at -> (double) timing.apply(at.metrics()).totalNanos(),
                        TimeUnit.NANOSECONDS)
                .description(help)
                .register(registry);
        if (HAS_PROMETHEUS && !(timer instanceof NoopFunctionTimer)) {
            Histograms.replace(timer, registry, help, () -> timing.apply(node.metrics()));
        }
    }

    private static boolean hasClass(String name) {
        try {
            Class.forName(name, false, Timings.class.getClassLoader());
            return true;
        } catch (ClassNotFoundException absent) {
            return false;
        }
    }

    /**
     * Publishes the node's bucket counts directly to Prometheus, because Micrometer can't build a histogram from
     * existing counts. This class is loaded only if the Prometheus registry is on the class path.
     */
    private static final class Histograms {
        private static final double NANOS = 1e9;
        private static final double[] BOUNDS = DoubleStream.concat(
                        Timing.BOUNDS_NANOS.stream().mapToDouble(nanos -> nanos.doubleValue() / NANOS),
                        DoubleStream.of(Double.POSITIVE_INFINITY))
                .toArray();

        /**
         * Replaces a timer with a histogram, if the registry is a Prometheus registry. The histogram copies the timer's
         * name and tags, because the registry's filters and common tags have already been applied to those.
         */
        static void replace(FunctionTimer timer, MeterRegistry registry, String help, Supplier<Timing> timing) {
            if (!(registry instanceof PrometheusMeterRegistry prometheus)) {
                return;
            }
            String name = timer.getId().getConventionName(registry.config().namingConvention());
            Labels.Builder tags = Labels.builder();
            timer.getId()
                    .getConventionTags(registry.config().namingConvention())
                    .forEach(tag -> tags.label(tag.getKey(), tag.getValue()));
            Labels labels = tags.build();
            registry.remove(timer);
            prometheus.getPrometheusRegistry().register(() -> {
                Timing now = timing.get();
                long[] counts = now.counts().stream().mapToLong(Long::longValue).toArray();
                return HistogramSnapshot.builder()
                        .name(name)
                        .help(help)
                        .dataPoint(HistogramDataPointSnapshot.builder()
                                .classicHistogramBuckets(ClassicHistogramBuckets.of(BOUNDS, counts))
                                .sum((double) now.totalNanos() / NANOS)
                                .labels(labels)
                                .build())
                        .build();
            });
        }
    }
}
