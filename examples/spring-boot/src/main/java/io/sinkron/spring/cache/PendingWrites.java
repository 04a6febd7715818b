package io.sinkron.spring.cache;

import io.sinkron.Bytes;
import io.sinkron.cache.CacheEntry;
import io.sinkron.spring.support.Futures;
import io.sinkron.spring.support.Transaction;
import io.sinkron.spring.support.Transactions;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.cache.support.SimpleValueWrapper;

/**
 * What one transaction has loaded, put and evicted in one cache. Values are encoded after the commit, as they are then.
 * Until then other callers load what the transaction replaces, so changed keys are evicted again however it ends.
 *
 * <p>It keeps as many keys as the cache's {@code maxEntries}. Further loads aren't stored, and further changes clear
 * the whole cache.
 */
@NullMarked
final class PendingWrites implements Transaction.Participant {
    private static final int MAX_OPEN_CALLS = 64;

    private final CacheStore store;
    private final int maxKeys;
    private final Map<String, Load> loads = new HashMap<>();

    /** Empty for an eviction. */
    private final Map<String, Optional<Value>> changes = new HashMap<>();

    private boolean isCleared;

    private record Value(ValueType type, @Nullable Object object) {}

    private record Load(CacheStore.Miss miss, Value value) {}

    private PendingWrites(CacheStore store) {
        this.store = store;
        this.maxKeys = store.entries().config().maxEntries();
    }

    /** Returns those of this thread's transaction, or null outside of one. */
    static @Nullable PendingWrites of(CacheStore store) {
        Transaction transaction = Transactions.current();
        return transaction == null ? null : transaction.participant(store, () -> new PendingWrites(store));
    }

    /** Returns whether the transaction has changed the key, so that the cache's entry is older than its own data. */
    boolean hides(String key) {
        return isCleared || changes.containsKey(key);
    }

    /** Returns what the transaction has loaded for the key, unless the entry has changed since. */
    Cache.@Nullable ValueWrapper loaded(String key, Optional<CacheEntry<Bytes>> entry, ValueType type) {
        Load load = loads.get(key);
        return load != null
                        && entry.isPresent()
                        && LocalObjects.basis(entry.get())
                                == LocalObjects.basis(load.miss().entry())
                        && load.value().type().equals(type)
                ? new SimpleValueWrapper(load.value().object())
                : null;
    }

    void load(CacheStore.Miss miss, ValueType type, @Nullable Object value) {
        if (!hides(miss.key()) && loads.size() < maxKeys) {
            loads.put(miss.key(), new Load(miss, new Value(type, value)));
        }
    }

    void put(String key, ValueType type, @Nullable Object value) {
        change(key, Optional.of(new Value(type, value)));
    }

    /** Notes the eviction of a key, or of all keys for null. */
    void evict(@Nullable String key) {
        if (key != null) {
            change(key, Optional.empty());
        } else {
            isCleared = true;
            loads.clear();
            changes.clear();
        }
    }

    private void change(String key, Optional<Value> value) {
        loads.remove(key);
        if (!isCleared) {
            changes.put(key, value);
        }
        if (changes.size() > maxKeys) {
            evict(null);
        }
    }

    @Override
    public void dropValues() {
        loads.clear();
        changes.replaceAll((key, value) -> Optional.empty());
    }

    @Override
    public void end(long beganNanos) {
        List<Supplier<CompletableFuture<?>>> steps = new ArrayList<>();
        if (isCleared) {
            steps.add(() -> store.evict(null));
        }
        changes.forEach((key, value) ->
                steps.add(() -> value.isEmpty() ? store.evict(key) : store.put(key, encode(value.get()), beganNanos)));
        loads.values().forEach(load -> steps.add(() -> store.fill(load.miss(), encode(load.value()), beganNanos)));

        List<CompletableFuture<?>> calls = new ArrayList<>();
        boolean hasFailed = false;
        for (Supplier<CompletableFuture<?>> step : steps) {
            // After a failure the rest doesn't wait, or an outage would cost one timeout for each few keys.
            if (calls.size() >= MAX_OPEN_CALLS && !hasFailed) {
                hasFailed = calls.get(calls.size() - MAX_OPEN_CALLS)
                        .handle((done, failure) -> failure != null)
                        .join();
            }
            calls.add(step.get());
        }
        Futures.join(CompletableFuture.allOf(calls.toArray(CompletableFuture[]::new)));
    }

    private CacheStore.Encoded encode(Value value) {
        return store.encode(value.type(), value.object());
    }
}
