package io.sinkron.spring.cache;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.Sinkron;
import io.sinkron.spring.support.Origin;
import io.sinkron.transport.inmemory.TestCluster;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class EvictionLogTest {
    private static final CallOptions PATIENT = CallOptions.DEFAULT.within(Duration.ofSeconds(60));

    @Test
    void aTransactionThatOutlivesLostRecordsSuspectsEveryKey() {
        try (TestCluster cluster = TestCluster.start(5)) {
            EvictionLog reader = new EvictionLog(cluster.addClient("reader"));
            EvictionLog writer = new EvictionLog(cluster.node("n4"));
            List<String> keys = IntStream.range(0, 40).mapToObj(i -> "k" + i).toList();
            long began = System.nanoTime();
            keys.forEach(key ->
                    writer.record("prices", key, false, Origin.NOBODY, PATIENT).join());
            cluster.isolate("n4");
            cluster.isolate("n5");

            keys.forEach(key -> assertFalse(isUnchanged(reader, key, began), key));
            assertTrue(isUnchanged(reader, "other", System.nanoTime()));
        }
    }

    /** The first table forgets a change after ten minutes. */
    @Test
    void aPutAfterALongCallGivesWayOnlyToAChangeOfItsKey() {
        try (Sinkron node = Sinkron.inMemory()) {
            EvictionLog log = new EvictionLog(node);
            Origin anHourAgo =
                    new Origin(System.nanoTime() - Duration.ofHours(1).toNanos(), Origin.newOwner());
            log.record("prices", "changed", true, Origin.NOBODY, PATIENT).join();
            node.cache("sinkron.spring.evictions", Codec.utf8(), Codec.utf8()).invalidateAll();

            assertTrue(
                    log.isUnchanged("prices", "other", anHourAgo, true, PATIENT).join());
            assertFalse(log.isUnchanged("prices", "changed", anHourAgo, true, PATIENT)
                    .join());
        }
    }

    private static boolean isUnchanged(EvictionLog log, String key, long beganNanos) {
        return log.isUnchanged("prices", key, new Origin(beganNanos, Origin.NOBODY), false, PATIENT)
                .join();
    }
}
