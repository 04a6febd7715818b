package io.sinkron.spring.cache;

import io.sinkron.CallOptions;
import io.sinkron.Sinkron;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CacheEntry;
import io.sinkron.cache.CacheEvent;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.PutOptions;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Tells a transaction whether a key was evicted or written since its begin. The transaction's snapshot may then be
 * older than that change, although the load began later.
 *
 * <p>A change writes a record <i>before</i> it changes the entry, and a transaction reads the record <i>after</i> it
 * has written its mark. So the transaction sees the record, or the change removes the mark. All caches share a fixed
 * number of records, so a transaction sometimes drops a value that it could have stored. Thread-safe.
 */
@NullMarked
final class EvictionLog {
    static final String NAME = "sinkron.spring.evictions";

    private static final int RECORD_BITS = 12;
    private static final Duration LIFE = Duration.ofMinutes(10);

    /** How far two nodes' estimates of the cluster's time may be apart. */
    private static final long MARGIN_MILLIS = 1_000;

    private final Sinkron node;
    private final CoherentCache<String, String> records;
    private final AtomicReferenceArray<@Nullable Seen> seen = new AtomicReferenceArray<>(1 << RECORD_BITS);

    /** When this process first knew a version of a record. That needs no margin. */
    private record Seen(long version, long atNanos) {}

    EvictionLog(Sinkron node) {
        this.node = node;
        this.records = node.cache(CacheConfig.builder(NAME).timeToLive(LIFE).build());
        // Without these events, a transaction would drop its values for a second after another instance's change.
        records.listen(event -> {
            if (event instanceof CacheEvent.Changed<String> change) {
                see(Integer.parseInt(change.key()), change.version());
            }
        });
    }

    /** Records a change of a key, or of all keys if it is null. */
    CompletableFuture<?> record(String cache, @Nullable String key, CallOptions options) {
        int place = place(cache, key);
        return records.putAsync(String.valueOf(place), "", PutOptions.DEFAULT, options)
                .thenApply(version -> see(place, version));
    }

    CompletableFuture<Boolean> mayHaveChanged(String cache, String key, long sinceNanos, CallOptions options) {
        return isNewer(place(cache, key), sinceNanos, options)
                .thenCombine(isNewer(place(cache, null), sinceNanos, options), Boolean::logicalOr);
    }

    private CompletableFuture<Boolean> isNewer(int place, long sinceNanos, CallOptions options) {
        return records.getAsync(String.valueOf(place), options).thenApply(found -> {
            // The status is older than the age, so this begin is never later than the true one.
            long clusterMillis = node.cluster().status().clusterTimeMillis();
            long ageMillis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - sinceNanos);
            if (found.isEmpty()) {
                return ageMillis > LIFE.toMillis() / 2;
            }
            CacheEntry<String> entry = found.get();
            return see(place, entry.version()).atNanos() - sinceNanos > 0
                    && entry.expiresAtMillis() - LIFE.toMillis() + MARGIN_MILLIS > clusterMillis - ageMillis;
        });
    }

    private Seen see(int place, long version) {
        Seen now = new Seen(version, System.nanoTime());
        Seen first = seen.updateAndGet(place, old -> old != null && old.version() >= version ? old : now);
        return first == null ? now : first;
    }

    /** The same in every process, since the hash code of a string is specified. */
    private static int place(String cache, @Nullable String key) {
        return ((cache + "\n" + key).hashCode() * 0x9E3779B9) >>> (Integer.SIZE - RECORD_BITS);
    }
}
