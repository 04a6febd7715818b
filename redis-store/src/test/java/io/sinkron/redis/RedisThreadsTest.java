package io.sinkron.redis;

import io.sinkron.Codec;
import io.sinkron.LeftThreads;
import io.sinkron.Sinkron;
import java.time.Duration;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** The threads of the Redis client end with the node that owns its stores. */
class RedisThreadsTest {
    @Test
    void closingTheNodeLeavesNoThread() throws Exception {
        String uri = SharedRedis.uri();
        LeftThreads.assertNone(() -> {
            RedisStores stores =
                    RedisStores.connect(uri, RedisProcess.OPTIONS.withPrefix("threads-" + UUID.randomUUID()));
            try (Sinkron node = Sinkron.builder()
                    .node("n1")
                    .volatileLog()
                    .queueStore(stores.queueStore())
                    .memoryStore(stores.memoryStore())
                    .start()) {
                node.awaitReady(Duration.ofSeconds(30));
                node.queue("jobs", Codec.utf8()).send("job");
                return node.cache("pages", Codec.utf8(), Codec.utf8()).put("k", "v");
            }
        });
    }
}
