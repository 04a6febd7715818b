package io.sinkron.bucket4j;

import io.github.bucket4j.distributed.ExpirationAfterWriteStrategy;
import io.github.bucket4j.distributed.remote.MutableBucketEntry;
import io.github.bucket4j.distributed.remote.RemoteBucketState;
import io.sinkron.cache.CacheConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The outcome of some calls that ran one after the other on one state of a bucket. It has no effect until its state is
 * written and its ends are run. Immutable.
 */
final class Batch {
    /** The life of a bucket that must not expire. */
    static final long FOR_EVER = Long.MAX_VALUE;

    /** The steps that end the calls, in the order of the calls. */
    final List<Runnable> ends;

    /** The bucket after the last call; null if no call has changed it. */
    final byte @Nullable [] changed;

    /** How long the changed bucket must be kept. */
    final long lifeMillis;

    private Batch(List<Runnable> ends, byte @Nullable [] changed, long lifeMillis) {
        this.ends = ends;
        this.changed = changed;
        this.lifeMillis = lifeMillis;
    }

    /**
     * Runs calls. A command that throws fails only its own call.
     *
     * @param stored null for an absent bucket
     * @param clock the time by which buckets refill, in nanoseconds
     */
    static Batch run(
            List<BucketCall<?>> calls,
            byte @Nullable [] stored,
            LongSupplier clock,
            ExpirationAfterWriteStrategy expiration) {
        List<Runnable> ends = new ArrayList<>(calls.size());
        byte[] changed = null;
        long lifeMillis = 0;
        for (BucketCall<?> call : calls) {
            try {
                // Each command gets a state of its own, because commands also alter a state that they don't store.
                MutableBucketEntry bucket = new MutableBucketEntry(changed == null ? stored : changed);
                long now = clock.getAsLong();
                Runnable end = call.run(bucket, now);
                if (bucket.isStateModified()) {
                    long life = lifeMillis(bucket.get(), now, expiration);
                    changed = bucket.getStateBytes(call.request.getBackwardCompatibilityVersion());
                    lifeMillis = life;
                }
                ends.add(end);
            } catch (Exception failed) {
                ends.add(call.failing(failed));
            }
        }
        return new Batch(ends, changed, lifeMillis);
    }

    /** A bucket that expired early would come back full, so one that outlasts every entry is kept for ever. */
    private static long lifeMillis(RemoteBucketState state, long nowNanos, ExpirationAfterWriteStrategy expiration) {
        long millis = expiration.calculateTimeToLiveMillis(state, nowNanos);
        return millis < 0 || millis > CacheConfig.MAX_TTL_MILLIS ? FOR_EVER : Math.max(1, millis);
    }
}
