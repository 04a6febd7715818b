package io.sinkron.examples.demo;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Codec;
import io.sinkron.Sinkron;
import io.sinkron.examples.testkit.Program;
import io.sinkron.lock.LockAdministration;
import io.sinkron.transport.netty.NettyTransport;
import java.io.InputStream;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The tour, as a stranger would start it. */
@Tag("slow")
class DemoTest {
    @Test
    void theDemoServesClients(@TempDir Path directory) throws Exception {
        try (DemoCluster demo = DemoCluster.start(directory, 0, Optional.empty())) {
            demo.awaitReady();
            String address =
                    demo.node(demo.all().get(0)).cluster().members().get(0).address();
            try (Sinkron client = Sinkron.client()
                    .servers(address)
                    .transport(NettyTransport.create())
                    .start()) {
                client.awaitReady(Duration.ofSeconds(30));
                client.queue("q", Codec.utf8()).send("hello");
                assertEquals(1, client.queue("q", Codec.utf8()).stats().ready());
            }
        }
    }

    @Test
    @SuppressWarnings("try") // The shop works in the background.
    void theShopRunsAScheduledJob(@TempDir Path directory) throws Exception {
        try (DemoCluster demo = DemoCluster.start(directory, 0, Optional.empty())) {
            demo.awaitReady();
            LockAdministration locks = demo.node(demo.all().get(0)).locks().administration();
            try (Shop shop = Shop.open(demo)) {
                long end = System.nanoTime() + Duration.ofSeconds(60).toNanos();
                while (locks.ticks("stocktaking", "", 1).ticks().isEmpty()) {
                    assertTrue(System.nanoTime() - end < 0, "the job has not run");
                    Thread.sleep(100);
                }
            }
        }
    }

    @Test
    void theDemoUsesOtherPortsIfADefaultPortIsInUse() throws Exception {
        try (ServerSocket other = new ServerSocket()) {
            try {
                other.bind(new InetSocketAddress(DemoCluster.HOST, 8082));
            } catch (BindException e) {
                // Another program has the port, which serves this test just as well.
            }
            try (Program demo = Program.start("demo")) {
                String line = demo.awaitLine(each -> each.contains("serve HTTP at "), Duration.ofSeconds(90));
                URI first = URI.create(line.replaceFirst(".* at (\\S+) .*", "$1"));
                assertNotEquals(8081, first.getPort());
                try (InputStream page =
                        first.toURL().openConnection(Proxy.NO_PROXY).getInputStream()) {
                    assertTrue(new String(page.readAllBytes(), StandardCharsets.UTF_8).contains("<html"));
                }
                demo.terminate(); // lets the demo remove its directory
                demo.await(Duration.ofSeconds(90));
            }
        }
    }

    @Test
    void everyCheckOfTheTourHoldsAndNothingIsLeftBehind() throws Exception {
        try (Program demo = Program.start("demo", "--once", "--http-port", "0")) {
            int status = demo.await(Duration.ofSeconds(90));
            List<String> out = demo.out();
            assertEquals(0, status, () -> String.join("\n", out));
            assertEquals(List.of(), demo.err());
            assertTrue(out.stream().filter(line -> line.contains("✓")).count() >= 20);
            assertTrue(out.stream().noneMatch(line -> line.contains("✗")));
            String last = out.get(out.size() - 1);
            assertTrue(last.startsWith("All ") && last.contains("checks held"), last);
            String first = out.get(0);
            Path directory = Path.of(first.substring(first.indexOf(" in /") + 4, first.length() - 1));
            assertFalse(Files.exists(directory), "the temporary directory is still there: " + directory);
        }
    }
}
