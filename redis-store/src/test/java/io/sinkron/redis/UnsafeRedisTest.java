package io.sinkron.redis;

import static io.sinkron.redis.StoreCalls.EPOCH;
import static io.sinkron.redis.StoreCalls.assertServes;
import static io.sinkron.redis.StoreCalls.awaitFinding;
import static io.sinkron.redis.StoreCalls.awaitNo;
import static io.sinkron.redis.StoreCalls.enqueue;
import static io.sinkron.redis.StoreCalls.failureOf;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.FindingCode;
import io.sinkron.spi.QueueOp;
import io.sinkron.spi.QueueStore;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The default options refuse a Redis that can lose all messages, and no other. */
class UnsafeRedisTest {
    /** Forbids {@code CONFIG}, as managed services do. */
    private static RedisProcess managed(String appendOnly, String policy) {
        RedisProcess redis = RedisProcess.start("appendonly", appendOnly, "maxmemory-policy", policy);
        redis.command("ACL", "SETUSER", "default", "-config");
        return redis;
    }

    @ParameterizedTest
    @CsvSource({
        "no, noeviction, set appendonly to yes",
        "yes, allkeys-lru, maxmemory-policy allkeys-lru",
        "no, allkeys-random, maxmemory-policy allkeys-random"
    })
    void theStartIsRefusedUnlessTheRiskIsAccepted(String appendOnly, String policy, String cure) throws Exception {
        try (RedisProcess redis = managed(appendOnly, policy)) {
            String message = assertThrows(
                            IOException.class, () -> RedisStores.connect(redis.uri(), RedisOptions.DEFAULT))
                    .getMessage();
            assertTrue(message.contains(cure) && message.contains("acknowledge=memory"), message);

            RedisStores.connect(redis.uri() + "?acknowledge=memory", RedisOptions.DEFAULT)
                    .close();
            RedisOptions inJava = RedisOptions.DEFAULT.withAcknowledge(Acknowledge.MEMORY, Duration.ofSeconds(1));
            try (RedisStores stores = RedisStores.connect(redis.uri(), inJava)) {
                assertServes(stores);
            }
        }
    }

    @Test
    @Tag("slow")
    void aKnownRedisThatAnswersOnlyAfterTheStartIsNotUsedUntilItIsSafe(@TempDir Path directory) throws Exception {
        try (RedisProcess redis = RedisProcess.start("appendonly", "no")) {
            new KnownRedis(directory, new RedisAddress(redis.uri()), RedisOptions.DEFAULT.prefix())
                    .served(RedisServers.Slots.NONE);
            redis.pause();
            try (RedisStores stores = RedisStores.connect(redis.uri(), RedisOptions.DEFAULT, directory)) {
                redis.resume();
                QueueStore store = stores.queueStore();
                awaitFinding(store::findings, FindingCode.REDIS_AWAY, "set appendonly to yes");
                failureOf(store.execute("q", EPOCH, List.of(new QueueOp.Claim(), enqueue("job"))));

                redis.command("CONFIG", "SET", "appendonly", "yes");
                assertServes(stores);
                awaitNo(store::findings, FindingCode.REDIS_AWAY);

                // From here on, a changed setting is only a finding, as after any other start.
                redis.command("CONFIG", "SET", "appendonly", "no");
                awaitFinding(store::findings, FindingCode.REDIS_NOT_DURABLE, "appendonly no");
                redis.command("CLIENT", "KILL", "TYPE", "normal");
                assertServes(stores);
            }
        }
    }

    @Test
    void aVolatilePolicyIsOnlyAFinding() throws Exception {
        try (RedisProcess redis = managed("yes", "volatile-lru");
                RedisStores stores = RedisStores.connect(redis.uri(), RedisOptions.DEFAULT)) {
            assertServes(stores);
            awaitFinding(stores.queueStore()::findings, FindingCode.REDIS_NOT_DURABLE, "volatile-lru");
        }
    }

    @Test
    void writesThatWaitForReplicasNeedNoFile() throws Exception {
        try (RedisProcess redis = managed("no", "noeviction");
                RedisStores stores =
                        RedisStores.connect(redis.uri() + "?acknowledge=replicated(1)", RedisOptions.DEFAULT)) {
            assertFalse(stores.durabilityWarnings().isEmpty());
        }
    }

    @Test
    void aLaterConnectionAcceptsChangedSettings() throws Exception {
        try (RedisProcess redis = RedisProcess.start("appendonly", "yes");
                RedisStores stores = RedisStores.connect(redis.uri(), RedisOptions.DEFAULT)) {
            redis.command("CONFIG", "SET", "appendonly", "no");
            redis.command("CLIENT", "KILL", "TYPE", "normal");
            awaitFinding(stores.queueStore()::findings, FindingCode.REDIS_NOT_DURABLE, "appendonly no");
            assertServes(stores);
        }
    }
}
