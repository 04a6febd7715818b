package io.sinkron.service.cache;

import io.sinkron.BadRequestException;
import io.sinkron.Bytes;
import io.sinkron.FindingCode;
import io.sinkron.ServiceKind;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CacheLoader;
import io.sinkron.cache.Durability;
import io.sinkron.cache.PutOptions;
import io.sinkron.common.Arguments;
import io.sinkron.common.FeatureLevel;
import io.sinkron.logging.Log;
import io.sinkron.machine.cache.CacheRequest.Update;
import io.sinkron.machine.cache.CacheRequest.Updater;
import io.sinkron.machine.cache.CacheRequest.Updater.Change;
import io.sinkron.service.Operation;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.ObjLongConsumer;

/** The parts that all operations of one cache use. */
record CacheParts<K, V>(
        CacheConfig<K, V> config,
        LineCalls lines,
        CacheThreads threads,
        LoadClaims claims,
        EntryLines generation,
        EntryFormat<K, V> format,
        UseCounters counters) {
    private static final Log LOG = Log.of(CacheParts.class);

    /** The entry that a function on this thread is computing. */
    private static final ScopedValue<Entry> COMPUTED = ScopedValue.newInstance();

    private record Entry(String cache, Bytes key) {}

    /** The cluster's time, as near as this node knows; only once something was answered, for before that it knows nothing. */
    long clusterMillis() {
        return lines.table().clusterMillis(nanos());
    }

    /** The time of the node's monotonic clock. */
    long nanos() {
        return lines.platform().nanos();
    }

    /** Begins a step of the library's own, which has the cache's timeout however much time its call has left. */
    Operation<?> begin() {
        return lines.begin(config.timeout());
    }

    /** Returns the time to live of a loaded value, 0 for ever. Another node may have set {@code keepLoaded}. */
    long loadedMillis() {
        return (generation.keepsLoaded() ? config.timeToLive() : config.loadedTimeToLive()).toMillis();
    }

    /** Returns the change that stores a value of the cache's own loader. */
    Change.Replace loaded(Bytes encoded, long clusterMillis) {
        EntryFormat.Stored stored = format.stored(encoded, true, loadedMillis(), clusterMillis);
        return new Change.Replace(stored.bytes(), stored.lineMillis());
    }

    /** Whether a cache with a writer may drop a value, because its loader would return it again; false for no bytes. */
    boolean isReloadable(Bytes stored) {
        return !stored.isEmpty()
                && config.loader().isPresent()
                && !generation.keepsLoaded()
                && EntryFormat.isReloadable(stored);
    }

    /** Whether all members know {@link Change.ForWriter}, and the other rules of a writer's claim. */
    boolean hasWriterClaims() {
        return lines.status().level() >= FeatureLevel.V9;
    }

    /** Returns the durability of a write whose value is data, or else can be loaded again. */
    Durability durability(PutOptions how, boolean isData) {
        return how.durability().orElse(isData ? config.durability() : config.loadedDurability());
    }

    /** Whether a value of this durability would wait for room in Redis, as far as this node has noticed. */
    boolean lacksRoom(Durability durability) {
        boolean lacksBackup = durability == Durability.BACKED_UP
                && lines.status().active().members().size() == 1;
        return (durability == Durability.WRITE_THROUGH || lacksBackup)
                && lines.port().findings().stream()
                        .anyMatch(finding -> FindingCode.REDIS_FULL.matches(finding)
                                && finding.services().contains(ServiceKind.CACHES));
    }

    /** Returns the change that gives a value the end of a claim; see {@link EntryFormat#marked}. */
    Change marked(Updater.Present value, long claimEndMillis) {
        return format.marked(value.value(), claimEndMillis)
                .<Change>map(bytes -> new Change.Replace(bytes, value.ttlMillis(), true))
                .orElseGet(Change.Remove::new);
    }

    /** Returns an update of the library's own, with the cache's durability. */
    Update update(Bytes line, Updater updater) {
        return new Update(line, updater, lines.maxValueBytes(), config.durability(), Optional.empty());
    }

    /** Runs code that calls a loader on a thread as {@link TimedRun#on} does, and counts the load. */
    <T> CompletableFuture<T> loading(ObjLongConsumer<Runnable> thread, Callable<T> code) {
        long began = nanos();
        return TimedRun.on(threads.loads, thread, code, config.loadTimeout())
                .whenComplete((loaded, error) -> counters.loaded(nanos() - began, error != null));
    }

    /** Returns the code that calls a loader, and encodes its value. */
    Callable<Optional<Bytes>> row(CacheLoader<K, V> loader, K key) {
        return () -> Optional.ofNullable(loader.load(key)).map(value -> format.encoded(key, value));
    }

    /** Logs a failure of the application's code if the call that would have thrown it has ended. */
    void logIfUnseen(Operation<?> call, String code, Throwable failure) {
        if (call.isOver()) {
            LOG.warn(
                    "The {} of the cache '{}' failed after its call had ended, so no caller sees this exception",
                    code,
                    config.name(),
                    failure);
        }
    }

    /** Runs the function of a computed update of a key, or the key's writer. */
    <T, X extends Throwable> T computing(Bytes key, ScopedValue.CallableOp<T, X> function) throws X {
        return ScopedValue.where(COMPUTED, new Entry(config.name(), key)).call(function);
    }

    /**
     * Refuses what would wait for the very function that asks for it.
     *
     * @throws BadRequestException on a thread that computes this key
     */
    void checkNotComputing(Bytes key) {
        if (COMPUTED.isBound() && COMPUTED.get().equals(new Entry(config.name(), key))) {
            throw Arguments.bad(
                    "key",
                    "a compute function must not write or load its own key in the cache '" + config.name()
                            + "'; return the new value instead. A writer must not use its own key at all");
        }
    }
}
