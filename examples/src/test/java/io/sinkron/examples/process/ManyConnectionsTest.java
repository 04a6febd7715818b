package io.sinkron.examples.process;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.UnixOperatingSystemMXBean;
import io.sinkron.examples.testkit.ApiCaller;
import io.sinkron.examples.testkit.LocalNodes;
import io.sinkron.examples.testkit.Program;
import io.sinkron.examples.testkit.RawConnection;
import io.sinkron.examples.testkit.Specification;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Clients that do nothing: as many as would take every file that a process may open, and ten thousand. */
@Tag("slow")
@EnabledOnOs(OS.LINUX)
class ManyConnectionsTest {
    private static final int OPEN_FILES = 400;
    private static final int MANY = 10_000;
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    @TempDir
    private Path directory;

    @Test
    @Timeout(300)
    void idleConnectionsDoNotExhaustTheOpenFiles() throws Exception {
        List<Integer> ports = LocalNodes.freePorts(2);
        List<String> limited = List.of("bash", "-c", "ulimit -n " + OPEN_FILES + " && exec \"$@\"", "-");
        List<Socket> idle = new ArrayList<>();
        try (Program server = start(limited, ports)) {
            // The API's port is open before the log is, so the clients come first.
            while (idle.size() < 2 * OPEN_FILES) {
                try {
                    idle.add(new Socket(InetAddress.getByName("127.0.0.1"), ports.get(1)));
                } catch (IOException notListeningYet) {
                    Thread.sleep(2);
                }
            }
            server.awaitLine(line -> line.startsWith("ready "), PATIENCE);
            for (Socket client : idle) {
                client.close();
            }
            ApiCaller api = new ApiCaller(new Specification(), "http://127.0.0.1:" + ports.get(1));
            awaitRoom(api);
            api.call("POST", "/queues/q/enqueue", "{'messages':[{'body':'x'}]}").is(201);
            assertClientsWaitWhileNoFileCanBeOpened(server, api, ports.get(1));
            server.terminate();
            assertEquals(0, server.await(PATIENCE), () -> server.out() + " " + server.err());
            assertTrue(
                    server.out().stream().anyMatch(line -> line.contains("Closed an HTTP connection")),
                    () -> "the operator is told: " + server.out());
        }
    }

    private Program start(List<String> by, List<Integer> ports) throws IOException {
        return Program.start(
                by,
                Map.of(),
                "server",
                "--id",
                "n1",
                "--peers",
                "n1=127.0.0.1:" + ports.get(0),
                "--http",
                "127.0.0.1:" + ports.get(1),
                "--data-dir",
                directory.resolve("n1").toString());
    }

    /** The server has a heap of 256 MiB. */
    @Test
    @Timeout(300)
    @Tag("long")
    void tenThousandIdleClientsSlowNobody() throws Exception {
        long mayOpen =
                ((UnixOperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean()).getMaxFileDescriptorCount();
        Assumptions.assumeTrue(mayOpen > MANY + 1_000, "this process may open only " + mayOpen + " files");
        List<Integer> ports = LocalNodes.freePorts(2);
        List<Socket> clients = new ArrayList<>();
        try (Program server = start(List.of(), ports)) {
            server.awaitLine(line -> line.startsWith("ready "), PATIENCE);
            ApiCaller api = new ApiCaller(new Specification(), "http://127.0.0.1:" + ports.get(1));
            for (int i = 0; i < MANY; i++) {
                clients.add(new Socket(InetAddress.getByName("127.0.0.1"), ports.get(1)));
            }
            assertServesWithinASecond(api);
        } finally {
            for (Socket client : clients) {
                client.close();
            }
        }
    }

    @Test
    @Timeout(300)
    void moreThanAThousandReadersOfEventsAreRefused() throws Exception {
        List<Integer> ports = LocalNodes.freePorts(2);
        List<RawConnection> readers = new ArrayList<>();
        try (Program server = start(List.of(), ports)) {
            server.awaitLine(line -> line.startsWith("ready "), PATIENCE);
            int status = 200;
            // A reader counts a moment after it got the head of its answer, so a few more may get in.
            while (status == 200 && readers.size() < 1_100) {
                RawConnection reader = new RawConnection(ports.get(1));
                readers.add(reader);
                status = reader.send("GET /events HTTP/1.1\r\nHost: localhost\r\n\r\n")
                        .readOne(false)
                        .status();
            }
            assertEquals(503, status);
            assertTrue(readers.size() > 1_000, "reader " + readers.size() + " was refused");
        } finally {
            for (RawConnection reader : readers) {
                reader.close();
            }
        }
    }

    /** Checks the fastest of some requests, as other programs may have the processor. */
    private static void assertServesWithinASecond(ApiCaller api) {
        long fastest = Long.MAX_VALUE;
        for (int i = 0; i < 10; i++) {
            long began = System.nanoTime();
            api.call("POST", "/queues/q/enqueue", "{'messages':[{'body':'x'}]}").is(201);
            fastest = Math.min(fastest, System.nanoTime() - began);
        }
        long millis = TimeUnit.NANOSECONDS.toMillis(fastest);
        assertTrue(millis < 1_000, "the fastest request took " + millis + " ms");
    }

    private static void assertClientsWaitWhileNoFileCanBeOpened(Program server, ApiCaller connected, int port)
            throws Exception {
        server.limitOpenFiles(3);
        try (RawConnection late = new RawConnection(port)) {
            late.send("GET /health/ready HTTP/1.1\r\nHost: localhost\r\n\r\n");
            server.awaitLine(line -> line.contains("Cannot accept HTTP connections"), PATIENCE);
            // The node measures its directory every second, which needs a file too.
            for (int i = 0; i < 10; i++) {
                connected
                        .call("POST", "/queues/q/enqueue", "{'messages':[{'body':'x'}]}")
                        .is(201);
                Thread.sleep(250);
            }
            server.limitOpenFiles(OPEN_FILES);
            assertEquals(200, late.read().status());
        }
    }

    /** The server notices a little later that clients are gone. */
    private static void awaitRoom(ApiCaller api) throws InterruptedException {
        long end = System.nanoTime() + PATIENCE.toNanos();
        while (true) {
            try {
                api.call("GET", "/health/ready").is(200);
                return;
            } catch (RuntimeException closed) {
                assertTrue(System.nanoTime() - end < 0, "there was no room for one more client");
                Thread.sleep(20);
            }
        }
    }
}
