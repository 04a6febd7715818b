package io.sinkron.service.cache;

import io.sinkron.FindingCode;
import io.sinkron.cache.CacheConfig;
import io.sinkron.runtime.Callbacks;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;

/**
 * The threads on which one cache runs application code. Each kind of code (loaders, writers, functions and listeners)
 * has its own bounded share of the node's threads, so slow code can't hold up another kind or another cache. The bound
 * also protects the data source behind the cache. While tasks wait because of it, the node reports the finding
 * {@code cache-threads-busy}. Thread-safe.
 */
@NullMarked
final class CacheThreads {
    /** The finding is resolved only after this long without a waiting task, so that bursts don't flood the log. */
    private static final long PERIOD_NANOS = Duration.ofSeconds(5).toNanos();

    /** Runs the cache's loader for refreshes, and for loads that don't run on the caller's thread. */
    final Callbacks loads;

    final Callbacks writers;
    final Callbacks functions;
    final Callbacks listeners;

    /** Runs each {@link io.sinkron.runtime.AdapterFunction}. It never uses an executor of the application. */
    final Callbacks adapters;

    private final String cache;
    private final LineCalls lines;
    private final Map<String, Callbacks> kinds = new LinkedHashMap<>();

    /** The kinds of code whose tasks had to wait for a thread during the current {@link #PERIOD_NANOS period}. */
    private final Set<String> waited = new TreeSet<>();

    private boolean isReported;
    private boolean isClosed;

    CacheThreads(CacheConfig<?, ?> config, LineCalls lines) {
        this.cache = config.name();
        this.lines = lines;
        Callbacks whole = config.executor()
                .map(executor -> lines.callbacks().apart(config.name(), executor))
                .orElse(lines.callbacks());
        boolean usesExecutor = config.executor().isPresent() || whole.hasExecutorOfApplication();
        this.loads = share(whole, "loads", usesExecutor);
        this.writers = share(whole, "writers", usesExecutor);
        this.functions = share(whole, "functions", usesExecutor);
        this.listeners = share(whole, "listeners", usesExecutor);
        this.adapters = whole.share("adapters of " + cache, false, () -> {});
    }

    private Callbacks share(Callbacks whole, String kind, boolean usesExecutor) {
        Callbacks share = whole.share(kind + " of " + cache, usesExecutor, () -> waits(kind));
        kinds.put(kind, share);
        return share;
    }

    private synchronized void waits(String kind) {
        if (isClosed || !waited.add(kind)) {
            return;
        }
        String name = cache.isEmpty() ? "without a name" : "'" + cache + "'";
        lines.port()
                .happened(FindingCode.CACHE_THREADS_BUSY.finding(
                        cache,
                        String.join(" and ", waited) + " of the cache " + name
                                + " wait, because earlier ones occupy their executor and all "
                                + Callbacks.MAX_SPARE_THREADS + " of their spare threads"));
        if (!isReported) {
            isReported = true;
            lines.platform().after(PERIOD_NANOS, this::endPeriod);
        }
    }

    private synchronized void endPeriod() {
        if (isClosed || waited.isEmpty()) {
            resolve();
            return;
        }
        waited.clear();
        kinds.forEach((kind, share) -> {
            if (share.isAtBound()) {
                waits(kind);
            }
        });
        lines.platform().after(PERIOD_NANOS, this::endPeriod);
    }

    private void resolve() {
        if (isReported) {
            isReported = false;
            lines.port().resolved(FindingCode.CACHE_THREADS_BUSY, cache);
        }
    }

    /** Clears the finding {@code cache-threads-busy}, and stops reporting it. Tasks can still be run. */
    synchronized void close() {
        isClosed = true;
        resolve();
    }
}
