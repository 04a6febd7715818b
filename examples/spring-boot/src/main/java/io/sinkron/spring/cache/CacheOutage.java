package io.sinkron.spring.cache;

import io.sinkron.ServiceKind;
import io.sinkron.Sinkron;
import io.sinkron.logging.Log;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Keeps one Spring cache from serving outdated values after an outage of the cluster. Thread-safe.
 *
 * <p>Once a call has failed because of an outage, this instance stops reading the cache. It remembers the keys whose
 * write or eviction has failed (the <i>missed</i> keys). A background <i>recovery</i> sends a test request (the
 * <i>probe</i>) until it succeeds, and then evicts the missed keys. Only after that is the cache read again.
 *
 * <p>If the cluster is {@linkplain #isRequired required}, only a failed write or eviction starts this procedure. A
 * failed read just throws.
 */
@NullMarked
final class CacheOutage {
    /** The maximum number of missed keys to remember. If there are more, the recovery clears the whole cache. */
    static final int MAX_MISSED_KEYS = 1_000;

    private static final Log LOG = Log.of(CacheOutage.class);
    private static final Duration RECOVERY_PAUSE = Duration.ofMillis(200);
    private static final Duration WARNING_INTERVAL = Duration.ofMinutes(1);

    private final Sinkron node;
    private final CompletableFuture<Void> stopped;
    private final String cache;
    private final boolean isRequired;
    private final BiConsumer<Duration, Runnable> timer;
    private final Supplier<CompletableFuture<?>> probe;
    private final Function<@Nullable String, CompletableFuture<?>> eviction;

    /** The keys whose evictions must be repeated. A null element means that the whole cache must be cleared. */
    private final Set<@Nullable String> missed = new HashSet<>();

    /** Whether a call has failed, and no probe has succeeded since. */
    private volatile boolean hasFailed;

    /** Whether a recovery is in progress: true from the first failure until all missed evictions have been repeated. */
    private volatile boolean isBehind;

    /** Whether the present outage has been logged. */
    private boolean isLogged;

    private long nextWarningNanos = System.nanoTime();

    /**
     * Creates the tracker for one cache.
     *
     * @param timer runs a task after a delay
     * @param probe makes a test request, which succeeds if the cluster serves the cache
     * @param eviction removes a key, or all keys if its argument is null
     */
    CacheOutage(
            Sinkron node,
            String cache,
            boolean isRequired,
            BiConsumer<Duration, Runnable> timer,
            Supplier<CompletableFuture<?>> probe,
            Function<@Nullable String, CompletableFuture<?>> eviction) {
        this.node = node;
        this.stopped = node.whenStopped();
        this.cache = cache;
        this.isRequired = isRequired;
        this.timer = timer;
        this.probe = probe;
        this.eviction = eviction;
    }

    /** Returns whether the cluster is required, so that a call that fails because of an outage throws to its caller. */
    boolean isRequired() {
        return isRequired;
    }

    /** Returns whether the cache may have entries that this instance has failed to evict. */
    boolean isBehind() {
        return isBehind;
    }

    /** Returns whether calls should skip the cluster, because it is optional and appears to be unavailable. */
    boolean isAway() {
        return !isRequired && (hasFailed || !node.cluster().isReady(ServiceKind.CACHES));
    }

    synchronized void failed() {
        hasFailed = true;
        if (!isBehind) {
            isBehind = true;
            warnIfDue();
            timer.accept(RECOVERY_PAUSE, this::recover);
        }
    }

    /**
     * Logs the current outage, but at most one outage a minute, because under overload they can begin and end several
     * times a second.
     */
    private synchronized void warnIfDue() {
        if (!isLogged && System.nanoTime() - nextWarningNanos >= 0) {
            isLogged = true;
            nextWarningNanos = System.nanoTime() + WARNING_INTERVAL.toNanos();
            // Deferred, because the node's threads need this monitor and must not wait for the logging backend.
            LOG.deferred()
                    .warn(
                            "Cache '{}' can't reach the cluster, or is overloaded; its methods run without the cache"
                                    + " meanwhile, unless it has keep-loaded",
                            cache);
        }
    }

    /** Remembers a key whose eviction may have failed, so that the recovery repeats it. Null means all keys. */
    synchronized void missed(@Nullable String key) {
        missedOnly(key);
        if (missed.contains(null) || missed.size() > MAX_MISSED_KEYS) {
            missed.clear();
            missed.add(null);
        }
    }

    /** Remembers a key, and never replaces the keys by a clear. The caller limits their number. */
    synchronized void missedOnly(@Nullable String key) {
        missed.add(key);
        failed();
    }

    private void recover() {
        warnIfDue();
        if (stopped.isDone()) {
            giveUp();
        } else if (!node.cluster().isReady(ServiceKind.CACHES)) {
            timer.accept(RECOVERY_PAUSE, this::recover);
        } else {
            var _ = CompletableFuture.completedFuture(null)
                    .thenCompose(begun -> probe.get())
                    .thenCompose(served -> makeUp())
                    .whenComplete((done, failure) -> recovered(failure == null));
        }
    }

    private CompletableFuture<?> makeUp() {
        List<@Nullable String> keys;
        synchronized (this) {
            // Let new evictions go directly to the cluster again. If they kept being added to the missed keys, a steady
            // flow of them would keep the recovery from ever ending.
            hasFailed = false;
            keys = new ArrayList<>(missed);
            missed.clear();
        }
        return CompletableFuture.allOf(keys.stream()
                .map(key -> eviction.apply(key).whenComplete((done, failure) -> {
                    if (failure != null) {
                        missedOnly(key);
                    }
                }))
                .toArray(CompletableFuture[]::new));
    }

    private synchronized void recovered(boolean hasSucceeded) {
        if (hasSucceeded && !hasFailed) {
            isBehind = false;
            if (isLogged) {
                isLogged = false;
                LOG.deferred().info("Cache '{}' is in use again, and has applied the evictions that it missed", cache);
            }
        } else {
            timer.accept(RECOVERY_PAUSE, this::recover);
        }
    }

    private synchronized void giveUp() {
        if (!missed.isEmpty()) {
            LOG.deferred()
                    .warn(
                            "The node has stopped before cache '{}' could evict {}. Other instances may serve old values;"
                                    + " evict them, or clear the cache",
                            cache,
                            missed.contains(null) ? "all its keys" : missed.size() + " keys");
        }
    }
}
