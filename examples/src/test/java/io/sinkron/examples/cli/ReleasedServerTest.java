package io.sinkron.examples.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.examples.testkit.ApiCaller;
import io.sinkron.examples.testkit.LocalNodes;
import io.sinkron.examples.testkit.Specification;
import io.sinkron.release.Surface;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvFileSource;

/** Lists the server's routes, fields, options, variables, exit statuses and metrics. */
class ReleasedServerTest {
    private static final String SEGMENT = "wal-0000000001.log";

    private static LocalNodes nodes;
    private static SortedSet<String> present;

    @TempDir
    private Path directory;

    @BeforeAll
    static void list() throws Exception {
        Specification specification = new Specification();
        nodes = LocalNodes.start(1, specification);
        ApiCaller node = nodes.node(0);
        // Some metrics appear with the first queue or refusal.
        node.call("POST", "/queues/jobs/enqueue", "{'messages':[{'body':'m'}]}").is(201);
        node.call("GET", "/queues/absent").is(404);

        ServerSurface surface = new ServerSurface();
        surface.addRoutes(specification.document());
        surface.addCommands(Cli.commands(new Streams(System.out, System.err, InputStream.nullInputStream())));
        surface.addMetrics(node.call("GET", "/metrics").is(200).response().body());
        present = surface.lines();
    }

    @AfterAll
    static void stop() {
        nodes.close();
    }

    @Test
    void surfaceListsTheRoutesOptionsAndMetrics() throws IOException {
        Surface.assertListed("server.txt", present);
    }

    /** The list has the routes of the specification, so this asks the server itself. */
    @Test
    void everyListedRouteIsServed() {
        assertEquals(
                List.of(),
                present.stream()
                        .filter(line -> line.matches("route \\S+ \\S+"))
                        .map(line -> line.substring("route ".length()))
                        .filter(route -> !nodes.api().routes().contains(route))
                        .toList());
    }

    @Test
    void aVariableSetsTheLevelOfTheLog() throws IOException {
        assertTrue(Files.readString(Path.of("src/main/resources/logback.xml")).contains("level=\"${SINKRON_LOG_LEVEL"));
    }

    @Timeout(60)
    @ParameterizedTest
    @CsvFileSource(resources = "/surface/exit-statuses.txt", delimiter = '|')
    void exitStatusesStay(int status, String variable, String command) throws IOException {
        Files.writeString(directory.resolve(SEGMENT), "This is no segment of a log.".repeat(200));
        List<String> arguments = new ArrayList<>();
        for (String word : command.split(" ", -1)) {
            arguments.addAll(
                    switch (word) {
                        case "URL" -> List.of("--url", nodes.node(0).url());
                        case "PEERS" ->
                            List.of(
                                    "--peers",
                                    "n1=127.0.0.1:" + LocalNodes.freePorts(1).get(0));
                        case "DAMAGED" -> List.of(directory.toString());
                        case "JOB" ->
                            List.of(
                                    Path.of(System.getProperty("java.home"), "bin", "java")
                                            .toString(),
                                    "-cp",
                                    "target/test-classes",
                                    Job.class.getName());
                        default -> List.of(word);
                    });
        }
        List<String> setting = variable == null ? List.of() : Arrays.asList(variable.split("=", 2));
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(output, true, UTF_8);
        Map<String, String> environment = setting.isEmpty() ? Map.of() : Map.of(setting.get(0), setting.get(1));
        assertEquals(
                status, Cli.run(arguments.toArray(String[]::new), environment, out, out), () -> output.toString(UTF_8));
    }

    /** Exits with 7 if it has the variables that {@code lock run} gives to its command. */
    public static final class Job {
        private Job() {}

        public static void main(String[] arguments) {
            System.exit(System.getenv().keySet().containsAll(List.of("SINKRON_FENCING_TOKEN", "SINKRON_JOB")) ? 7 : 3);
        }
    }
}
