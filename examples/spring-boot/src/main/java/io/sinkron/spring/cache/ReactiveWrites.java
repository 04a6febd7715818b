package io.sinkron.spring.cache;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.sinkron.Bytes;
import io.sinkron.logging.Log;
import io.sinkron.spring.cache.CacheStore.Prepared;
import io.sinkron.spring.cache.EvictionLog.OwnClear;
import io.sinkron.spring.reactive.ReactiveTransaction;
import io.sinkron.spring.support.Futures;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;

/**
 * Tracks what one reactive transaction has loaded, put and evicted in one cache. Spring reads the cache before the
 * result is subscribed to, when the calling transaction is not yet known. The transaction's cache writes therefore
 * can't be deferred, as {@link PendingWrites} does for a blocking transaction. They take effect immediately, and are
 * corrected when the transaction ends:
 *
 * <ul>
 * <li>Evictions are repeated, because other callers may have loaded the old data again.
 * <li>A rollback also evicts the keys that were put and, unless the transaction is read-only, those that were loaded.
 * <li>After a commit, a put stays if its entry still has the value, and is evicted otherwise. A put that stays is
 *     written again in two cases. One is that the whole cache is cleared at the transaction's end. The other is a
 *     {@linkplain LocalObjects local value}, where the new write invalidates any old objects that other instances have
 *     loaded meanwhile.
 * </ul>
 *
 * <p>For each kind of write, this class remembers up to {@code maxEntries} keys, or 16,384 if that is more. If it would
 * have to evict keys that it couldn't remember, it clears the whole cache. Thread-safe.
 */
@NullMarked
final class ReactiveWrites implements ReactiveTransaction.Participant {
    private static final Log LOG = Log.of(ReactiveWrites.class);

    private final CacheStore store;
    private final int maxKeys;
    private final Set<String> loads = new HashSet<>();
    private final Map<String, Put> puts = new ConcurrentHashMap<>();
    private final Set<String> evictions = ConcurrentHashMap.newKeySet();
    private final Map<CacheKey, Prepared> prepared = new ConcurrentHashMap<>();
    private boolean hasUnlistedLoads;
    private boolean hasUnlistedPuts;
    private volatile boolean isCleared;

    /** Completes as soon as any cache call at the end of the transaction fails. */
    private final CompletableFuture<Boolean> failed = new CompletableFuture<>();

    private record Put(CacheKey key, ValueType type, Encoded value) {}

    ReactiveWrites(CacheStore store) {
        this.store = store;
        this.maxKeys = Math.max(store.entries().config().maxEntries(), PendingWrites.MIN_CHANGES);
    }

    synchronized void load(CacheKey key) {
        if (hasRoom(loads, key.text())) {
            loads.add(key.text());
        } else {
            hasUnlistedLoads = true;
        }
    }

    synchronized void put(CacheKey key, ValueType type, Encoded value) {
        if (hasRoom(puts.keySet(), key.text())) {
            evictions.remove(key.text());
            puts.put(key.text(), new Put(key, type, value));
        } else {
            hasUnlistedPuts = true;
        }
    }

    /** Remembers the eviction of a key, or of all keys if the key is null. */
    synchronized void evict(@Nullable String key) {
        if (key == null) {
            puts.clear();
        } else {
            puts.remove(key);
        }
        if (key != null && !isCleared && hasRoom(evictions, key)) {
            evictions.add(key);
        } else {
            isCleared = true;
            evictions.clear();
        }
    }

    private boolean hasRoom(Set<String> keys, String key) {
        return keys.size() < maxKeys || keys.contains(key);
    }

    @Override
    public synchronized void dropValues(boolean keepsLoads) {
        if (hasUnlistedPuts || (hasUnlistedLoads && !keepsLoads)) {
            evict(null);
        }
        puts.keySet().forEach(this::evict);
        if (!keepsLoads) {
            loads.forEach(this::evict);
        }
        loads.clear();
    }

    /**
     * Finds out whether other callers have changed the keys that the transaction has put. Changes before the commit are
     * found by reading each entry, and later ones through the {@link EvictionLog}.
     */
    @Override
    public CompletableFuture<?> prepare(long commitNanos) {
        return forEach(puts.values(), this::check)
                .thenCompose(checked -> isCleared
                        ? Futures.unless(store.clear(commitNanos), this::report, OwnClear.NONE)
                        : completedFuture(OwnClear.NONE))
                .thenCompose(own -> forEach(
                        puts.values(),
                        put -> store.prepare(put.key(), commitNanos, own)
                                .thenAccept(done -> prepared.put(put.key(), done))));
    }

    /**
     * Compares a put with its key's current entry, and leaves it in {@link #puts} only if it must be written again. If
     * another caller has changed the entry, the put is replaced by an eviction.
     */
    private CompletableFuture<?> check(Put put) {
        String key = put.key().text();
        return store.readAsync(key).thenAccept(entry -> {
            if (entry.isPresent() && isSharedValueOf(put, entry.get().value())) {
                if (!isCleared) {
                    puts.remove(key);
                }
                return;
            }
            Cache.ValueWrapper local = store.value(put.key(), entry, put.type(), () -> false);
            if (local == null || local.get() != put.value().value()) {
                evict(key);
            }
        });
    }

    private boolean isSharedValueOf(Put put, Bytes stored) {
        StoredJson json = put.value().json();
        return json != null
                && put.value().isExact()
                && store.isReadable(put.key(), stored, () -> false)
                && stored.equals(json.write(put.key().fields(), StoredJson.basis(stored)));
    }

    @Override
    public CompletableFuture<?> end() {
        if (failed.isDone()) {
            // After a failure, some puts may be unchecked, and another caller may have evicted their keys. Without a
            // prepared result, each remaining put evicts its key instead of writing the value.
            prepared.clear();
        }
        return CompletableFuture.allOf(
                forEach(evictions, store::evict),
                forEach(
                        puts.values(),
                        put -> store.put(
                                put.key(), put.value(), prepared.getOrDefault(put.key(), Prepared.FAILED), false)));
    }

    /**
     * Runs an asynchronous step for each item, with a limited number in flight. After a failure, all remaining steps
     * start at once, because an outage would otherwise cost one timeout for each group of keys.
     */
    private <T> CompletableFuture<?> forEach(Collection<T> items, Function<T, CompletableFuture<?>> step) {
        List<CompletableFuture<?>> calls = new ArrayList<>();
        for (T item : items) {
            int earlier = calls.size() - PendingWrites.MAX_OPEN_CALLS;
            CompletableFuture<?> turn = earlier < 0 ? completedFuture(true) : calls.get(earlier);
            calls.add(turn.thenCompose(ready -> {
                        CompletableFuture<?> call =
                                step.apply(item).handle((done, failure) -> failure == null || report(failure));
                        return CompletableFuture.anyOf(call, failed);
                    })
                    .exceptionally(this::report));
        }
        return CompletableFuture.allOf(calls.toArray(CompletableFuture<?>[]::new));
    }

    /**
     * Logs the first failure, and always returns true. The failure isn't passed on, because the caller might then
     * repeat work that is already committed. The store itself repeats the evictions that have failed because of an
     * outage.
     */
    private boolean report(Throwable failure) {
        if (failed.complete(true)) {
            LOG.error(
                    "Cache '{}' may have outdated values until it is cleared or its missed evictions are"
                            + " repeated. Evicting at the end of a reactive transaction failed: {}",
                    store.name(),
                    Futures.cause(failure).toString());
        }
        return true;
    }
}
