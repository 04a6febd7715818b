package io.sinkron.redis;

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
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Redis keeps a value for its life, however far the cluster's time is from Redis's clock. */
class MemoryClockTest {
    private static final long LIFE_MILLIS = Duration.ofHours(8).toMillis();
    private static final MemoryUpkeep SURVEY = new MemoryUpkeep(1, 0, List.of(), "", false, 0, false);

    @ParameterizedTest
    @ValueSource(ints = {-400, 400})
    void aValueIsKeptAndCountedForItsLife(int days) throws Exception {
        String prefix = "clock-" + UUID.randomUUID();
        long clusterMillis = System.currentTimeMillis() + Duration.ofDays(days).toMillis();
        Bytes key = Bytes.utf8("k");
        MemoryValue value = new MemoryValue(1, false, Bytes.utf8("v"), clusterMillis + LIFE_MILLIS, List.of());
        try (RedisStores stores = RedisStores.connect(SharedRedis.uri(), RedisProcess.OPTIONS.withPrefix(prefix))) {
            MemoryStore memory = stores.memoryStore();
            await(memory.execute(List.of(new MemoryOp.GetFenced(key, 1)), clusterMillis));
            await(memory.upkeep(SURVEY));
            await(memory.execute(List.of(new MemoryOp.PutIfNewer(key, 1, value)), clusterMillis));
            String left = SharedRedis.process().command("PTTL", prefix + ":mem:k");
            long kept = LIFE_MILLIS
                    + LIFE_MILLIS / 8
                    + RedisProcess.OPTIONS.absentLifetime().toMillis();
            long used = kept - Long.parseLong(left.substring(1).trim());
            assertTrue(used >= 0 && used < 60_000, left);
            MemoryUsage usage = await(memory.upkeep(SURVEY));
            assertEquals(
                    1,
                    usage.caches().stream().mapToLong(cache -> cache.entries()).sum());
        }
    }

    /** The nodes drop the note when it is old by the cluster's time. A client would then make its write again. */
    @ParameterizedTest
    @ValueSource(ints = {-400, 400})
    void theNoteOfAForgottenMarkHasTheClustersTime(int days) throws Exception {
        String prefix = "clock-" + UUID.randomUUID();
        long clusterMillis = System.currentTimeMillis() + Duration.ofDays(days).toMillis();
        Bytes key = Bytes.utf8("k");
        List<MemoryOp> read = List.of(new MemoryOp.GetFenced(key, 1));
        MemoryValue.RecentWrite mark = new MemoryValue.RecentWrite("@client", 1, 6, false, clusterMillis);
        MemoryValue evicted = new MemoryValue(7, true, MemoryValue.EVICTED, 0, List.of(mark));
        try (RedisStores stores = RedisStores.connect(SharedRedis.uri(), RedisProcess.OPTIONS.withPrefix(prefix))) {
            MemoryStore memory = stores.memoryStore();
            await(memory.execute(read, clusterMillis));
            await(memory.upkeep(SURVEY));
            await(memory.execute(List.of(new MemoryOp.PutIfNewer(key, 1, evicted)), clusterMillis));
            await(memory.upkeep(new MemoryUpkeep(1, 7, List.of(), "", false, 0, false)));
            assertEquals(
                    List.of(new MemoryAnswer.Fetched(MemoryValue.absent(7, 7, clusterMillis))),
                    await(memory.execute(read, clusterMillis)));
        }
    }

    private static <T> T await(CompletionStage<T> stage) throws Exception {
        return stage.toCompletableFuture().get(1, TimeUnit.MINUTES);
    }
}
