package io.sinkron.examples.process;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.examples.testkit.ApiCaller;
import io.sinkron.examples.testkit.LocalNodes;
import io.sinkron.examples.testkit.Program;
import io.sinkron.examples.testkit.Specification;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Two servers with the host names that containers often have. A hosts file of the JVM leads them to loopback. */
@Tag("slow")
class UnderscoreHostsTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    private static final List<Program> SERVERS = new ArrayList<>();

    @TempDir
    private static Path folder;

    private static List<Integer> ports;

    @BeforeAll
    static void start() throws Exception {
        ports = LocalNodes.freePorts(4);
        Files.writeString(folder.resolve("hosts"), "127.0.0.1 localhost shop_n1_1 shop_n2_1 another_name\n");
        for (int node = 1; node <= 2; node++) {
            SERVERS.add(program(
                    "server",
                    "--id=n" + node,
                    "--peers=n1=shop_n1_1:" + ports.get(0) + ",n2=shop_n2_1:" + ports.get(3),
                    "--http=shop_n" + node + "_1:" + ports.get(node),
                    "--data-dir=" + folder.resolve("n" + node)));
        }
        for (Program server : SERVERS) {
            server.awaitLine(line -> line.startsWith("ready "), PATIENCE);
        }
    }

    @AfterAll
    static void stop() throws InterruptedException {
        for (Program server : SERVERS) {
            server.kill();
        }
    }

    private static Program program(String... arguments) throws IOException {
        List<String> code = new ArrayList<>(List.of("-Djdk.net.hosts.file=" + folder.resolve("hosts")));
        code.addAll(Program.PRESENT);
        return Program.start(List.of(), code, Map.of(), arguments);
    }

    private static String run(int status, String command) throws Exception {
        try (Program program = program(command.split(" ", -1))) {
            int ended = program.await(PATIENCE);
            String said = program.out() + " " + program.err();
            assertEquals(status, ended, said);
            return said;
        }
    }

    private static ApiCaller first() {
        return new ApiCaller(new Specification(), "http://127.0.0.1:" + ports.get(1));
    }

    @Test
    void aRequestIsRelayed() {
        assertEquals("n2", first().call("GET", "/cluster?at=n2").is(200).text("node"));
    }

    @Test
    void theFindingsOfAllMembersAreCollected() {
        String findings =
                first().call("GET", "/findings?scope=cluster").is(200).body().toString();
        assertTrue(findings.contains("\"asked\":[\"n1\",\"n2\"]") && !findings.contains("data-missing"), findings);
    }

    @Test
    void theEventsOfAllMembersArrive() throws Exception {
        HttpRequest request = HttpRequest.newBuilder(URI.create(first().url() + "/events?scope=cluster"))
                .build();
        Stream<String> lines = HttpClient.newHttpClient()
                .send(request, HttpResponse.BodyHandlers.ofLines())
                .body();
        assertTrue(CompletableFuture.supplyAsync(() -> lines.anyMatch(line -> line.contains("\"node\":\"n2\",")))
                .get(30, TimeUnit.SECONDS));
    }

    @Test
    void commandsTakeSuchAUrlAndPassOverAnUnknownName() throws Exception {
        String url = " --url no_such_host:1,http://another_name:" + ports.get(2) + "/";
        assertTrue(run(0, "cluster status" + url).contains("n2"));
        run(0, "cluster backup " + folder.resolve("backup") + url);
        run(0, "load --rate 20 --seconds 1 --connections 1 --url another_name:" + ports.get(2));
    }
}
