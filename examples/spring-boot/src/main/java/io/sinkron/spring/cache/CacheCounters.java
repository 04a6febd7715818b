package io.sinkron.spring.cache;

import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.NullMarked;

/**
 * Counts the hits, misses and puts of one Spring cache. The counters of the underlying coherent cache can't be used,
 * because they also count a read of one of {@link CacheStore}'s placeholder entries as a hit.
 */
@NullMarked
record CacheCounters(LongAdder hits, LongAdder misses, LongAdder puts) {
    CacheCounters() {
        this(new LongAdder(), new LongAdder(), new LongAdder());
    }
}
