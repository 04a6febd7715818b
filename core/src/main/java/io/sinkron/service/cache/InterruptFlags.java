package io.sinkron.service.cache;

import io.sinkron.Bytes;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;

/**
 * Counts the loads of a key that end one after another with the interrupt flag as their only sign of an interrupt. Many
 * loaders set that flag at any failure, and their readers would all ask a failing store in turn. Thread-safe.
 */
@NullMarked
final class InterruptFlags {
    private static final int MAX_IN_A_ROW = 2;

    /** The counts of keys that are never loaded again are forgotten at this size. */
    private static final int MAX_KEYS = 1_024;

    private final Map<Bytes, Integer> inARow = new ConcurrentHashMap<>();

    /** Notes the end of a load, and returns whether it has a flag that counts as an interrupt. */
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
