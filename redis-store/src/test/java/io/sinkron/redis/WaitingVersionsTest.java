package io.sinkron.redis;

import static io.sinkron.redis.StoreCalls.await;
import static io.sinkron.redis.StoreCalls.failureOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.spi.MemoryAnswer;
import io.sinkron.spi.MemoryOp;
import io.sinkron.spi.MemoryStore;
import io.sinkron.spi.MemoryUpkeep;
import io.sinkron.spi.MemoryUsage;
import io.sinkron.spi.MemoryValue;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A key leaves Redis at its time, and its version waits for the horizon. The store has the documented rights. */
class WaitingVersionsTest {
    private static final Bytes KEY = Bytes.utf8("k");
    private static final String NAME = "sinkron:mem:k";
    private static final long CLUSTER_MILLIS = 1_000;
    private static final long DAY = Duration.ofDays(1).toMillis();
    private static final long HOUR = Duration.ofHours(1).toMillis();

    /** Changes all waiting keys to what release 0.4.0 writes: no expiry, and its time in a field. */
    private static final String AS_RELEASE_FOUR = """
            for _, key in ipairs(redis.call('ZRANGE', 'sinkron:memory:waiting', 0, -1)) do
              redis.call('PERSIST', 'sinkron:mem:' .. key)
              redis.call('HSET', 'sinkron:mem:' .. key, 'ends', ARGV[1])
            end
            return 0
            """;

    private RedisProcess redis;
    private RedisStores stores;
    private MemoryStore memory;

    @BeforeEach
    void start() throws Exception {
        redis = RedisProcess.start("maxmemory-policy", "noeviction");
        DocumentedUser.create(redis, "sinkron");
        stores = RedisStores.connect(
                redis.uri().replace("://", "://" + DocumentedUser.CREDENTIALS), RedisProcess.OPTIONS);
        memory = stores.memoryStore();
        memory.keepUntilHorizon();
        read();
        confirm(0);
    }

    @AfterEach
    void stop() {
        try (RedisProcess ending = redis) {
            stores.close();
            DocumentedUser.assertNothingDenied(ending);
        }
    }

    @Test
    void theVersionOfAForgottenKeyKeepsOlderValuesOut() throws Exception {
        long high = (1L << 53) - 2;
        for (MemoryValue last : List.of(tombstone(6), expiring(high))) {
            long version = last.version();
            await(put(KEY, last));
            redis.command("DEL", NAME);
            assertEquals(new MemoryUsage.Waiting(version, version), confirm(0));
            assertEquals(List.of(new MemoryAnswer.Stored(version)), await(put(KEY, lasting(version - 1))));
            assertEquals(MemoryValue.absent(version), read());
            await(put(KEY, lasting(version + 1)));
            assertEquals(lasting(version + 1), read());
        }
    }

    @Test
    void theHorizonTakesOverFromTheWaitingVersion() throws Exception {
        await(put(KEY, tombstone(6)));
        redis.command("DEL", NAME);
        assertEquals(MemoryUsage.Waiting.NONE, confirm(6));
        await(put(KEY, lasting(5)));
        assertTrue(read().deleted());
    }

    /** The manual tells an operator to delete the values after a move out of Redis. Their versions stay behind. */
    @Test
    void aValueCanMoveIntoRedisASecondTime() throws Exception {
        await(put(KEY, expiring(6)));
        redis.command("DEL", NAME);
        await(put(KEY, expiring(6)));
        assertEquals(expiring(6), read());
    }

    @Test
    void aWaitingVersionOpensNoWayIntoAFullRedis() throws Exception {
        await(put(KEY, expiring(6)));
        redis.command("DEL", NAME);
        redis.command("CONFIG", "SET", "maxmemory", "1");
        assertTrue(failureOf(put(KEY, expiring(7))).isFull());
        assertTrue(failureOf(put(KEY, tombstone(7))).isFull());
        assertEquals(List.of(new MemoryAnswer.Stored(6)), await(put(KEY, lasting(5))));
    }

    @Test
    void aKeyOfReleaseFourGetsItsExpiryFromTheHorizon() throws Exception {
        await(put(KEY, tombstone(6)));
        rewriteAsReleaseFour();
        confirm(5);
        assertEquals(-1, ttl());
        confirm(6);
        assertTrue(ttl() > HOUR / 2 && ttl() <= HOUR);
    }

    @Test
    void aNewValueDoesNotInheritTheEndThatReleaseFourHasNoted() throws Exception {
        await(put(KEY, tombstone(6)));
        rewriteAsReleaseFour();
        await(put(KEY, expiring(7)));
        confirm(7);
        assertTrue(ttl() > DAY);
    }

    @Test
    void inAFullRedisTheKeysOfReleaseFourGetTheirExpiryWithoutAHorizon() throws Exception {
        int count = 300;
        for (int i = 1; i <= count; i++) {
            await(put(Bytes.utf8("page-" + i), expiring(i)));
        }
        await(put(KEY, tombstone(6)));
        await(put(KEY, lasting(7)));
        rewriteAsReleaseFour();
        redis.command("CONFIG", "SET", "maxmemory", "1");
        // Each step draws one of two pages.
        for (int step = 0; step < 60; step++) {
            assertEquals(new MemoryUsage.Waiting(1, count), confirm(0));
        }
        String keys = redis.command("INFO", "keyspace");
        assertTrue(keys.contains("expires=" + count + ","), keys);
        assertEquals(-1, ttl(), "a value without an end stays");
    }

    @Test
    void withoutKeysOfReleaseFourAFullRedisReadsOnlyASample() throws Exception {
        for (int i = 1; i <= 250; i++) {
            await(put(Bytes.utf8("page-" + i), expiring(i)));
        }
        redis.command("CONFIG", "SET", "maxmemory", "1");
        redis.command("CONFIG", "RESETSTAT");
        confirm(0);
        String commands = redis.command("INFO", "stats").replaceAll("(?s).*total_commands_processed:(\\d+).*", "$1");
        assertTrue(Long.parseLong(commands) < 100, commands);
    }

    private void rewriteAsReleaseFour() {
        String end = Long.toString(System.currentTimeMillis() + HOUR);
        assertEquals(":0\r\n", redis.command("EVAL", AS_RELEASE_FOUR, "0", end));
    }

    private static MemoryValue tombstone(long version) {
        return MemoryValue.absent(version);
    }

    private static MemoryValue lasting(long version) {
        return new MemoryValue(version, false, Bytes.utf8("v"), 0, List.of());
    }

    private static MemoryValue expiring(long version) {
        return new MemoryValue(version, false, Bytes.utf8("v"), CLUSTER_MILLIS + DAY, List.of());
    }

    private CompletionStage<List<MemoryAnswer>> put(Bytes key, MemoryValue value) {
        return memory.execute(List.of(new MemoryOp.PutIfNewer(key, 1, value)), CLUSTER_MILLIS);
    }

    private MemoryValue read() throws Exception {
        List<MemoryAnswer> answers = await(memory.execute(List.of(new MemoryOp.GetFenced(KEY, 1))));
        return ((MemoryAnswer.Fetched) answers.get(0)).value();
    }

    private MemoryUsage.Waiting confirm(long horizon) throws Exception {
        return await(memory.upkeep(new MemoryUpkeep(1, horizon, List.of(), "", false, 0, true)))
                .waiting();
    }

    private long ttl() {
        return Long.parseLong(redis.command("PTTL", NAME).substring(1).trim());
    }
}
