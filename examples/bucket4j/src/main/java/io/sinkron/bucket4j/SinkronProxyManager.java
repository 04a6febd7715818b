package io.sinkron.bucket4j;

import io.github.bucket4j.distributed.ExpirationAfterWriteStrategy;
import io.github.bucket4j.distributed.proxy.AbstractProxyManagerBuilder;
import io.github.bucket4j.distributed.proxy.generic.compare_and_swap.AbstractCompareAndSwapBasedProxyManager;
import io.github.bucket4j.distributed.proxy.generic.compare_and_swap.AsyncCompareAndSwapOperation;
import io.github.bucket4j.distributed.proxy.generic.compare_and_swap.CompareAndSwapOperation;
import io.github.bucket4j.distributed.remote.RemoteBucketState;
import io.sinkron.CallOptions;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CacheEntry;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.PutOptions;
import io.sinkron.cache.ReadMode;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the buckets of <a href="https://bucket4j.com">Bucket4j</a> in a cache, so that all members and clients share
 * their limits.
 *
 * <pre>{@code
 * ProxyManager<String> buckets =
 *         SinkronProxyManager.builderFor(node.cache("limits", Codec.utf8(), Codec.bytes())).build();
 * BucketConfiguration perUser = BucketConfiguration.builder()
 *         .addLimit(limit -> limit.capacity(100).refillGreedy(100, Duration.ofMinutes(1)))
 *         .build();
 * boolean isAllowed = buckets.getProxy(userId, () -> perUser).tryConsume(1);
 * }</pre>
 *
 * <p>Each change of a bucket is a read and a write that needs the version read, and Bucket4j repeats both after a
 * conflict. Calls fail with the {@link io.sinkron.SinkronException} family. Bucket4j refills by the wall clock of the
 * calling process, so keep the clocks synchronized. Thread-safe.
 *
 * <p>An idle bucket expires 10 s after it is full again; {@link Builder#expirationAfterWrite} changes that. A bucket
 * that needs more than 30 days for that stays until {@link #removeProxy} removes it.
 *
 * @param <K> the keys of the buckets
 */
public final class SinkronProxyManager<K> extends AbstractCompareAndSwapBasedProxyManager<K> {
    private static final Duration KEPT_WHEN_FULL = Duration.ofSeconds(10);

    private final CoherentCache<K, byte[]> cache;
    private final ExpirationAfterWriteStrategy expiration;

    private SinkronProxyManager(Builder<K> builder) {
        super(builder.getClientSideConfig());
        this.cache = builder.cache;
        this.expiration = builder.getExpirationAfterWrite()
                .orElse(ExpirationAfterWriteStrategy.basedOnTimeForRefillingBucketUpToMax(KEPT_WHEN_FULL));
    }

    /**
     * Begins a proxy manager.
     *
     * @param <K> the keys of the buckets
     * @param cache a cache for the buckets alone, without a loader or a writer; its durability applies to them
     * @return a builder with all options of Bucket4j
     */
    public static <K> Builder<K> builderFor(CoherentCache<K, byte[]> cache) {
        return new Builder<>(Objects.requireNonNull(cache, "cache"));
    }

    @Override
    protected AsyncCompareAndSwapOperation beginAsyncCompareAndSwapOperation(K key) {
        return new Change(key);
    }

    @Override
    protected CompareAndSwapOperation beginCompareAndSwapOperation(K key) {
        Change change = new Change(key);
        return new CompareAndSwapOperation() {
            @Override
            public Optional<byte[]> getStateData(Optional<Long> timeoutNanos) {
                return join(change.getStateData(timeoutNanos));
            }

            @Override
            public boolean compareAndSwap(
                    byte @Nullable [] before, byte[] after, RemoteBucketState state, Optional<Long> timeoutNanos) {
                return join(change.compareAndSwap(before, after, state, timeoutNanos));
            }
        };
    }

    private static <T> T join(CompletableFuture<T> call) {
        try {
            return call.join();
        } catch (CompletionException failed) {
            throw failed.getCause() instanceof RuntimeException cause ? cause : failed;
        }
    }

    /** One read of a bucket, and the write that follows it. */
    private final class Change implements AsyncCompareAndSwapOperation {
        private final K key;

        /** The version that was read; 0 for an absent bucket. */
        private volatile long version;

        Change(K key) {
            this.key = key;
        }

        @Override
        public CompletableFuture<Optional<byte[]>> getStateData(Optional<Long> timeoutNanos) {
            return cache.getAsync(key, ReadMode.STRICT, options(timeoutNanos)).thenApply(entry -> {
                version = entry.map(CacheEntry::version).orElse(0L);
                return entry.map(CacheEntry::value);
            });
        }

        @Override
        public CompletableFuture<Boolean> compareAndSwap(
                byte @Nullable [] before, byte[] after, RemoteBucketState state, Optional<Long> timeoutNanos) {
            long millis = expiration.calculateTimeToLiveMillis(state, currentTimeNanos());
            // A bucket that expired early would come back full.
            boolean isKept = millis < 0 || millis > CacheConfig.MAX_TTL_MILLIS;
            PutOptions how = PutOptions.DEFAULT.timeToLive(Duration.ofMillis(isKept ? 0 : Math.max(1, millis)));
            return version == 0
                    ? cache.putIfAbsentAsync(key, after, how, options(timeoutNanos))
                            .thenApply(Optional::isEmpty)
                    : cache.replaceIfVersionAsync(key, version, after, how, options(timeoutNanos))
                            .thenApply(written -> written.isPresent());
        }
    }

    private CallOptions options(Optional<Long> timeoutNanos) {
        return CallOptions.DEFAULT.within(timeoutNanos
                .map(nanos -> Duration.ofNanos(nanos).plusMillis(1))
                .orElse(cache.config().timeout()));
    }

    @Override
    public void removeProxy(K key) {
        cache.remove(key);
    }

    @Override
    protected CompletableFuture<Void> removeAsync(K key) {
        return cache.removeAsync(key, options(getClientSideConfig().getRequestTimeoutNanos()))
                .thenAccept(wasThere -> {});
    }

    @Override
    public boolean isAsyncModeSupported() {
        return true;
    }

    @Override
    public boolean isExpireAfterWriteSupported() {
        return true;
    }

    /**
     * Builds a {@link SinkronProxyManager}. Not thread-safe.
     *
     * @param <K> the keys of the buckets
     */
    public static final class Builder<K> extends AbstractProxyManagerBuilder<K, SinkronProxyManager<K>, Builder<K>> {
        private final CoherentCache<K, byte[]> cache;

        private Builder(CoherentCache<K, byte[]> cache) {
            this.cache = cache;
        }

        @Override
        public boolean isExpireAfterWriteSupported() {
            return true;
        }

        @Override
        public SinkronProxyManager<K> build() {
            return new SinkronProxyManager<>(this);
        }
    }
}
