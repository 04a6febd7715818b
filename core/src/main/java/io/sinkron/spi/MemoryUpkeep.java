package io.sinkron.spi;

import io.sinkron.Bytes;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * One step of the maintenance that keeps main memory, the cache's shared store, within its size limits: see
 * {@link MemoryStore#upkeep}. The store evicts nothing by itself. It keeps each cache's entries in the order in which
 * they were stored or last reported as in use ({@code spared}), and reports the oldest. The cluster then removes them
 * like any other key. Immutable.
 *
 * <p>The store's <em>fence</em> is the epoch below which it refuses operations, and its <em>floor</em> is the version
 * that it reports for absent keys. A <em>dead</em> key is a tombstone whose only purpose is to make the store reject
 * older values of that key.
 *
 * @param epoch the epoch (number) of the active view, which is the list of serving members. If the fence is higher, the
 *     horizon has no effect
 * @param horizon a version up to which no member has an unsaved value or will write one; 0 for none. Given a horizon,
 *     the store raises its fence to the epoch. From then on, a write of this epoch with a version up to the horizon is
 *     a late duplicate, which the store ignores if the key is absent. Unless {@code keepsDead} is set, the store also
 *     raises its floor to the horizon and forgets the {@linkplain MemoryValue#isDead dead} keys up to it, some in each
 *     step
 * @param spared the keys that are in use, which the store moves to the end of their cache's eviction order
 * @param cache the name of the cache whose oldest entries are wanted
 * @param onlyLoaded whether to report only entries that a loader produced, and not those that were put
 * @param limit how many entries are wanted; 0 for none
 * @param keepsDead whether dead keys are kept for their usual retention time. If so, the store may forget a key only
 *     when that time is over and the horizon has reached the key's version: see {@link MemoryStore#keepUntilHorizon}
 */
@NullMarked
public record MemoryUpkeep(
        long epoch, long horizon, List<Bytes> spared, String cache, boolean onlyLoaded, int limit, boolean keepsDead) {
    /**
     * Creates a step with an immutable copy of {@code spared}.
     *
     * @param epoch the epoch of the active view
     * @param horizon the version up to which dead keys are forgotten; 0 for none
     * @param spared the keys to move to the end of the eviction order
     * @param cache the name of the cache whose oldest entries are wanted
     * @param onlyLoaded whether to report only entries that a loader produced
     * @param limit how many entries are wanted
     * @param keepsDead whether dead keys are kept for their usual retention time, even if the horizon has reached them
     */
    public MemoryUpkeep {
        spared = List.copyOf(spared);
    }
}
