package io.sinkron.service.cache;

import io.sinkron.Bytes;
import io.sinkron.Refusal;
import io.sinkron.cache.CacheLoader;
import io.sinkron.machine.cache.CacheAnswer.Value;
import io.sinkron.machine.cache.CacheRequest.Updater;
import io.sinkron.machine.cache.CacheRequest.Updater.Change;
import io.sinkron.machine.cache.CacheRequest.Updater.Present;
import io.sinkron.runtime.Failures;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Loads ageing entries again in the background when they are read. The new value is written only if the line still has
 * the value that the read found. So a refresh loses against every write, removal and eviction, and against the refresh
 * of another node. Thread-safe.
 */
@NullMarked
final class CacheRefreshes<K, V> {
    /** The most refreshes of one cache at this node. Beyond that, a later read begins the refresh. */
    private static final int MAX_OPEN = 64;

    /** How long a failed refresh keeps its place, so that a store that is down isn't asked at the rate of the reads. */
    private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final CacheParts<K, V> parts;
    private final Set<Bytes> open = ConcurrentHashMap.newKeySet();

    CacheRefreshes(CacheParts<K, V> parts) {
        this.parts = parts;
    }

    /** Whether a value with this {@link EntryFormat#refreshMillis} is old enough. */
    boolean isDue(long refreshMillis) {
        return refreshMillis != Long.MAX_VALUE && parts.clusterMillis() >= refreshMillis;
    }

    /** Takes a value that a read returns, and begins its refresh if that is due. Never waits. */
    void read(K key, Value read) {
        if (read.isStale()
                || !isDue(parts.format().refreshMillis(read))
                || open.size() >= MAX_OPEN
                || !open.add(read.key())) {
            return;
        }
        // The refresh before this one may have ended after the caller's read.
        Value newest = parts.lines().local(read.key());
        if (newest != null && !newest.value().equals(read.value())) {
            open.remove(read.key());
            return;
        }
        long began = parts.nanos();
        var unused = TimedRun.on(
                        parts.callbacks(), () -> load(key), parts.config().loadTimeout())
                .whenComplete((loaded, error) -> {
                    parts.counters().loaded(parts.nanos() - began, error != null);
                    if (error != null) {
                        parts.counters().refreshFailed(Failures.cause(error));
                    }
                })
                .thenCompose(loaded -> store(read, loaded))
                .exceptionally(failed -> false)
                .thenCompose(isDone -> isDone
                        ? CompletableFuture.completedFuture(null)
                        : parts.lines().pause(PAUSE_NANOS))
                .thenRun(() -> open.remove(read.key()));
    }

    /** Runs on a thread of the application. */
    private Optional<Bytes> load(K key) throws Exception {
        CacheLoader<K, V> loader = parts.config().loader().orElseThrow();
        return Optional.ofNullable(loader.load(key)).map(value -> parts.format().encoded(key, value));
    }

    /** Completes with false if the write was refused. */
    private CompletableFuture<Boolean> store(Value old, Optional<Bytes> loaded) {
        Updater renewal = (present, clusterMillis) -> {
            if (present.filter(found -> isSame(found, old)).isEmpty()) {
                return new Change.Keep();
            } else if (loaded.isEmpty()) {
                return new Change.Remove();
            }
            EntryFormat.Stored stored = parts.format()
                    .stored(loaded.get(), true, parts.config().timeToLive().toMillis(), clusterMillis);
            return new Change.Replace(stored.bytes(), stored.lineMillis());
        };
        return parts.generation()
                .write(parts.lines().begin(parts.config().timeout()), parts.update(old.key(), renewal))
                .thenApply(answer -> !(answer instanceof Refusal));
    }

    /** {@link IdleRenewal} gives a value a new version. Its bytes then tell it from a later load, by their end time. */
    private static boolean isSame(Present found, Value old) {
        return found.version() == old.version()
                || (EntryFormat.hasEnd(old.value()) && found.value().equals(old.value()));
    }
}
