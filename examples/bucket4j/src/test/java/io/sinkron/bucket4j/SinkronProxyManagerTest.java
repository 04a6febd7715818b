package io.sinkron.bucket4j;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.github.bucket4j.Bucket;
import io.github.bucket4j.BucketConfiguration;
import io.sinkron.BadRequestException;
import io.sinkron.Codec;
import io.sinkron.Sinkron;
import io.sinkron.cache.CoherentCache;
import io.sinkron.transport.inmemory.TestCluster;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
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
}
