package io.sinkron.bucket4j;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.github.bucket4j.BucketConfiguration;
import io.github.bucket4j.distributed.AsyncBucketProxy;
import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.IndeterminateException;
import io.sinkron.Refusal;
import io.sinkron.Sinkron;
import io.sinkron.UnavailableException;
import io.sinkron.cache.CoherentCache;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A write that may have happened is never repeated. */
@Timeout(60)
class UnknownOutcomeTest {
    private static final BucketConfiguration LIMIT = BucketConfiguration.builder()
            .addLimit(limit -> limit.capacity(100).refillIntervally(1, Duration.ofDays(365)))
            .build();

    private final CompletableFuture<Void> allWait = new CompletableFuture<>();

    /** Returns a cache whose reads end after {@link #allWait}, and that loses the answer to its first write. */
    private CoherentCache<String, byte[]> losingAnAnswer(CoherentCache<String, byte[]> cache) {
        AtomicBoolean hasLost = new AtomicBoolean();
        InvocationHandler calls = (proxy, method, arguments) -> {
            Object result = method.invoke(cache, arguments);
            return switch (method.getName()) {
                case "getAsync" -> allWait.thenCompose(all -> (CompletableFuture<?>) result);
                case "computeAsync" ->
                    ((CompletableFuture<?>) result).thenApply(written -> {
                        if (!hasLost.getAndSet(true)) {
                            throw new IndeterminateException(new Refusal.OutcomeUnknown("the answer was lost"));
                        }
                        return written;
                    });
                default -> result;
            };
        };
        return cacheOf(calls);
    }

    @SuppressWarnings("unchecked") // a class literal has no type arguments
    private CoherentCache<String, byte[]> cacheOf(InvocationHandler calls) {
        return (CoherentCache<String, byte[]>)
                Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {CoherentCache.class}, calls);
    }

    private static AsyncBucketProxy bucket(CoherentCache<String, byte[]> cache) {
        return bucket(cache, Duration.ofMinutes(1));
    }

    private static AsyncBucketProxy bucket(CoherentCache<String, byte[]> cache, Duration timeout) {
        return SinkronProxyManager.builderFor(cache)
                .requestTimeout(timeout)
                .build()
                .asAsync()
                .getProxy("k", () -> CompletableFuture.completedFuture(LIMIT));
    }

    @Test
    @Tag("slow")
    void aCallWithMuchMoreTimeDoesNotShareTheUnknownOutcome() throws InterruptedException {
        try (Sinkron node = Sinkron.inMemory()) {
            CoherentCache<String, byte[]> cache = node.cache("limits", Codec.utf8(), Codec.bytes());
            assertTrue(bucket(cache).tryConsume(10).join());
            AsyncBucketProxy bucket = bucket(losingAnAnswer(cache), Duration.ofSeconds(8));
            CompletableFuture<Boolean> old = bucket.tryConsume(1);
            Thread.sleep(4_200);
            CompletableFuture<Boolean> young = bucket.tryConsume(1);
            allWait.complete(null);
            assertThrows(CompletionException.class, old::join);
            assertTrue(young.join());
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void anOverloadFailsEachWaitingCallOnceAndTakesNoToken(boolean isImmediate) {
        try (Sinkron node = Sinkron.inMemory()) {
            CoherentCache<String, byte[]> cache = node.cache("limits", Codec.utf8(), Codec.bytes());
            assertTrue(bucket(cache).tryConsume(10).join());
            RuntimeException overload = new UnavailableException(new Refusal.Overloaded("waiting cache writes", 1));
            AtomicInteger writes = new AtomicInteger();
            AsyncBucketProxy bucket = bucket(cacheOf((proxy, method, arguments) -> {
                if (method.getName().equals("computeAsync")) {
                    writes.incrementAndGet();
                    CompletableFuture<?> before =
                            isImmediate ? allWait : cache.removeAsync("other", CallOptions.DEFAULT);
                    return before.thenCompose(done -> CompletableFuture.failedFuture(overload));
                }
                Object result = method.invoke(cache, arguments);
                return result instanceof CompletableFuture<?> read ? allWait.thenCompose(all -> read) : result;
            }));
            // So many immediate refusals would overflow the stack of a recursion.
            List<CompletableFuture<Boolean>> calls = IntStream.range(0, isImmediate ? 10_000 : 10)
                    .mapToObj(i -> bucket.tryConsume(1))
                    .toList();
            allWait.complete(null);
            calls.forEach(call -> assertEquals(
                    overload,
                    assertThrows(CompletionException.class, call::join).getCause()));
            assertEquals(calls.size(), writes.get());
            assertEquals(90, bucket(cache).getAvailableTokens().join());
        }
    }

    /** A function that has lost its key may end after the run that replaced it. */
    @Test
    @SuppressWarnings("unchecked") // the arguments of a proxy have no types
    void theAnswerComesFromTheRunThatWasWritten() {
        try (Sinkron node = Sinkron.inMemory()) {
            CoherentCache<String, byte[]> cache = node.cache("limits", Codec.utf8(), Codec.bytes());
            assertTrue(bucket(cache).tryConsume(40).join());
            byte[] outdated = cache.get("k").orElseThrow();
            assertTrue(bucket(cache).tryConsume(10).join());
            AsyncBucketProxy bucket = bucket(cacheOf((proxy, method, arguments) -> {
                Object result = method.invoke(cache, arguments);
                if (!method.getName().equals("computeAsync")) {
                    return result;
                }
                return ((CompletableFuture<?>) result).thenApply(written -> {
                    var _ = ((BiFunction<String, byte[], byte[]>) arguments[1]).apply("k", outdated);
                    return written;
                });
            }));
            assertEquals(49, bucket.tryConsumeAndReturnRemaining(1).join().getRemainingTokens());
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 7})
    void eachCallOfTheBatchEndsAsUnknownAndTakesOneToken(int size) {
        try (Sinkron node = Sinkron.inMemory()) {
            CoherentCache<String, byte[]> cache = node.cache("limits", Codec.utf8(), Codec.bytes());
            assertTrue(bucket(cache).tryConsume(10).join());
            AsyncBucketProxy bucket = bucket(losingAnAnswer(cache));
            List<CompletableFuture<Boolean>> batch =
                    IntStream.range(0, size).mapToObj(i -> bucket.tryConsume(1)).toList();
            allWait.complete(null);
            for (CompletableFuture<Boolean> call : batch) {
                assertInstanceOf(
                        IndeterminateException.class,
                        assertThrows(CompletionException.class, call::join).getCause());
            }
            assertEquals(90L - size, bucket.getAvailableTokens().join());
            assertTrue(bucket.tryConsume(1).join());
        }
    }
}
