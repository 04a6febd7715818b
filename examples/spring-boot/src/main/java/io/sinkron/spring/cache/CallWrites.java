package io.sinkron.spring.cache;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.sinkron.spring.cache.EvictionLog.OwnClear;
import io.sinkron.spring.cache.EvictionLog.Since;
import io.sinkron.spring.reactive.ReactiveTransaction;
import java.util.List;
import java.util.OptionalLong;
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
    CompletableFuture<Boolean> put(CacheKey key, ValueType type, @Nullable Object value, boolean isDirect) {
        Supplier<Encoded> encoder = () -> store.values().encode(type, value, isDirect);
        PendingWrites pending = PendingWrites.of(store);
        if (pending != null) {
            if (isDirect) {
                // Refuse the value now, because a refusal after the commit wouldn't reach the caller.
                var _ = encoder.get();
            }
            pending.put(key, value, encoder, isDirect);
            return store.evictEarly(key.text());
        }
        Encoded encoded = encoder.get();
        List<ReactiveTransaction> transactions = reactiveTransactions();
        if (transactions.isEmpty()) {
            return store.put(key, encoded, isDirect);
        }
        // If several transactions have subscribed, it is unknown which one has produced the value.
        return transactions.size() > 1
                ? evict(key.text())
                : evictUntilEnd(key.text(), transactions, writes -> writes.put(key, value, () -> encoded, isDirect));
    }

    /** Stores a loaded value, unless it may be outdated or contain changes that are not committed. */
    CompletableFuture<Boolean> fill(CacheStore.Miss miss, ValueType type, @Nullable Object value) {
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
        OptionalLong began =
                transactions.stream().mapToLong(ReactiveTransaction::beganNanos).min();
        return began.isEmpty()
                ? store.fill(miss, encoded)
                : store.since(miss.key(), began.getAsLong(), OwnClear.NONE)
                        .thenCompose(
                                since -> since == Since.UNCHANGED ? store.fill(miss, encoded) : completedFuture(false));
    }

    /** Evicts a key, or all keys for null. */
    CompletableFuture<Boolean> evict(@Nullable String key) {
        PendingWrites pending = PendingWrites.of(store);
        if (pending != null) {
            pending.evict(key);
            return store.evictEarly(key);
        }
        List<ReactiveTransaction> transactions = reactiveTransactions();
        return transactions.isEmpty()
                ? store.evict(key)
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
        transactions.forEach(transaction ->
                transaction.note(store, () -> new ReactiveWrites(store), eviction, it -> change.accept(it.pending())));
        return eviction;
    }
}
