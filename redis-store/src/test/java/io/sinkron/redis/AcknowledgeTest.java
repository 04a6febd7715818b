package io.sinkron.redis;

import static io.sinkron.redis.StoreCalls.EPOCH;
import static io.sinkron.redis.StoreCalls.await;
import static io.sinkron.redis.StoreCalls.enqueue;
import static io.sinkron.redis.StoreCalls.failureOf;
import static io.sinkron.redis.StoreCalls.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.spi.MemoryOp;
import io.sinkron.spi.MemoryValue;
import io.sinkron.spi.QueueOp;
import io.sinkron.spi.StoreException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** When a write counts as done, and which servers can't promise it. Replicas are in {@link RedisFailuresTest}. */
@Tag("slow")
class AcknowledgeTest {
    @Test
    void aServerThatSyncsEachWriteAcknowledgesWhatIsOnItsDisk() throws Exception {
        try (RedisProcess redis = RedisProcess.start("appendonly", "yes", "appendfsync", "always");
                RedisStores stores = RedisStores.connect(redis.uri() + "?acknowledge=fsynced", RedisOptions.DEFAULT)) {
            assertEquals(List.of(), stores.durabilityWarnings());
            run(stores.queueStore(), "q", new QueueOp.Claim(), enqueue("kept"));
            redis.kill();
            redis.restart();
            assertTrue(redis.command("EXISTS", "sinkron:{q}:body").startsWith(":1"));
        }
    }

    @Test
    void aServerThatSyncsEverySecondIsAskedForEachWrite() throws Exception {
        try (RedisProcess redis = RedisProcess.startBinary(
                        RedisProcess.withWaitAof(), "appendonly", "yes", "appendfsync", "everysec");
                RedisStores stores = RedisStores.connect(redis.uri() + "?acknowledge=fsynced", RedisOptions.DEFAULT)) {
            assertEquals(List.of(), stores.durabilityWarnings());
            for (int i = 0; i < 5; i++) {
                run(stores.queueStore(), "q", new QueueOp.Claim(), enqueue("kept"));
            }
            assertTrue(redis.command("INFO", "commandstats").contains("cmdstat_waitaof:calls=5,"));
            redis.command("CONFIG", "SET", "appendonly", "no");
            StoreException failure = failureOf(stores.queueStore().execute("q", EPOCH, List.of(enqueue("not kept"))));
            assertTrue(failure.isMaybeApplied(), failure.getMessage());
        }
    }

    /** Each wait blocks the connection for up to a second, so a wait for each call would exceed any timeout. */
    @Test
    void oneWaitForTheDiskServesAllCallsUnderWay() throws Exception {
        try (RedisProcess redis = RedisProcess.startBinary(
                        RedisProcess.withWaitAof(), "appendonly", "yes", "appendfsync", "everysec");
                RedisStores stores = RedisStores.connect(redis.uri() + "?acknowledge=fsynced", RedisOptions.DEFAULT)) {
            MemoryValue value = new MemoryValue(5, false, Bytes.utf8("v"), 0, List.of());
            List<CompletionStage<?>> writes = new ArrayList<>();
            for (int i = 0; i < 100; i++) {
                writes.add(
                        stores.memoryStore().execute(List.of(new MemoryOp.PutIfNewer(Bytes.utf8("k" + i), 1, value))));
                TimeUnit.MILLISECONDS.sleep(10);
            }
            for (CompletionStage<?> write : writes) {
                await(write);
            }
            String counts = redis.command("INFO", "commandstats");
            assertTrue(counts.matches("(?s).*cmdstat_waitaof:calls=1?[0-9],.*"), counts);
        }
    }

    @Test
    void aConnectionIsGivenUpWhenTheSettingsStopKeepingThePromise() throws Exception {
        RedisOptions options = RedisOptions.DEFAULT.withAcknowledge(Acknowledge.FSYNCED, Duration.ofSeconds(1));
        try (RedisProcess redis = RedisProcess.start("appendonly", "yes", "appendfsync", "always");
                RedisServers servers = new RedisServers(redis.uri(), options, FreshNames.ofThisMachine())) {
            RedisChannel channel = new RedisChannel(servers, await(servers.connect(Duration.ofSeconds(20))), options);
            redis.command("CONFIG", "SET", "no-appendfsync-on-rewrite", "yes");
            channel.checkSettings();
            long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(20);
            while (channel.connection() != null) {
                assertTrue(System.nanoTime() < end, "the connection is still in use");
                TimeUnit.MILLISECONDS.sleep(5);
            }
            assertTrue(channel.trouble().contains("no-appendfsync-on-rewrite"), channel.trouble());
            channel.close();
        }
    }

    /** Each wait may take a second, and the enqueue has eight parts. */
    @Test
    void aLongEnqueueWaitsForTheDiskOnlyAfterItsFirstAndLastPart() throws Exception {
        try (RedisProcess redis = RedisProcess.startBinary(
                        RedisProcess.withWaitAof(), "appendonly", "yes", "appendfsync", "everysec");
                RedisStores stores = RedisStores.connect(redis.uri() + "?acknowledge=fsynced", RedisOptions.DEFAULT)) {
            run(stores.queueStore(), "q", new QueueOp.Claim());
            redis.command("CONFIG", "RESETSTAT");
            run(
                    stores.queueStore(),
                    "q",
                    enqueue(Collections.nCopies(1_000, "kept").toArray(String[]::new)));
            String counts = redis.command("INFO", "commandstats");
            assertTrue(counts.contains("cmdstat_waitaof:calls=2,"), counts);
        }
    }

    @Test
    void aServerThatCannotKeepThePromiseIsRefusedWithWhatToSet() {
        assertRefused("set appendonly to yes");
        assertRefused("set it to noeviction", "appendonly", "yes", "maxmemory-policy", "allkeys-lru");
        assertRefused("never forces", "appendonly", "yes", "appendfsync", "no");
        assertRefused(
                "no-appendfsync-on-rewrite no",
                "appendonly",
                "yes",
                "appendfsync",
                "always",
                "no-appendfsync-on-rewrite",
                "yes");
    }

    private static void assertRefused(String why, String... settings) {
        try (RedisProcess redis = RedisProcess.start(settings)) {
            IOException refusal = assertThrows(
                    IOException.class,
                    () -> RedisStores.connect(redis.uri() + "?acknowledge=fsynced", RedisOptions.DEFAULT));
            assertTrue(refusal.getMessage().contains(why), refusal.getMessage());
        }
    }

    @Test
    void anOlderVersionIsRefusedAndANewerOneIsAskedForItsDisk() {
        Map<String, String> settings = Map.of("appendonly", "yes", "appendfsync", "everysec");
        DurabilityCheck old = new DurabilityCheck("redis_version:6.0.16\r\n", settings);
        assertTrue(old.refusal(Acknowledge.MEMORY).orElseThrow().contains("version 6.0, at least 6.2"));
        DurabilityCheck debians = new DurabilityCheck("redis_version:7.0.15\r\n", settings);
        assertTrue(debians.refusal(Acknowledge.FSYNCED).orElseThrow().contains("appendfsync always, or Redis 8"));
        DurabilityCheck valkey =
                new DurabilityCheck("redis_version:7.2.4\r\nserver_name:valkey\r\nvalkey_version:8.1.1\r\n", settings);
        assertTrue(valkey.refusal(Acknowledge.FSYNCED).isPresent(), "its WAITAOF answers too early");
        DurabilityCheck newer = new DurabilityCheck("redis_version:8.0.2\r\n", settings);
        assertEquals(Optional.empty(), newer.refusal(Acknowledge.FSYNCED));
        assertTrue(newer.needsWaitAof(Acknowledge.FSYNCED));
    }

    @Test
    void theUriSetsItAndABadValueIsRefusedWithTheAllowedOnes() {
        assertEquals(Acknowledge.FSYNCED, Acknowledge.in("redis://h?acknowledge=FSYNCED", Acknowledge.MEMORY));
        assertEquals(
                Acknowledge.replicated(2),
                Acknowledge.in("redis://h?timeout=1s&acknowledge=replicated(2)", Acknowledge.MEMORY));
        assertEquals(Acknowledge.PERSISTED, Acknowledge.in("redis://h?acknowledge=persisted", Acknowledge.MEMORY));
        assertEquals(Acknowledge.FSYNCED, Acknowledge.in("redis://h", Acknowledge.FSYNCED));
        for (String wrong : List.of("disk", "replicated(0)", "replicated(11)", "")) {
            assertThrows(
                    IllegalArgumentException.class,
                    () -> Acknowledge.in("redis://h?acknowledge=" + wrong, Acknowledge.MEMORY),
                    wrong);
        }
    }
}
