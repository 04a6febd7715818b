package io.sinkron.machine.cache;

import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;

/**
 * Statistics of one node's cache since its start, or of one of its regions. Immutable.
 *
 * @param capacity in lines
 * @param size in lines
 * @param hits reads answered by this node alone
 * @param misses reads that needed the network
 * @param invalidations copies given up for another node's write
 * @param writeBacks dirty values confirmed by main memory
 * @param evictions lines removed to make room
 * @param bytes the approximate memory of the lines
 * @param audited lines of this home that were compared across the cluster and found coherent
 * @param inconclusive audits that ended without a result: the line was requested, a node didn't answer, or the view
 *     changed
 * @param violations audits that found a line incoherent; any value except 0 is a defect
 * @param displaced copies that were recalled from clients to make room; counted only in the unnamed region
 */
public record CacheStats(
        long capacity,
        long size,
        long hits,
        long misses,
        long invalidations,
        long writeBacks,
        long evictions,
        long bytes,
        long audited,
        long inconclusive,
        long violations,
        long displaced) {
    /** Statistics of an unknown region: all zero. */
    static final CacheStats NONE = new CacheStats(0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0);

    /** Returns the sum of both. The capacity stays this one's, because regions are parts of the table. */
    CacheStats plus(CacheStats other) {
        return new CacheStats(
                capacity,
                size + other.size,
                hits + other.hits,
                misses + other.misses,
                invalidations + other.invalidations,
                writeBacks + other.writeBacks,
                evictions + other.evictions,
                bytes + other.bytes,
                audited + other.audited,
                inconclusive + other.inconclusive,
                violations + other.violations,
                displaced + other.displaced);
    }

    /**
     * The counters of a node's lines, or of a region's. Any thread counts hits, in stripes, so that readers share no
     * processor cache line; only the machine counts the rest. Thread-safe.
     */
    static final class Counters {
        final LongAdder hits = new LongAdder();
        /** The hits of {@link LineTable#decoded}, which are not in {@link #hits}. */
        final LongAdder decodedHits = new LongAdder();

        final LongAdder misses = new LongAdder();
        final LongAdder invalidations = new LongAdder();
        final LongAdder writeBacks = new LongAdder();
        final LongAdder evictions = new LongAdder();
        final LongAdder audited = new LongAdder();
        final LongAdder inconclusive = new LongAdder();
        final LongAdder violations = new LongAdder();
        final LongAdder displaced = new LongAdder();
        private final AtomicLong capacity = new AtomicLong();
        private final AtomicLong size = new AtomicLong();
        private final AtomicLong bytes = new AtomicLong();

        /** Sets the values that the machine knows exactly. */
        void use(long maxEntries, long lines, long totalBytes) {
            capacity.setRelease(maxEntries);
            size.setRelease(lines);
            bytes.setRelease(totalBytes);
        }

        /** Adds another object's counters, but not its size. */
        void add(Counters other) {
            hits.add(other.hits.sum() + other.decodedHits.sum());
            misses.add(other.misses.sum());
            invalidations.add(other.invalidations.sum());
            writeBacks.add(other.writeBacks.sum());
            evictions.add(other.evictions.sum());
            audited.add(other.audited.sum());
            inconclusive.add(other.inconclusive.sum());
            violations.add(other.violations.sum());
        }

        /** Returns the present statistics. */
        CacheStats stats() {
            return new CacheStats(
                    capacity.getAcquire(),
                    size.getAcquire(),
                    hits.sum() + decodedHits.sum(),
                    misses.sum(),
                    invalidations.sum(),
                    writeBacks.sum(),
                    evictions.sum(),
                    bytes.getAcquire(),
                    audited.sum(),
                    inconclusive.sum(),
                    violations.sum(),
                    displaced.sum());
        }
    }
}
