package io.sinkron.examples.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.examples.testkit.LocalNodes;
import io.sinkron.examples.testkit.Program;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A command builds and loads only what it needs, and leaves no thread that would delay its exit. */
class CommandStartTest {
    private static String output(int status, String... arguments) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        PrintStream both = new PrintStream(bytes, true, StandardCharsets.UTF_8);
        assertEquals(status, Cli.run(arguments, Map.of(), both, both));
        return bytes.toString(StandardCharsets.UTF_8);
    }

    @Test
    void everyCommandIsListedAndHasTheSameHelpOnItsOwn() {
        String missing = output(2);
        Cli.commands(new Streams(System.out, System.err, System.in))
                .getSubcommands()
                .forEach((name, command) -> {
                    assertTrue(missing.contains(" " + name), missing);
                    assertEquals(command.getUsageMessage(), output(0, name, "--help"));
                });
    }

    @Test
    @Tag("slow")
    void aPlainClientLoadsNoTlsAndItsThreadsEnd() throws Exception {
        // The young generation is large, because a garbage collection would end an abandoned client too.
        List<String> code = List.of(
                "-Xlog:class+load",
                "-Xmn200m",
                "-cp",
                System.getProperty("java.class.path"),
                PlainClient.class.getName());
        try (Program program = Program.start(List.of(), code, Map.of())) {
            assertEquals(
                    0, program.await(Duration.ofMinutes(1)), () -> program.err().toString());
            assertTrue(program.out().stream().anyMatch(line -> line.contains(".HttpClientImpl$SelectorManager")));
            assertFalse(program.out().stream().anyMatch(line -> line.contains(" sun.security.ssl.SSLContextImpl")));
        }
    }

    /** Has a JVM of its own, in which nothing else loads classes or starts threads. */
    public static final class PlainClient {
        private PlainClient() {}

        public static void main(String[] arguments) throws Exception {
            output(
                    1,
                    "cluster",
                    "status",
                    "--url=127.0.0.1:" + LocalNodes.freePorts(1).getFirst());
            for (Thread thread : Thread.getAllStackTraces().keySet()) {
                if (thread.getName().startsWith("HttpClient-")) {
                    assertTrue(thread.join(Duration.ofSeconds(30)), thread.getName());
                }
            }
        }
    }
}
