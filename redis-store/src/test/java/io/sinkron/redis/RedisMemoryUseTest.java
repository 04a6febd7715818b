package io.sinkron.redis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Codec;
import io.sinkron.Sinkron;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.QueueFullException;
import io.sinkron.queue.QueueSettings;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A node with a real Redis: users can empty a full one, and dropped queues leave no keys. */
@Tag("slow")
@Timeout(120)
class RedisMemoryUseTest {
    private static Sinkron start(String uri) throws IOException {
        RedisStores stores = RedisStores.connect(uri, RedisProcess.OPTIONS);
        Sinkron node = Sinkron.builder()
                .node("n1")
                .volatileLog()
                .queueStore(stores.queueStore())
                .memoryStore(stores.memoryStore())
                .start();
        node.awaitReady(Duration.ofSeconds(60));
        return node;
    }

    private static List<Delivery<String>> receive(MessageQueue<String> queue) {
        return queue.receive(1, Duration.ofSeconds(20));
    }

    @ParameterizedTest
    @MethodSource("io.sinkron.redis.RedisProcess#binaries")
    void deadLettersAndRedrivenMessagesMoveInAFullRedis(String binary) throws Exception {
        try (RedisProcess redis = RedisProcess.startBinary(binary, "maxmemory-policy", "noeviction");
                Sinkron node = start(redis.uri())) {
            MessageQueue<String> jobs = node.queue("jobs", Codec.utf8());
            jobs.configure(QueueSettings.defaults().deadLetterQueue("dead"));
            String body = "x".repeat(200_000);
            jobs.send(body);
            redis.command("CONFIG", "SET", "maxmemory", "1");
            assertThrows(QueueFullException.class, () -> jobs.send("refused"));

            receive(jobs).get(0).reject("downstream is away");
            receive(node.queue("dead", Codec.utf8())).get(0).retry(Duration.ZERO);
            assertEquals(1, node.queues().redrive("dead", "again", 0));
            Delivery<String> arrived =
                    receive(node.queue("again", Codec.utf8())).get(0);
            assertEquals(body, arrived.value());
            assertTrue(arrived.ack());
        }
    }

    @Test
    void droppedQueuesLeaveOnlyTheFencesOfTheirSlotsInARedisCluster() throws Exception {
        try (ClusterProcesses cluster = new ClusterProcesses();
                Sinkron node = start(cluster.uri())) {
            for (int i = 0; i < 20; i++) {
                node.queue("reply-" + i, Codec.utf8()).send(Message.of("reply").deduplicationId("id"));
                node.queues().drop("reply-" + i);
            }
            assertEquals(List.of(), node.queues().queues("", 100).queues());
            for (int i = 0; i < 3; i++) {
                assertEquals("*0\r\n", cluster.node(i).command("KEYS", "*reply*"));
                assertTrue(cluster.node(i).command("KEYS", "*").contains("sinkron:fence:{"));
            }
        }
    }
}
