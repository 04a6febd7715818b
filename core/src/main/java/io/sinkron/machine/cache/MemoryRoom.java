package io.sinkron.machine.cache;

import io.sinkron.cluster.CacheUse;
import io.sinkron.spi.MemoryUsage;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * Computes how much must be evicted from the caches' shared store (<em>main memory</em>), and how much more may be
 * written to it, from one measurement of its usage. Immutable.
 *
 * <p>Values that loaders have produced can be evicted, and have two thresholds, given here as fractions of the store's
 * capacity. Both thresholds fall as the store fills up with data of other kinds.
 *
 * <ul>
 *   <li>The <em>target</em> is at most 3/8, and leaves 3/16 of the store free. Above it, the cache with the most loaded
 *       bytes loses its oldest loaded values.
 *   <li>The <em>limit</em> is at most 15/32, and leaves 1/16 free. Above it, no further loaded value is stored.
 *       Tombstones that are no longer needed ({@link MemoryUsage#dead}) also count towards it.
 * </ul>
 *
 * <p>A <em>bounded</em> cache has a size limit of its own, above which it loses its oldest entries. Eviction continues
 * until the size is a little below the threshold, so that one round removes many entries.
 */
@NullMarked
final class MemoryRoom {
    private static final long MEBIBYTE = 1 << 20;

    private final MemoryUsage usage;
    private final long maxBytes;
    private final long loadedBytes;
    private final long targetBytes;
    private final long limitBytes;

    /**
     * The amount that must be evicted from one cache.
     *
     * @param onlyLoaded whether only loaded values may be evicted, and not entries that were put
     * @param bytes the bytes to evict, including a margin below the threshold
     * @param leastBytes the bytes to evict without that margin
     */
    record Excess(CacheUse cache, boolean onlyLoaded, long bytes, long leastBytes) {}

    /**
     * @param budgetBytes the capacity to assume if the store has no size limit. The thresholds are then fixed fractions
     *     of this capacity, however much the store holds
     */
    MemoryRoom(MemoryUsage usage, long budgetBytes) {
        this.usage = usage;
        this.maxBytes = usage.maxBytes() == 0 ? budgetBytes : usage.maxBytes();
        this.loadedBytes =
                usage.caches().stream().mapToLong(MemoryRoom::evictableBytes).sum();
        long otherBytes = usage.maxBytes() == 0
                ? 0
                : usage.usedBytes() - loadedBytes - usage.dead().bytes();
        long freeBytes = maxBytes - Math.max(0, otherBytes);
        this.targetBytes = Math.max(0, Math.min(maxBytes / 8 * 3, freeBytes - maxBytes / 16 * 3));
        this.limitBytes = targetBytes == 0 ? 0 : Math.min(maxBytes / 32 * 15, freeBytes - maxBytes / 16);
    }

    private static long evictableBytes(CacheUse cache) {
        return cache.keepsLoaded() ? 0 : cache.loadedBytes();
    }

    private static boolean isBounded(CacheUse cache) {
        return cache.maxStoredBytes() != Long.MAX_VALUE;
    }

    long maxBytes() {
        return maxBytes;
    }

    /** Returns how many more bytes of loaded values may be stored; negative if they exceed the limit. */
    long forLoads() {
        return limitBytes - loadedBytes - usage.dead().bytes();
    }

    /** Returns the target, above which loaded values are evicted; 0 if other data leaves no room for any. */
    long targetBytes() {
        return targetBytes;
    }

    /** Returns, for each bounded cache, how many more bytes may be written before its writes must wait for eviction. */
    Map<String, Long> forBoundedCaches() {
        Map<String, Long> rooms = new LinkedHashMap<>();
        for (CacheUse cache : usage.caches()) {
            if (isBounded(cache)) {
                long slack = Math.min(Math.max(cache.maxStoredBytes() / 4, MEBIBYTE), maxBytes / 16);
                rooms.put(cache.name(), cache.maxStoredBytes() + slack - cache.bytes());
            }
        }
        return rooms;
    }

    /**
     * Returns the names of the caches with the option {@code keepLoaded}, which keep their loaded values just like
     * values that the application has put.
     */
    Set<String> keepingCaches() {
        return usage.caches().stream()
                .filter(CacheUse::keepsLoaded)
                .map(CacheUse::name)
                .collect(Collectors.toSet());
    }

    /**
     * Whether the store has evictable loaded values or a bounded cache, so that further writes may require an eviction.
     */
    boolean hasEvictable() {
        return loadedBytes > 0 || usage.caches().stream().anyMatch(MemoryRoom::isBounded);
    }

    /** Whether tombstones take so much room that they should be removed now, instead of after the usual minute. */
    boolean hasManyDead() {
        return usage.dead().bytes() > Math.min(maxBytes / 64, MEBIBYTE);
    }

    /** Returns the largest amount that must be evicted from any one cache; empty if no threshold is exceeded. */
    Optional<Excess> largestExcess() {
        Optional<Excess> overBound = usage.caches().stream()
                .filter(MemoryRoom::isBounded)
                .flatMap(cache -> excess(cache, false).stream())
                .max(Comparator.comparingLong(Excess::bytes));
        Optional<Excess> loaded = usage.caches().stream()
                .max(Comparator.comparingLong(MemoryRoom::evictableBytes))
                .flatMap(cache -> excess(cache, true));
        return overBound.isEmpty()
                        || (loaded.isPresent()
                                && loaded.get().bytes() > overBound.get().bytes())
                ? loaded
                : overBound;
    }

    /**
     * Returns what must be evicted from a cache: to meet the target for loaded values if {@code onlyLoaded}, and
     * otherwise to meet the cache's own bound.
     */
    Optional<Excess> excess(String cache, boolean onlyLoaded) {
        return usage.caches().stream()
                .filter(use -> use.name().equals(cache))
                .findFirst()
                .flatMap(use -> excess(use, onlyLoaded));
    }

    private Optional<Excess> excess(CacheUse cache, boolean onlyLoaded) {
        long mark = onlyLoaded ? targetBytes : cache.maxStoredBytes();
        long over = (onlyLoaded ? loadedBytes : cache.bytes()) - mark;
        long most = onlyLoaded ? evictableBytes(cache) : cache.bytes();
        long margin = Math.min(mark / 16, 4 * MEBIBYTE);
        return over <= 0 || most == 0
                ? Optional.empty()
                : Optional.of(new Excess(cache, onlyLoaded, Math.min(most, over + margin), Math.min(most, over)));
    }
}
