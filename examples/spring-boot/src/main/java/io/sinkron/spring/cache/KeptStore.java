package io.sinkron.spring.cache;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.sinkron.Bytes;
import io.sinkron.Sinkron;
import io.sinkron.cache.CacheEntry;
import io.sinkron.cache.PutOptions;
import io.sinkron.spring.support.Origin;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The store of a cache with {@code keep-loaded}, which has the only copy of its values. It removes only what the
 * application evicts, and a put that returns is stored. A call that can't do what was asked fails, even if the cluster
 * is not required. Loads work as in any other cache. Thread-safe.
 */
@NullMarked
final class KeptStore extends CacheStore {
    /** The most failed evictions that are repeated. The callers of further ones only get their exception. */
    private static final int MAX_UNFINISHED = 100_000;

    /** The keys whose eviction has failed, and that this instance hasn't put or evicted since. Guards itself. */
    private final Set<String> unfinished = new HashSet<>();

    KeptStore(Sinkron node, CacheSetup setup, CacheValues values, EvictionLog log) {
        super(node, setup, values, log, true);
    }

    @Override
    Encoded encodePut(ValueType type, @Nullable Object value, boolean isDirect) {
        return values().encodeShared(type, value, isDirect);
    }

    @Override
    boolean isBehind() {
        return false;
    }

    @Override
    CompletableFuture<Optional<CacheEntry<Bytes>>> prepare(CacheKey key, Origin origin) {
        return completedFuture(Optional.empty());
    }

    @Override
    CompletableFuture<Boolean> put(
            CacheKey key, Encoded value, Origin origin, Optional<CacheEntry<Bytes>> prepared, boolean isDirect) {
        return put(key, value, isDirect);
    }

    @Override
    CompletableFuture<Boolean> put(CacheKey key, Encoded value, boolean isDirect) {
        boolean wasUnfinished = finish(key.text());
        return record(key.text(), true, Origin.NOBODY)
                .thenCompose(_ -> putEntry(key, value, AS_VALUE))
                .whenComplete((_, failure) -> repeatIf(wasUnfinished && failure != null, key.text()));
    }

    @Override
    CompletableFuture<Boolean> putIfUnchanged(CacheKey key, Optional<CacheEntry<Bytes>> read, Encoded value) {
        boolean wasUnfinished = finish(key.text());
        return replaceEntry(key, read, value)
                .whenComplete((isWritten, _) -> repeatIf(wasUnfinished && !Boolean.TRUE.equals(isWritten), key.text()));
    }

    /** A failed clear is not repeated, because it would remove what other instances have put since. */
    @Override
    CompletableFuture<Boolean> evict(@Nullable String key, long owner) {
        finish(key);
        return recordAndRemove(key, Origin.NOBODY).whenComplete((_, failure) -> repeatIf(isOutage(failure), key));
    }

    @Override
    CompletableFuture<Boolean> evictEarly(@Nullable String key) {
        return completedFuture(false);
    }

    /** Evicts a key, and returns whether this call has removed a shared value, as opposed to a mark or a token. */
    CompletableFuture<Boolean> take(String key) {
        finish(key);
        values().forget(key);
        AtomicBoolean wasShared = new AtomicBoolean();
        BiFunction<String, @Nullable Bytes, @Nullable Bytes> removal = (_, old) -> {
            wasShared.set(old != null && isShared(old));
            return null;
        };
        return record(key, false, Origin.NOBODY)
                .thenCompose(_ -> entries().computeAsync(key, removal, PutOptions.DEFAULT, options))
                .whenComplete((_, failure) -> repeatIf(isOutage(failure), key))
                .thenApply(_ -> wasShared.get());
    }

    /** The node keeps the order of a key's writes, so a put that has called {@link #finish} follows this removal. */
    @Override
    CompletableFuture<?> repeat(@Nullable String key) {
        return record(key, false, Origin.NOBODY).thenCompose(_ -> {
            synchronized (unfinished) {
                return unfinished.contains(key) ? remove(key).thenApply(_ -> finish(key)) : completedFuture(false);
            }
        });
    }

    private boolean finish(@Nullable String key) {
        synchronized (unfinished) {
            return unfinished.remove(key);
        }
    }

    private void repeatIf(boolean isNeeded, @Nullable String key) {
        synchronized (unfinished) {
            if (isNeeded && key != null && unfinished.size() < MAX_UNFINISHED) {
                unfinished.add(key);
                outage.missedOnly(key);
            }
        }
    }
}
