package io.sinkron.redis;

import static io.sinkron.redis.StoreCalls.bodies;
import static io.sinkron.redis.StoreCalls.enqueue;
import static io.sinkron.redis.StoreCalls.receive;
import static io.sinkron.redis.StoreCalls.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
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

/** The kinds of Redis that a URI can name, beside one server and a cluster. */
@Tag("slow")
class TopologiesTest {
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(30);

    @TempDir
    private Path directory;

    private static void assertServes(String uri) throws Exception {
        try (RedisStores stores = RedisStores.connect(uri, RedisOptions.DEFAULT)) {
            assertEquals(
                    List.of("a"),
                    bodies(run(stores.queueStore(), "q", new QueueOp.Claim(), enqueue("a"), receive(1))
                            .get(2)));
        }
    }

    private static String installed() {
        String binary = RedisProcess.installed().orElse("");
        Assumptions.assumeFalse(binary.isEmpty(), "this needs a redis-server on the path");
        return binary;
    }

    private void openssl(String... arguments) throws Exception {
        String[] command = new String[arguments.length + 1];
        command[0] = "openssl";
        System.arraycopy(arguments, 0, command, 1, arguments.length);
        try {
            Process process = new ProcessBuilder(command)
                    .directory(directory.toFile())
                    .redirectErrorStream(true)
                    .redirectOutput(directory.resolve("openssl.log").toFile())
                    .start();
            assertEquals(0, process.waitFor(), () -> "see " + directory);
        } catch (IOException e) {
            Assumptions.abort("TLS needs openssl for a certificate: " + e.getMessage());
        }
    }

    @Test
    void tls() throws Exception {
        String binary = installed();
        openssl(
                "req",
                "-x509",
                "-newkey",
                "rsa:2048",
                "-nodes",
                "-keyout",
                "key.pem",
                "-out",
                "cert.pem",
                "-days",
                "2",
                "-subj",
                "/CN=127.0.0.1");
        String port = Integer.toString(FreePorts.next());
        try (RedisProcess redis = RedisProcess.startBinary(
                binary,
                "tls-port",
                port,
                "tls-cert-file",
                directory.resolve("cert.pem").toString(),
                "tls-key-file",
                directory.resolve("key.pem").toString(),
                "tls-auth-clients",
                "no")) {
            assertServes("rediss://127.0.0.1:" + port + "?verifyPeer=NONE");
            assertTrue(redis.command("EXISTS", "sinkron:{q}:meta").startsWith(":1"));
            IOException unknown = assertThrows(
                    IOException.class,
                    () -> RedisStores.connect("rediss://127.0.0.1:" + port, RedisOptions.DEFAULT)
                            .close());
            assertTrue(unknown.getMessage().contains("certification path"), unknown.getMessage());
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
        String binary = installed();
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
                return RedisStores.connect(uri, RedisOptions.DEFAULT);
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
