package io.sinkron.spring.cache;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.sinkron.spring.reactive.ReactiveTransaction;
import io.sinkron.spring.support.Origin;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Passes a caller's writes to the store, either at once or through the {@link PendingWrites} of its transaction. That is
 * the thread's blocking transaction, or else the reactive transaction of the call's subscriber.
 *
 * @param call null unless the caller is an asynchronous annotated method
 */
@NullMarked
record CallWrites(CacheStore store, @Nullable AsyncCacheCall call) {
    /** @param origin null if nothing but a transaction can order the put */
    CompletableFuture<Boolean> put(
            CacheKey key, ValueType type, @Nullable Object value, @Nullable Origin origin, boolean isDirect) {
        Supplier<Encoded> encoder = () -> store.encodePut(type, value, isDirect);
        long nanos = origin == null ? System.nanoTime() : origin.nanos();
        PendingWrites pending = PendingWrites.of(store);
        if (pending != null) {
            if (isDirect || store instanceof KeptStore) {
                // Refuse the value before the commit.
                var _ = encoder.get();
            }
            pending.put(new PendingWrites.Put(key, value, encoder, nanos, isDirect));
            return store.evictEarly(key.text());
        }
        Encoded encoded = encoder.get();
        List<ReactiveTransaction> transactions = reactiveTransactions();
        if (transactions.isEmpty()) {
            return origin == null ? store.put(key, encoded, isDirect) : store.put(key, encoded, origin);
        }
        // If several transactions have subscribed, it is unknown which one has produced the value.
        PendingWrites.Put put = new PendingWrites.Put(key, value, () -> encoded, nanos, isDirect);
        return transactions.size() > 1 && !(store instanceof KeptStore)
                ? evict(key.text(), Origin.NOBODY)
                : evictUntilEnd(key.text(), transactions, writes -> writes.put(put));
    }

    /**
     * Stores a loaded value, unless it may be outdated or contain changes that are not committed.
     *
     * @param origin null unless the value may be older than the miss
     */
    CompletableFuture<Boolean> fill(
            CacheStore.Miss miss, ValueType type, @Nullable Object value, @Nullable Origin origin) {
        PendingWrites pending = PendingWrites.of(store);
        if (pending != null) {
            pending.load(miss, type, value);
            return completedFuture(false);
        }
        List<ReactiveTransaction> transactions = reactiveTransactions();
        if (!transactions.stream().allMatch(ReactiveTransaction::isReadOnly)) {
            return completedFuture(false);
        }
        Encoded encoded = store.values().encode(type, value, false);
        for (ReactiveTransaction transaction : transactions) {
            long began = transaction.beganNanos();
            origin = origin == null ? new Origin(began, Origin.NOBODY) : origin.notAfter(began);
        }
        return origin == null
                ? store.fill(miss, encoded)
                : store.isUnchanged(miss.key(), origin, false)
                        .thenCompose(isUnchanged -> isUnchanged ? store.fill(miss, encoded) : completedFuture(false));
    }

    /** Evicts a key, or all keys for null. */
    CompletableFuture<Boolean> evict(@Nullable String key, long owner) {
        PendingWrites pending = PendingWrites.of(store);
        if (pending != null) {
            pending.evict(key);
            return store.evictEarly(key);
        }
        List<ReactiveTransaction> transactions = reactiveTransactions();
        return transactions.isEmpty()
                ? store.evict(key, owner)
                : evictUntilEnd(key, transactions, writes -> writes.evict(key));
    }

    /** Returns the writes of the caller's reactive transaction if they {@linkplain PendingWrites#hides hide} the key. */
    @Nullable
    PendingWrites hiding(CacheKey key) {
        List<ReactiveTransaction> transactions = reactiveTransactions();
        return transactions.size() == 1
                        && transactions.get(0).participant(store) instanceof ReactiveWrites writes
                        && writes.pending().hides(key)
                ? writes.pending()
                : null;
    }

    private List<ReactiveTransaction> reactiveTransactions() {
        return call != null && store.isTransactionAware() ? call.transactions() : List.of();
    }

    /** Evicts a key at once, and leaves its change to the end of the transactions. */
    private CompletableFuture<Boolean> evictUntilEnd(
            @Nullable String key, List<ReactiveTransaction> transactions, Consumer<PendingWrites> change) {
        CompletableFuture<Boolean> eviction = store.evictEarly(key);
        transactions.forEach(transaction -> transaction.note(
                store, () -> new ReactiveWrites(store, transaction), eviction, it -> change.accept(it.pending())));
        return eviction;
    }
}
