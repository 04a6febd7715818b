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
 * The outcome of running several calls, one after the other, on the stored state of a bucket. A batch has no effect
 * until its caller writes {@link #changed} to the cache and runs {@link #ends}. Immutable.
 */
final class Batch {
    /** The value of {@link #lifeMillis} for a bucket that must not expire. */
    static final long FOR_EVER = Long.MAX_VALUE;

    /** For each call in order, the action that completes the call with its result or failure. */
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
     * Runs the commands of the calls in order, without completing the calls. A command that throws fails only its own
     * call.
     *
     * @param stored the bucket's serialized state; null if the bucket doesn't exist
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
                // Each command works on its own copy, because a command may alter the state without marking it as
                // modified.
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

    /**
     * Returns the time to live that a bucket needs. If that exceeds the cache's maximum, the bucket never expires,
     * because a bucket that expired too early would be created again with all its tokens.
     */
    private static long lifeMillis(RemoteBucketState state, long nowNanos, ExpirationAfterWriteStrategy expiration) {
        long millis = expiration.calculateTimeToLiveMillis(state, nowNanos);
        return millis < 0 || millis > CacheConfig.MAX_TTL_MILLIS ? FOR_EVER : Math.max(1, millis);
    }
}
