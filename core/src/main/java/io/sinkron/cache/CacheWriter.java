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
 * <p><b>Updates don't load.</b> {@code merge}, {@code compute}, {@code putIfAbsent} and the like see only what the cache
 * has. After an expiry, an eviction or a failed write they find the key absent, and their result overwrites the store's
 * value. A cache with both a loader and a writer logs one warning when an update finds its key absent. To change a stored
 * value, read it with {@link CoherentCache#getEntry}, write it with {@link CoherentCache#replaceIfVersion}, and repeat
 * both if that returns false.
 *
 * <p><b>Failures and races.</b>
 *
 * <ul>
 *   <li>If the writer fails, the entry is removed unless it was written again. An eviction doesn't call the writer.
 *   <li>If you repeat a failed update such as {@code merge} with its idempotency key, it loads the key first. It isn't
 *       applied again if your store has its result. Without a loader, it finds the key absent.
 *   <li>If another call wrote the key before your repetition, the writer gets that newer value. If the entry was removed
 *       or has expired meanwhile, the repetition ends with {@link io.sinkron.IndeterminateException}: read the key.
 *   <li>A load that overlaps a write is repeated. Until the write returns, a reader may still get your store's older
 *       value, if the entry expires or is evicted at that moment.
 *   <li>Until a removal returns, a reader may still load the old value. The removal discards that value before it
 *       returns. But if another caller has updated the loaded value meanwhile, the result stays, and the removal is lost.
 *       This applies to {@code remove}, to {@code removeIfVersion}, and to a function that returns null. If a key is
 *       updated and removed concurrently, write a value that means "empty", such as 0, instead of removing it.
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
