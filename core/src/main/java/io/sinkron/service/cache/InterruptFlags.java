package io.sinkron.service.cache;

import io.sinkron.Bytes;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;

/**
 * Decides whether a load that ends with its thread's interrupt flag set counts as interrupted. After an interrupted
 * load, a waiting reader calls the loader itself instead of sharing the failure. However, many loaders set the flag
 * after any failure. If the flag always counted, all waiting readers would query a failing data source one after
 * another. The flag therefore counts for only two loads of a key in a row. Thread-safe.
 */
@NullMarked
final class InterruptFlags {
    private static final int MAX_IN_A_ROW = 2;

    /**
     * The most keys whose interrupted loads are counted. At this size the map is cleared, because a key that is never
     * loaded again would otherwise stay in it forever.
     */
    private static final int MAX_KEYS = 1_024;

    private final Map<Bytes, Integer> inARow = new ConcurrentHashMap<>();

    /** Records the end of a load, and returns whether the load counts as interrupted. */
    boolean isInterrupt(Bytes key, boolean isFlagSet) {
        if (inARow.size() >= MAX_KEYS) {
            inARow.clear();
        }
        if (isFlagSet && inARow.merge(key, 1, Integer::sum) <= MAX_IN_A_ROW) {
            return true;
        }
        inARow.remove(key);
        return false;
    }
}
