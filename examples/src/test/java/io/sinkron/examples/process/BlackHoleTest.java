package io.sinkron.examples.process;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Keytool;
import io.sinkron.examples.server.Security;
import io.sinkron.examples.testkit.ApiCaller;
import io.sinkron.examples.testkit.Eventually;
import io.sinkron.examples.testkit.Program;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/**
 * Real processes with TLS, of which one is behind a network that drops large packets. {@code -Dsinkron.netns=true}, as
 * root on Linux.
 */
@EnabledIfSystemProperty(named = "sinkron.netns", matches = "true")
@Tag("long")
@Timeout(300)
class BlackHoleTest {
    @TempDir
    private Path directory;

    private Namespaces network;
    private ServerProcesses servers;
    private HttpClient http;
    private int leader;

    @BeforeEach
    void start() throws Exception {
        network = new Namespaces();
        Keytool keytool = new Keytool(directory);
        keytool.authority("ca");
        StringBuilder names = new StringBuilder("san=uri:sinkron://sinkron/member");
        IntStream.range(0, ServerProcesses.COUNT).forEach(i -> names.append(",ip:" + network.address(i)));
        // The long name makes the handshake need a large packet, as a certificate with an RSA key does.
        keytool.node("member", "CN=member,O=" + "o".repeat(1_000), "ca", "-ext", names.toString());
        List<Path> files = keytool.files("member", "ca");
        List<String> tls =
                List.of("--tls-cert=" + files.get(0), "--tls-key=" + files.get(1), "--tls-ca=" + files.get(2));
        servers = new ServerProcesses(directory, network, Program.PRESENT, tls);
        http = HttpClient.newBuilder()
                .sslContext(Security.trusting(files.get(2)))
                .build();
        leader =
                Integer.parseInt(field(call(0, "GET", "/cluster", ""), "leader").substring(1)) - 1;
    }

    @AfterEach
    void stop() throws Exception {
        if (servers != null) {
            servers.close();
        }
        network.close();
    }

    private HttpResponse<String> call(int node, String method, String path, String body) {
        URI url = URI.create("https://" + network.address(node) + ":" + servers.httpPort(node) + path);
        HttpRequest request = HttpRequest.newBuilder(url)
                .method(method, HttpRequest.BodyPublishers.ofString(body.replace('\'', '"')))
                .build();
        return http.sendAsync(request, HttpResponse.BodyHandlers.ofString()).join();
    }

    private static String field(HttpResponse<String> answer, String name) {
        return ApiCaller.json(answer.body()).required(name).asString();
    }

    private static String message(int bytes) {
        return "{'messages':[{'body':'" + "m".repeat(bytes) + "'}]}";
    }

    /** Sends to enough queues that each member owns one. */
    private boolean takesLargeMessages(int node) {
        return IntStream.range(0, 12)
                .allMatch(i -> call(node, "POST", "/queues/q" + i + "/enqueue?timeout_ms=2000", message(4_000))
                                .statusCode()
                        == 201);
    }

    private boolean hasWarnedOf(int node, int peer) {
        return servers.log(node).stream()
                .anyMatch(
                        line -> line.contains("node " + ServerProcesses.id(peer) + " answers") && line.contains("MTU"));
    }

    @Test
    void theClusterKeepsItsLocksAndServesWithTheLeaderBehindIt() throws Exception {
        int healthy = (leader + 1) % ServerProcesses.COUNT;
        String session = field(call(healthy, "POST", "/sessions", "{'ttl_ms':300000}"), "session");
        String acquire = "{'session':'" + session + "','mode':'exclusive'}";
        assertEquals(200, call(healthy, "POST", "/locks/kept/acquire", acquire).statusCode());
        network.dropLargePackets(leader);
        for (int node : List.of(healthy, (leader + 2) % ServerProcesses.COUNT)) {
            Eventually.await("large messages pass", () -> takesLargeMessages(node));
        }
        assertTrue(hasWarnedOf(healthy, leader) || hasWarnedOf(leader, healthy));
        String lock = call(healthy, "GET", "/locks/kept", "").body();
        assertTrue(lock.contains(session), lock);
    }

    @Test
    void aMemberThatStartsBehindItGetsASnapshot() throws Exception {
        int late = (leader + 1) % ServerProcesses.COUNT;
        servers.stop(late);
        Eventually.await("the others serve", () -> takesLargeMessages(leader));
        // A backup makes the leader take a snapshot, and discard all but 16 MiB of its log.
        for (int i = 0; i < 20; i++) {
            assertEquals(
                    201,
                    call(leader, "POST", "/queues/q0/enqueue", message(1_000_000))
                            .statusCode());
        }
        assertEquals(200, call(leader, "GET", "/cluster/backup", "").statusCode());
        network.dropLargePackets(late);
        servers.restart(late);
        Eventually.await("large messages pass", () -> takesLargeMessages(leader));
        String[] files = directory.resolve(ServerProcesses.id(late)).toFile().list();
        assertTrue(Stream.of(files).anyMatch(file -> file.endsWith(".snap")), List.of(files)::toString);
    }
}
