package io.sinkron.service;

import io.sinkron.Answer;
import io.sinkron.Bytes;
import io.sinkron.IndeterminateException;
import io.sinkron.Refusal;
import io.sinkron.cache.CacheEntry;
import io.sinkron.cache.CacheWriter;
import io.sinkron.cache.Durability;
import io.sinkron.cache.PutOptions;
import io.sinkron.cache.VersionMismatchException;
import io.sinkron.cache.WriterFailedException;
import io.sinkron.common.Arguments;
import io.sinkron.common.CacheKeys;
import io.sinkron.machine.cache.CacheAnswer.BeingLoaded;
import io.sinkron.machine.cache.CacheAnswer.Claimed;
import io.sinkron.machine.cache.CacheAnswer.Updated;
import io.sinkron.machine.cache.CacheAnswer.Updated.Effect;
import io.sinkron.machine.cache.CacheAnswer.Value;
import io.sinkron.machine.cache.CacheAnswer.Written;
import io.sinkron.machine.cache.CacheRequest;
import io.sinkron.machine.cache.CacheRequest.Claim;
import io.sinkron.machine.cache.CacheRequest.Put;
import io.sinkron.machine.cache.CacheRequest.Unclaim;
import io.sinkron.machine.cache.CacheRequest.Update;
import io.sinkron.machine.cache.CacheRequest.Updater;
import io.sinkron.machine.cache.CacheRequest.Updater.Change;
import io.sinkron.machine.cache.CacheRequest.Updater.Present;
import io.sinkron.service.CacheParts.TimedRun;
import io.sinkron.service.EntryFormat.Labelled;
import io.sinkron.service.LineCalls.CacheCall;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * Writes of a cache: first into the cache, then, if there is a writer, into the user's own store. Codecs, functions and the writer run on the application's threads only. Each
 * operation ends with what makes its result there. Thread-safe.
 */
final class CacheWrites<K, V> {
    private final CacheParts<K, V> parts;
    private final Optional<WriteThrough<K, V>> through;
    private final long beginNanos;

    /**
     * @param maxComputeNanos how long a key is kept from other writers while a function computes its next value; a busy executor may take a quarter of it to begin the function
     */
    CacheWrites(CacheParts<K, V> parts, Optional<WriteThrough<K, V>> through, long maxComputeNanos) {
        this.parts = parts;
        this.through = through;
        this.beginNanos = maxComputeNanos / 4;
    }

    /** Puts a value; {@code ifVersion} as in {@link CacheRequest.Put}. Fails with {@link VersionMismatchException}. */
    CompletableFuture<Supplier<Long>> put(CacheCall call, K key, V value, long ifVersion, PutOptions how) {
        how.ifVersion().ifPresent(version -> checkCondition(version == ifVersion));
        Bytes bytes = ownKey(key);
        Bytes encoded = parts.format().encoded(key, value);
        Labelled<K> labelled = labelled(key);
        long ttlMillis = ttlMillis(how);
        return ending(call, parts.generation().read(call).thenCompose(generation -> {
            Bytes line = parts.generation().line(generation, bytes);
            EntryFormat.Stored stored = parts.format().stored(encoded, false, ttlMillis, parts.clusterMillis());
            Put put = new Put(
                    line,
                    stored.bytes(),
                    ifVersion,
                    stored.lineMillis(),
                    durability(how),
                    call.remember("put", EntryFormat.hash(encoded), ifVersion, ttlMillis));
            return call.ask(
                            put,
                            answer -> Refusals.expect(answer, Written.class).version())
                    .thenCompose(version -> afterwards(written(labelled, line, () -> value, version), () -> version));
        }));
    }

    /** Puts a value if the key is absent; answered with what is there instead. */
    CompletableFuture<Supplier<Optional<CacheEntry<V>>>> putIfAbsent(CacheCall call, K key, V value, PutOptions how) {
        Updater putting = putting(key, value, how);
        return update(
                call,
                key,
                how,
                "putIfAbsent",
                (present, now) -> present.isPresent() ? new Change.Keep() : putting.apply(present, now),
                updated -> updated.effect() == Effect.KEPT ? entry(key, updated) : Optional.empty());
    }

    /** Puts a value if the key is there; answered with the new version. */
    CompletableFuture<Supplier<OptionalLong>> replace(CacheCall call, K key, V value, PutOptions how) {
        Updater putting = putting(key, value, how);
        return update(
                call,
                key,
                how,
                "replace",
                (present, now) -> present.isPresent() ? putting.apply(present, now) : new Change.Keep(),
                updated -> updated.effect() == Effect.KEPT ? OptionalLong.empty() : OptionalLong.of(updated.version()));
    }

    /** Removes a key if it has this version, -1 for any; returns whether it was removed. */
    CompletableFuture<Supplier<Boolean>> remove(CacheCall call, K key, long ifVersion) {
        Updater removing = (present, now) ->
                ifVersion < 0 || present.filter(p -> p.version() == ifVersion).isPresent()
                        ? new Change.Remove()
                        : new Change.Keep();
        return update(
                call,
                key,
                PutOptions.DEFAULT,
                "remove",
                ifVersion,
                removing,
                ifVersion < 0,
                updated -> updated.effect() == Effect.REMOVED);
    }

    /** Has a function make the next value of what is there, null being nothing; answered with what the key has then. */
    CompletableFuture<Supplier<Optional<CacheEntry<V>>>> compute(
            CacheCall call, K key, PutOptions how, UnaryOperator<V> function) {
        return computed(call, key, how, "compute", asking(call, key, how, function));
    }

    /** As {@link #compute}, if the key is absent. */
    CompletableFuture<Supplier<Optional<CacheEntry<V>>>> computeIfAbsent(
            CacheCall call, K key, PutOptions how, Supplier<V> function) {
        Updater asking = asking(call, key, how, absent -> function.get());
        return computed(
                call,
                key,
                how,
                "computeIfAbsent",
                (present, now) -> present.isPresent() ? new Change.Keep() : asking.apply(present, now));
    }

    /** As {@link #compute}, if the key is there. */
    CompletableFuture<Supplier<Optional<CacheEntry<V>>>> computeIfPresent(
            CacheCall call, K key, PutOptions how, UnaryOperator<V> function) {
        Updater asking = asking(call, key, how, function);
        return computed(
                call,
                key,
                how,
                "computeIfPresent",
                (present, now) -> present.isPresent() ? asking.apply(present, now) : new Change.Keep());
    }

    /** As {@link #compute}, if the key is there; puts the value if it isn't. */
    CompletableFuture<Supplier<Optional<CacheEntry<V>>>> merge(
            CacheCall call, K key, V value, PutOptions how, UnaryOperator<V> function) {
        Updater putting = putting(key, value, how);
        Updater asking = asking(call, key, how, function);
        return computed(
                call,
                key,
                how,
                "merge",
                (present, now) -> present.isPresent() ? asking.apply(present, now) : putting.apply(present, now));
    }

    private CompletableFuture<Supplier<Optional<CacheEntry<V>>>> computed(
            CacheCall call, K key, PutOptions how, String operation, Updater updater) {
        return update(call, key, how, operation, updater, updated -> entry(key, updated));
    }

    /** Puts a value, which is encoded here. */
    private Updater putting(K key, V value, PutOptions how) {
        Bytes encoded = parts.format().encoded(key, value);
        long ttlMillis = ttlMillis(how);
        return (present, clusterMillis) -> replacing(encoded, ttlMillis, clusterMillis);
    }

    private Change replacing(Bytes encoded, long ttlMillis, long clusterMillis) {
        EntryFormat.Stored stored = parts.format().stored(encoded, false, ttlMillis, clusterMillis);
        return new Change.Replace(stored.bytes(), stored.lineMillis());
    }

    /** Asks the application's function. */
    private Updater asking(CacheCall call, K key, PutOptions how, UnaryOperator<V> function) {
        Bytes bytes = parts.format().key(key);
        long ttlMillis = ttlMillis(how);
        Updater deciding = (present, clusterMillis) -> {
            V old = present.map(p -> parts.format().valueOf(key, p.value())).orElse(null);
            V next = parts.computing(bytes, () -> function.apply(old));
            if (next == null) {
                return present.isPresent() ? new Change.Remove() : new Change.Keep();
            }
            return replacing(parts.format().encoded(key, next), ttlMillis, clusterMillis);
        };
        Change asking = new Change.Compute((present, clusterMillis, end) -> parts.callbacks()
                .run(
                        () -> {
                            // The call has ended, so its result is not needed.
                            if (!call.isOver()) {
                                end.accept(decided(deciding, present, clusterMillis));
                            }
                        },
                        parts.nanos() + beginNanos));
        return (present, clusterMillis) -> asking;
    }

    /** Runs on an application thread. An exception of the function fails the call. */
    private Change decided(Updater deciding, Optional<Present> present, long clusterMillis) {
        long began = parts.nanos();
        try {
            return deciding.apply(present, clusterMillis);
        } catch (Throwable failed) {
            return new Change.Failed(failed);
        } finally {
            parts.counters().computed(parts.nanos() - began);
        }
    }

    private <T> CompletableFuture<Supplier<T>> update(
            CacheCall call, K key, PutOptions how, String operation, Updater updater, Function<Updated, T> result) {
        return update(call, key, how, operation, CacheRequest.ANY_VERSION, updater, false, result);
    }

    /** Computes a key's new value from its current one, on an application thread, and completes with the mapped result. */
    private <T> CompletableFuture<Supplier<T>> update(
            CacheCall call,
            K key,
            PutOptions how,
            String operation,
            long ifVersion,
            Updater updater,
            boolean isRemoval,
            Function<Updated, T> result) {
        checkCondition(how.ifVersion().isEmpty());
        Bytes bytes = ownKey(key);
        Labelled<K> labelled = labelled(key);
        return ending(call, parts.generation().read(call).thenCompose(generation -> {
            Bytes line = parts.generation().line(generation, bytes);
            Update update = new Update(
                    line, updater, parts.lines().maxValueBytes(), durability(how), call.remember(operation, ifVersion));
            return call.ask(update, answer -> Refusals.expect(answer, Updated.class))
                    .thenCompose(updated ->
                            afterwards(through(labelled, line, updated, isRemoval), () -> result.apply(updated)));
        }));
    }

    private static void checkCondition(boolean isFitting) {
        if (!isFitting) {
            throw Arguments.bad(
                    "ifVersion", "ifVersion is an option of putAsync; this method has a condition of its own");
        }
    }

    /** The bytes of a key that isn't being computed on this very thread. */
    private Bytes ownKey(K key) {
        Bytes bytes = parts.format().key(key);
        parts.checkNotComputing(bytes);
        return bytes;
    }

    /** For the writer; null if there is none. */
    private Labelled<K> labelled(K key) {
        return through.isEmpty() ? null : Labelled.of(key);
    }

    /** The entry that a key has after an update; empty if it has none. */
    private Optional<CacheEntry<V>> entry(K key, Updated updated) {
        return updated.value()
                .map(bytes -> new CacheEntry<>(
                        parts.format().valueOf(key, bytes), updated.version(), updated.expiresAtMillis(), false));
    }

    private CompletableFuture<Void> through(Labelled<K> key, Bytes line, Updated updated, boolean isRemoval) {
        if (through.isEmpty()) {
            return null;
        }
        return switch (updated.effect()) {
            case CREATED, REPLACED ->
                updated.value()
                        .map(bytes ->
                                written(key, line, () -> parts.format().valueOf(key.key(), bytes), updated.version()))
                        .orElse(null);
            case REMOVED -> through.get().removed(key, line, updated.version());
            case KEPT ->
                isRemoval && updated.value().isEmpty() ? through.get().removed(key, line, updated.version()) : null;
        };
    }

    private CompletableFuture<Void> written(Labelled<K> key, Bytes line, Supplier<V> value, long version) {
        return through.isEmpty() ? null : through.get().written(key, line, value, version);
    }

    private static <T> CompletableFuture<Supplier<T>> afterwards(CompletableFuture<Void> last, Supplier<T> result) {
        return last == null ? CompletableFuture.completedFuture(result) : last.thenApply(done -> result);
    }

    private <T> CompletableFuture<T> ending(CacheCall call, CompletableFuture<T> last) {
        return through.isEmpty()
                ? last
                : call.inTime(
                        last,
                        () -> new IndeterminateException(
                                new Refusal.OutcomeUnknown("The cache or its writer did not answer in time")));
    }

    private long ttlMillis(PutOptions how) {
        return EntryFormat.ttlMillis(how.timeToLive().orElse(parts.config().timeToLive()));
    }

    private Durability durability(PutOptions how) {
        return how.durability().orElse(parts.config().durability());
    }

    /**
     * Passes writes to the user's own store, after the cache has them and before the call returns.
     *
     * <p>The race is a load between the two steps: it reads the store before the write, and would cache the old value if the cache's new one is gone by then. So a removal
     * holds the key's claim while the store removes, which makes loads wait. After each call of the writer the key is <em>settled</em>: a loaded value, or one being loaded,
     * is dropped and loaded again. A value that was put stays. Thread-safe.
     */
    static final class WriteThrough<K, V> {
        private static final Duration CLAIM_MARGIN = Duration.ofSeconds(2);

        /** How many loads a removal throws away before it does without the claim. */
        private static final int MAX_ROUNDS = 16;

        private final CacheParts<K, V> parts;
        private final CacheWriter<K, V> writer;

        WriteThrough(CacheParts<K, V> parts, CacheWriter<K, V> writer) {
            this.parts = parts;
            this.writer = writer;
        }

        /** The cache has a value of this version, which the supplier decodes on a thread of the application. */
        CompletableFuture<Void> written(Labelled<K> key, Bytes line, Supplier<V> value, long version) {
            return call(() -> writer.write(key.key(), value.get(), version))
                    .handle((done, error) -> {
                        long withdrawn = error == null ? 0 : version;
                        return settled(line, settle(line, withdrawn)).handle((settled, unsettled) -> {
                            if (error != null) {
                                throw failed(key, version, unsettled == null, error);
                            }
                            return done(unsettled);
                        });
                    })
                    .thenCompose(Function.identity());
        }

        /** The cache hasn't got the key any more, or never had; {@code version} is the removal's, if it has one of its own. */
        CompletableFuture<Void> removed(Labelled<K> key, Bytes line, long version) {
            return removed(key, line, version, MAX_ROUNDS);
        }

        private CompletableFuture<Void> removed(Labelled<K> key, Bytes line, long version, int rounds) {
            long millis = parts.config().writeTimeout().plus(CLAIM_MARGIN).toMillis();
            return ask(new Claim(line, millis), Function.identity()).thenCompose(answer -> {
                boolean isLoad = answer instanceof BeingLoaded
                        || answer instanceof Value value && EntryFormat.isLoaded(value.value());
                if (isLoad && rounds > 0) {
                    return settle(line, 0).thenCompose(settled -> removed(key, line, version, rounds - 1));
                }
                return answer instanceof Claimed claim
                        ? removed(key, line, claim.version(), Optional.of(claim))
                        : removed(key, line, version, Optional.empty());
            });
        }

        private CompletableFuture<Void> removed(Labelled<K> key, Bytes line, long version, Optional<Claimed> claim) {
            return call(() -> writer.delete(key.key(), version))
                    .handle((done, error) -> {
                        CompletableFuture<?> last = claim.isPresent()
                                ? ask(new Unclaim(line, claim.get().version()), Function.identity())
                                : settle(line, 0);
                        return settled(line, last).handle((settled, unsettled) -> {
                            if (error != null) {
                                throw failed(key, version, true, error);
                            }
                            return done(unsettled);
                        });
                    })
                    .thenCompose(Function.identity());
        }

        /** The store has it, but what the cache has is not known: perhaps what a load has brought from before. */
        private static Void done(Throwable unsettled) {
            if (unsettled != null) {
                throw new IndeterminateException(new Refusal.OutcomeUnknown(
                        "The store has the write, but the cache could not be asked for what was loaded meanwhile: "
                                + CacheCall.cause(unsettled).getMessage()));
            }
            return null;
        }

        /** If the cache was emptied while the store was called, then its new generation may have loaded what the store had before. */
        private CompletableFuture<?> settled(Bytes line, CompletableFuture<?> before) {
            long then = CacheKeys.generation(line);
            return before.thenCompose(done -> parts.generation()
                    .read(new CacheCall(parts.lines(), parts.config().timeout()))
                    .thenCompose(now -> now == then
                            ? CompletableFuture.completedFuture(null)
                            : settle(parts.generation().line(now, CacheKeys.visible(line)), 0)));
        }

        /** Throws away what a load has brought or is about to bring, and the value of this version, if there is one. */
        private CompletableFuture<Updated> settle(Bytes line, long withdrawn) {
            Updater settling = (present, clusterMillis) -> present.isEmpty()
                            || present.get().version() == withdrawn
                            || EntryFormat.isLoaded(present.get().value())
                    ? new Change.Remove()
                    : new Change.Keep();
            Update update = new Update(
                    line,
                    settling,
                    parts.lines().maxValueBytes(),
                    parts.config().durability(),
                    Optional.empty());
            return ask(update, answer -> Refusals.expect(answer, Updated.class));
        }

        /** Finishes a started write independently of the user's call, which may have timed out. */
        private <T> CompletableFuture<T> ask(CacheRequest request, Function<Answer, T> result) {
            return new CacheCall(parts.lines(), parts.config().timeout()).ask(request, result);
        }

        private CompletableFuture<Void> call(StoreCall code) {
            return TimedRun.on(
                    parts.callbacks(),
                    () -> {
                        code.run();
                        return null;
                    },
                    parts.config().writeTimeout());
        }

        private interface StoreCall {
            void run() throws Exception;
        }

        private WriterFailedException failed(Labelled<K> key, long version, boolean isWithdrawn, Throwable error) {
            parts.counters().writerFailures.increment();
            Throwable cause = CacheCall.cause(error);
            return new WriterFailedException(
                    new CacheRefusal.WriterFailed(
                            parts.config().name(), key.label(), version, isWithdrawn, TimedRun.reason(cause)),
                    isWithdrawn,
                    cause);
        }
    }
}
