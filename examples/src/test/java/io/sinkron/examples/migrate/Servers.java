package io.sinkron.examples.migrate;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.examples.testkit.ApiCaller;
import io.sinkron.examples.testkit.LocalNodes;
import io.sinkron.examples.testkit.Program;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/** The processes n1 to n3, and n4 as one that joins, of either release. The old one's API has no specification here. */
final class Servers implements AutoCloseable {
    static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final int FOUNDERS = 3;

    private final List<Integer> ports = LocalNodes.freePorts(2 * (FOUNDERS + 1));
    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final Map<Integer, Program> running = new TreeMap<>();

    Servers() throws IOException {}

    String address(int node) {
        return "127.0.0.1:" + ports.get(2 * node - 2);
    }

    String peers() {
        return Stream.of(1, 2, 3).map(node -> "n" + node + "=" + address(node)).collect(Collectors.joining(","));
    }

    /** Starts nodes on the directories of their names, and waits until the founders among them serve. */
    void start(List<String> code, Path directories, List<String> options, int... nodes)
            throws IOException, InterruptedException {
        for (int node : nodes) {
            List<String> arguments = new ArrayList<>(List.of("server", "--id=n" + node, "--peers=" + peers()));
            arguments.add("--http=127.0.0.1:" + ports.get(2 * node - 1));
            arguments.add("--data-dir=" + directories.resolve("n" + node));
            arguments.addAll(node > FOUNDERS ? List.of("--join", "--bind=" + address(node)) : List.of());
            arguments.addAll(options);
            running.put(node, Program.start(List.of(), code, Map.of(), arguments.toArray(String[]::new)));
        }
        for (int node : nodes) {
            if (node <= FOUNDERS) {
                awaitReady(node);
            }
        }
    }

    void awaitReady(int node) throws InterruptedException {
        running.get(node).awaitLine(line -> line.startsWith("ready "), PATIENCE);
    }

    void kill(int... nodes) throws InterruptedException {
        for (int node : nodes) {
            running.remove(node).kill();
        }
    }

    /** Sends a request that must succeed. Apostrophes in the body stand for quotation marks. */
    JsonNode call(int node, String request, String body, String... headers) {
        HttpResponse<String> response = send(node, request, body, headers).join();
        assertEquals(2, response.statusCode() / 100, () -> request + ": " + response.body());
        return ApiCaller.json(response.body());
    }

    /** Sends a request, given as its method, a space and its path. */
    CompletableFuture<HttpResponse<String>> send(int node, String request, String body, String... headers) {
        int space = request.indexOf(' ');
        String path = request.substring(space + 1) + (request.contains("?") ? "&" : "?") + "timeout_ms=60000";
        HttpRequest.Builder builder = HttpRequest.newBuilder(
                        URI.create("http://127.0.0.1:" + ports.get(2 * node - 1) + path))
                .method(request.substring(0, space), HttpRequest.BodyPublishers.ofString(body.replace('\'', '"')));
        if (headers.length > 0) {
            builder.headers(headers);
        }
        return http.sendAsync(builder.build(), HttpResponse.BodyHandlers.ofString());
    }

    @Override
    public void close() {
        running.values().forEach(Program::close);
    }
}
