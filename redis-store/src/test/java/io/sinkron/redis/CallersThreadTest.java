package io.sinkron.redis;

import static org.junit.jupiter.api.Assertions.assertNull;

import io.netty.util.internal.InternalThreadLocalMap;
import io.sinkron.Codec;
import io.sinkron.Sinkron;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A container's threads outlive an application, so Netty's thread-local on one of them would keep its class loader. */
@Timeout(60)
class CallersThreadTest {
    @Test
    void theThreadThatConnectsAndClosesKeepsNothingOfNetty() throws Exception {
        RedisOptions options = RedisProcess.OPTIONS.withPrefix("caller-" + UUID.randomUUID());
        FutureTask<Object> deployment = new FutureTask<>(() -> {
            RedisStores.connect(SharedRedis.uri(), options).close();
            try (RedisStores stores = RedisStores.connect(SharedRedis.uri(), options);
                    Sinkron node = Sinkron.builder()
                            .node("n1")
                            .volatileLog()
                            .queueStore(stores.queueStore())
                            .start()) {
                node.awaitReady(Duration.ofSeconds(30));
                node.queue("q", Codec.utf8()).send("m");
            }
            return InternalThreadLocalMap.getIfSet();
        });
        new Thread(deployment).start();
        assertNull(deployment.get());
    }
}
