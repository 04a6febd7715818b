package io.sinkron.examples.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.examples.testkit.LocalNodes;
import io.sinkron.examples.testkit.Program;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** A server warns of a misspelt variable, such as the one that a wrong key in the Helm chart's options becomes. */
class UnknownVariablesTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            SINKRON_STATE_BUGDET  | did you mean 'state-budget' (SINKRON_STATE_BUDGET)?
            SINKRON_UPGRADE_DELAY | did you mean 'upgrade-delay-ms' (SINKRON_UPGRADE_DELAY_MS)?
            SINKRON_LOGLEVEL      | did you mean 'log-level' (SINKRON_LOG_LEVEL)?
            SINKRON_redis         | did you mean 'redis' (SINKRON_REDIS)?
            SINKRON_PORT          | 'sinkron server --help' lists the options
            """)
    void theWarningNamesTheNearestOptionButNoValue(String variable, String advice) {
        assertEquals(
                List.of("The variable " + variable + " is ignored, because there is no such option; " + advice),
                warnings(Map.of(variable, "secret")));
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            PATH,                            /bin
            SINKRON_STATE_BUDGET,            128m
            SINKRON_LOG_LEVEL,               info
            SINKRON_JAVA_OPTS,               -Xmx1g
            SINKRON_CONFIG,                  ''
            SINKRON_URL,                     http://127.0.0.1:8081
            SINKRON_HTTP_HOST,               0.0.0.0
            SINKRON_FENCING_TOKEN,           7
            SINKRON_SERVICE_HOST,            10.0.0.1
            SINKRON_0_SERVICE_PORT_PEERS,    7401
            SINKRON_CLIENT_PORT,             tcp://10.0.0.1:7401
            SINKRON_HTTP_PORT_8081_TCP_ADDR, 10.0.0.1
            """)
    void aVariableWithAPurposeCausesNoWarning(String variable, String value) {
        assertEquals(List.of(), warnings(Map.of(variable, value)));
    }

    @Test
    @Tag("slow")
    void aServerLogsTheWarningInItsFormatAndStarts(@TempDir Path directory) throws Exception {
        Map<String, String> environment = Map.of(
                "SINKRON_ID", "n1",
                "SINKRON_PEERS", "n1=127.0.0.1:" + LocalNodes.freePorts(1).get(0),
                "SINKRON_HTTP", "127.0.0.1:0",
                "SINKRON_DATA_DIR", directory.toString(),
                "SINKRON_LOG_FORMAT", "json",
                "SINKRON_STATE_BUGDET", "128m");
        List<String> code = new ArrayList<>(Program.PRESENT);
        code.add(0, "-Dlogback.configurationFile=logback.xml"); // the tests' configuration has no JSON
        try (Program server = Program.start(List.of(), code, environment, "server")) {
            server.awaitLine(line -> line.contains("ready node=n1"), PATIENCE);
            JsonNode warning = new ObjectMapper().readTree(server.awaitLine(line -> line.contains("BUGDET"), PATIENCE));
            assertEquals("WARN", warning.get("level").asString());
            assertEquals(
                    warnings(environment),
                    List.of(warning.get("formattedMessage").asString()));
        }
    }

    private static List<String> warnings(Map<String, String> environment) {
        CommandLine line = Cli.commands(new Streams(System.out, System.err, System.in));
        return OptionSources.of(line, new String[0], environment)
                .warningsOfUnknownVariables(line.getSubcommands().get("server"));
    }
}
