package io.sinkron.redis;

import static io.sinkron.redis.StoreCalls.awaitFinding;
import static io.sinkron.redis.StoreCalls.awaitNo;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.Finding;
import io.sinkron.FindingCode;
import io.sinkron.ServiceKind;
import io.sinkron.Sinkron;
import io.sinkron.TestLog;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.PutOptions;
import io.sinkron.cluster.NodeEvent;
import io.sinkron.lock.LockHandle;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.QueueFullException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** A node whose Redis is away, refuses its password, or is full. Its locks go on, also over a restart. */
@Tag("slow")
class RedisAwayTest {
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    @TempDir
    Path directory;

    private final RedisProcess redis = RedisProcess.start("appendonly", "yes", "appendfsync", "always");
    private Sinkron node;

    @AfterEach
    void stop() {
        if (node != null) {
            node.close();
        }
        redis.close();
    }

    @Test
    void aHealthyStartAndStopLogNoWarningAndBeginOneView() throws Exception {
        Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
        ListAppender<ILoggingEvent> lines = new ListAppender<>();
        lines.start();
        TestLog.awaitWritten();
        root.addAppender(lines);
        try {
            serve(redis.uri());
            assertEquals(1, node.cluster().status().active().epoch());
            node.close();
        } finally {
            TestLog.awaitWritten();
            root.detachAppender(lines);
        }
        assertEquals(
                List.of(),
                lines.list.stream()
                        .filter(line -> line.getLevel().isGreaterOrEqual(Level.WARN))
                        .map(ILoggingEvent::getFormattedMessage)
                        .toList());
    }

    @Test
    void aNodeRestartsWithoutItsRedisServesLocksAndTakesUpTheRestLater() throws Exception {
        serve(redis.uri());
        assertEquals(List.of(), findings());
        redis.kill();
        awaitFinding(this::findings, FindingCode.REDIS_AWAY, redis.port());
        assertServesOnlyLocks();

        node.close();
        start(redis.uri());
        assertServesOnlyLocks();
        awaitFinding(this::findings, FindingCode.REDIS_AWAY, redis.port());

        redis.restart();
        assertTakesUpTheRest(FindingCode.REDIS_AWAY);
        assertFalse(
                node.internals().recentEvents().stream().anyMatch(past -> past.event() instanceof NodeEvent.LeaseLost),
                "the view that another server begins costs no lease");
    }

    @Test
    void aNodeRestartsWithAPasswordThatRedisRefusesAndNeverShowsIt() throws Exception {
        redis.command("ACL", "SETUSER", "sinkron", "on", ">secret", "~*", "+@all");
        String uri = redis.uri().replace("//", "//" + DocumentedUser.CREDENTIALS);
        serve(uri);
        redis.command("ACL", "SETUSER", "sinkron", "resetpass", ">next");
        redis.command("CLIENT", "KILL", "USER", "sinkron");
        awaitFinding(this::findings, FindingCode.REDIS_ACCESS_DENIED, "WRONGPASS");

        node.close();
        start(uri);
        assertServesOnlyLocks();
        Finding denied = awaitFinding(this::findings, FindingCode.REDIS_ACCESS_DENIED, "WRONGPASS");
        assertFalse((denied + Files.readString(directory.resolve("redis"))).contains("secret"));

        redis.command("ACL", "SETUSER", "sinkron", ">secret");
        assertTakesUpTheRest(FindingCode.REDIS_ACCESS_DENIED);
    }

    @Test
    void aRedisThatTheNodeHasNotServedWithMustAnswer() throws Exception {
        RedisStores.connect(redis.uri(), RedisProcess.OPTIONS, directory).close();
        redis.kill();
        assertThrows(IOException.class, () -> start(redis.uri()));
        redis.restart();
        serve(redis.uri());
        node.close();
        redis.kill();
        assertThrows(IOException.class, () -> start(redis.uri() + "/1"));
        assertThrows(
                IOException.class,
                () -> RedisStores.connect(redis.uri(), RedisProcess.OPTIONS.withPrefix("other"), directory));
    }

    @Test
    @Tag("long")
    void aRedisClusterIsTakenUpWhenItReturns() throws Exception {
        try (ClusterProcesses cluster = new ClusterProcesses()) {
            serve(cluster.node(0).uri());
            node.close();
            cluster.node(0).pause();
            start(cluster.node(0).uri());
            assertServesOnlyLocks();
            awaitFinding(this::findings, FindingCode.REDIS_AWAY, cluster.node(0).port());
            cluster.node(0).resume();
            assertTakesUpTheRest(FindingCode.REDIS_AWAY);

            cluster.node(2).command("CONFIG", "SET", "maxmemory", "1");
            awaitFinding(this::findings, FindingCode.REDIS_FULL, cluster.node(2).port());
            node.close();
        }
    }

    @Test
    void aFullRedisLeavesTheNodeReadyToMakeRoom() throws Exception {
        serve(redis.uri());
        redis.command("CONFIG", "SET", "maxmemory", "1");
        var _ = cache().putAsync("refused", "value", PutOptions.DEFAULT, CallOptions.DEFAULT);
        QueueFullException full = assertThrows(QueueFullException.class, () -> queue().send("refused"));
        assertTrue(full.getMessage().contains("Redis"), full.getMessage());
        awaitFinding(this::findings, FindingCode.REDIS_FULL, "maxmemory");
        assertLocks();
        assertKeptItsData();
        assertTrue(cache().remove("key"));
        assertTrue(node.cluster().isReady(), () -> findings().toString());

        redis.command("CONFIG", "SET", "maxmemory", "0");
        awaitNo(this::findings, FindingCode.REDIS_FULL);
    }

    private void start(String uri) throws IOException {
        RedisStores stores = RedisStores.connect(uri, RedisProcess.OPTIONS, directory);
        node = Sinkron.builder()
                .node("n1")
                .dataDirectory(directory)
                .logSegmentBytes(1 << 20)
                .queueStore(stores.queueStore())
                .memoryStore(stores.memoryStore())
                .start();
    }

    private void serve(String uri) throws Exception {
        start(uri);
        node.awaitReady(PATIENCE);
        queue().send("message");
        cache().put("key", "value");
        long end = System.nanoTime() + PATIENCE.toNanos();
        while (!Files.exists(directory.resolve("redis"))) {
            assertTrue(System.nanoTime() < end, "the directory names no Redis");
            Thread.sleep(10);
        }
    }

    private void assertLocks() {
        try (LockHandle held = node.locks().lock("job", PATIENCE)) {
            assertTrue(held.isValid());
        }
    }

    private void assertServesOnlyLocks() throws InterruptedException {
        assertLocks();
        long end = System.nanoTime() + PATIENCE.toNanos();
        // Each service has its own connection, and notices the loss by itself.
        while (!node.cluster().isReady(ServiceKind.LOCKS)
                || node.cluster().isReady(ServiceKind.QUEUES)
                || node.cluster().isReady(ServiceKind.CACHES)) {
            assertTrue(System.nanoTime() < end, () -> findings().toString());
            Thread.sleep(10);
        }
        assertFalse(node.cluster().isReady());
    }

    private void assertTakesUpTheRest(FindingCode trouble) throws Exception {
        node.awaitReady(PATIENCE);
        awaitNo(this::findings, trouble);
        assertKeptItsData();
    }

    private void assertKeptItsData() {
        var delivery = queue().receive(1, PATIENCE).get(0);
        assertEquals("message", delivery.value());
        delivery.ack();
        assertEquals(Optional.of("value"), cache().get("key"));
    }

    private List<Finding> findings() {
        return node.cluster().findings();
    }

    private MessageQueue<String> queue() {
        return node.queue("jobs", Codec.utf8());
    }

    private CoherentCache<String, String> cache() {
        return node.cache("pages", Codec.utf8(), Codec.utf8());
    }
}
