package io.sinkron.bucket4j;

import io.github.bucket4j.tck.AbstractDistributedBucketTest;
import io.github.bucket4j.tck.ProxyManagerSpec;
import io.sinkron.Codec;
import io.sinkron.cache.CoherentCache;
import io.sinkron.transport.inmemory.TestCluster;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

/** Bucket4j's own tests of a proxy manager, at a member of three. They mostly wait for the wall clock. */
@Tag("slow")
class Bucket4jKitTest extends AbstractDistributedBucketTest {
    private static TestCluster cluster;

    @BeforeAll
    static void start() {
        cluster = TestCluster.start(3);
        CoherentCache<String, byte[]> cache = cluster.node("n1").cache("limits", Codec.utf8(), Codec.bytes());
        specs = List.of(new ProxyManagerSpec<>(
                        "Sinkron", () -> UUID.randomUUID().toString(), () -> SinkronProxyManager.builderFor(cache))
                .checkExpiration());
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }
}
