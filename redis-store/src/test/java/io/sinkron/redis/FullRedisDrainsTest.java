package io.sinkron.redis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.FindingCode;
import io.sinkron.Sinkron;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.Durability;
import io.sinkron.cache.PutOptions;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.QueueFullException;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A full Redis gets its room back without an operator. */
@Tag("slow")
class FullRedisDrainsTest {
    private static final String PAGE = "p".repeat(20_000);
    private static final int PAGES = 100;

    /** Stands for the passing of absentLifetime: removes the values that have an expiry, and counts them. */
    private static final String PASS_TIME = """
            local ended = 0
            for _, key in ipairs(redis.call('KEYS', 'sinkron:mem:*')) do
              ended = ended + (redis.call('PTTL', key) > 0 and redis.call('DEL', key) or 0)
            end
            return ended
            """;

    private static final String USED = "return tonumber(string.match(redis.call('INFO'), 'used_memory:(%d+)'))";

    /** An unsaved value holds the horizon up meanwhile. */
    @Test
    void endedEntriesMakeRoomForUnsavedValuesAndForMessages() throws Exception {
        try (RedisProcess redis = RedisProcess.start("maxmemory-policy", "noeviction");
                RedisStores stores = RedisStores.connect(redis.uri(), RedisProcess.OPTIONS);
                Sinkron node = Sinkron.builder()
                        .node("n1")
                        .volatileLog()
                        .queueStore(stores.queueStore())
                        .memoryStore(stores.memoryStore())
                        .start()) {
            node.awaitReady(Duration.ofSeconds(30));
            MessageQueue<String> orders = node.queue("orders", Codec.utf8());
            orders.send("before");
            CoherentCache<String, String> pages = node.cache(CacheConfig.builder("pages")
                    .timeToLive(Duration.ofMinutes(5))
                    .durability(Durability.WRITE_THROUGH)
                    .build());
            for (int i = 0; i < PAGES; i++) {
                pages.put("page-" + i, PAGE);
            }
            long limit = number(redis.command("EVAL", USED, "0")) - (long) PAGES * PAGE.length() / 4;
            redis.command("CONFIG", "SET", "maxmemory", Long.toString(limit));
            pages.putAsync("unsaved", PAGE, PutOptions.DEFAULT.durable(Durability.WRITE_BACK), CallOptions.DEFAULT)
                    .get();
            // A removal passes in a full Redis, so the horizon for its version needs the unsaved value.
            assertTrue(pages.remove("page-0"));
            await(() -> node.cluster().findings().stream().anyMatch(FindingCode.REDIS_FULL::matches));

            assertEquals(PAGES, number(redis.command("EVAL", PASS_TIME, "0")));
            await(() -> number(redis.command("ZCARD", "sinkron:memory:waiting")) == 0);
            assertEquals(1, number(redis.command("EVAL", PASS_TIME, "0")), "the unsaved value has arrived");
            orders.send(PAGE);
        }
    }

    @Test
    void consumersDrainATopicThatHasFilledRedisWhileOneMessageWaits() throws Exception {
        withTopicInFullRedis((orders, mail) -> {
            assertTrue(mail.stats().ready() < PAGES, "an idle queue gets one page");
            assertThrows(QueueFullException.class, () -> orders.send(PAGE));
            mail.receive(1, Duration.ofSeconds(30)).getFirst().postpone(Duration.ofHours(1));
            for (int i = 1; i < 2 * PAGES; i++) {
                Delivery<String> copy = mail.receive(1, Duration.ofSeconds(30)).getFirst();
                assertEquals(i + PAGE, copy.value());
                copy.ack();
            }
            await(() -> orders.stats().leaving() == 0);
        });
    }

    /** Dead letters free no memory, so the copies of several such queues would multiply the topic's backlog. */
    @Test
    void aQueueThatRejectsItsCopiesGetsNoMoreInAFullRedis() throws Exception {
        withTopicInFullRedis((orders, mail) -> {
            List<Delivery<String>> copies;
            do {
                copies = mail.receive(PAGES, Duration.ofSeconds(3));
                copies.forEach(copy -> copy.reject("unknown format"));
            } while (!copies.isEmpty());
            assertTrue(orders.stats().leaving() > PAGES, orders.stats()::toString);
        });
    }

    private interface TopicSteps {
        void run(MessageQueue<String> topic, MessageQueue<String> bound) throws InterruptedException;
    }

    private static void withTopicInFullRedis(TopicSteps steps) throws Exception {
        try (RedisProcess redis = RedisProcess.start("maxmemory-policy", "noeviction");
                RedisStores stores = RedisStores.connect(redis.uri(), RedisProcess.OPTIONS);
                Sinkron node = Sinkron.builder()
                        .node("n1")
                        .volatileLog()
                        .queueStore(stores.queueStore())
                        .start()) {
            node.awaitReady(Duration.ofSeconds(30));
            MessageQueue<String> orders = node.queue("orders", Codec.utf8());
            MessageQueue<String> mail = node.queue("mail", Codec.utf8());
            for (int i = 0; i < 2 * PAGES; i++) {
                orders.send(i + PAGE);
            }
            mail.reconfigure(settings -> settings.maxBytes(1));
            node.queues().bind("orders", "mail");
            redis.command("CONFIG", "SET", "maxmemory", "1");
            mail.reconfigure(settings -> settings.maxBytes(0));
            await(() -> mail.stats().ready() > 0
                    && node.cluster().findings().stream().anyMatch(FindingCode.MESSAGES_STUCK::matches));
            steps.run(orders, mail);
        }
    }

    private static long number(String reply) {
        return Long.parseLong(reply.substring(1).trim());
    }

    private static void await(BooleanSupplier condition) throws InterruptedException {
        long end = System.nanoTime() + Duration.ofMinutes(1).toNanos();
        while (!condition.getAsBoolean()) {
            assertTrue(System.nanoTime() - end < 0, "the condition has not come true within a minute");
            Thread.sleep(50);
        }
    }
}
