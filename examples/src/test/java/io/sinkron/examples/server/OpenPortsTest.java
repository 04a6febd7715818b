package io.sinkron.examples.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Keytool;
import io.sinkron.examples.testkit.ApiCaller;
import io.sinkron.examples.testkit.LocalNodes;
import io.sinkron.examples.testkit.Program;
import io.sinkron.examples.testkit.Specification;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A server listens outside loopback only with TLS and tokens, or with {@code --insecure}. */
@Tag("slow")
class OpenPortsTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    private static List<Path> tls;
    private static Path tokens;

    @TempDir
    private Path directory;

    private int httpPort;

    @BeforeAll
    static void createFiles(@TempDir Path files) throws Exception {
        Keytool keytool = new Keytool(files);
        keytool.authority("ca");
        keytool.node("n1", "CN=n1", "ca");
        tls = keytool.files("n1", "ca");
        tokens = Files.writeString(files.resolve("tokens"), "secret admin\n");
    }

    /** Starts a server whose options these words describe. */
    private Program server(String words, Map<String, String> environment) throws IOException {
        List<Integer> ports = LocalNodes.freePorts(2);
        httpPort = ports.get(1);
        List<String> arguments = new ArrayList<>(List.of("server", "--id=n1", "--data-dir=" + directory.resolve("n1")));
        arguments.add((words.contains("client") ? "--servers=" : "--peers=n1=") + "127.0.0.1:" + ports.get(0));
        arguments.add((words.contains("open-port") ? "--bind=0.0.0.0:" : "--bind=127.0.0.1:") + ports.get(0));
        arguments.add((words.contains("open-api") ? "--http=0.0.0.0:" : "--http=127.0.0.1:") + httpPort);
        if (words.contains("tls")) {
            arguments.addAll(List.of("--tls-cert=" + tls.get(0), "--tls-key=" + tls.get(1), "--tls-ca=" + tls.get(2)));
        }
        if (words.contains("tokens")) {
            arguments.add("--token-file=" + tokens);
        }
        if (words.contains("insecure")) {
            arguments.add("--insecure");
        }
        return Program.start(environment, arguments.toArray(String[]::new));
    }

    @ParameterizedTest
    @CsvSource({
        "open-port tokens,   true,  false",
        "open-api tokens,    true,  false",
        "open-api tls,       false, true",
        "open-api client,    true,  true",
        "open-port open-api, true,  true"
    })
    void theRefusalNamesAllThatIsMissing(String words, boolean needsTls, boolean needsTokens) throws Exception {
        try (Program server = server(words, Map.of("SINKRON_INSECURE", "false"))) {
            assertEquals(1, server.await(PATIENCE));
            String error = server.err().toString();
            assertTrue(error.contains("other machines can reach 0.0.0.0:"), error);
            assertEquals(needsTls, error.contains("--tls-cert"), error);
            assertEquals(needsTokens, error.contains("--token-file"), error);
            assertTrue(error.contains("sinkron credentials") && error.contains("--insecure"), error);
            assertFalse(Files.exists(directory.resolve("n1")));
        }
    }

    @ParameterizedTest
    @CsvSource({"open-port tls", "open-port open-api tls tokens", "open-port open-api insecure"})
    void aProtectedOrInsecureServerStarts(String words) throws Exception {
        try (Program server = server(words, Map.of())) {
            server.awaitLine(line -> line.startsWith("ready"), PATIENCE);
            server.kill();
        }
    }

    @Test
    void aMisspeltVariableOpensNothingAndIsReported() throws Exception {
        try (Program server = server("open-api tls", Map.of("SINKRON_TOKENS_FILE", tokens.toString()))) {
            assertEquals(1, server.await(PATIENCE));
            assertTrue(server.out().toString().contains("(SINKRON_TOKEN_FILE)?"), server.out()::toString);
        }
    }

    @Test
    void theTokensOfAnInsecureServerStillApply() throws Exception {
        try (Program server = server("open-port open-api tokens", Map.of("SINKRON_INSECURE", "true"))) {
            server.awaitLine(line -> line.startsWith("ready"), PATIENCE);
            new ApiCaller(new Specification(), "http://127.0.0.1:" + httpPort)
                    .call("GET", "/cluster")
                    .is(401);
            server.kill();
        }
    }
}
