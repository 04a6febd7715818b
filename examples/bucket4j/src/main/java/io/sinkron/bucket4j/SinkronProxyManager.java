package io.sinkron.bucket4j;

import io.github.bucket4j.BucketExceptions;
import io.github.bucket4j.distributed.ExpirationAfterWriteStrategy;
import io.github.bucket4j.distributed.proxy.AbstractProxyManager;
import io.github.bucket4j.distributed.proxy.AbstractProxyManagerBuilder;
import io.github.bucket4j.distributed.remote.CommandResult;
import io.github.bucket4j.distributed.remote.Request;
import io.sinkron.CallOptions;
import io.sinkron.Refusal;
import io.sinkron.UnavailableException;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.ReadMode;
import io.sinkron.runtime.Waits;
import java.time.Duration;
import java.util.List;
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
 * <p>A bucket is changed in {@link CoherentCache#compute}, so processes get exclusive access to it in turn, instead of
 * competing in a compare-and-swap loop. The calls that wait for a bucket at one proxy manager are written in batches,
 * so use one proxy manager in a process. A call that changes nothing, such as one that an empty bucket refuses, is
 * answered from the node's local copy of the bucket if it has a valid one. Bucket4j refills by the wall clock of the
 * calling process, so keep the clocks synchronized. Thread-safe.
 *
 * <p>A call ends within {@link Builder#requestTimeout}, or within the cache's {@code timeout} if no request timeout is
 * set. It fails with the {@link io.sinkron.SinkronException} family, or with Bucket4j's {@code TimeoutException} if its
 * request timeout passes while it waits for its next read or write of the cache. At most 65,536 blocked and as many
 * asynchronous calls may wait for one bucket.
 *
 * <p>Buckets are changed on the node's threads, even if the node or the cache has an executor. The node's executor runs
 * only the continuations of asynchronous calls. A result is delivered only when that executor has a free thread, so its
 * own tasks should make blocking calls instead of waiting for asynchronous ones.
 *
 * <p>An idle bucket expires 10 s after it is full again; {@link Builder#expirationAfterWrite} changes that. If its last
 * calls were concurrent, its time to live may be up to four times as long, plus 1.5 s, which doesn't affect any rate
 * limit. A bucket that needs more than 30 days to fill stays until {@link #removeProxy} removes it.
 *
 * @param <K> the keys of the buckets
 */
public final class SinkronProxyManager<K> extends AbstractProxyManager<K> {
    private static final Duration KEPT_WHEN_FULL = Duration.ofSeconds(10);
    private static final Duration MILLISECOND = Duration.ofMillis(1);

    private final CoherentCache<K, byte[]> cache;
    private final ExpirationAfterWriteStrategy expiration;
    private final Duration timeout;
    private final BucketQueue.Rules rules = new Options();
    private final BucketQueues<K> queues;

    private SinkronProxyManager(Builder<K> builder) {
        super(builder.getClientSideConfig());
        this.cache = builder.cache;
        this.expiration = builder.getExpirationAfterWrite()
                .orElse(ExpirationAfterWriteStrategy.basedOnTimeForRefillingBucketUpToMax(KEPT_WHEN_FULL));
        this.timeout = builder.getClientSideConfig()
                .getRequestTimeoutNanos()
                .map(Duration::ofNanos)
                .orElse(cache.config().timeout());
        this.queues = new BucketQueues<>(cache, rules);
    }

    /**
     * Returns a builder for a proxy manager that keeps its buckets in the given cache.
     *
     * @param <K> the keys of the buckets
     * @param cache a cache that holds only buckets and has no loader or writer; the buckets are stored with its
     *     durability setting
     * @return a builder with all options of Bucket4j
     */
    public static <K> Builder<K> builderFor(CoherentCache<K, byte[]> cache) {
        return new Builder<>(Objects.requireNonNull(cache, "cache"));
    }

    @Override
    public <T> CommandResult<T> execute(K key, Request<T> request) {
        BucketCall<T> call = new BucketCall<>(request, System.nanoTime() + timeout.toNanos());
        if (!endsWithLocalCopy(key, call)) {
            queues.call(key, call);
        }
        try {
            return Waits.join(call.result);
        } catch (CompletionException failed) {
            throw failed.getCause() instanceof RuntimeException cause ? cause : failed;
        }
    }

    @Override
    public <T> CompletableFuture<CommandResult<T>> executeAsync(K key, Request<T> request) {
        BucketCall<T> call = new BucketCall<>(request, System.nanoTime() + timeout.toNanos());
        try {
            if (!endsWithLocalCopy(key, call)) {
                queues.begin(key, call);
            }
            return call.result;
        } catch (Exception refused) {
            return CompletableFuture.failedFuture(refused);
        }
    }

    /**
     * Completes a call from the local copy of the bucket, if that copy is valid and the call doesn't change the bucket.
     * Returns false if the call must be queued instead.
     */
    private boolean endsWithLocalCopy(K key, BucketCall<?> call) {
        Optional<Batch> unchanged = cache.getIfLocal(key, ReadMode.STRICT)
                .map(copy -> rules.run(List.of(call), copy.value()))
                .filter(batch -> batch.changed == null);
        unchanged.ifPresent(batch -> batch.ends.forEach(Runnable::run));
        return unchanged.isPresent();
    }

    private final class Options implements BucketQueue.Rules {
        @Override
        public Batch run(List<BucketCall<?>> calls, byte @Nullable [] stored) {
            return Batch.run(calls, stored, SinkronProxyManager.this::currentTimeNanos, expiration);
        }

        @Override
        public RuntimeException tooLate(BucketCall<?> call) {
            long elapsedNanos = System.nanoTime() - call.deadlineNanos + timeout.toNanos();
            return getClientSideConfig().getRequestTimeoutNanos().isPresent()
                    ? BucketExceptions.timeoutReached(elapsedNanos, timeout.toNanos())
                    : new UnavailableException(new Refusal.Unavailable(
                            "earlier calls to this rate limit's bucket are still waiting for the cluster"
                                    + " after the cache's timeout of " + timeout,
                            1));
        }
    }

    @Override
    public void removeProxy(K key) {
        cache.remove(key);
    }

    @Override
    protected CompletableFuture<Void> removeAsync(K key) {
        return cache.removeAsync(
                        key, CallOptions.DEFAULT.within(timeout.compareTo(MILLISECOND) < 0 ? MILLISECOND : timeout))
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
