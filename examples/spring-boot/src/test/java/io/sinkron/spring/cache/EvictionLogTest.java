package io.sinkron.spring.cache;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.sinkron.CallOptions;
import io.sinkron.spring.cache.EvictionLog.OwnClear;
import io.sinkron.spring.cache.EvictionLog.Since;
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
            keys.forEach(key -> writer.recordEviction("prices", key, PATIENT).join());
            cluster.isolate("n4");
            cluster.isolate("n5");

            keys.forEach(key -> assertNotEquals(Since.UNCHANGED, since(reader, key, began), key));
            assertEquals(Since.UNCHANGED, since(reader, "other", System.nanoTime()));
        }
    }

    private static Since since(EvictionLog log, String key, long beganNanos) {
        return log.since("prices", key, beganNanos, OwnClear.NONE, PATIENT).join();
    }
}
