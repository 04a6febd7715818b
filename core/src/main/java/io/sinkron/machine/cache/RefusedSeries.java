package io.sinkron.machine.cache;

import io.sinkron.Bytes;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * Remembers the series of guarded writes in which one was refused. The rest of such a series must be refused too, even
 * if the descriptor is back by then, or it would overtake the repetition of that write. Machine only.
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

    /** Returns whether a write must be refused. A key's next series ends the refusal. */
    boolean refuses(Bytes key, long series) {
        return series != 0
                && !refused.isEmpty()
                && refused.computeIfPresent(key, (same, known) -> known == series ? known : null) != null;
    }
}
