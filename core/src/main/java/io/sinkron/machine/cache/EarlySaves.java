package io.sinkron.machine.cache;

import io.sinkron.Bytes;
import io.sinkron.common.CacheKeys;
import io.sinkron.common.FeatureLevel;
import io.sinkron.spi.MemoryValue;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * Chooses the writes whose save starts at once. If a write is lost, the value that it replaced comes back, unless
 * {@link OutdatedValues} can discard it. Saving early narrows that window from {@link CacheOptions#flushAgeNanos} to the
 * latency of main memory. Hot keys and busy members still gather their writes. Machine only.
 */
@NullMarked
final class EarlySaves {
    /** With more replacements in one period, a member saves none early until a period has stayed below this. */
    static final int MAX_PER_PERIOD = 100;

    static final int MAX_PER_KEY = 2;

    /** A value counts once more for each of these. */
    private static final int UNIT_BYTES = 8 << 10;

    private final Context context;
    private final LineTable lines;
    private final Map<Bytes, Integer> saved = new HashMap<>();
    private long periodStartNanos;
    private long replacements;
    private boolean wasBusy;

    EarlySaves(Context context, LineTable lines) {
        this.context = context;
        this.lines = lines;
    }

    /** Counts a write that replaces a stored value, and returns whether to save it at once. */
    boolean admits(Bytes key, MemoryValue stored, MemoryValue written) {
        if (context.level < FeatureLevel.V7 || !wouldReturn(key, stored)) {
            return false;
        }
        long periods = (context.now - periodStartNanos) / Math.max(1, context.options.flushAgeNanos());
        if (periods != 0) {
            wasBusy = periods == 1 && replacements > MAX_PER_PERIOD;
            periodStartNanos = context.now;
            replacements = 0;
            saved.clear();
        }
        replacements += 1 + written.value().size() / UNIT_BYTES;
        return !wasBusy && replacements <= MAX_PER_PERIOD && saved.merge(key, 1, Integer::sum) <= MAX_PER_KEY;
    }

    private boolean wouldReturn(Bytes key, MemoryValue stored) {
        if (!WriteRules.isPresent(stored, context.clusterMillis())) {
            return false;
        }
        if (!CacheKeys.isLoaded(key, stored.value())) {
            return true;
        }
        Bytes descriptor = OutdatedValues.localDescriptor(lines, key);
        return descriptor != null && Retention.of(descriptor).keepsLoaded();
    }
}
