package io.sinkron.bucket4j;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.github.bucket4j.Bucket;
import io.github.bucket4j.BucketConfiguration;
import io.github.bucket4j.distributed.AsyncBucketProxy;
import io.github.bucket4j.distributed.proxy.ProxyManager;
import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.Sinkron;
import io.sinkron.cache.CacheConfig;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A bucket waits for no code and no executor of the application. */
@Timeout(30)
class BucketThreadsTest {
    /** Longer than a test, so that no deadline hands a task to a spare thread. */
    private static final Duration LONG = Duration.ofMinutes(5);

    private static final BucketConfiguration LIMIT = BucketConfiguration.builder()
            .addLimit(limit -> limit.capacity(100).refillIntervally(1, Duration.ofDays(1)))
            .build();

    /** The tasks of an executor that is busy, until the test runs them. */
    private final BlockingQueue<Runnable> backlog = new LinkedBlockingQueue<>();

    private Sinkron busyNode() throws IOException {
        Sinkron node = Sinkron.builder()
                .node("n1")
                .volatileLog()
                .callbacks(backlog::add)
                .start();
        node.awaitReady(LONG);
        return node;
    }

    private static CacheConfig.Builder<String, byte[]> limits() {
        return CacheConfig.builder("limits", Codec.utf8(), Codec.bytes()).timeout(LONG);
    }

    private static ProxyManager<String> buckets(Sinkron node, CacheConfig.Builder<String, byte[]> config) {
        return SinkronProxyManager.builderFor(node.cache(config.build())).build();
    }

    private static AsyncBucketProxy async(Sinkron node) {
        return buckets(node, limits()).asAsync().getProxy("k", () -> CompletableFuture.completedFuture(LIMIT));
    }

    @Test
    void aBlockingCallNeedsNeitherExecutor() throws IOException {
        BlockingQueue<Runnable> ofCache = new LinkedBlockingQueue<>();
        try (Sinkron node = busyNode()) {
            Bucket bucket = buckets(node, limits().executor(ofCache::add)).getProxy("k", () -> LIMIT);
            assertTrue(bucket.tryConsume(1));
            assertTrue(bucket.tryConsume(1));
            assertEquals(List.of(), List.copyOf(ofCache));
        }
    }

    @Test
    void theResultsOfOneBucketWaitInOrderAsOneTaskOfTheExecutor() throws Exception {
        try (Sinkron node = busyNode()) {
            Bucket blocking = buckets(node, limits()).getProxy("k", () -> LIMIT);
            assertTrue(blocking.tryConsume(1));
            AsyncBucketProxy bucket = async(node);
            List<Integer> calls = IntStream.range(0, 20).boxed().toList();
            List<Integer> ended = new CopyOnWriteArrayList<>();
            for (int call : calls) {
                CompletableFuture<Void> result = bucket.tryConsume(1).thenRun(() -> ended.add(call));
                assertThrows(TimeoutException.class, () -> result.get(5, TimeUnit.MILLISECONDS));
                awaitTokens(blocking, 98 - call);
            }
            assertEquals(List.of(), ended);
            while (ended.isEmpty()) {
                backlog.take().run();
            }
            // The last result may still be on its way.
            assertEquals(calls.subList(0, 19), List.copyOf(ended).subList(0, 19));
        }
    }

    @Test
    void aBusyBucketDoesNotFillTheExecutor() throws Exception {
        try (Sinkron node = busyNode()) {
            assertTrue(buckets(node, limits()).getProxy("k", () -> LIMIT).tryConsume(1));
            AsyncBucketProxy bucket = async(node);
            backlog.clear();
            for (int call = 0; call < 40; call++) {
                assertThrows(TimeoutException.class, () -> bucket.tryConsume(1).get(5, TimeUnit.MILLISECONDS));
            }
            assertTrue(backlog.size() < 30, () -> backlog.size() + " tasks wait");
        }
    }

    @Test
    void onlyTheContinuationWaitsForTheExecutor() throws Exception {
        try (Sinkron node = busyNode()) {
            Bucket blocking = buckets(node, limits()).getProxy("k", () -> LIMIT);
            assertTrue(blocking.tryConsume(1));
            AsyncBucketProxy bucket = async(node);
            CompletableFuture<Thread> first = bucket.tryConsume(1).thenApply(isTaken -> Thread.currentThread());
            awaitTokens(blocking, 98);
            var _ = bucket.tryConsume(1);
            awaitTokens(blocking, 97);
            assertFalse(first.isDone());
            while (!first.isDone()) {
                backlog.take().run();
            }
            assertEquals(Thread.currentThread(), first.get());
        }
    }

    private static void awaitTokens(Bucket bucket, long tokens) throws InterruptedException {
        while (bucket.getAvailableTokens() != tokens) {
            Thread.sleep(5);
        }
    }

    @Test
    @Tag("slow")
    void aBucketAnswersBesideHungLoaders() throws Exception {
        CountDownLatch hung = new CountDownLatch(72);
        CountDownLatch end = new CountDownLatch(1);
        try (Sinkron node = Sinkron.inMemory()) {
            var _ = node.cache(CacheConfig.builder("products")
                            .loadTimeout(LONG)
                            .loader(key -> {
                                hung.countDown();
                                end.await();
                                return key;
                            })
                            .build())
                    .getAllAsync(IntStream.range(0, 500).mapToObj(i -> "k" + i).toList(), CallOptions.DEFAULT);
            hung.await();
            try {
                assertTrue(async(node).tryConsume(1).get());
            } finally {
                end.countDown();
            }
        }
    }
}
