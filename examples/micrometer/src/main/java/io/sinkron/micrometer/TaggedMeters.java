package io.sinkron.micrometer;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.sinkron.CertificateExpiry;
import io.sinkron.Sinkron;
import io.sinkron.cluster.CacheUse;
import io.sinkron.cluster.Member;
import io.sinkron.cluster.NodeStatus;
import io.sinkron.cluster.StateContents;
import io.sinkron.lock.JobStatus;
import io.sinkron.queue.QueueService.QueueStatus;
import io.sinkron.queue.QueueStats;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The meters whose tag values change over time, such as the names of members, queues, caches and jobs. Each
 * {@link #update} registers meters for new tag values, and removes the meters whose subjects no longer exist.
 * Thread-safe.
 */
@NullMarked
final class TaggedMeters {
    /** The maximum number of queues with meters of their own. All further queues share one set of gauges. */
    private static final int MAX_QUEUES = 100;

    private static final String OTHER_QUEUES = "(others)";

    /** The maximum number of caches with meters. Only the largest caches get them. */
    private static final int MAX_CACHES = 100;

    private static final Family MESSAGES =
            gauge("queue.messages", null, "Messages in the queues that this member serves, by state");
    private static final Family AGE = gauge("queue.oldest.message.age", "seconds", "Age of the oldest message");
    private static final Family DEAD =
            gauge("queue.dead.messages", null, "Messages dead-lettered since the queue was created");
    private static final Family KIND = gauge("state.kind", "bytes", "Heap that the replicated state occupies, by kind");
    private static final Family LARGEST =
            gauge("state.largest", "bytes", "Heap that the largest queues and caches occupy in the replicated state");
    private static final Family STORED_ENTRIES =
            gauge("cache.stored.entries", null, "Entries of a cache in the whole cluster");
    private static final Family STORED = gauge("cache.stored", "bytes", "Size of a cache in the whole cluster");
    private static final Family STORED_LOADED = gauge(
            "cache.stored.loaded",
            "bytes",
            "Size of the values that a cache's loaders have stored, in the whole cluster");
    private static final Family STORED_LIMIT = gauge(
            "cache.stored.limit", "bytes", "Configured size limit of a cache in the whole cluster (maxStoredBytes)");
    private static final Family STORED_EVICTIONS =
            counter("cache.stored.evictions", "Entries that the cluster has evicted from a cache");
    private static final Family JOB_FAILING =
            gauge("job.failing", null, "1 for each job that is failing; absent for other jobs");
    private static final Family JOB_OVERDUE =
            gauge("job.overdue", null, "1 for each job that is overdue; absent for other jobs");
    private static final Family JOB_PAUSED =
            gauge("job.paused", null, "1 for each job that is paused; absent for other jobs");
    private static final Family CLIENTS =
            gauge("member.clients", null, "Clients connected to each member, as last reported to this node");
    private static final Family RELEASE =
            gauge("member.release", null, "1 for each live member, with its Sinkron release as a label");
    private static final Family FINDINGS = gauge("findings", null, FindingMeters.HELP);
    private static final Family EXPIRY = gauge(
            "certificate.expiry.timestamp", "seconds", "Expiry time of a TLS certificate or CA, as a Unix timestamp");
    private static final Family ENQUEUED = counter("queue.enqueued", "Messages sent since the queue was created");
    private static final Family ACKED = counter("queue.acked", "Messages acknowledged since the queue was created");
    private static final Family REFUSALS = counter("refusals", "Calls at this node that were refused, by error code");

    private record Family(String name, @Nullable String unit, String help, boolean isCounter) {
        Series with(String... tags) {
            return new Series(this, Tags.of(tags));
        }
    }

    private record Series(Family family, Tags tags) {}

    private final Map<Series, Double> values = new ConcurrentHashMap<>();
    private final IdentityHashMap<MeterRegistry, Map<Series, Meter>> registered = new IdentityHashMap<>();

    private static Family gauge(String name, @Nullable String unit, String help) {
        return new Family("sinkron." + name, unit, help, false);
    }

    private static Family counter(String name, String help) {
        return new Family("sinkron." + name, null, help, true);
    }

    synchronized void bindTo(MeterRegistry registry) {
        addMissing(registry, registered.computeIfAbsent(registry, first -> new HashMap<>()));
    }

    /**
     * Reads the current values, and adds and removes meters to match. A meter that is still needed stays registered
     * throughout, so that a concurrent scrape doesn't miss it.
     */
    synchronized void update(Sinkron node, List<QueueStatus> owned, Stream<JobStatus> jobs) {
        Map<Series, Double> read = read(node, owned);
        jobs.forEach(job -> add(read, job));
        values.putAll(read);
        registered.forEach((registry, meters) -> {
            meters.forEach((series, meter) -> {
                if (!read.containsKey(series)) {
                    registry.remove(meter);
                }
            });
            meters.keySet().retainAll(read.keySet());
        });
        values.keySet().retainAll(read.keySet());
        registered.forEach(this::addMissing);
    }

    private void addMissing(MeterRegistry registry, Map<Series, Meter> meters) {
        values.keySet().forEach(series -> meters.computeIfAbsent(series, missing -> register(series, registry)));
    }

    private Meter register(Series series, MeterRegistry registry) {
        Family family = series.family();
        ToDoubleFunction<TaggedMeters> value = self -> self.values.getOrDefault(series, 0.0);
        return family.isCounter()
                ? FunctionCounter.builder(family.name(), this, value)
                        .description(family.help())
                        .tags(series.tags())
                        .register(registry)
                : Gauge.builder(family.name(), this, value)
                        .description(family.help())
                        .baseUnit(family.unit())
                        .tags(series.tags())
                        .register(registry);
    }

    private static Map<Series, Double> read(Sinkron node, List<QueueStatus> owned) {
        Map<Series, Double> read = new HashMap<>();
        node.metrics().refusals().forEach((code, count) -> add(read, REFUSALS.with("code", code), count));
        NodeStatus status = node.cluster().status();
        for (Member member : status.active().members()) {
            add(
                    read,
                    CLIENTS.with("member", member.id().value()),
                    status.clients().getOrDefault(member.id(), 0));
            add(read, RELEASE.with("member", member.id().value(), "release", member.release()), 1);
        }
        node.cluster().findings().stream()
                .filter(FindingMeters::isForeign)
                .forEach(finding ->
                        add(read, new Series(FINDINGS, FindingMeters.tags(finding.code(), finding.severity())), 1));
        for (CertificateExpiry end : node.cluster().certificates()) {
            read.merge(
                    EXPIRY.with(
                            "use",
                            end.use(),
                            "kind",
                            end.isAuthority() ? "authority" : "certificate",
                            "subject",
                            end.subject()),
                    (double) end.notAfter().getEpochSecond(),
                    Math::min);
        }
        StateContents contents = status.state().contents();
        contents.byKind().forEach((kind, bytes) -> add(read, KIND.with("kind", kind), bytes));
        contents.largestQueues()
                .forEach(queue -> add(read, LARGEST.with("kind", "queue", "name", queue.name()), queue.bytes()));
        contents.largestCaches()
                .forEach(cache -> add(read, LARGEST.with("kind", "cache", "name", cache.name()), cache.bytes()));
        status.state().caches().stream().limit(MAX_CACHES).forEach(cache -> add(read, cache));
        for (int i = 0; i < owned.size(); i++) {
            QueueStats stats = owned.get(i).stats();
            String queue = i < MAX_QUEUES ? owned.get(i).queue() : OTHER_QUEUES;
            add(read, MESSAGES.with("queue", queue, "state", "ready"), stats.ready());
            add(read, MESSAGES.with("queue", queue, "state", "delayed"), stats.delayed() + stats.leaving());
            add(read, MESSAGES.with("queue", queue, "state", "in_flight"), stats.inFlight());
            add(read, DEAD.with("queue", queue), stats.dead());
            read.merge(AGE.with("queue", queue), stats.oldest().toMillis() / 1_000.0, Math::max);
            // The queues beyond the limit get no counters. Their sum would fall when one of them is deleted, and
            // monitoring systems interpret a falling counter as a restart.
            if (i < MAX_QUEUES) {
                add(read, ENQUEUED.with("queue", queue), stats.enqueued());
                add(read, ACKED.with("queue", queue), stats.acked());
            }
        }
        return read;
    }

    private static void add(Map<Series, Double> read, JobStatus job) {
        if (job.isFailing()) {
            add(read, JOB_FAILING.with("job.name", job.name()), 1);
        }
        if (job.isOverdue()) {
            add(read, JOB_OVERDUE.with("job.name", job.name()), 1);
        }
        if (job.isPaused()) {
            add(read, JOB_PAUSED.with("job.name", job.name()), 1);
        }
    }

    private static void add(Map<Series, Double> read, CacheUse cache) {
        add(read, STORED_ENTRIES.with("cache", cache.name()), cache.entries());
        add(read, STORED.with("cache", cache.name()), cache.bytes());
        add(read, STORED_LOADED.with("cache", cache.name()), cache.loadedBytes());
        add(read, STORED_EVICTIONS.with("cache", cache.name()), cache.evictions());
        if (cache.maxStoredBytes() != Long.MAX_VALUE) {
            add(read, STORED_LIMIT.with("cache", cache.name()), cache.maxStoredBytes());
        }
    }

    private static void add(Map<Series, Double> read, Series series, long number) {
        read.merge(series, (double) number, Double::sum);
    }
}
