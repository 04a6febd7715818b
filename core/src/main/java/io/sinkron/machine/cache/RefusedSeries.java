package io.sinkron.machine.cache;

import io.sinkron.Bytes;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * Remembers, for each key, the latest series of {@link CacheRequest.Guarded} writes in which a write was refused. A
 * <em>series</em> consists of a key's writes that are in flight together. A guarded write is refused if the node has no
 * current copy of the cache's descriptor, and the caller then repeats it. The later writes of the series must be
 * refused too, even if the node has the descriptor by then, or they would overtake that repetition. Not thread-safe.
 */
@NullMarked
final class RefusedSeries {
    /** Beyond this number of keys, the oldest is forgotten. */
    private static final int MAX_KEYS = 16_384;

    private final Map<Bytes, Long> refused = new LinkedHashMap<>();

    void add(Bytes key, long series) {
        if (series != 0 && refused.put(key, series) == null && refused.size() > MAX_KEYS) {
            refused.remove(refused.keySet().iterator().next());
        }
    }

    /** Returns whether a write belongs to a refused series. A write of another series clears the key's record. */
    boolean refuses(Bytes key, long series) {
        return series != 0
                && !refused.isEmpty()
                && refused.computeIfPresent(key, (same, known) -> known == series ? known : null) != null;
    }
}
