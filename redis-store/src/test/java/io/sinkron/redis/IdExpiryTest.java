package io.sinkron.redis;

import static io.sinkron.redis.StoreCalls.enqueue;
import static io.sinkron.redis.StoreCalls.nonce;
import static io.sinkron.redis.StoreCalls.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.common.FeatureLevel;
import io.sinkron.queue.QueueSettings;
import io.sinkron.spi.NewMessage;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueOp;
import io.sinkron.spi.QueueStore;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Ids and keys whose time is over leave Redis without any call of their queue, also when Redis is full. */
@Tag("slow")
class IdExpiryTest {
    private static final long HOUR = Duration.ofHours(1).toMillis();

    private final ManualClock clock = new ManualClock(1_000 * HOUR);
    private final RedisProcess redis = RedisProcess.start();
    private RedisStores stores;

    @AfterEach
    void close() {
        stores.close();
        redis.close();
    }

    @Test
    void aShorterWindowEmptiesAFullRedis() throws Exception {
        QueueStore store = connect();
        run(store, "q", new QueueOp.Claim());
        for (int i = 0; i < 5; i++) {
            run(store, "q", withIds("old " + i, 1_000), new QueueOp.Purge());
        }
        clock.advance(HOUR);
        run(store, "q", withIds("young", 3));
        redis.command("CONFIG", "SET", "maxmemory", "1");
        QueueAnswer.QueueFull full = assertInstanceOf(
                QueueAnswer.QueueFull.class, run(store, "q", enqueue("refused")).get(0));
        assertTrue(full.detail().contains("out of memory"), full.detail());

        run(store, "q", new QueueOp.Configure(QueueSettings.defaults().deduplicationWindow(Duration.ofMinutes(1))));
        redis.awaitReply(":3\r\n", "HLEN", "sinkron:{q}:dedups");
        assertEquals(":3\r\n", redis.command("ZCARD", "sinkron:{q}:dedup-ages"));
    }

    @Test
    void aNodeThatClaimsAnIdleQueueRemovesExactlyWhatIsOver() throws Exception {
        QueueStore first = connect();
        run(first, "q", new QueueOp.Claim(), withIds("old", 10), withIds("move:a-b-", 1));
        withKeys(first, "old", 150);
        clock.advance(2 * HOUR);
        run(first, "q", withIds("young", 2), withIds("move:c-d-", 1));
        withKeys(first, "young", 600);
        stores.close();

        QueueStore store = connect();
        clock.advance(23 * HOUR);
        redis.command("CONFIG", "SET", "maxmemory", "1");
        run(store, "q", new QueueOp.Claim());
        redis.awaitReply(":603\r\n", "ZCARD", "sinkron:{q}:dedup-ages");
        assertEquals(":3\r\n", redis.command("HLEN", "sinkron:{q}:dedups"));
        assertEquals(":600\r\n", redis.command("HLEN", "sinkron:{q}:requests"));
    }

    @Test
    void keysThatTheLastReleaseWroteWithoutAgesLeaveToo() throws Exception {
        QueueStore store = connect();
        run(store, "q", new QueueOp.Claim());
        withKeys(store, "old", 300);
        redis.command("DEL", "sinkron:{q}:dedup-ages");
        clock.advance(25 * HOUR);
        run(store, "q", new QueueOp.Claim());
        redis.awaitReply(":0\r\n", "EXISTS", "sinkron:{q}:requests");
    }

    private QueueStore connect() throws IOException {
        stores = RedisStores.connect(
                redis.uri(), RedisProcess.OPTIONS, RedisStores.Parts.real().withClock(clock));
        stores.queueStore().featureLevel(FeatureLevel.V2);
        return stores.queueStore();
    }

    private static QueueOp withIds(String start, int count) {
        List<NewMessage> messages = IntStream.range(0, count)
                .mapToObj(i -> new NewMessage(
                        Bytes.EMPTY,
                        Map.of(),
                        NewMessage.DEFAULT_PRIORITY,
                        0,
                        0,
                        Optional.of(start + i),
                        Optional.empty()))
                .toList();
        return new QueueOp.Enqueue(messages, Optional.empty(), nonce());
    }

    private static void withKeys(QueueStore store, String start, int count) throws Exception {
        run(
                store,
                "q",
                IntStream.range(0, count)
                        .mapToObj(i -> new QueueOp.Enqueue(
                                List.of(NewMessage.of(Bytes.EMPTY)),
                                Optional.of(new QueueOp.Remember(start + i, i)),
                                nonce()))
                        .toArray(QueueOp[]::new));
    }
}
