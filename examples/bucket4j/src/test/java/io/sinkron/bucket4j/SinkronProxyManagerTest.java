package io.sinkron.bucket4j;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.github.bucket4j.Bucket;
import io.github.bucket4j.BucketConfiguration;
import io.github.bucket4j.TimeMeter;
import io.github.bucket4j.distributed.AsyncBucketProxy;
import io.github.bucket4j.distributed.proxy.ProxyManager;
import io.github.bucket4j.distributed.remote.MutableBucketEntry;
import io.github.bucket4j.distributed.remote.commands.TryConsumeCommand;
import io.github.bucket4j.distributed.versioning.Versions;
import io.sinkron.BadRequestException;
import io.sinkron.Codec;
import io.sinkron.CommonPool;
import io.sinkron.Effort;
import io.sinkron.Sinkron;
import io.sinkron.UnavailableException;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CacheEntry;
import io.sinkron.cache.CoherentCache;
import io.sinkron.transport.inmemory.TestCluster;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class SinkronProxyManagerTest {
    private static final int CAPACITY = 50;

    private static TestCluster cluster;
    private static Sinkron member;

    @BeforeAll
    static void start() {
        cluster = TestCluster.start(3);
        member = cluster.node("n1");
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static CoherentCache<String, byte[]> cache(Sinkron node) {
        return node.cache("limits", Codec.utf8(), Codec.bytes());
    }

    private static Bucket bucket(Sinkron node, String key, Duration refill) {
        BucketConfiguration limits = BucketConfiguration.builder()
                .addLimit(limit -> limit.capacity(CAPACITY).refillGreedy(CAPACITY, refill))
                .build();
        return SinkronProxyManager.builderFor(cache(node)).build().getProxy(key, () -> limits);
    }

    @Test
    void membersAndAClientShareOneBucket() {
        long granted = Stream.of(member, cluster.node("n2"), cluster.addClient("c1"))
                .map(node -> bucket(node, "shared", Duration.ofDays(20)))
                .map(bucket -> CompletableFuture.supplyAsync(
                        () -> IntStream.range(0, CAPACITY)
                                .filter(i -> bucket.tryConsume(1))
                                .count(),
                        task -> new Thread(task).start()))
                .toList()
                .stream()
                .mapToLong(CompletableFuture::join)
                .sum();
        assertEquals(CAPACITY, granted);
    }

    private static BucketConfiguration limit(long capacity) {
        return BucketConfiguration.builder()
                .addLimit(limit -> limit.capacity(capacity).refillIntervally(1, Duration.ofMinutes(10)))
                .build();
    }

    private static <T> CompletableFuture<T> onThread(Supplier<T> work) {
        return CompletableFuture.supplyAsync(work, task -> new Thread(task).start());
    }

    private static long version(String key) {
        return cache(member).getEntry(key).orElseThrow().version();
    }

    /** Takes a token as the adapter of release 0.3.0 does: by a read, and a write that needs the version read. */
    private static boolean consumeByCompareAndSwap(Sinkron node, String key) {
        while (true) {
            CacheEntry<byte[]> seen = cache(node).getEntry(key).orElseThrow();
            MutableBucketEntry bucket = new MutableBucketEntry(seen.value());
            if (!TryConsumeCommand.TRY_CONSUME_ONE
                    .execute(bucket, TimeMeter.SYSTEM_MILLISECONDS.currentTimeNanos())
                    .getData()) {
                return false;
            } else if (cache(node).replaceIfVersion(key, seen.version(), bucket.getStateBytes(Versions.getLatest()))) {
                return true;
            }
        }
    }

    @Test
    void aHotBucketStaysExactWithFewWritesAlsoBesideTheEarlierAdapter() {
        int capacity = 1_200;
        List<Bucket> buckets = Stream.of("hot1", "hot2", "hot3")
                .<Bucket>map(name -> SinkronProxyManager.builderFor(cache(cluster.addClient(name)))
                        .requestTimeout(Duration.ofMinutes(1))
                        .build()
                        .getProxy("hot", () -> limit(capacity)))
                .toList();
        assertTrue(buckets.get(0).tryConsume(1));
        long before = version("hot");
        List<CompletableFuture<Long>> threads = IntStream.range(0, 49)
                .mapToObj(thread -> onThread(() -> IntStream.range(0, 30)
                        .filter(i -> thread == 48
                                ? consumeByCompareAndSwap(member, "hot")
                                : buckets.get(thread % 3).tryConsume(1))
                        .count()))
                .toList();
        assertEquals(
                capacity - 1,
                threads.stream().mapToLong(CompletableFuture::join).sum());
        long writes = version("hot") - before;
        assertTrue(writes < capacity * 3 / 4, writes + " writes");
    }

    @Test
    void anEmptyBucketRefusesWithoutAWriteAndStaysUntilItIsFull() {
        ProxyManager<String> buckets =
                SinkronProxyManager.builderFor(cache(member)).build();
        AsyncBucketProxy bucket =
                buckets.asAsync().getProxy("burst", () -> CompletableFuture.completedFuture(limit(CAPACITY)));
        List<CompletableFuture<Boolean>> calls = IntStream.range(0, 4 * CAPACITY)
                .mapToObj(i -> bucket.tryConsume(1))
                .toList();
        assertEquals(CAPACITY, calls.stream().filter(CompletableFuture::join).count());
        CacheEntry<byte[]> empty = cache(member).getEntry("burst").orElseThrow();
        long minutes = (empty.expiresAtMillis() - member.cluster().status().clusterTimeMillis()) / 60_000;
        assertTrue(minutes >= 10 * CAPACITY - 1 && minutes <= 4 * 10 * CAPACITY + 1, minutes + " minutes");

        assertFalse(bucket.tryConsume(1).join());
        assertFalse(bucket(cluster.node("n2"), "burst", Duration.ofHours(1)).tryConsume(1));
        assertEquals(empty.version(), version("burst"));
    }

    @Test
    void aContinuationThatBlocksHoldsUpNoOtherCall() throws Exception {
        CountDownLatch begun = new CountDownLatch(1);
        CoherentCache<String, byte[]> held = member.cache(
                CacheConfig.builder("held", Codec.utf8(), Codec.bytes()).build());
        AsyncBucketProxy bucket = SinkronProxyManager.builderFor(held)
                .build()
                .asAsync()
                .getProxy("k", () -> CompletableFuture.completedFuture(limit(CAPACITY)));
        assertTrue(bucket.tryConsume(1).join());
        // The key is busy until all calls wait, so they share a write.
        CompletableFuture<Void> allWait = new CompletableFuture<>();
        var _ = onThread(() -> held.compute("k", (key, old) -> {
            begun.countDown();
            allWait.join();
            return old;
        }));
        begun.await();
        CompletableFuture<Void> others = new CompletableFuture<>();
        CompletableFuture<?> blocked = bucket.tryConsume(1).thenRun(others::join);
        CompletableFuture<?> second = bucket.tryConsume(1).thenRun(() -> others.complete(null));
        allWait.complete(null);
        CompletableFuture.allOf(blocked, second).get(30, TimeUnit.SECONDS);
    }

    @Test
    @Tag("slow")
    void everyWaitingCallEndsByItsOwnDeadline() {
        try (TestCluster alone = TestCluster.start(1)) {
            Sinkron client = alone.addClient("c1");
            Duration timeout = Duration.ofMillis(500);
            Bucket bucket = SinkronProxyManager.builderFor(
                            client.cache(CacheConfig.builder("limits", Codec.utf8(), Codec.bytes())
                                    .timeout(timeout)
                                    .build()))
                    .build()
                    .getProxy("k", () -> limit(CAPACITY));
            alone.node("n1").halt();
            List<CompletableFuture<Long>> waits = IntStream.range(0, 48)
                    .mapToObj(thread -> onThread(() -> {
                        long began = System.nanoTime();
                        assertThrows(UnavailableException.class, () -> bucket.tryConsume(1));
                        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - began);
                    }))
                    .toList();
            // One timeout after the other would take 24 s.
            waits.forEach(wait -> assertTrue(wait.join() < Effort.mark(2 * timeout.toMillis()), wait.join() + " ms"));
        }
    }

    @Test
    void anIdleBucketExpiresSoonAfterItIsFullAgain() {
        assertTrue(bucket(member, "hourly", Duration.ofHours(1)).tryConsume(CAPACITY));
        Duration left =
                Duration.ofMillis(cache(member).getEntry("hourly").orElseThrow().expiresAtMillis()
                        - member.cluster().status().clusterTimeMillis());
        assertTrue(left.toMinutes() == 59 || left.toMinutes() == 60, left::toString);
    }

    @Test
    void aBucketThatRefillsForLongerThanAnEntryLivesIsKept() {
        assertTrue(bucket(member, "yearly", Duration.ofDays(365)).tryConsume(CAPACITY));
        assertEquals(0, cache(member).getEntry("yearly").orElseThrow().expiresAtMillis());
    }

    @Test
    void aRefusalReachesTheCallerAsItIs() {
        assertThrows(
                BadRequestException.class,
                () -> bucket(member, "k".repeat(513), Duration.ofHours(1)).tryConsume(1));
    }

    @Test
    void aWaitingCallRunsNoOtherTaskOfTheCommonPool() throws Exception {
        Bucket bucket = bucket(member, "common pool", Duration.ofDays(20));
        CommonPool.assertNoTaskRunsInside(number -> bucket.tryConsume(1));
        assertEquals(0, bucket.getAvailableTokens());
    }
}
