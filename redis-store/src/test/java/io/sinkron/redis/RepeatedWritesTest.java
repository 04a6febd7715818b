package io.sinkron.redis;

import static io.sinkron.redis.StoreCalls.EPOCH;
import static io.sinkron.redis.StoreCalls.ackOf;
import static io.sinkron.redis.StoreCalls.enqueue;
import static io.sinkron.redis.StoreCalls.eventually;
import static io.sinkron.redis.StoreCalls.failureOf;
import static io.sinkron.redis.StoreCalls.nonce;
import static io.sinkron.redis.StoreCalls.receive;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.common.FeatureLevel;
import io.sinkron.spi.MemoryOp;
import io.sinkron.spi.MemoryValue;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueOp;
import io.sinkron.spi.StoreException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * From Redis 7.2 on, {@code WAIT} covers only the writes of its own connection. So a call that finds its work done must
 * not be acknowledged merely because it wrote nothing. In each test the only replica stands still.
 */
@Tag("slow")
class RepeatedWritesTest {
    private static final RedisOptions OPTIONS =
            RedisProcess.OPTIONS.withAcknowledge(Acknowledge.replicated(1), Duration.ofMillis(50));

    private static RedisProcess primary;
    private static RedisProcess replica;

    private final Bytes key = nonce();
    private final MemoryOp put = new MemoryOp.PutIfNewer(key, 1, new MemoryValue(5, false, key, 0, List.of()));
    private RedisStores stores;
    private RedisStores other;

    @BeforeAll
    static void start() {
        String binary = RedisProcess.withWaitAof();
        primary = RedisProcess.startBinary(binary);
        replica = RedisProcess.startBinary(binary);
        replica.command("REPLICAOF", "127.0.0.1", primary.port());
        replica.awaitPrimary();
        // This user loads no functions, which would be a write of each new connection.
        DocumentedUser.create(primary, "sinkron");
        primary.command("ACL", "SETUSER", "sinkron", "+wait");
    }

    @AfterAll
    static void stop() {
        if (primary != null) {
            primary.close();
            replica.close();
        }
    }

    @BeforeEach
    void connect() throws Exception {
        primary.command("FLUSHALL");
        String uri = primary.uri().replace("//", "//" + DocumentedUser.CREDENTIALS);
        stores = RedisStores.connect(uri, OPTIONS);
        other = RedisStores.connect(uri, OPTIONS);
        stores.queueStore().featureLevel(FeatureLevel.V2);
    }

    @AfterEach
    void close() {
        replica.resume();
        stores.close();
        other.close();
    }

    @Test
    void aRepeatedPutWaitsForTheReplica() throws Exception {
        assertRepetitionWaits(() -> stores.memoryStore().execute(List.of(put)));
    }

    @Test
    void aPutThatAnotherNodeHasMadeWaitsForTheReplica() throws Exception {
        replica.pause();
        assertUnconfirmed(() -> other.memoryStore().execute(List.of(put)));
        assertUnconfirmed(() -> stores.memoryStore().execute(List.of(put)));
    }

    @Test
    void aRepeatedRemovalOfKeysWaitsForTheReplica() throws Exception {
        eventually(() -> stores.memoryStore().execute(List.of(put)));
        MemoryOp sweep = new MemoryOp.Sweep(Bytes.wrap(new byte[] {0}), Bytes.wrap(new byte[] {-1, -1}), "", 1_000);
        assertRepetitionWaits(() -> stores.memoryStore().execute(List.of(sweep)));
    }

    @Test
    void aReadDoesNotShowWhatAnEarlierViewHasLeftUnconfirmed() throws Exception {
        eventually(() -> stores.memoryStore().execute(List.of(new MemoryOp.GetFenced(key, 1))));
        replica.pause();
        assertUnconfirmed(() -> other.memoryStore().execute(List.of(put)));
        assertUnconfirmed(() -> other.memoryStore().execute(List.of(new MemoryOp.GetFenced(key, 2))));
        assertUnconfirmed(() -> stores.memoryStore().execute(List.of(new MemoryOp.GetFenced(key, 2))));
    }

    @Test
    void laterReadsOfAViewWriteNothing() throws Exception {
        List<MemoryOp> read = List.of(new MemoryOp.GetFenced(key, 1));
        eventually(() -> stores.memoryStore().execute(read));
        String before = changes();
        eventually(() -> stores.memoryStore().execute(read));
        assertEquals(before, changes());
    }

    @Test
    void aRepeatedAckWaitsForTheReplica() throws Exception {
        eventually(() -> queue("q", new QueueOp.Claim(), enqueue("a")));
        QueueOp ack =
                ackOf(eventually(() -> queue("q", enqueue("b"), receive(1))).get(1));
        assertRepetitionWaits(() -> queue("q", ack));
    }

    @Test
    void aRepeatedDropWaitsForTheReplicaThoughTheSharedFenceKnowsItsCaller() throws Exception {
        eventually(() -> queue("q", new QueueOp.Claim(), enqueue("a")));
        replica.pause();
        assertUnconfirmed(() -> queue("q", new QueueOp.Drop()));
        // As if a call for another absent queue had noted the caller's next turn, over another connection.
        String caller = primary.command("HVALS", "sinkron:fence")
                .lines()
                .filter(line -> line.contains(" "))
                .findFirst()
                .orElseThrow();
        String[] nameAndTurn = caller.split(" ", 2);
        primary.command(
                "HSET", "sinkron:fence", nameAndTurn[0], nameAndTurn[0] + " " + (Long.parseLong(nameAndTurn[1]) + 1));
        reconnect();
        assertUnconfirmed(() -> queue("q", new QueueOp.Drop()));
    }

    private CompletionStage<List<QueueAnswer>> queue(String name, QueueOp... operations) {
        return stores.queueStore().execute(name, EPOCH, List.of(operations));
    }

    private <T> void assertRepetitionWaits(Supplier<CompletionStage<T>> call) throws Exception {
        replica.pause();
        assertUnconfirmed(call);
        reconnect();
        assertUnconfirmed(call);
        replica.resume();
        eventually(call);
    }

    /** Ends the connections. A listing uses the queues' one, and changes no turn when it fails. */
    private void reconnect() throws Exception {
        primary.command("CLIENT", "KILL", "USER", "sinkron");
        eventually(stores.queueStore()::queues);
    }

    /** Repeats a call until it reaches Redis. It must fail each time. */
    private static <T> void assertUnconfirmed(Supplier<CompletionStage<T>> call) throws InterruptedException {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(30);
        StoreException failure = failureOf(call.get());
        while (!failure.getMessage().contains("0 of 1 replicas")) {
            assertTrue(System.nanoTime() < end, failure.getMessage());
            TimeUnit.MILLISECONDS.sleep(5);
            failure = failureOf(call.get());
        }
        assertTrue(failure.isMaybeApplied());
    }

    private static String changes() {
        return primary.command("INFO", "persistence")
                .lines()
                .filter(line -> line.startsWith("rdb_changes_since_last_save"))
                .findFirst()
                .orElseThrow();
    }
}
