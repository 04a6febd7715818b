package io.sinkron.spring.cache;

import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.NullMarked;

/** The calls of one of Spring's caches. The coherent cache's own counters would take marks and tokens for hits. */
@NullMarked
record CacheCounters(LongAdder hits, LongAdder misses, LongAdder puts) {
    CacheCounters() {
        this(new LongAdder(), new LongAdder(), new LongAdder());
    }
}
