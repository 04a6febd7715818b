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
 * The rules that say what must leave main memory, and how much may still come. Loaded values have two marks, in parts of
 * the size at which the store refuses data:
 *
 * <pre>
 *   mark     at most   and leaves free   beyond it
 *   target   3/8       3/16              the cache with most loaded bytes loses its oldest loaded values
 *   limit    15/32     1/16              no further value is stored; dead keys count for this mark, too
 * </pre>
 *
 * <p>The limit is below a half, because other members' unsaved values aren't seen. Loaded values give way while other
 * data grows. A bounded cache loses its oldest entries beyond its bound. Each eviction goes a little below its mark, so
 * that one step takes many entries. Immutable.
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
     * Bytes of a cache that must leave.
     *
     * @param onlyLoaded whether entries that were put stay
     * @param bytes with the margin by which an eviction goes below its mark
     * @param leastBytes without that margin
     */
    record Excess(CacheUse cache, boolean onlyLoaded, long bytes, long leastBytes) {}

    /** @param budgetBytes counts for a store without a limit of its own, as if that had loaded values only */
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

    /** Returns the bytes of loaded values that may still come; negative beyond the limit. */
    long forLoads() {
        return limitBytes - loadedBytes - usage.dead().bytes();
    }

    /** Returns the bytes of loaded values that eviction leaves; 0 if it makes no room for new ones. */
    long targetBytes() {
        return targetBytes;
    }

    /** Returns the bytes that may still come into each bounded cache before its writes wait for eviction. */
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

    /** Returns the names of the caches whose loaded values count as data. */
    Set<String> keepingCaches() {
        return usage.caches().stream()
                .filter(CacheUse::keepsLoaded)
                .map(CacheUse::name)
                .collect(Collectors.toSet());
    }

    /** Whether writes may soon call for an eviction. */
    boolean hasEvictable() {
        return loadedBytes > 0 || usage.caches().stream().anyMatch(MemoryRoom::isBounded);
    }

    /** Whether dead keys take so much room that they must not wait for their minute. */
    boolean hasManyDead() {
        return usage.dead().bytes() > Math.min(maxBytes / 64, MEBIBYTE);
    }

    /** Returns the largest excess; empty if all is within its marks. */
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

    /** Returns what must leave this cache, for the loaded values' target or for its own bound. */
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
