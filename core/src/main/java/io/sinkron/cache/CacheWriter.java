package io.sinkron.cache;

/**
 * Writes the changes of a {@link CoherentCache} to a store of the application, before they are answered. Runs on the cache's
 * {@linkplain CacheConfig.Builder#executor executor} at the node that writes, where it may block. Thread-safe.
 *
 * <p>Calls for one key come from every node, and may overtake each other. Versions grow with every write of a key in the cache, so a store that keeps the
 * version beside the value and <em>ignores calls whose version isn't greater</em> ends with the cache's last value, whatever the order. The statement must also insert
 * a key that the store lacks. In PostgreSQL:
 *
 * <pre>{@code
 * INSERT INTO stock (id, pieces, version) VALUES (?, ?, ?)
 * ON CONFLICT (id) DO UPDATE SET pieces = excluded.pieces, version = excluded.version
 * WHERE stock.version < excluded.version
 * }</pre>
 *
 * <p>For {@link #delete}, run the same statement with a null value. The row then keeps the version, so a delayed write
 * can't bring the key back. A call may be made more than once for one version, if a caller repeats a put under its
 * idempotency key.
 *
 * <p><b>Updates load first.</b> {@code merge}, {@code compute}, {@code putIfAbsent}, {@link Counters#add} and the like
 * continue from your store's value, so they call the cache's {@linkplain CacheConfig.Builder#loader loader} for an
 * absent key. Without a configured loader, they throw {@link IllegalArgumentException}.
 *
 * <p><b>Failures and races.</b>
 *
 * <ul>
 *   <li>If the process dies between the cache and the writer, the cache has a value that your store lacks, until the key
 *       is written again or expires.
 *   <li>If a write ends with an unknown outcome, the writer gets the key's value as soon as the cluster answers again.
 *       While 10,000 keys wait for that, the cache refuses writes at this node. A node that closes logs such keys.
 *   <li>If the writer fails, the entry is removed unless it was written again. That also drops earlier writes of the key
 *       whose writers are still running, so an update may load your store's value without them.
 *   <li>If you repeat a failed update such as {@code merge} with its idempotency key, it isn't applied again if your
 *       store has its result.
 *   <li>If another call wrote the key before your repetition, the writer gets that newer value. If the entry was removed
 *       or has expired meanwhile, the repetition ends with {@link io.sinkron.IndeterminateException}: read the key.
 *       A repeated {@code put} or {@code replaceIfVersion} instead passes its own value and its first version again.
 *   <li>Loads wait while the writer deletes a key.
 *   <li>An entry is neither evicted nor expired while its writer runs. It is safe from eviction for the
 *       {@linkplain CacheConfig.Builder#writeTimeout writeTimeout} and two seconds. If it should expire sooner than that,
 *       it gets its real end when the writer has returned, with a new version and a second event for listeners. Neither
 *       an eviction nor an expiry calls the writer.
 *   <li>{@link CoherentCache#invalidateAll} doesn't wait for running writers. An update that follows it can load your
 *       store's value without their writes, and overwrite them.
 * </ul>
 *
 * @param <K> keys
 * @param <V> values
 */
public interface CacheWriter<K, V> {
    /**
     * Stores a value, unless the store has this version or a greater one.
     *
     * @param key the key
     * @param value the value, not null
     * @param version of the write; greater than that of any earlier write of the key
     * @throws Exception the value is not known to be stored: the call ends with {@link WriterFailedException}, whose cause it is
     */
    void write(K key, V value, long version) throws Exception;

    /**
     * Removes a key, unless the store has this version or a greater one. Also called for keys that the cache hasn't got.
     *
     * @param version of the removal
     * @param key the key
     * @throws Exception the key is not known to be removed: the call ends with {@link WriterFailedException}, whose cause it is
     */
    void delete(K key, long version) throws Exception;
}
