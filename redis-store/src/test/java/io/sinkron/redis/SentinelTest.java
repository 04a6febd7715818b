package io.sinkron.redis;

import static io.sinkron.redis.StoreCalls.EPOCH;
import static io.sinkron.redis.StoreCalls.assertRefused;
import static io.sinkron.redis.StoreCalls.assertServes;
import static io.sinkron.redis.StoreCalls.bodies;
import static io.sinkron.redis.StoreCalls.eventually;
import static io.sinkron.redis.StoreCalls.nonce;
import static io.sinkron.redis.StoreCalls.receive;
import static io.sinkron.redis.StoreCalls.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.spi.NewMessage;
import io.sinkron.spi.QueueOp;
import io.sinkron.spi.QueueStore;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Planned fail-overs and credentials. {@link TopologiesTest} has the death of a primary. */
@Tag("slow")
class SentinelTest {
    private static final String OWN_USER = "?sentinelUsername=watcher&sentinelPassword=other";
    private static final int MESSAGES = 20;

    private static String uri(String credentials, RedisProcess sentinel, String query) {
        return "redis-sentinel://" + credentials + "127.0.0.1:" + sentinel.port() + query + "#jobs";
    }

    @Test
    void aPlannedFailOverLosesNothing() throws Exception {
        failOverUnderLoad(RedisProcess.required());
    }

    @Tag("long")
    @ParameterizedTest
    @MethodSource("io.sinkron.redis.RedisProcess#binaries")
    void aPlannedFailOverLosesNothingWithAnyServer(String binary) throws Exception {
        failOverUnderLoad(binary);
    }

    /** The fail-over runs at a Sentinel that the URI doesn't name. The old primary accepts writes to the end. */
    private static void failOverUnderLoad(String binary) throws Exception {
        try (RedisProcess old = RedisProcess.startBinary(binary);
                RedisProcess next = RedisProcess.startBinary(binary)) {
            next.command("REPLICAOF", "127.0.0.1", old.port());
            next.awaitPrimary();
            try (RedisProcess named = RedisProcess.startSentinel(binary, old);
                    RedisProcess other = RedisProcess.startSentinel(binary, old)) {
                List.of(old, next).forEach(redis -> DocumentedUser.create(redis, "sinkron"));
                List.of(named, other).forEach(sentinel -> DocumentedUser.create(sentinel, "watcher"));
                named.awaitReply(other.port(), "SENTINEL", "SENTINELS", "jobs");
                List<String> acknowledged;
                try (RedisStores stores =
                        RedisStores.connect(uri(DocumentedUser.CREDENTIALS, named, OWN_USER), RedisProcess.OPTIONS)) {
                    assertServes(stores);
                    run(stores.queueStore(), "q", new QueueOp.Claim());
                    other.awaitReply("sub=3", "CLIENT", "LIST");
                    other.awaitReply("+OK", "SENTINEL", "FAILOVER", "jobs");
                    acknowledged = sendUntilAfterPromotion(stores.queueStore(), next);
                }
                try (RedisStores promoted = RedisStores.connect(next.uri(), RedisProcess.OPTIONS)) {
                    assertEquals(
                            acknowledged,
                            bodies(run(promoted.queueStore(), "q", receive(1_000))
                                    .get(0)));
                }
                List.of(old, next, named, other).forEach(DocumentedUser::assertNothingDenied);
            }
        }
    }

    private static List<String> sendUntilAfterPromotion(QueueStore store, RedisProcess next) throws Exception {
        List<String> acknowledged = new ArrayList<>();
        for (int after = 0; after < MESSAGES; ) {
            assertTrue(acknowledged.size() < 1_000, "the replica was not promoted");
            String body = "m" + acknowledged.size();
            // The fail-over may end the connection after the write. As at a node, the nonce identifies the retry.
            List<QueueOp> send = List.of(new QueueOp.Enqueue(
                    List.of(NewMessage.of(Bytes.utf8(body))), Optional.of(QueueOp.Remember.BY_NONCE), nonce()));
            eventually(() -> store.execute("q", EPOCH, send));
            acknowledged.add(body);
            after += next.command("INFO", "replication").contains("role:master") ? 1 : 0;
            TimeUnit.MILLISECONDS.sleep(10);
        }
        return acknowledged;
    }

    /** The Sentinel's user may not subscribe, and the old primary never refuses a write. */
    @Test
    void aPrimaryThatChangesUnannouncedIsFoundByThePeriodicCheck() throws Exception {
        String binary = RedisProcess.required();
        try (RedisProcess old = RedisProcess.startBinary(binary);
                RedisProcess next = RedisProcess.startBinary(binary);
                RedisProcess sentinel = RedisProcess.startSentinel(binary, old)) {
            sentinel.command("ACL", "SETUSER", "default", "-subscribe");
            try (RedisStores stores = RedisStores.connect(uri("", sentinel, ""), RedisProcess.OPTIONS)) {
                assertServes(stores);
                sentinel.command("SENTINEL", "REMOVE", "jobs");
                sentinel.command("SENTINEL", "MONITOR", "jobs", "127.0.0.1", next.port(), "1");
                next.awaitReply(":1", "EXISTS", "sinkron:cluster");
                assertServes(stores);
                next.awaitReply(":1", "EXISTS", "sinkron:{a}:meta");
            }
        }
    }

    @Test
    void sentinelsWorkWithoutAPasswordWithThatOfRedisAndWithTheirOwn() throws Exception {
        String binary = RedisProcess.required();
        try (RedisProcess redis = RedisProcess.startBinary(binary);
                RedisProcess sentinel = RedisProcess.startSentinel(binary, redis)) {
            redis.requirePassword("secret");
            assertServes(uri(":secret@", sentinel, ""));
            assertRefused(uri(":secret@", sentinel, "").replace("#jobs", "#other"), "no primary named 'other'");

            sentinel.requirePassword("secret");
            assertServes(uri(":secret@", sentinel, ""));
            assertRefused(uri("", sentinel, ""), "NOAUTH");

            DocumentedUser.create(sentinel, "watcher");
            assertServes(uri(":secret@", sentinel, OWN_USER));
            String message = assertRefused(uri(":secret@", sentinel, "?sentinelPassword=wrong-one"), "WRONGPASS");
            assertFalse(message.contains("wrong-one") || message.contains("secret"), message);
        }
    }

    @ParameterizedTest
    @MethodSource("io.sinkron.redis.RedisProcess#binaries")
    void replicasWithoutAGuardAgainstAStalePrimaryAreWarnedOf(String binary) throws Exception {
        try (RedisProcess primary = RedisProcess.startBinary(binary);
                RedisProcess replica = RedisProcess.startBinary(binary)) {
            assertFalse(warnsOfStalePrimary(primary.uri()));
            replica.command("REPLICAOF", "127.0.0.1", primary.port());
            primary.awaitReply("state=online", "INFO", "replication");
            assertTrue(warnsOfStalePrimary(primary.uri()));
            assertFalse(warnsOfStalePrimary(primary.uri() + "?acknowledge=replicated(1)"));
            primary.command("CONFIG", "SET", "min-replicas-to-write", "1");
            primary.awaitReply("+OK", "SET", "any", "value");
            assertFalse(warnsOfStalePrimary(primary.uri()));
        }
    }

    private static boolean warnsOfStalePrimary(String uri) throws Exception {
        try (RedisStores stores = RedisStores.connect(uri, RedisProcess.OPTIONS)) {
            return stores.durabilityWarnings().toString().contains("min-replicas-to-write");
        }
    }
}
