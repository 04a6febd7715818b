package io.sinkron.service;

import io.sinkron.Answer;
import io.sinkron.BadRequestException;
import io.sinkron.Bytes;
import io.sinkron.CallOptions;
import io.sinkron.Refusal;
import io.sinkron.SinkronException;
import io.sinkron.UnavailableException;
import io.sinkron.cache.CacheEntry;
import io.sinkron.cache.CacheLoader;
import io.sinkron.cache.LineState;
import io.sinkron.cache.LoadFailedException;
import io.sinkron.cache.PartitionPolicy;
import io.sinkron.cache.ReadMode;
import io.sinkron.common.CacheKeys;
import io.sinkron.machine.cache.CacheAnswer.Awaited;
import io.sinkron.machine.cache.CacheAnswer.BeingLoaded;
import io.sinkron.machine.cache.CacheAnswer.ClaimLost;
import io.sinkron.machine.cache.CacheAnswer.Claimed;
import io.sinkron.machine.cache.CacheAnswer.NoSuchKey;
import io.sinkron.machine.cache.CacheAnswer.Updated;
import io.sinkron.machine.cache.CacheAnswer.Value;
import io.sinkron.machine.cache.CacheAnswer.Written;
import io.sinkron.machine.cache.CacheRequest.Await;
import io.sinkron.machine.cache.CacheRequest.Claim;
import io.sinkron.machine.cache.CacheRequest.Fulfil;
import io.sinkron.machine.cache.CacheRequest.Get;
import io.sinkron.machine.cache.CacheRequest.Unclaim;
import io.sinkron.machine.cache.CacheRequest.Update;
import io.sinkron.machine.cache.CacheRequest.Updater;
import io.sinkron.machine.cache.CacheRequest.Updater.Change;
import io.sinkron.machine.cache.LineTable;
import io.sinkron.machine.cache.LineTable.Found;
import io.sinkron.runtime.Callbacks;
import io.sinkron.runtime.Platform;
import io.sinkron.runtime.Platform.Signal;
import io.sinkron.service.CacheParts.TimedRun;
import io.sinkron.service.CacheParts.UseCounters;
import io.sinkron.service.CacheReads.CacheLoads.Wanted;
import io.sinkron.service.EntryFormat.Labelled;
import io.sinkron.service.LineCalls.CacheCall;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.ObjLongConsumer;
import java.util.function.Supplier;

/**
 * Reads of a cache: from this node's own copy at once; else through the node; else by the loader. Values are decoded on the application's threads only: the steps between
 * hand on what the lines have. Thread-safe.
 */
final class CacheReads<K, V> {
    private final CacheParts<K, V> parts;
    private final IdleRenewal<K, V> renewal;
    private final CacheLoads<K, V> loads;
    private final boolean servesStale;

    /** The lines of entries that were read here; null if each reader needs an object of its own, or a hit may have to renew its entry. */
    private final Map<K, Found> found;

    private final boolean isNamed;
    private final LineTable table;
    private final LongSupplier clock;
    private final ReadMode readMode;

    CacheReads(CacheParts<K, V> parts) {
        this.parts = parts;
        this.table = parts.lines().table();
        this.clock = parts.lines().clock();
        this.readMode = parts.config().readMode();
        this.renewal = new IdleRenewal<>(parts);
        this.loads = new CacheLoads<>(parts);
        this.servesStale = parts.config().partitionPolicy() == PartitionPolicy.SERVE_STALE;
        boolean areShared = parts.config().keys().isImmutable()
                && parts.config().values().isImmutable()
                && parts.config().maxIdle().isZero();
        this.isNamed = !parts.config().name().isEmpty();
        this.found = areShared && isNamed ? new ConcurrentHashMap<>() : null;
    }

    /** The key's entry if this node has it and has decoded it before, the same object for all readers; null otherwise. */
    @SuppressWarnings("unchecked") // the cache without a name has values of bytes
    Optional<CacheEntry<V>> decoded(K key, ReadMode mode) {
        if (!isNamed) {
            // The table counts these hits: a second counter would cost as much as the rest of the read.
            return key == null
                    ? null
                    : (Optional<CacheEntry<V>>) (Optional<?>) table.entry(CacheKeys.unnamed((Bytes) key), mode, clock);
        }
        Decoded<V> decoded = decodedNamed(key, mode);
        return decoded == null ? null : decoded.entry();
    }

    /** The results of a hit, made once for all readers of a value. */
    private record Decoded<V>(Optional<CacheEntry<V>> entry, Optional<V> value) {}

    /** As {@link #decoded}, but returns the value alone, and only for named caches. Allocates nothing. */
    Optional<V> decodedValue(K key) {
        Decoded<V> decoded = decodedNamed(key, readMode);
        return decoded == null ? null : decoded.value();
    }

    @SuppressWarnings("unchecked") // what #hit has kept
    private Decoded<V> decodedNamed(K key, ReadMode mode) {
        Found lines = found == null || key == null ? null : found.get(key);
        return lines == null ? null : (Decoded<V>) table.decoded(lines, mode, clock);
    }

    /**
     * Reads a key.
     *
     * @param loader gets it if it is absent
     */
    CompletableFuture<Optional<CacheEntry<V>>> get(
            K key, ReadMode mode, CallOptions options, Optional<CacheLoader<K, V>> loader) {
        return get(key, mode, options.timeout(), loader, parts.callbacks()::run, () -> {});
    }

    /** Reads a key for a thread that waits for it; if the key is absent, the loader runs on that thread. */
    CompletableFuture<Optional<CacheEntry<V>>> get(K key, CacheLoader<K, V> loader, Duration timeout) {
        CallingThread caller = new CallingThread(parts.callbacks());
        CompletableFuture<Optional<CacheEntry<V>>> read =
                get(key, parts.config().readMode(), timeout, Optional.of(loader), caller::run, caller::end);
        if (!read.isDone()) {
            caller.help();
        }
        return read;
    }

    private CompletableFuture<Optional<CacheEntry<V>>> get(
            K key,
            ReadMode mode,
            Duration timeout,
            Optional<CacheLoader<K, V>> loader,
            ObjLongConsumer<Runnable> loading,
            Runnable onEnd) {
        Bytes bytes = parts.format().key(key);
        Value local = readable(bytes, mode);
        if (local != null && !renewal.isDue(local)) {
            return CompletableFuture.completedFuture(hit(key, local));
        }
        CacheCall call = new CacheCall(parts.lines(), timeout);
        CompletableFuture<Supplier<Optional<CacheEntry<V>>>> read = read(call, key, bytes, local, loader, loading);
        read.whenComplete((value, error) -> onEnd.run());
        return call.ending(read);
    }

    /** Reads a key as a part of a greater call. */
    CompletableFuture<Supplier<Optional<CacheEntry<V>>>> get(CacheCall call, K key, ReadMode mode) {
        Bytes bytes = parts.format().key(key);
        Value local = readable(bytes, mode);
        return local != null && !renewal.isDue(local)
                ? CompletableFuture.completedFuture(() -> hit(key, local))
                : read(call, key, bytes, local, parts.config().loader(), parts.callbacks()::run);
    }

    private Value readable(Bytes key, ReadMode mode) {
        Value local = local(key, mode);
        return local == null && servesStale ? stale(key) : local;
    }

    /** @param local what this node has, if it is to be renewed; null if it must ask */
    private CompletableFuture<Supplier<Optional<CacheEntry<V>>>> read(
            CacheCall call,
            K key,
            Bytes bytes,
            Value local,
            Optional<CacheLoader<K, V>> loader,
            ObjLongConsumer<Runnable> loading) {
        if (local != null) {
            parts.counters().hit(true);
            return renewal.renew(call, local).thenApply(value -> entry(key, value));
        }
        Optional<Wanted<K, V>> wanted = loader.map(from -> {
            parts.checkNotComputing(bytes);
            return new Wanted<>(key, Labelled.of(key).label(), from, loading);
        });
        CompletableFuture<Value> found = parts.generation()
                .read(call)
                .thenCompose(generation -> find(call, wanted, parts.generation().line(generation, bytes), false));
        if (servesStale) {
            found = found.exceptionally(error -> {
                Value outdated = CacheCall.cause(error) instanceof UnavailableException ? stale(bytes) : null;
                if (outdated == null) {
                    throw new CompletionException(CacheCall.cause(error));
                }
                parts.counters().hit(true);
                return outdated;
            });
        }
        CompletableFuture<Value> ending = wanted.isEmpty() ? found : call.inTime(found, CacheCall::tooLate);
        return ending.thenApply(value -> entry(key, value));
    }

    /** The entry of a value, null for none, as soon as a thread of the application asks for it. */
    private Supplier<Optional<CacheEntry<V>>> entry(K key, Value value) {
        return () -> Optional.ofNullable(value).map(found -> parts.format().entry(key, found));
    }

    /** Returns the key's value if this node has a copy that is valid under the read mode. */
    Optional<CacheEntry<V>> ifLocal(K key, ReadMode mode) {
        Value local = local(parts.format().key(key), mode);
        if (local == null) {
            return Optional.empty();
        }
        if (renewal.isDue(local)) {
            renewal.renew(new CacheCall(parts.lines(), parts.config().timeout()), local);
        }
        return hit(key, local);
    }

    private Optional<CacheEntry<V>> hit(K key, Value local) {
        Optional<CacheEntry<V>> entry = Optional.of(parts.format().entry(key, local));
        if (!isNamed) {
            return entry;
        }
        parts.counters().hit(true);
        Found lines =
                found == null || local.isStale() ? null : parts.generation().find(local.key());
        if (lines != null) {
            if (found.size() >= parts.config().maxEntries()) {
                found.clear(); // most of them are of lines that have left
            }
            found.put(key, lines);
            table.keep(lines, local, new Decoded<>(entry, entry.map(CacheEntry::value)));
        }
        return entry;
    }

    private Value local(Bytes key, ReadMode mode) {
        long generation = parts.generation().ifLocal(mode);
        return generation == 0 ? null : parts.lines().local(parts.generation().line(generation, key), mode);
    }

    /** Returns the value that was readable when this node's lease ended, while the node has no lease; null otherwise. */
    private Value stale(Bytes key) {
        Value outdated = local(key, ReadMode.STALE_OK);
        return outdated != null && outdated.isStale() ? outdated : null;
    }

    /** The present or newly loaded value; null if there is none.  */
    private CompletableFuture<Value> find(CacheCall call, Optional<Wanted<K, V>> key, Bytes line, boolean isAgain) {
        return call.ask(
                        new Get(line),
                        answer -> answer instanceof NoSuchKey ? null : Refusals.expect(answer, Value.class))
                .thenCompose(value -> {
                    if (value == null) {
                        return absent(call, key, line, isAgain);
                    }
                    if (!isAgain) {
                        parts.counters().hit(value.hit());
                    }
                    return renewal.isDue(value) ? renewal.renew(call, value) : CompletableFuture.completedFuture(value);
                });
    }

    private CompletableFuture<Value> absent(CacheCall call, Optional<Wanted<K, V>> key, Bytes line, boolean isAgain) {
        if (!isAgain) {
            parts.counters().misses.increment();
        }
        if (key.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        // Another caller's loaded value may have been overwritten before this call began: so it is read, not
        // handed over.
        return loads.load(key.get(), line)
                .thenCompose(end -> end.isElsewhere()
                        ? find(call, key, line, true)
                        : CompletableFuture.completedFuture(end.value()));
    }

    /**
     * Puts the end of entries off that are read: a line lives one and a half idle times, and a read that finds less than one left writes the same value anew. So an entry
     * lives for an idle time at least after each read, and costs one write for each half of an idle time at most, however often it is read. One renewal of an entry at a
     * time is made here. Thread-safe.
     */
    static final class IdleRenewal<K, V> {
        private final CacheParts<K, V> parts;
        private final Set<Bytes> underWay = ConcurrentHashMap.newKeySet();

        IdleRenewal(CacheParts<K, V> parts) {
            this.parts = parts;
        }

        /** Whether a read of this value, which this node has, must put its end off. */
        boolean isDue(Value read) {
            if (parts.config().maxIdle().isZero() || read.expiresAtMillis() == 0 || read.isStale()) {
                return false;
            }
            long now = parts.clusterMillis();
            return parts.format().renewedMillis(read.value(), read.expiresAtMillis() - now, now) > 0
                    && !underWay.contains(read.key());
        }

        /** The value that was read, with the version and the end that it has after its renewal; as it was read if that can't be done. */
        CompletableFuture<Value> renew(CacheCall call, Value read) {
            if (!underWay.add(read.key())) {
                return CompletableFuture.completedFuture(read);
            }
            Updater renewal = (present, clusterMillis) -> present.map(p -> p.ttlMillis() == 0
                            ? 0
                            : parts.format().renewedMillis(p.value(), p.ttlMillis(), clusterMillis))
                    .filter(millis -> millis > 0)
                    .<Change>map(millis -> new Change.Replace(present.get().value(), millis))
                    .orElseGet(Change.Keep::new);
            Update update = new Update(
                    read.key(),
                    renewal,
                    parts.lines().maxValueBytes(),
                    parts.config().durability(),
                    Optional.empty());
            return call.ask(update, answer -> Refusals.expect(answer, Updated.class))
                    .handle((updated, error) -> {
                        underWay.remove(read.key());
                        boolean isSame = error == null
                                && updated.value().filter(read.value()::equals).isPresent();
                        return isSame
                                ? new Value(
                                        read.key(),
                                        read.value(),
                                        updated.version(),
                                        read.state(),
                                        read.hit(),
                                        updated.expiresAtMillis())
                                : read;
                    });
        }
    }

    /**
     * Runs code of a blocking call on the very thread that waits for the call. So a loader sees the transaction, the security context and the locks of its caller. Code that comes when the
     * thread no longer waits runs on the application's executor, since other callers may wait for it as well. Thread-safe.
     */
    static final class CallingThread {
        private final Callbacks callbacks;
        private final Deque<Runnable> given = new ArrayDeque<>();
        private final Signal change = new Signal();
        private boolean isOver;

        CallingThread(Callbacks callbacks) {
            this.callbacks = callbacks;
        }

        /** Runs code on the calling thread, or on the executor if that thread has gone. */
        void run(Runnable code, long beginBy) {
            boolean isLate;
            synchronized (this) {
                isLate = isOver;
                if (!isLate) {
                    given.add(code);
                }
            }
            if (isLate) {
                callbacks.run(code, beginBy);
            } else {
                change.wakeAll();
            }
        }

        /** The call has ended: its thread needn't wait any more. */
        void end() {
            synchronized (this) {
                isOver = true;
            }
            change.wakeAll();
        }

        /** Waits for the next task. Returns null when the call has ended. */
        private Runnable next() throws InterruptedException {
            while (true) {
                if (Thread.interrupted()) {
                    throw new InterruptedException();
                }
                CompletableFuture<Void> next;
                synchronized (this) {
                    if (isOver || !given.isEmpty()) {
                        return isOver ? null : given.poll();
                    }
                    next = change.next();
                }
                callbacks.platform().await(next, Platform.FOREVER);
            }
        }

        /** Runs submitted tasks on the calling thread until the call ends or the thread is interrupted. The interrupt flag stays set. */
        void help() {
            try {
                for (Runnable next = next(); next != null; next = next()) {
                    next.run();
                }
            } catch (InterruptedException givenUp) {
                Thread.currentThread().interrupt();
            }
            end();
            // Nothing is added any more.
            given.forEach(code -> callbacks.run(code, callbacks.platform().nanos()));
        }
    }

    /**
     * Loads absent keys, once for all nodes: one node claims the key in the key's own line; the others wait until that line changes. The loaded value is written
     * only if the line still is the very claim: a put, a removal or {@code invalidateAll} that came meanwhile wins, and the read starts again.
     *
     * <p>Readers of this node join a load that hasn't called the loader yet. Later readers start another load, which waits for the claim. So no reader gets a state of
     * the store from before its own read. Thread-safe.
     */
    static final class CacheLoads<K, V> {
        /** How much longer a claim lasts than the load's timeout: time to write the value or release the claim. */
        private static final Duration CLAIM_MARGIN = Duration.ofSeconds(2);

        /** How long to wait before a claim is tried again that isn't to be seen here. */
        private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

        private final CacheParts<K, V> parts;
        private final ConcurrentHashMap<Bytes, CompletableFuture<End>> open = new ConcurrentHashMap<>();

        CacheLoads(CacheParts<K, V> parts) {
            this.parts = parts;
        }

        /**
         * How a load ended.
         *
         * @param value what is there now, for the caller whose load it was; null for nothing
         * @param isElsewhere whether there is a value that the caller must read for itself
         */
        record End(Value value, boolean isElsewhere) {}

        /**
         * The loader's result.
         *
         * @param encoded null for nothing
         * @param unfit why the value can't be stored; null if it can
         */
        private record Loaded(Bytes encoded, RuntimeException unfit) {}

        /**
         * A key that is to be loaded if it is absent.
         *
         * @param label names it in messages; made on a thread of the application, since {@code toString} is its code
         * @param thread runs the loader
         */
        record Wanted<K, V>(K key, String label, CacheLoader<K, V> loader, ObjLongConsumer<Runnable> thread) {}

        /** Loads a key, or waits for another caller's load. Fails with {@link LoadFailedException}, or like the cache's own calls. */
        CompletableFuture<End> load(Wanted<K, V> key, Bytes line) {
            CompletableFuture<End> mine = new CompletableFuture<>();
            CompletableFuture<End> joined = open.putIfAbsent(line, mine);
            if (joined != null) {
                return joined.thenApply(end -> new End(end.value(), end.value() != null || end.isElsewhere()));
            }
            Duration longest = parts.config()
                    .loadTimeout()
                    .multipliedBy(2)
                    .plus(parts.config().timeout());
            Load load = new Load(key, line, mine, new CacheCall(parts.lines(), longest));
            load.claim().whenComplete((end, error) -> {
                open.remove(line, mine);
                if (error == null) {
                    mine.complete(end);
                } else {
                    mine.completeExceptionally(CacheCall.cause(error));
                }
            });
            return mine;
        }

        /** A load in progress. */
        private final class Load {
            private final Wanted<K, V> key;
            private final Bytes line;
            private final CompletableFuture<End> joinable;
            private final CacheCall call;

            Load(Wanted<K, V> key, Bytes line, CompletableFuture<End> joinable, CacheCall call) {
                this.key = key;
                this.line = line;
                this.joinable = joinable;
                this.call = call;
            }

            CompletableFuture<End> claim() {
                long millis = parts.config().loadTimeout().plus(CLAIM_MARGIN).toMillis();
                return call.ask(new Claim(line, millis), Function.identity()).thenCompose(this::claimed);
            }

            private CompletableFuture<End> claimed(Answer answer) {
                if (answer instanceof Value value) {
                    return end(value);
                }
                if (answer instanceof BeingLoaded elsewhere) {
                    return await(elsewhere);
                }
                Claimed claim = Refusals.expect(answer, Claimed.class);
                open.remove(line, joinable);
                return call(claim);
            }

            private CompletableFuture<End> end(Value value) {
                return CompletableFuture.completedFuture(new End(value, false));
            }

            /** Waits until the observed claim ends: its holder has loaded the value, released the claim, or died. */
            private CompletableFuture<End> await(BeingLoaded elsewhere) {
                Await await = new Await(line, elsewhere.version());
                long began = parts.nanos();
                return call.ask(
                                await,
                                Duration.ofMillis(elsewhere.leftMillis()),
                                answer -> Refusals.expect(answer, Awaited.class))
                        .thenCompose(over -> {
                            boolean isBlind = parts.nanos() - began < TimeUnit.MILLISECONDS.toNanos(1);
                            return isBlind ? later() : claim();
                        });
            }

            /** Claims the key again after a pause. If this node has evicted its copy of the claim, no notification comes. */
            private CompletableFuture<End> later() {
                CompletableFuture<Void> pause = new CompletableFuture<>();
                parts.lines().platform().after(PAUSE_NANOS, () -> pause.complete(null));
                return pause.thenCompose(over -> claim());
            }

            private CompletableFuture<End> call(Claimed claim) {
                long began = parts.nanos();
                return TimedRun.on(
                                parts.callbacks(),
                                key.thread(),
                                this::loaded,
                                parts.config().loadTimeout())
                        .handle((loaded, error) -> {
                            count(parts.nanos() - began, error);
                            return error == null ? ended(claim, loaded) : failed(claim, CacheCall.cause(error));
                        })
                        .thenCompose(Function.identity());
            }

            /** Runs on a thread of the application. */
            private Loaded loaded() throws Exception {
                V value = key.loader().load(key.key());
                try {
                    return new Loaded(value == null ? null : parts.format().encoded(key.key(), value), null);
                } catch (SinkronException | BadRequestException unfit) {
                    return new Loaded(null, unfit);
                }
            }

            private void count(long nanos, Throwable error) {
                UseCounters counters = parts.counters();
                counters.loads.increment();
                counters.loadNanos.add(nanos);
                if (error != null) {
                    counters.loadFailures.increment();
                }
            }

            private CompletableFuture<End> failed(Claimed claim, Throwable cause) {
                return giveBack(claim)
                        .thenCompose(done -> CompletableFuture.failedFuture(new LoadFailedException(
                                new CacheRefusal.LoadFailed(parts.config().name(), key.label(), TimedRun.reason(cause)),
                                cause)));
            }

            private CompletableFuture<End> ended(Claimed claim, Loaded loaded) {
                if (loaded.unfit() != null) {
                    return giveBack(claim).thenCompose(done -> CompletableFuture.failedFuture(loaded.unfit()));
                }
                if (loaded.encoded() == null) {
                    return giveBack(claim).thenApply(done -> new End(null, false));
                }
                long now = parts.clusterMillis();
                EntryFormat.Stored stored = parts.format()
                        .stored(
                                loaded.encoded(),
                                true,
                                parts.config().timeToLive().toMillis(),
                                now);
                Fulfil fulfil = new Fulfil(
                        line,
                        stored.bytes(),
                        claim.version(),
                        stored.lineMillis(),
                        parts.config().durability());
                return closing().ask(fulfil, Function.identity()).thenCompose(answer -> {
                    if (answer instanceof ClaimLost) {
                        return claim();
                    }
                    long expires = stored.lineMillis() == 0 ? 0 : now + stored.lineMillis();
                    if (answer instanceof Refusal.StateFull) {
                        // There is no room to store the value. The caller that loaded it still gets it.
                        Value unkept = new Value(line, stored.bytes(), claim.version(), LineState.I, false, expires);
                        return giveBack(claim).thenCompose(done -> end(unkept));
                    }
                    long version = Refusals.expect(answer, Written.class).version();
                    return end(new Value(line, stored.bytes(), version, LineState.M, false, expires));
                });
            }

            /** The final steps of a load have their own timeout, because the load may have used up the call's time. */
            private CacheCall closing() {
                return new CacheCall(parts.lines(), parts.config().timeout());
            }

            /** Never fails: a claim that can't be released expires by itself. */
            private CompletableFuture<Void> giveBack(Claimed claim) {
                return closing()
                        .ask(new Unclaim(line, claim.version()), Function.identity())
                        .handle((answer, error) -> null);
            }
        }
    }
}
