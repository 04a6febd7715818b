package io.sinkron.redis;

import static io.sinkron.redis.StoreCalls.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.lettuce.core.cluster.SlotHash;
import io.sinkron.common.FeatureLevel;
import io.sinkron.queue.QueueSettings;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueOp;
import io.sinkron.spi.QueueStore;
import io.sinkron.spi.contract.QueueStoreForgettingContract;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Dropped queues leave no key in Redis, and moves go on in a full one. */
class RedisQueueStoreForgettingTest extends QueueStoreForgettingContract {
    private static final ManualClock CLOCK = new ManualClock(1_000_000);
    private static RedisProcess redis;
    private static RedisStores stores;

    RedisQueueStoreForgettingTest() {
        redis.command("CONFIG", "SET", "maxmemory", "0");
        redis.command("FLUSHALL");
        store().featureLevel(FeatureLevel.V2);
    }

    @BeforeAll
    static void connect() throws IOException {
        redis = RedisProcess.installed().map(RedisProcess::startBinary).orElseGet(RedisProcess::start);
        stores = RedisStores.connect(
                redis.uri(), RedisProcess.OPTIONS, RedisStores.Parts.real().withClock(CLOCK));
    }

    @AfterAll
    static void close() {
        if (stores != null) {
            stores.close();
            redis.close();
        }
    }

    @Override
    protected final QueueStore store() {
        return stores.queueStore();
    }

    @Override
    protected void advance(long millis) {
        CLOCK.advance(millis);
    }

    /** Counts the keys. A listing waits for the removals from the list that were sent before it. */
    @Override
    protected long kept() {
        store().queues().toCompletableFuture().join();
        return Long.parseLong(redis.command("DBSIZE").substring(1).strip());
    }

    @Test
    void aNameThatADeadOwnerLeftOnTheListIsTakenOffOnceItsEpochIsFenced() throws Exception {
        redis.command("ZADD", "sinkron:queues", EPOCH + ".5", "left");
        assertEquals(List.of(), await(store().queues()));
        assertEquals(2, kept(), "its owner may still create it");
        claim(EPOCH + 1);
        long end = System.nanoTime() + Duration.ofSeconds(10).toNanos();
        while (kept() > 1) {
            assertTrue(System.nanoTime() < end, "only the fence stays");
        }
    }

    @Test
    void theEpochOfAQueueThatWasDroppedAtTheFirstLevelStillFences() {
        store().featureLevel(FeatureLevel.V1);
        execute(queue, EPOCH + 1, new QueueOp.Claim(), StoreCalls.enqueue("a"), new QueueOp.Drop());
        assertEquals(":1\r\n", redis.command("EXISTS", "sinkron:{" + queue + "}:meta"), "as release 0.1.0 expects");
        store().featureLevel(FeatureLevel.V2);
        assertEquals(new QueueAnswer.StaleEpoch(EPOCH + 1), claim(EPOCH));
        claim(EPOCH + 1);
        assertEquals(1, kept());
    }

    @Test
    void aLateCallDoesNotCreateAQueueThatItsCallerHasDroppedSince() throws Exception {
        enqueue("a");
        run(new QueueOp.Drop());
        String caller = redis.command("HVALS", "sinkron:fence")
                .lines()
                .filter(line -> line.endsWith(" 0"))
                .findFirst()
                .orElseThrow()
                .split(" ", 2)[0];
        redis.command("HSET", "sinkron:fence", caller, caller + " 1");
        String reason = StoreCalls.failureOf(store().execute(queue, EPOCH, List.of(StoreCalls.enqueue("late"))))
                .getMessage();
        assertTrue(reason.contains("OVERTAKEN"), reason);
    }

    @Test
    void aListShowsTheWindow() throws Exception {
        QueueSettings settings = QueueSettings.defaults().deduplicationWindow(Duration.ofMinutes(1));
        run(new QueueOp.Configure(settings));
        assertEquals(settings, await(store().list("", 1)).get(0).counted().settings());
    }

    @Test
    void messagesMoveToANewQueueInAFullRedisThatHasLostItsFunctions() {
        enqueue("a", "b");
        redis.command("FUNCTION", "FLUSH");
        redis.command("CONFIG", "SET", "maxmemory", "1");
        assertInstanceOf(QueueAnswer.QueueFull.class, tryEnqueue(message("refused")));

        run(new QueueOp.Redrive("target", 0));
        List<QueueAnswer.Moves.Move> moves = moves();
        QueueOp arrive = new QueueOp.Enqueue(
                moves.stream().map(QueueAnswer.Moves.Move::message).toList(), Optional.empty(), nonce());
        List<QueueAnswer> answers = execute("target", EPOCH, new QueueOp.Claim(), arrive, StoreCalls.receive(9));
        assertEquals(List.of("a", "b"), StoreCalls.bodies(answers.get(2)));
        run(new QueueOp.ForgetMoves(
                moves.stream().map(QueueAnswer.Moves.Move::id).toList()));
        assertCounts(0, 0, 0);
    }

    @Test
    void aQueueThatAFullRedisRefusesLeavesNothing() {
        redis.command("CONFIG", "SET", "maxmemory", "1");
        assertInstanceOf(QueueAnswer.QueueFull.class, tryEnqueue(message("refused")));
        assertEquals(1, kept());
    }

    @Test
    void inARedisClusterTheFenceIsInTheSlotOfItsQueues() {
        for (int i = 0; i < 1_000; i++) {
            byte[] meta = QueueKeys.meta("prefix", "ä" + i);
            byte[] fence = QueueKeys.fence("prefix", meta, true);
            assertEquals(SlotHash.getSlot(meta), SlotHash.getSlot(fence), new String(fence, StandardCharsets.UTF_8));
        }
    }
}
