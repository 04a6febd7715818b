package io.sinkron.machine.cache;

import io.sinkron.Bytes;
import io.sinkron.FindingCode;
import io.sinkron.common.CacheKeys;
import io.sinkron.common.XxHash64;
import org.jspecify.annotations.NullMarked;

/**
 * Reports a member whose limits keep taking away copies that its clients still need. Evictions alone don't show that,
 * because a scan causes as many. So it remembers a sample of the displaced copies, and counts those that the same client
 * asks for again. Machine only.
 */
@NullMarked
final class DisplacedCopies {
    private static final int SLOTS = 8_192;

    /** One in so many copies replaces another in the sample, which thus reaches back half a million copies. */
    private static final int REPLACING = 64;

    private static final long PERIOD_NANOS = 10_000_000_000L;

    /** A finding needs so many periods in a row, in each of which so many copies and a quarter of the sample return. */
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

    /** Takes a copy that is recalled because of a limit. */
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

    /** Takes a client's read that its own cache could not answer. */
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
