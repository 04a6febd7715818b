package io.sinkron.spi;

import io.sinkron.Bytes;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * One step of the upkeep that keeps main memory within its bounds: see {@link MemoryStore#upkeep}. The store evicts
 * nothing by itself. It keeps each cache's entries in the order in which they were stored or spared, and names the
 * oldest. The cluster then removes them as it removes any key. Immutable.
 *
 * @param epoch the epoch of the active view. If the fence is higher, the horizon has no effect
 * @param horizon 0, or a version up to which no member has an unsaved value or will write one. The store then raises its
 *     fence to the epoch and its floor to this version. It forgets the {@linkplain MemoryValue#isDead dead} keys up to
 *     this version, some in each step. And it ignores a write of this epoch to an absent key if its version is no
 *     higher, because that write is a late repetition
 * @param spared the keys that move to the end of their order, because they are in use
 * @param cache the name of the cache whose oldest entries are wanted
 * @param onlyLoaded whether entries that were put are left out
 * @param limit how many entries are wanted; 0 for none
 * @param keepsDead whether dead keys stay for their usual time. The horizon then only lets the store forget the keys up
 *     to it when that time is over: see {@link MemoryStore#keepUntilHorizon}
 */
@NullMarked
public record MemoryUpkeep(
        long epoch, long horizon, List<Bytes> spared, String cache, boolean onlyLoaded, int limit, boolean keepsDead) {
    /**
     * Makes an immutable copy.
     *
     * @param epoch the epoch of the active view
     * @param horizon the version up to which dead keys are forgotten; 0 for none
     * @param spared the keys that move to the end of their order
     * @param cache the name of the cache whose oldest entries are wanted
     * @param onlyLoaded whether entries that were put are left out
     * @param limit how many entries are wanted
     * @param keepsDead whether dead keys stay for their usual time
     */
    public MemoryUpkeep {
        spared = List.copyOf(spared);
    }

    /**
     * Creates a step whose horizon, if it has one, forgets dead keys at once.
     *
     * @param epoch the epoch of the active view
     * @param horizon the version up to which dead keys are forgotten; 0 for none
     * @param spared the keys that move to the end of their order
     * @param cache the name of the cache whose oldest entries are wanted
     * @param onlyLoaded whether entries that were put are left out
     * @param limit how many entries are wanted
     */
    public MemoryUpkeep(long epoch, long horizon, List<Bytes> spared, String cache, boolean onlyLoaded, int limit) {
        this(epoch, horizon, spared, cache, onlyLoaded, limit, false);
    }
}
