package io.sinkron.service.cache;

import io.sinkron.CodecException;
import io.sinkron.cache.CacheStatistics;
import io.sinkron.logging.Log;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.NullMarked;

/** The counters of one cache at this node. Thread-safe. */
@NullMarked
final class UseCounters {
    private static final Log LOG = Log.of(UseCounters.class);

    /**
     * Reads that this node has answered from its local copy. Reads that reused an already decoded value are not
     * included, because {@code LineTable}, which holds the node's copies, counts them.
     */
    final LongAdder localHits = new LongAdder();

    /** Reads that have found a value, but not in a local copy. */
    final LongAdder remoteHits = new LongAdder();

    final LongAdder misses = new LongAdder();
    private final LongAdder loads = new LongAdder();
    private final LongAdder loadFailures = new LongAdder();
    private final LongAdder loadNanos = new LongAdder();
    final LongAdder writerFailures = new LongAdder();

    private final LongAdder slowComputes = new LongAdder();
    private final AtomicLong undecodable = new AtomicLong();
    private final AtomicLong failedRefreshes = new AtomicLong();
    private final String cache;
    private final long maxComputeNanos;

    UseCounters(String cache, long maxComputeNanos) {
        this.cache = cache;
        this.maxComputeNanos = maxComputeNanos;
    }

    /**
     * Counts a run of a compute function as slow if it has outlasted the time limit of the lock on its key. Logs the
     * 1st, 2nd, 4th, 8th, etc. slow run.
     */
    void computed(long nanos) {
        if (nanos <= maxComputeNanos) {
            return;
        }
        slowComputes.increment();
        if (Long.bitCount(slowComputes.sum()) == 1) {
            LOG.warn(
                    "A compute function of cache '{}' took {} ms, but its key is locked for only {} ms, so"
                            + " it may run again ({} so far)",
                    cache,
                    TimeUnit.NANOSECONDS.toMillis(nanos),
                    TimeUnit.NANOSECONDS.toMillis(maxComputeNanos),
                    slowComputes.sum());
        }
    }

    /** Counts an entry that is reloaded because it can't be decoded. Logs the 1st, 2nd, 4th, 8th, etc. */
    void undecodable(CodecException failure) {
        long count = undecodable.incrementAndGet();
        if (Long.bitCount(count) == 1) {
            LOG.warn(
                    "An entry of the cache '{}' cannot be decoded and is reloaded ({} so far). If the format"
                            + " of the values has changed, give their codec a new id",
                    cache,
                    count,
                    failure);
        }
    }

    /** Counts a call of the loader. */
    void loaded(long nanos, boolean hasFailed) {
        loads.increment();
        loadNanos.add(nanos);
        if (hasFailed) {
            loadFailures.increment();
        }
    }

    /**
     * Counts a failed background refresh. No caller sees the failure, so the 1st, 2nd, 4th, 8th, etc. failure is
     * logged.
     */
    void refreshFailed(Throwable failure) {
        long count = failedRefreshes.incrementAndGet();
        if (Long.bitCount(count) == 1) {
            LOG.warn(
                    "The loader of the cache '{}' failed to refresh an entry, which keeps its old value ({}"
                            + " failures so far). Check the loader's data source",
                    cache,
                    count,
                    failure);
        }
    }

    void hit(boolean isLocal) {
        (isLocal ? localHits : remoteHits).increment();
    }

    /** @param local the number of reads that this node has answered from its local copy */
    CacheStatistics statistics(long local, long evictions, long size, long missedEvents) {
        return new CacheStatistics(
                local + remoteHits.sum(),
                local,
                misses.sum(),
                loads.sum(),
                loadFailures.sum(),
                loadNanos.sum(),
                writerFailures.sum(),
                slowComputes.sum(),
                evictions,
                size,
                missedEvents);
    }
}
