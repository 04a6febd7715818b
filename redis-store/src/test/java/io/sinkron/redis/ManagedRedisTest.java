package io.sinkron.redis;

import static io.sinkron.redis.StoreCalls.assertRefused;
import static io.sinkron.redis.StoreCalls.assertServes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.FreePorts;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A Redis as services offer it: without {@code CONFIG}, or with shards behind one address. */
@Tag("slow")
class ManagedRedisTest {
    private static RedisProcess withoutConfig(String... settings) {
        RedisProcess redis = RedisProcess.start(settings);
        redis.command("ACL", "SETUSER", "default", "-config");
        return redis;
    }

    @Test
    void evictionAndPersistenceAreReadFromInfo() throws Exception {
        try (RedisProcess redis = withoutConfig("maxmemory-policy", "allkeys-lru");
                RedisStores stores = RedisStores.connect(redis.uri(), RedisProcess.OPTIONS)) {
            List<String> warnings = stores.durabilityWarnings();
            assertEquals(2, warnings.size(), warnings::toString);
            assertTrue(warnings.get(0).contains("appendonly no"), warnings::toString);
            assertTrue(warnings.get(1).contains("allkeys-lru"), warnings::toString);
            assertRefused(redis.uri() + "?acknowledge=replicated(1)", "maxmemory-policy is allkeys-lru");
        }
        try (RedisProcess redis = withoutConfig()) {
            assertRefused(redis.uri() + "?acknowledge=fsynced", "set appendonly to yes");
        }
    }

    @Test
    void aServerThatChecksSlotsBehindOneAddressServes() throws Exception {
        String bus = Integer.toString(FreePorts.next());
        try (RedisProcess redis = RedisProcess.startBinary(
                        RedisProcess.required(), "cluster-enabled", "yes", "cluster-port", bus);
                TcpProxy service = new TcpProxy(redis)) {
            service.hideCluster();
            DocumentedUser.create(redis, "sinkron");
            redis.command("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
            redis.awaitReply("cluster_state:ok", "CLUSTER", "INFO");
            assertServes(service.uri().replace("//", "//" + DocumentedUser.CREDENTIALS));
            DocumentedUser.assertNothingDenied(redis);
            assertFalse(redis.command("INFO", "commandstats").contains("cluster|slots"), "a proxy shows no nodes");
        }
    }
}
