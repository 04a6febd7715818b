package io.sinkron.redis;

import static io.sinkron.redis.StoreCalls.assertServes;
import static io.sinkron.redis.StoreCalls.awaitFinding;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.FindingCode;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Test;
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
