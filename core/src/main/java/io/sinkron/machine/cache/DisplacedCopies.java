package io.sinkron.machine.cache;

import io.sinkron.Bytes;
import io.sinkron.FindingCode;
import io.sinkron.common.CacheKeys;
import io.sinkron.common.XxHash64;
import org.jspecify.annotations.NullMarked;

/**
 * Reports {@link FindingCode#CACHE_TOO_SMALL} when clients keep losing cache copies that they still need. A member that
 * reaches a size limit <em>recalls</em> copies, which makes its clients drop them. Many recalls alone don't show that
 * the cache is too small, because a scan over many keys causes just as many. This class therefore remembers a sample of
 * the recalled copies, and counts how many of them the same client requests again. Not thread-safe.
 */
@NullMarked
final class DisplacedCopies {
    private static final int SLOTS = 8_192;

    /**
     * Only one in this many slot collisions replaces the slot's copy with the new one. The sample is thus drawn from
     * about the last half million recalled copies.
     */
    private static final int REPLACING = 64;

    private static final long PERIOD_NANOS = 10_000_000_000L;

    /**
     * The finding is reported after this many consecutive bad periods. A <em>miss</em> is a request for a copy in the
     * sample. A period is bad if it has at least {@link #MIN_MISSED} misses, and at least one miss for every four
     * copies added to the sample. A period ends with the first recall after {@link #PERIOD_NANOS}. If it lasts twice
     * that long, recalls are rare, and the period doesn't count as bad.
     */
    private static final int PERIODS = 3;

    private static final int MIN_MISSED = 16;

    private final Context context;
    private long[] sample = {};
    private int collisions;
    private long periodStart;
    private int sampled;
    private int missed;
    private int badPeriods;

    DisplacedCopies(Context context) {
        this.context = context;
    }

    /** Records that a client's copy is being recalled because of a limit. */
    void add(long client, Bytes key, CopyLimit limit) {
        if (sample.length == 0) {
            sample = new long[SLOTS];
            periodStart = context.now;
        }
        long hash = XxHash64.hash(key.array(), client);
        int slot = Math.floorMod(hash, SLOTS);
        if (sample[slot] == 0 || ++collisions % REPLACING == 0) {
            sample[slot] = hash;
            sampled++;
        }
        if (context.now - periodStart >= PERIOD_NANOS) {
            endPeriod(key, limit);
        }
    }

    /** Records that a client has requested a key, and counts the request if its copy was in the sample. */
    void missed(long client, Bytes key) {
        if (sample.length > 0) {
            long hash = XxHash64.hash(key.array(), client);
            int slot = Math.floorMod(hash, SLOTS);
            if (sample[slot] == hash) {
                sample[slot] = 0;
                missed++;
            }
        }
    }

    private void endPeriod(Bytes key, CopyLimit limit) {
        boolean isBad = missed >= Math.max(MIN_MISSED, sampled / 4) && context.now - periodStart < 2 * PERIOD_NANOS;
        badPeriods = isBad ? badPeriods + 1 : 0;
        periodStart = context.now;
        sampled = 0;
        missed = 0;
        if (badPeriods >= PERIODS) {
            String option = switch (limit) {
                case ENTRIES -> context.options.maxEntries() + " entries (--cache-entries, or cacheCapacity)";
                case BYTES -> context.options.maxBytes() + " bytes (--cache-size, or cacheCapacity)";
                case REGION -> "the cache '" + CacheKeys.region(key) + "' (maxEntries and maxBytes)";
            };
            context.outbox.add(new CacheEffect.Report(FindingCode.CACHE_TOO_SMALL.finding(
                    "clients keep losing cache copies that they need again, because this member is at the limit of "
                            + option)));
        }
    }
}
