package io.sinkron.examples.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.examples.testkit.LocalNodes;
import io.sinkron.examples.testkit.Specification;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class LoadCommandTest {
    @TempDir
    Path directory;

    @Test
    void everyRequestIsMeasured() throws Exception {
        Path report = directory.resolve("load.html");
        try (LocalNodes nodes = LocalNodes.start(1, new Specification())) {
            String url = "http://127.0.0.1:" + nodes.httpPort(0);
            String said = run(0, "load", "--url", url, "--rate", "90", "--seconds", "2", "--report", report.toString());
            for (String service : new String[] {"lock", "queue", "cache"}) {
                assertTrue(said.lines().anyMatch(line -> line.matches(service + " +60 .*")), said);
            }
            assertTrue(said.contains("no errors"), said);
            said = run(0, "load", "--url", url, "--rate", "30", "--seconds", "1", "--mix", "cache");
            assertTrue(said.lines().noneMatch(line -> line.startsWith("lock")), said);
        }
        String page = Files.readString(report);
        assertTrue(page.contains("<polyline points=\""), page);
        assertTrue(run(2, "load", "--rate", "0").contains("--rate"));
        assertTrue(run(2, "load", "--mix", "all").contains("--mix"));
        assertTrue(run(1, "load", "--url", "http://127.0.0.1:1").contains("cannot reach"));
    }

    @Test
    void anAnswerThatIsNotHttpIsBlamedOnThePort() throws Exception {
        try (ServerSocket other = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
            CompletableFuture<String> said =
                    CompletableFuture.supplyAsync(() -> run(1, "load", "--url", "127.0.0.1:" + other.getLocalPort()));
            try (Socket caller = other.accept()) {
                caller.getOutputStream().write("SSH-2.0-OpenSSH_9.2\r\n".getBytes(StandardCharsets.US_ASCII));
                assertTrue(said.join().contains("not HTTP; check that --url has the port"), said::join);
            }
        }
    }

    private static String run(int status, String... arguments) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        PrintStream printer = new PrintStream(out, true, StandardCharsets.UTF_8);
        int got = Cli.run(arguments, Map.of(), printer, printer);
        String said = out.toString(StandardCharsets.UTF_8);
        assertEquals(status, got, said);
        return said;
    }
}
