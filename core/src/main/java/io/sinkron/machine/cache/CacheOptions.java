package io.sinkron.machine.cache;

import static io.sinkron.common.Arguments.range;

import io.sinkron.cache.PartitionPolicy;
import io.sinkron.common.Limits;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * The limits and times of a node's cache. Start from {@link #DEFAULT} and change individual values; each {@code with…}
 * method returns new options. Immutable.
 *
 * @param maxEntries the most lines in the table, including those being loaded or evicted; 1 to 2^30
 * @param maxBytes the most bytes of keys and values in the table; exceeded by at most one value, and by dirty lines
 *     being evicted; 64 KiB at least. The snoop filter and the loans to clients may each take a quarter as much, and
 *     the backups of other nodes' writes as much again
 * @param maxEvictingPercent the part of {@code maxEntries} that may be dirty lines being evicted; beyond that, new
 *     misses wait; 1 to 100
 * @param maxFilterEntries the number of lines for which this node, as their home, remembers the possible holders.
 *     Beyond that, the line with the oldest request is forgotten, and its next request waits for every node's answer; 0
 *     (every node is always asked) to 2^30
 * @param maxWaitingCalls the most calls that wait for the network; more are refused as overloaded
 * @param flushAgeNanos how long a written line may stay unsaved before it is written back in the background (it stays
 *     in the cache)
 * @param statesTimeoutNanos how long {@link CacheRequest.States} waits for the nodes
 * @param backupQueryNanos after which time a holder asks whether a backup is still needed
 * @param flushTimeoutNanos how long {@link CacheNode#flush} tries
 * @param auditIntervalNanos how often the auditor compares the copies of some lines across the cluster; 0 (off, the
 *     default), or 1 ms at least
 * @param auditLines how many lines an audit compares; 1 to 1 024
 * @param partitionPolicy how reads are answered while this node has no lease
 * @param maxComputeNanos how long a line stays at this node for an application's function that computes its next value.
 *     Requests of other nodes wait no longer than that, and a slower function may have to run again; 1 ms to 10 s,
 *     default 1 s, less than callers wait
 */
public record CacheOptions(
        int maxEntries,
        long maxBytes,
        int maxEvictingPercent,
        int maxFilterEntries,
        int maxWaitingCalls,
        long flushAgeNanos,
        long statesTimeoutNanos,
        long backupQueryNanos,
        long flushTimeoutNanos,
        long auditIntervalNanos,
        int auditLines,
        PartitionPolicy partitionPolicy,
        long maxComputeNanos) {
    /** The longest that main memory keeps idempotency keys, 10 minutes. */
    public static final long MAX_REMEMBER_MILLIS = 600_000L;

    /** After which time an unanswered message is sent again. */
    static final long RETRY_NANOS = 200_000_000L;

    /** How long a write with an idempotency key is remembered, in cluster time. */
    static final long REMEMBER_MILLIS = 300_000L;

    private static final int MAX_AUDIT_LINES = 1_024;
    private static final long MILLISECOND = 1_000_000L;
    private static final long SECOND = 1_000 * MILLISECOND;

    /**
     * 65 536 lines, 256 MiB, written back after a second; the filter knows twice as many lines as a node holds, because
     * homes aren't spread evenly.
     */
    public static final CacheOptions DEFAULT = new CacheOptions(
            65_536,
            256L << 20,
            10,
            131_072,
            100_000,
            SECOND,
            500 * MILLISECOND,
            10 * SECOND,
            10 * SECOND,
            0,
            16,
            PartitionPolicy.REFUSE,
            SECOND);

    /** Rejects values out of range. */
    public CacheOptions {
        range("maxEntries", maxEntries, 1, Limits.MAX_CACHE_ENTRIES);
        range("maxBytes", maxBytes, 64 << 10, Long.MAX_VALUE);
        range("maxEvictingPercent", maxEvictingPercent, 1, 100);
        range("maxFilterEntries", maxFilterEntries, 0, 1 << 30);
        range("maxWaitingCalls", maxWaitingCalls, 1, Integer.MAX_VALUE);
        range("flushAgeNanos", flushAgeNanos, 0, 3_600 * SECOND);
        range("statesTimeoutNanos", statesTimeoutNanos, 1, 3_600 * SECOND);
        range("backupQueryNanos", backupQueryNanos, MILLISECOND, 3_600 * SECOND);
        range("flushTimeoutNanos", flushTimeoutNanos, 0, 3_600 * SECOND);
        range("auditIntervalNanos", auditIntervalNanos, auditIntervalNanos == 0 ? 0 : MILLISECOND, 3_600 * SECOND);
        range("auditLines", auditLines, 1, MAX_AUDIT_LINES);
        Objects.requireNonNull(partitionPolicy, "partitionPolicy");
        range("maxComputeNanos", maxComputeNanos, MILLISECOND, 10 * SECOND);
    }

    /** Returns these options with another capacity. */
    public CacheOptions withCapacity(int entries, long bytes) {
        return changed(draft -> {
            draft.maxEntries = entries;
            draft.maxBytes = bytes;
        });
    }

    /** Returns these options with another size of the snoop filter; 0 for none. */
    public CacheOptions withFilter(int lines) {
        return changed(draft -> draft.maxFilterEntries = lines);
    }

    /** Returns these options with another limit for waiting calls. */
    public CacheOptions withWaitingCalls(int calls) {
        return changed(draft -> draft.maxWaitingCalls = calls);
    }

    /** Returns these options with another interval and number of lines for audits; an interval of 0 turns them off. */
    public CacheOptions withAudit(long intervalNanos, int lines) {
        return changed(draft -> {
            draft.auditIntervalNanos = intervalNanos;
            draft.auditLines = lines;
        });
    }

    /** Returns these options with another policy for reads without a lease. */
    public CacheOptions withPartitionPolicy(PartitionPolicy policy) {
        return changed(draft -> draft.partitionPolicy = policy);
    }

    /** Returns these options with another time for which a line stays here for a function. */
    public CacheOptions withMaxCompute(long nanos) {
        return changed(draft -> draft.maxComputeNanos = nanos);
    }

    /** Returns the most heap that the snoop filter takes beside the table: a quarter of the table's bytes. */
    long maxFilterBytes() {
        return maxBytes / 4;
    }

    /** Returns how many dirty lines may be evicted at the same time. */
    public int maxEvicting() {
        return (int) Math.max(1, (long) maxEntries * maxEvictingPercent / 100);
    }

    private CacheOptions changed(Consumer<Draft> change) {
        Draft draft = new Draft(this);
        change.accept(draft);
        return new CacheOptions(
                draft.maxEntries,
                draft.maxBytes,
                maxEvictingPercent,
                draft.maxFilterEntries,
                draft.maxWaitingCalls,
                flushAgeNanos,
                statesTimeoutNanos,
                backupQueryNanos,
                flushTimeoutNanos,
                draft.auditIntervalNanos,
                draft.auditLines,
                draft.partitionPolicy,
                draft.maxComputeNanos);
    }

    /** A mutable copy of the options that have a {@code with…} method. */
    private static final class Draft {
        int maxEntries;
        long maxBytes;
        int maxFilterEntries;
        int maxWaitingCalls;
        long auditIntervalNanos;
        int auditLines;
        PartitionPolicy partitionPolicy;
        long maxComputeNanos;

        Draft(CacheOptions from) {
            maxEntries = from.maxEntries;
            maxBytes = from.maxBytes;
            maxFilterEntries = from.maxFilterEntries;
            maxWaitingCalls = from.maxWaitingCalls;
            auditIntervalNanos = from.auditIntervalNanos;
            auditLines = from.auditLines;
            partitionPolicy = from.partitionPolicy;
            maxComputeNanos = from.maxComputeNanos;
        }
    }
}
