package io.sinkron.machine.cache;

import io.sinkron.Bytes;
import io.sinkron.common.CacheKeys;
import io.sinkron.common.FeatureLevel;
import io.sinkron.spi.MemoryValue;
import org.jspecify.annotations.NullMarked;

/**
 * Numbers the writes of a node. A key's versions count up from two floors:
 *
 * <ul>
 * <li><b>The view's.</b> It is above all versions of earlier views, so a write that was lost with its node shares its
 *   version with no later one.
 * <li><b>The generation's</b>, in a named cache. A generation's number is the version of the write that began it, and
 *   that write leaps above all versions of the generation before.
 * </ul>
 *
 * <p>From feature level 2 on, both floors are the stamp of a log entry times {@value #PER_MILLI}, as fencing tokens
 * are. No key is written that often in a millisecond, so a later floor is above all earlier versions, also those of an
 * earlier cluster. Only stamps will do: the nodes' own estimates of the time drift apart.
 *
 * <p>At level 1 a view has the 2^32 versions from {@code epoch << 32} on, and release 0.1.0 relies on that. A
 * generation then takes 2^20 of them, for as long as half of them are left. Machine only.
 */
@NullMarked
public final class Versions {
    /** The versions that each millisecond has room for. They stay below 2^53 until the year 2248. */
    public static final long PER_MILLI = 1_024;

    private static final long PER_EPOCH = 1L << 32;
    private static final long PER_GENERATION = 1L << 20;

    private long viewFloor;
    /** The floor of the last applied entry; 0 at level 1. */
    private long logFloor;

    Versions() {}

    /**
     * Returns the least version of a view.
     *
     * @param stampMillis of the entry that prepared it, or of a later one
     */
    public static long floor(long epoch, int level, long stampMillis) {
        return Math.max(epoch * PER_EPOCH, level < FeatureLevel.V2 ? 0 : stampMillis * PER_MILLI);
    }

    /** Takes the feature level and the stamp of the last applied entry. */
    void applied(int level, long stampMillis) {
        logFloor = floor(0, level, stampMillis);
    }

    void viewInstalled(long epoch) {
        viewFloor = Math.max(epoch * PER_EPOCH, logFloor);
    }

    /** Keeps all further writes of this view above a version. */
    void skip(long version) {
        viewFloor = Math.max(viewFloor, version + 1);
    }

    /** Returns the version of a line's next write. */
    long next(Bytes key, MemoryValue current) {
        if (!CacheKeys.isGenerationKey(key)) {
            return Math.max(current.version() + 1, Math.max(viewFloor, CacheKeys.generation(key)));
        }
        long last = Math.max(current.version(), viewFloor);
        if (logFloor > 0) {
            return Math.max(last + PER_MILLI, logFloor);
        }
        return last + (last % PER_EPOCH < PER_EPOCH / 2 ? PER_GENERATION : 1);
    }
}
