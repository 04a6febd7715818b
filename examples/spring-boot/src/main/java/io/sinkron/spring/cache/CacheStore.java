package io.sinkron.spring.cache;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.sinkron.BadRequestException;
import io.sinkron.Bytes;
import io.sinkron.CallOptions;
import io.sinkron.IndeterminateException;
import io.sinkron.Sinkron;
import io.sinkron.StateFullException;
import io.sinkron.UnavailableException;
import io.sinkron.cache.CacheEntry;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.PutOptions;
import io.sinkron.spring.support.Futures;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;

/**
 * The entries of one of Spring's caches, and the steps that keep them right. An entry is a {@linkplain StoredJson
 * shared value}, the token of {@linkplain LocalObjects local objects}, or the <i>mark</i> of a load.
 *
 * <p>Spring stores a loaded value with a plain {@code put}, which would undo an eviction that came during the load. So
 * a miss writes a mark, or finds another entry, and the loaded value is valid only for that version. An eviction or a
 * write removes the mark.
 *
 * <p>Values are encoded on the calling thread. Only {@link #read} blocks. Thread-safe.
 */
@NullMarked
final class CacheStore {
    /** Stands for a key that is being loaded. No JSON is empty. */
    static final Bytes MARK = Bytes.EMPTY;

    /** The cluster may evict loaded entries when it needs their room. */
    private static final PutOptions AS_VALUE = PutOptions.DEFAULT.asLoaded();

    /** Ten minutes are the longest load that is stored, and the life of a mark whose load has failed. */
    private static final PutOptions AS_MARK = AS_VALUE.timeToLive(Duration.ofMinutes(10));

    private static final Optional<CacheEntry<Bytes>> ABSENT = Optional.empty();

    private final CoherentCache<String, Bytes> entries;
    private final CacheValues values;
    private final LocalObjects objects;

    /** Null in an application without transactions. */
    private final @Nullable EvictionLog evictions;

    private final CacheOutage outage;
    private final CallOptions options;

    /** A load that may be stored, and the entry that stood when it began. */
    record Miss(String key, CacheEntry<Bytes> entry) {}

    /** A value with its stored form, which is null if the value stays local. */
    record Encoded(@Nullable Object value, @Nullable Bytes stored) {}

    CacheStore(
            Sinkron node,
            CoherentCache<String, Bytes> entries,
            CacheValues values,
            @Nullable EvictionLog evictions,
            boolean isRequired) {
        this.entries = entries;
        this.values = values;
        this.objects = new LocalObjects(entries.config().maxEntries());
        this.evictions = evictions;
        this.options = CallOptions.DEFAULT.within(entries.config().timeout());
        // The probe removes a text that no key has.
        this.outage = new CacheOutage(
                node, entries.name(), isRequired, () -> entries.removeAsync("()", options), this::recordAndRemove);
    }

    CoherentCache<String, Bytes> entries() {
        return entries;
    }

    CacheValues values() {
        return values;
    }

    Encoded encode(ValueType type, @Nullable Object value) {
        return new Encoded(value, values.encode(type, value));
    }

    // Reads

    /** Returns whether calls go to their source without asking the cluster. */
    boolean isBypassed() {
        return outage.isBehind() || outage.isAway();
    }

    /** Returns a key's entry if this node has a copy. */
    Optional<CacheEntry<Bytes>> readLocal(String key) {
        return outage.isBehind() ? ABSENT : entries.getIfLocal(key);
    }

    Optional<CacheEntry<Bytes>> read(String key) {
        Optional<CacheEntry<Bytes>> local = readLocal(key);
        try {
            return local.isPresent() || isBypassed() ? local : entries.getEntry(key);
        } catch (UnavailableException | IndeterminateException failed) {
            if (isTolerated(failed)) {
                return ABSENT;
            }
            throw failed;
        }
    }

    CompletableFuture<Optional<CacheEntry<Bytes>>> readAsync(String key) {
        Optional<CacheEntry<Bytes>> local = readLocal(key);
        return local.isPresent() ? completedFuture(local) : ifServed(() -> entries.getAsync(key, options), ABSENT);
    }

    /** Returns the value of an entry, or null if the caller must load it. */
    Cache.@Nullable ValueWrapper value(String key, Optional<CacheEntry<Bytes>> entry, ValueType type) {
        if (entry.isEmpty()) {
            return null;
        }
        Cache.ValueWrapper local = objects.find(key, entry.get());
        if (local != null) {
            return local.get() == null || type.rawClass().isInstance(local.get()) ? local : null;
        }
        return isShared(entry.get().value()) ? values.decode(type, entry.get().value()) : null;
    }

    static boolean isShared(Bytes stored) {
        return !stored.equals(MARK) && !LocalObjects.isToken(stored);
    }

    // Loads

    /** Begins a load, given what its read has found. The result is empty if the load's value can't be stored. */
    CompletableFuture<Optional<Miss>> mark(String key, Optional<CacheEntry<Bytes>> found) {
        if (found.isPresent()) {
            return completedFuture(found.filter(entry -> !entry.isStale()).map(entry -> new Miss(key, entry)));
        }
        return ifServed(
                () -> entries.putAsync(key, MARK, AS_MARK, options)
                        .thenApply(version -> Optional.of(new Miss(key, new CacheEntry<>(MARK, version, 0, false)))),
                Optional.empty());
    }

    /** Stores a loaded value unless the entry has changed since the miss. The result is whether it was written. */
    CompletableFuture<Boolean> fill(Miss miss, Encoded loaded) {
        Bytes stored = loaded.stored();
        if (stored != null) {
            objects.forget(miss.key());
            return replace(miss, stored)
                    .exceptionallyCompose(failure -> isTooLarge(failure, stored)
                            ? fill(miss, new Encoded(loaded.value(), null))
                            : CompletableFuture.failedFuture(failure));
        }
        long basis = LocalObjects.basis(miss.entry());
        objects.keep(miss.key(), basis, loaded.value());
        // Any other entry already has the cache's time to live, and other instances may rely on it.
        return miss.entry().value().equals(MARK) ? replace(miss, LocalObjects.token(basis)) : completedFuture(false);
    }

    /** Stores a value that a transaction has loaded, unless its snapshot may be older than a change of the key. */
    CompletableFuture<Boolean> fill(Miss miss, Encoded loaded, long beganNanos) {
        return ifServed(() -> mayHaveChanged(miss.key(), beganNanos), true)
                .thenCompose(isOld -> isOld ? completedFuture(false) : fill(miss, loaded));
    }

    private CompletableFuture<Boolean> replace(Miss miss, Bytes stored) {
        return ifServed(
                () -> entries.replaceIfVersionAsync(miss.key(), miss.entry().version(), stored, AS_VALUE, options)
                        .thenApply(OptionalLong::isPresent)
                        .whenComplete((isWritten, failure) -> {
                            if (failure != null) {
                                // Under the mark, an object would outlive the cache's time to live.
                                objects.forget(miss.key());
                            }
                        }),
                false);
    }

    /** Returns the entry for a value that is about to be written without a mark. */
    Bytes entryFor(String key, Encoded value) {
        if (value.stored() != null) {
            objects.forget(key);
            return value.stored();
        }
        // Negative, so that it equals no version.
        long basis = ThreadLocalRandom.current().nextLong() | Long.MIN_VALUE;
        objects.keep(key, basis, value.value());
        return LocalObjects.token(basis);
    }

    /** Returns whether the cluster has refused a value for its size. Later values of that size stay local. */
    boolean isTooLarge(Throwable failure, Bytes stored) {
        boolean isTooLarge = Futures.cause(failure) instanceof BadRequestException bad
                && bad.field().equals("value");
        if (isTooLarge) {
            values.refused(stored);
        }
        return isTooLarge;
    }

    // Changes

    CompletableFuture<Boolean> put(String key, Encoded value) {
        return change(key, () -> record(key).thenCompose(recorded -> write(key, value)));
    }

    private CompletableFuture<Boolean> write(String key, Encoded value) {
        Bytes stored = entryFor(key, value);
        return entries.putAsync(key, stored, AS_VALUE, options)
                .thenApply(version -> true)
                .exceptionallyCompose(failure -> {
                    if (value.stored() != null && isTooLarge(failure, stored)) {
                        return write(key, new Encoded(value.value(), null));
                    }
                    // The old value is outdated, even if there is no room for the new one.
                    return Futures.cause(failure) instanceof StateFullException
                            ? entries.removeAsync(key, options)
                            : CompletableFuture.failedFuture(failure);
                });
    }

    /**
     * Writes a value that a transaction has committed. Two transactions may get here in another order than that of
     * their commits. So the key is evicted instead if it has changed since the begin, or changes during these steps.
     */
    CompletableFuture<Boolean> put(String key, Encoded value, long beganNanos) {
        return change(
                key,
                () -> mark(key, ABSENT)
                        .thenCompose(miss -> mayHaveChanged(key, beganNanos)
                                .thenCompose(isOld -> record(key)
                                        .thenCompose(recorded -> isOld || miss.isEmpty()
                                                ? completedFuture(false)
                                                : fill(miss.get(), value)))
                                .thenCompose(isWritten ->
                                        isWritten ? completedFuture(true) : entries.removeAsync(key, options))));
    }

    /** Writes a value if the key still has the entry that was read. The result is true, too, if nothing is stored. */
    CompletableFuture<Boolean> putIfUnchanged(String key, Optional<CacheEntry<Bytes>> read, Encoded value) {
        Bytes stored = entryFor(key, value);
        return ifServed(
                () -> read.isPresent()
                        ? entries.replaceIfVersionAsync(key, read.get().version(), stored, AS_VALUE, options)
                                .thenApply(OptionalLong::isPresent)
                        : entries.putIfAbsentAsync(key, stored, AS_VALUE, options)
                                .thenApply(Optional::isEmpty),
                true);
    }

    /** Evicts a key, or all keys for null. The result is whether the key had an entry. */
    CompletableFuture<Boolean> evict(@Nullable String key) {
        return change(key, () -> recordAndRemove(key));
    }

    /** Evicts within a transaction, which evicts again at its end. Only that second eviction needs a record. */
    CompletableFuture<Boolean> evictEarly(@Nullable String key) {
        return change(key, () -> remove(key));
    }

    private CompletableFuture<Boolean> recordAndRemove(@Nullable String key) {
        return record(key).thenCompose(recorded -> remove(key));
    }

    private CompletableFuture<Boolean> remove(@Nullable String key) {
        if (key == null) {
            objects.clear();
            return entries.invalidateAllAsync(options).thenApply(done -> true);
        }
        objects.forget(key);
        return entries.removeAsync(key, options);
    }

    private CompletableFuture<Boolean> mayHaveChanged(String key, long sinceNanos) {
        return Objects.requireNonNull(evictions).mayHaveChanged(entries.name(), key, sinceNanos, options);
    }

    /** A full cluster may refuse the record, but must still evict. */
    private CompletableFuture<?> record(@Nullable String key) {
        return evictions != null
                ? Futures.unless(
                        evictions.record(entries.name(), key, options).thenApply(recorded -> true),
                        StateFullException.class::isInstance,
                        false)
                : completedFuture(false);
    }

    // Outages

    /** Makes a change that outdates an entry. If it may have had no effect, the entry is evicted after the outage. */
    private CompletableFuture<Boolean> change(@Nullable String key, Supplier<CompletableFuture<Boolean>> steps) {
        if (outage.isAway()) {
            outage.missed(key);
            return completedFuture(false);
        }
        return Futures.unless(
                steps.get(),
                failure -> {
                    if (isOutage(failure)) {
                        outage.missed(key);
                    }
                    return isTolerated(failure);
                },
                false);
    }

    /** Makes a call that the caller can do without. */
    private <T> CompletableFuture<T> ifServed(Supplier<CompletableFuture<T>> call, T otherwise) {
        return isBypassed() ? completedFuture(otherwise) : Futures.unless(call.get(), this::isTolerated, otherwise);
    }

    /** Returns whether a call goes on without the cache after this failure, and begins an outage if it is one. */
    boolean isTolerated(Throwable failure) {
        if (isOutage(failure) && !outage.isRequired()) {
            outage.failed();
            return true;
        }
        return failure instanceof StateFullException;
    }

    private static boolean isOutage(Throwable failure) {
        return (failure instanceof UnavailableException && !(failure instanceof StateFullException))
                || failure instanceof IndeterminateException;
    }
}
