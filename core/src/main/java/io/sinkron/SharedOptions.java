package io.sinkron;

import io.sinkron.common.Arguments;
import io.sinkron.common.Limits;
import io.sinkron.machine.cache.CacheOptions;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;

/** The defaults and checks of the options that members and clients both have. */
@NullMarked
final class SharedOptions {
    private static final int MAX_CLUSTER_BYTES = 64;
    private static final int CACHE_HEAP_PART = 8;

    private SharedOptions() {}

    static String cluster(String name) {
        Arguments.bytes("cluster", name, 1, MAX_CLUSTER_BYTES);
        return name;
    }

    static Duration lockTimeToLive(Duration time) {
        Arguments.millis("lockTimeToLive", time, Limits.MIN_SESSION_MILLIS, Limits.MAX_SESSION_MILLIS);
        return time;
    }

    /** Returns the default cache options, limited to an eighth of the heap to leave room for the replicated state. */
    static CacheOptions fittingCache() {
        CacheOptions all = CacheOptions.DEFAULT;
        return all.withCapacity(
                all.maxEntries(), Math.min(all.maxBytes(), Runtime.getRuntime().maxMemory() / CACHE_HEAP_PART));
    }
}
