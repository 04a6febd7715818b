package io.sinkron.cache;

import io.sinkron.CallOptions;
import io.sinkron.Sinkron;
import io.sinkron.SinkronException;
import io.sinkron.Subscription;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A typed cache with the same content at every node of the cluster. A read returns the last value that was written before the read began, at whichever node. Reads of keys that
 * this node has a copy of need neither a lock nor the network. The node also remembers that a key is absent, but a read with a loader calls that loader each time.
 *
 * <pre>{@code
 * CoherentCache<String, Long> stock = node.cache("stock", Codec.utf8(), Codec.longs());
 * stock.put("apples", 10L);
 * stock.merge("apples", -3L, Long::sum);                    // atomic in the whole cluster
 * stock.get("apples");                                      // Optional[7]
 * stock.get("pears", key -> warehouse.count(key));          // loaded once, however many threads and nodes ask
 * }</pre>
 *
 * <p>Each operation has a blocking form, which ends within {@link CacheConfig#timeout}, and an asynchronous form {@code …Async}, which takes {@link CallOptions}. Both fail with the
 * {@link SinkronException} family. With an idempotency key in the options, a repeated write has one effect. If the application ends the future of an asynchronous form, the
 * call is cancelled.
 *
 * <p>One thread's asynchronous puts and removals of one key keep their order, except during a failover. Any other call can
 * overtake them, so wait for their futures before you read the key, release a lock, send a message or acknowledge one.
 *
 * <p><b>Updates</b> are the writes that depend on the key's value: {@link #compute}, {@link #merge}, {@link #replace},
 * {@link #putIfAbsent} and their variants. They keep an entry's own time to live, from a put that named one, whereas the
 * cache's {@code timeToLive} and {@code maxIdle} restart with each write. If the cache has a
 * {@linkplain CacheConfig.Builder#loader loader}, {@code compute} and {@code merge} load an absent key first, and can
 * fail with {@link LoadFailedException}. The conditional updates load only if the cache also has a {@link CacheWriter}.
 *
 * <p>Codecs run on the calling thread, or on the node's {@linkplain Sinkron.Builder#callbacks callback executor} for the results of asynchronous forms. Each reader gets a value
 * decoded for it alone, which it may change.
 *
 * <p>Loaders, writers, listeners and functions run on the cache's {@linkplain CacheConfig.Builder#executor executor}, or
 * else on the node's callback executor. Without either option they have a pool of their own, so they hold up no
 * continuation. They run with the context class loader of the thread that started the node.
 *
 * <p>At a client, copies are always shared with its member. A client's
 * write has one effect even if its member dies, because an entry remembers the last write of its last 16 clients.
 * The member's {@code cacheCapacity} also limits the copies of its clients. After 10 seconds without any read, a client's
 * next read takes a round trip, and {@link #getIfLocal} finds nothing for up to 2 seconds.
 *
 * <p>There is one cache object for each name and node; closing it closes it for all its users there. Thread-safe.
 *
 * @param <K> keys
 * @param <V> values
 */
@SuppressWarnings("exports") // the annotations are for compilers, which ignore a missing one
public interface CoherentCache<K, V> extends AutoCloseable {
    /** The most keys of one bulk call. */
    int MAX_BULK_KEYS = 1_000;

    /** {@return the cache's name} */
    default String name() {
        return config().name();
    }

    /** {@return the configuration at this node} */
    CacheConfig<K, V> config();

    /**
     * Completes when this node has found or founded the cache; fails with {@link CacheMismatchException} if other nodes use it with other codecs. No call needs to wait for it: each
     * call checks by itself.
     *
     * @return done when the cache is open
     */
    CompletableFuture<Void> whenOpen();

    /**
     * {@return a key's value} If the key is absent and the cache has a {@linkplain CacheConfig.Builder#loader loader}, loads it first.
     *
     * @param key encodes to 1 to 512 bytes
     */
    default Optional<V> get(K key) {
        return getEntry(key).map(CacheEntry::value);
    }

    /**
     * Returns a key's value; if the key is absent, or its entry does not decode, loads it. Of all threads and nodes that ask at the same time, one calls its loader, and the others wait for that value. A value
     * that is put while the loader runs wins over the loaded one.
     *
     * <p>The loader runs on the calling thread, so it sees that thread's transaction, security context and locks. That fits Spring's {@code Cache.get(key, Callable)}.
     * Its result is cached immediately for all nodes, even if that transaction has not committed, or reads from an old snapshot. So let the loader read committed data,
     * or {@link #remove} the key when the transaction has ended.
     *
     * <p>An interrupt of that thread fails this call alone, and a waiting reader calls its own loader. A loader that throws
     * or returns null counts as interrupted if the thread's interrupt flag is set, or an {@link InterruptedException} is
     * among the causes. All readers share any other failure. Many loaders set the flag at any failure. So the flag alone
     * doesn't count if the loader throws a timeout or a refused connection, nor for a node's third load of a key in a row.
     *
     * @param loader may block; it is interrupted after {@link CacheConfig#loadTimeout}
     * @param key encodes to 1 to 512 bytes
     * @return the value; null if the loader returned null, which isn't stored
     * @throws LoadFailedException if the loader threw; its exception is the cause. A reader that has only waited for that load gets its text, without a cause
     */
    @Nullable
    V get(K key, CacheLoader<K, V> loader);

    /**
     * {@return a key's value with its version and end, as {@link #get(Object)}}
     *
     * @param key encodes to 1 to 512 bytes
     */
    Optional<CacheEntry<V>> getEntry(K key);

    /**
     * Asynchronous {@link #getEntry}, in the cache's own read mode.
     *
     * @param key encodes to 1 to 512 bytes
     * @param options how the call is made
     * @return a future of the blocking form's result
     */
    default CompletableFuture<Optional<CacheEntry<V>>> getAsync(K key, CallOptions options) {
        return getAsync(key, config().readMode(), options);
    }

    /**
     * Asynchronous {@link #getEntry}.
     *
     * @param mode how fresh this node's own copy must be; a key that this node has no copy of is read from the cluster, in every mode
     * @param key encodes to 1 to 512 bytes
     * @param options how the call is made
     * @return a future of the blocking form's result
     */
    CompletableFuture<Optional<CacheEntry<V>>> getAsync(K key, ReadMode mode, CallOptions options);

    /**
     * {@return a key's value if this node has a valid copy; empty otherwise} Never blocks and never loads.
     *
     * @param key encodes to 1 to 512 bytes
     */
    default Optional<CacheEntry<V>> getIfLocal(K key) {
        return getIfLocal(key, config().readMode());
    }

    /**
     * {@link #getIfLocal(Object)} in another read mode.
     *
     * @param key encodes to 1 to 512 bytes
     * @param mode how fresh this node's own copy must be
     * @return the value; empty if this node has no valid copy
     */
    Optional<CacheEntry<V>> getIfLocal(K key, ReadMode mode);

    /**
     * Writes a key.
     *
     * @param key encodes to 1 to 512 bytes
     * @param value the value, not null
     * @return the entry's new version
     * @throws WriterFailedException if the cache has a {@linkplain CacheConfig.Builder#writer writer} and that failed
     */
    long put(K key, V value);

    /**
     * Writes a key that lives for this long; zero for ever.
     *
     * @param key encodes to 1 to 512 bytes
     * @param value the value, not null
     * @param timeToLive 1 ms to 30 days; zero for ever
     * @return the new version
     */
    long put(K key, V value, Duration timeToLive);

    /**
     * Asynchronous {@link #put(Object, Object)}. Wait for it before an unlock, a send or an acknowledgement, which can overtake it.
     *
     * @param key encodes to 1 to 512 bytes
     * @param value the value, not null
     * @param how the entry's time to live and durability, and the version that the key must have
     * @param options how the call is made
     * @return a future of the blocking form's result; fails with {@link VersionMismatchException} if the key has
     *     another version
     */
    CompletableFuture<Long> putAsync(K key, V value, PutOptions how, CallOptions options);

    /**
     * Writes a key if the cache doesn't have it. With a {@link CacheWriter}, the loader must not have it either.
     *
     * @param key encodes to 1 to 512 bytes
     * @param value the value, not null
     * @return the present value; empty if the given one was written
     */
    Optional<V> putIfAbsent(K key, V value);

    /**
     * Asynchronous {@link #putIfAbsent}.
     *
     * @param key encodes to 1 to 512 bytes
     * @param value the value, not null
     * @param how the entry's time to live and durability
     * @param options how the call is made
     * @return a future of the blocking form's result
     */
    CompletableFuture<Optional<CacheEntry<V>>> putIfAbsentAsync(K key, V value, PutOptions how, CallOptions options);

    /**
     * Writes a key if the cache has it. With a {@link CacheWriter}, an absent key is loaded first.
     *
     * @param key encodes to 1 to 512 bytes
     * @param value the value, not null
     * @return whether it had
     */
    boolean replace(K key, V value);

    /**
     * Asynchronous {@link #replace}.
     *
     * @param key encodes to 1 to 512 bytes
     * @param value the value, not null
     * @param how the entry's time to live and durability
     * @param options how the call is made
     * @return the new version, empty if the key is absent
     */
    CompletableFuture<OptionalLong> replaceAsync(K key, V value, PutOptions how, CallOptions options);

    /**
     * Writes a key if it still has the version that was read.
     *
     * <pre>{@code
     * CacheEntry<Long> seen = stock.getEntry("apples").orElseThrow();
     * boolean isWritten = stock.replaceIfVersion("apples", seen.version(), seen.value() - 1);
     * }</pre>
     *
     * @param version from {@link CacheEntry#version}, at least 1
     * @param key encodes to 1 to 512 bytes
     * @param value the value, not null
     * @return whether the key had this version and was written
     */
    boolean replaceIfVersion(K key, long version, V value);

    /**
     * Asynchronous {@link #replaceIfVersion}.
     *
     * @param key encodes to 1 to 512 bytes
     * @param version from {@link CacheEntry#version}, at least 1
     * @param value the value, not null
     * @param how the entry's time to live and durability
     * @param options how the call is made
     * @return the new version, empty if the key has another version or is absent
     */
    CompletableFuture<OptionalLong> replaceIfVersionAsync(
            K key, long version, V value, PutOptions how, CallOptions options);

    /**
     * Removes a key. The cache's writer, if there is one, is told in any case.
     *
     * @param key encodes to 1 to 512 bytes
     * @return whether the cache had it
     */
    boolean remove(K key);

    /**
     * Asynchronous {@link #remove}. Wait for it before an unlock, a send or an acknowledgement, which can overtake it.
     *
     * @param key encodes to 1 to 512 bytes
     * @param options how the call is made
     * @return a future of the blocking form's result
     */
    CompletableFuture<Boolean> removeAsync(K key, CallOptions options);

    /**
     * Removes a key if it still has the version that was read, at least 1.
     *
     * @param key encodes to 1 to 512 bytes
     * @param version from {@link CacheEntry#version}, at least 1
     * @return whether it had
     */
    boolean removeIfVersion(K key, long version);

    /**
     * Asynchronous {@link #removeIfVersion}.
     *
     * @param key encodes to 1 to 512 bytes
     * @param version from {@link CacheEntry#version}, at least 1
     * @param options how the call is made
     * @return a future of the blocking form's result
     */
    CompletableFuture<Boolean> removeIfVersionAsync(K key, long version, CallOptions options);

    /**
     * Atomically computes a key's new value from its current one. The function runs on the cache's {@linkplain CacheConfig.Builder#executor executor}, while this node owns the key
     * exclusively: other writers of the key, and readers at other nodes, wait for it. If the cache has a loader, an absent key is loaded first.
     *
     * <p>The node owns the key for one second at most. If the function takes longer and another write came in between, it runs
     * again, until the call's timeout. So it should be quick and free of side effects. It may use this and other caches, but must not write or load its own key.
     *
     * @param function gets the key and its value, null if it is absent; returns the new value, null to remove the key
     * @param key encodes to 1 to 512 bytes
     * @return the new value; empty if the key was removed, and if an idempotency key shows that the call was done before and the value has been overwritten since
     * @throws ComputeFailedException if the function threw; its exception is the cause, and nothing was written
     */
    Optional<V> compute(K key, BiFunction<? super K, ? super @Nullable V, ? extends @Nullable V> function);

    /**
     * Asynchronous {@link #compute}.
     *
     * @param key encodes to 1 to 512 bytes
     * @param function computes the new value; quick, and free of side effects
     * @param how the entry's time to live and durability
     * @param options how the call is made
     * @return a future of the blocking form's result
     */
    CompletableFuture<Optional<CacheEntry<V>>> computeAsync(
            K key, BiFunction<? super K, ? super V, ? extends V> function, PutOptions how, CallOptions options);

    /**
     * Computes the value of an absent key, as {@link #compute}. For values that take longer than a moment to get, use {@link #get(Object, CacheLoader)}, which doesn't lock the key.
     *
     * @param function returns the new value, null for none
     * @param key encodes to 1 to 512 bytes
     * @return the present or new value; empty if the key has none
     */
    Optional<V> computeIfAbsent(K key, Function<? super K, ? extends @Nullable V> function);

    /**
     * Asynchronous {@link #computeIfAbsent}.
     *
     * @param key encodes to 1 to 512 bytes
     * @param function computes the new value; quick, and free of side effects
     * @param how the entry's time to live and durability
     * @param options how the call is made
     * @return a future of the blocking form's result
     */
    CompletableFuture<Optional<CacheEntry<V>>> computeIfAbsentAsync(
            K key, Function<? super K, ? extends V> function, PutOptions how, CallOptions options);

    /**
     * Computes the new value of a key that the cache has, as {@link #compute}.
     *
     * @param key encodes to 1 to 512 bytes
     * @param function computes the new value; quick, and free of side effects
     * @return the new value; empty if the key has none
     */
    Optional<V> computeIfPresent(K key, BiFunction<? super K, ? super V, ? extends @Nullable V> function);

    /**
     * Asynchronous {@link #computeIfPresent}.
     *
     * @param key encodes to 1 to 512 bytes
     * @param function computes the new value; quick, and free of side effects
     * @param how the entry's time to live and durability
     * @param options how the call is made
     * @return a future of the blocking form's result
     */
    CompletableFuture<Optional<CacheEntry<V>>> computeIfPresentAsync(
            K key, BiFunction<? super K, ? super V, ? extends V> function, PutOptions how, CallOptions options);

    /**
     * Writes a value if the key is absent; otherwise combines both values, as {@link #compute}.
     *
     * @param function gets the present value and the given one; returns the new value, null to remove the key
     * @param key encodes to 1 to 512 bytes
     * @param value the value, not null
     * @return the new value; empty if the key was removed
     */
    Optional<V> merge(K key, V value, BiFunction<? super V, ? super V, ? extends @Nullable V> function);

    /**
     * Asynchronous {@link #merge}.
     *
     * @param key encodes to 1 to 512 bytes
     * @param value the value, not null
     * @param function computes the new value; quick, and free of side effects
     * @param how the entry's time to live and durability
     * @param options how the call is made
     * @return a future of the blocking form's result
     */
    CompletableFuture<Optional<CacheEntry<V>>> mergeAsync(
            K key,
            V value,
            BiFunction<? super V, ? super V, ? extends V> function,
            PutOptions how,
            CallOptions options);

    /**
     * Reads many keys at the same time, each on its own.
     *
     * @param keys at most {@link #MAX_BULK_KEYS}; repeated ones count once
     * @return a result or a failure for each key; the call itself doesn't fail because of a key
     */
    BulkResult<K, Optional<CacheEntry<V>>> getAll(Collection<? extends K> keys);

    /**
     * Asynchronous {@link #getAll}.
     *
     * @param keys at most 1 000; repeated ones count once
     * @param options how the call is made
     * @return a future of the blocking form's result
     */
    CompletableFuture<BulkResult<K, Optional<CacheEntry<V>>>> getAllAsync(
            Collection<? extends K> keys, CallOptions options);

    /**
     * Writes many keys at the same time, each on its own. Limits as in {@link #getAll}.
     *
     * @param entries at most 1 000
     * @return the new versions
     * @throws BulkWriteException if any key has failed; it has the result of each key
     */
    BulkResult<K, Long> putAll(Map<? extends K, ? extends V> entries);

    /**
     * Asynchronous {@link #putAll}.
     *
     * @param entries at most 1 000
     * @param how the entry's time to live and durability
     * @param options how the call is made
     * @return a future of the blocking form's result
     */
    CompletableFuture<BulkResult<K, Long>> putAllAsync(
            Map<? extends K, ? extends V> entries, PutOptions how, CallOptions options);

    /**
     * Removes many keys at the same time, each on its own. Limits as in {@link #getAll}.
     *
     * @param keys at most 1 000; repeated ones count once
     * @return which keys the cache had
     * @throws BulkWriteException if any key has failed; it has the result of each key
     */
    BulkResult<K, Boolean> removeAll(Collection<? extends K> keys);

    /**
     * Asynchronous {@link #removeAll}.
     *
     * @param keys at most 1 000; repeated ones count once
     * @param options how the call is made
     * @return a future of the blocking form's result
     */
    CompletableFuture<BulkResult<K, Boolean>> removeAllAsync(Collection<? extends K> keys, CallOptions options);

    /**
     * Empties the cache at all nodes at one instant, whatever its size: a read that begins after this returns finds no entry from before. The cache's writer isn't told, so the
     * next reads load the keys anew. The entries' memory is freed within seconds, even in a full cluster. The cache's name takes a little room until {@link #destroy}.
     * With a {@link CacheWriter}, the writes that are open meanwhile end with an unknown outcome.
     *
     * @throws UnsupportedOperationException for the cache without a name, {@link Sinkron#cache()}
     */
    void invalidateAll();

    /**
     * Asynchronous {@link #invalidateAll}.
     *
     * @param options how the call is made
     * @return done when it is so
     */
    CompletableFuture<Void> invalidateAllAsync(CallOptions options);

    /**
     * Registers a listener of the changes that any node makes from about now on. All nodes know of it after one
     * message's trip. If that takes longer than 0.2 s and a node has written meanwhile, the listener gets
     * {@link CacheEvent.Missed}.
     *
     * @param listener may block; one event at a time
     * @return ends the registration; {@link Subscription#lost} counts the events that the listener was too slow for
     */
    Subscription listen(CacheListener<K> listener);

    /** {@return this node's counters of the cache} */
    CacheStatistics statistics();

    /**
     * Empties the cache at all nodes, frees its name for other codecs, and closes it here. Works whatever codecs the cache was used with. Nodes that still have it open go on with an empty cache: the first one to use it
     * decides on the codecs.
     *
     * @throws UnsupportedOperationException for the cache without a name, {@link Sinkron#cache()}
     */
    void destroy();

    /**
     * Asynchronous {@link #destroy}.
     *
     * @param options how the call is made
     * @return done when it is so
     */
    CompletableFuture<Void> destroyAsync(CallOptions options);

    /** Closes the cache at this node: frees its entries here and ends its listeners. Later calls fail with {@link CacheClosedException}. Idempotent. */
    @Override
    void close();
}
