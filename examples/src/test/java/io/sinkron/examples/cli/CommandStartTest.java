package io.sinkron.examples.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.examples.testkit.Program;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.lang.ref.Reference;
import java.net.http.HttpClient;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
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
        List<String> code =
                List.of("-Xlog:class+load", "-cp", System.getProperty("java.class.path"), PlainClient.class.getName());
        try (Program program = Program.start(List.of(), code, Map.of())) {
            assertEquals(
                    0, program.await(Duration.ofMinutes(1)), () -> program.err().toString());
            assertFalse(program.out().stream().anyMatch(line -> line.contains(" sun.security.ssl.SSLContextImpl")));
        }
    }

    /** Has a JVM of its own, because it stops all clients. */
    public static final class PlainClient {
        private PlainClient() {}

        public static void main(String[] arguments) throws InterruptedException {
            Set<Thread> before = Thread.getAllStackTraces().keySet();
            HttpClient client = HttpClients.create(List.of("http://127.0.0.1"), Optional.empty());
            Set<Thread> started = new HashSet<>(Thread.getAllStackTraces().keySet());
            started.removeAll(before);
            assertFalse(started.isEmpty());
            HttpClients.stopAll();
            try {
                for (Thread thread : started) {
                    thread.join();
                }
            } finally {
                Reference.reachabilityFence(client);
            }
        }
    }
}
