package io.sinkron.spring.cache;

import io.sinkron.BadRequestException;
import io.sinkron.Bytes;
import io.sinkron.SinkronException;
import io.sinkron.cache.CacheEntry;
import io.sinkron.cache.LoadFailedException;
import io.sinkron.lock.LockRequest;
import io.sinkron.lock.LockService;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.cache.support.SimpleValueWrapper;

/**
 * The loads of {@code sync = true}. A shared value is loaded once for the cluster, and a local one once for each
 * instance. Thread-safe.
 */
@NullMarked
final class SyncLoads {
    /** How often a caller waits for a load that brings nothing, before it loads for itself. */
    private static final int MAX_WAITS = 3;

    private final CacheStore store;
    private final LockService locks;
    private final Duration loadTimeout;
    private final Map<String, CompletableFuture<@Nullable Void>> running = new ConcurrentHashMap<>();

    SyncLoads(CacheStore store, LockService locks) {
        this.store = store;
        this.locks = locks;
        this.loadTimeout = store.entries().config().loadTimeout();
    }

    /**
     * Loads a key on this thread, or waits for another caller's load.
     *
     * @param plainly reads the key, and on a miss loads it without waiting for others
     */
    Cache.ValueWrapper load(String key, ValueType type, Callable<?> loader, Supplier<Cache.ValueWrapper> plainly) {
        CompletableFuture<@Nullable Void> mine = new CompletableFuture<>();
        for (int i = 0; i < MAX_WAITS; i++) {
            CompletableFuture<@Nullable Void> other = running.putIfAbsent(key, mine);
            if (other == null) {
                try {
                    Cache.ValueWrapper loaded = loadIfAbsent(key, type, loader);
                    return loaded != null ? loaded : plainly.get();
                } finally {
                    running.remove(key);
                    mine.complete(null);
                }
            }
            other.copy()
                    .completeOnTimeout(null, loadTimeout.toNanos(), TimeUnit.NANOSECONDS)
                    .join();
            if (store.value(key, store.read(key), type) != null) {
                break;
            }
        }
        return plainly.get();
    }

    /** Returns the loader's value if this thread has run it; null if the key has an entry, or another load failed. */
    private Cache.@Nullable ValueWrapper loadIfAbsent(String key, ValueType type, Callable<?> loader) {
        Optional<CacheEntry<Bytes>> entry = store.read(key);
        if (store.isBypassed() || (entry.isPresent() && !entry.get().value().equals(CacheStore.MARK))) {
            return null;
        }
        AtomicBoolean hasBegun = new AtomicBoolean();
        AtomicReference<CacheStore.@Nullable Encoded> loaded = new AtomicReference<>();
        try {
            entry.ifPresent(mark -> store.entries().removeIfVersion(key, mark.version()));
            store.entries().get(key, absent -> {
                hasBegun.set(true);
                CacheStore.Encoded value = store.encode(type, loader.call());
                loaded.set(value);
                return store.entryFor(key, value);
            });
        } catch (LoadFailedException failed) {
            // Another caller's failure arrives as a text, but each caller expects the method's own exception.
            if (hasBegun.get() && loaded.get() == null) {
                Throwable cause = failed.getCause();
                throw new Cache.ValueRetrievalException(
                        key, loader, cause == null || cause instanceof TimeoutException ? failed : cause);
            }
        } catch (SinkronException | BadRequestException failed) {
            CacheStore.Encoded value = loaded.get();
            Bytes stored = value == null ? null : value.stored();
            if (!store.isTolerated(failed) && (stored == null || !store.isTooLarge(failed, stored))) {
                throw failed;
            }
        }
        CacheStore.Encoded value = loaded.get();
        return value == null ? null : new SimpleValueWrapper(value.value());
    }

    /**
     * Runs an asynchronous load after those of other callers. The cache's own loads block a thread, so these wait for a
     * lock. A caller that doesn't get the lock loads all the same.
     */
    <T> CompletableFuture<T> inTurn(String key, Supplier<CompletableFuture<T>> load) {
        if (store.isBypassed()) {
            return load.get();
        }
        LockRequest turn = LockRequest.exclusive(
                        "spring-cache/" + store.entries().name() + "/" + key)
                .maxWait(loadTimeout);
        AtomicBoolean hasBegun = new AtomicBoolean();
        return locks.withLockAsync(turn, lock -> {
                    hasBegun.set(true);
                    return load.get();
                })
                .exceptionallyCompose(failure -> hasBegun.get() ? CompletableFuture.failedFuture(failure) : load.get());
    }
}
