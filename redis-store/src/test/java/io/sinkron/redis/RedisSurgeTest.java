package io.sinkron.redis;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.Sinkron;
import io.sinkron.Surge;
import io.sinkron.Surge.Outcome;
import io.sinkron.lock.LockHandle;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import io.sinkron.runtime.Failures;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** More sends than the link to a real Redis can carry. */
@Tag("slow")
@Timeout(120)
class RedisSurgeTest {
    private static final Duration LONG = Duration.ofSeconds(30);
    private static final int CAPACITY = 100;
    private static final String PADDING = " ".repeat(4_000);

    @Test
    void theExcessIsRefusedAndNeverStored() throws Exception {
        try (TcpProxy link = new TcpProxy(SharedRedis.process())) {
            RedisStores stores =
                    RedisStores.connect(link.uri(), RedisProcess.OPTIONS.withPrefix("surge-" + UUID.randomUUID()));
            try (Sinkron node = Sinkron.builder()
                    .node("n1")
                    .volatileLog()
                    .queueStore(stores.queueStore())
                    .memoryStore(stores.memoryStore())
                    .start()) {
                node.awaitReady(LONG);
                LockHandle held =
                        node.locks().openSession(Duration.ofSeconds(8), "").lock("held", LONG);
                MessageQueue<String> queue = node.queue("q", Codec.utf8());
                link.throttle(CAPACITY * PADDING.length());
                Surge surge = new Surge(number -> queue.sendAsync(Message.of(number + PADDING), CallOptions.DEFAULT)
                        .thenApply(sent -> Outcome.SERVED)
                        .exceptionally(
                                failure -> Failures.isOverload(failure) ? Outcome.OVERLOADED : Outcome.TIMED_OUT));
                surge.run(CAPACITY);

                assertTrue(held.isValid());
                Set<Integer> stored = new HashSet<>();
                while (queue.stats().ready() > 0) {
                    queue.receive(100, LONG)
                            .forEach(message -> assertTrue(
                                    stored.add(Integer.valueOf(message.value().strip()))));
                }
                surge.assertEffects(stored);
                node.queues().purge("q");
            }
        }
    }
}
