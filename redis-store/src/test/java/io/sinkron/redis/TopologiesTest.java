package io.sinkron.redis;

import static io.sinkron.redis.StoreCalls.bodies;
import static io.sinkron.redis.StoreCalls.enqueue;
import static io.sinkron.redis.StoreCalls.receive;
import static io.sinkron.redis.StoreCalls.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.lettuce.core.resource.Transports;
import io.sinkron.FreePorts;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueOp;
import io.sinkron.spi.StoreException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The kinds of Redis that a URI can name, beside one server, TLS and a cluster. */
@Tag("slow")
class TopologiesTest {
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(30);

    @TempDir
    private Path directory;

    private static void assertServes(String uri) throws Exception {
        try (RedisStores stores = RedisStores.connect(uri, RedisProcess.OPTIONS)) {
            assertEquals(
                    List.of("a"),
                    bodies(run(stores.queueStore(), "q", new QueueOp.Claim(), enqueue("a"), receive(1))
                            .get(2)));
        }
    }

    @Test
    void unixSocket() throws Exception {
        Assumptions.assumeTrue(
                Transports.NativeTransports.isDomainSocketSupported(),
                "a socket needs netty-transport-native-epoll or -kqueue on the class path");
        Path socket = directory.resolve("redis.sock");
        try (RedisProcess redis = RedisProcess.start("unixsocket", socket.toString())) {
            assertServes("redis-socket://" + socket);
            assertTrue(redis.command("EXISTS", "sinkron:{q}:meta").startsWith(":1"));
        }
    }

    @Test
    void sentinelNamesTheNextPrimary() throws Exception {
        String binary = RedisProcess.required();
        try (RedisProcess first = RedisProcess.startBinary(binary);
                RedisProcess second = RedisProcess.startBinary(binary, "replicaof", "127.0.0.1 " + first.port())) {
            second.awaitPrimary();
            String port = Integer.toString(FreePorts.next());
            Path file = directory.resolve("sentinel.conf");
            Files.writeString(
                    file,
                    "port " + port + "\nbind 127.0.0.1\ndir " + directory
                            + "\nsentinel monitor jobs 127.0.0.1 " + first.port()
                            + " 1\nsentinel down-after-milliseconds jobs 500\nsentinel failover-timeout jobs 5000\n");
            Process sentinel = new ProcessBuilder(binary, file.toString(), "--sentinel")
                    .redirectErrorStream(true)
                    .redirectOutput(directory.resolve("sentinel.log").toFile())
                    .start();
            try (RedisStores stores = connect("redis-sentinel://127.0.0.1:" + port + "#jobs")) {
                run(stores.queueStore(), "q", new QueueOp.Claim(), enqueue("kept"));
                second.awaitReply(":1", "HLEN", "sinkron:{q}:body");
                TimeUnit.SECONDS.sleep(1); // Sentinel has to have heard of the replica
                first.kill();
                assertEquals(List.of("kept"), bodies(untilItAnswers(stores)));
            } finally {
                sentinel.destroy();
                sentinel.waitFor();
            }
        }
    }

    private static RedisStores connect(String uri) throws Exception {
        long end = System.nanoTime() + PATIENCE_NANOS;
        while (true) {
            try {
                return RedisStores.connect(uri, RedisProcess.OPTIONS);
            } catch (IOException e) {
                assertTrue(System.nanoTime() < end, e.getMessage()); // Sentinel is still starting
            }
        }
    }

    private static QueueAnswer untilItAnswers(RedisStores stores) throws Exception {
        long end = System.nanoTime() + PATIENCE_NANOS;
        while (true) {
            try {
                return run(stores.queueStore(), "q", receive(1)).get(0);
            } catch (ExecutionException e) {
                assertTrue(e.getCause() instanceof StoreException && System.nanoTime() < end, e.getMessage());
                TimeUnit.MILLISECONDS.sleep(5);
            }
        }
    }
}
