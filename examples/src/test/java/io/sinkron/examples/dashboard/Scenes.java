package io.sinkron.examples.dashboard;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.examples.testkit.ApiCaller;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import tools.jackson.databind.JsonNode;

/** Arranges locks and queues for the dashboard to show, through a server's API. */
record Scenes(ApiCaller api) {
    private static final HttpClient HTTP = HttpClient.newHttpClient();

    String session(String label) {
        return api.call("POST", "/sessions", "{'ttl_ms':600000,'label':'" + label + "'}")
                .is(201)
                .text("session");
    }

    static String request(String session, String owner, String mode, long waitMillis) {
        return "{'session':'%s','owner':'%s','mode':'%s','wait_ms':%s}".formatted(session, owner, mode, waitMillis);
    }

    ApiCaller.Answer acquire(String session, String owner, String lock, long waitMillis) {
        return api.call("POST", "/locks/" + lock + "/acquire", request(session, owner, "exclusive", waitMillis));
    }

    /** Lets an owner wait for a lock, which then has so many waiters. */
    void await(String session, String owner, String lock, int waiters) throws Exception {
        await(request(session, owner, "exclusive", 600_000), lock, waiters);
    }

    void await(String request, String lock, int waiters) throws Exception {
        // Without a time limit of its own: a client that gives up takes its wait along.
        var _ = HTTP.sendAsync(
                HttpRequest.newBuilder(URI.create(api.url() + "/locks/" + lock + "/acquire"))
                        .POST(HttpRequest.BodyPublishers.ofString(request.replace('\'', '"')))
                        .build(),
                HttpResponse.BodyHandlers.discarding());
        Browser.await(
                "a waiter for " + lock,
                () -> call("GET", "/locks/" + lock).path("waiters").size() >= waiters);
    }

    List<String> holders(String lock) {
        return call("GET", "/locks/" + lock).path("holders").findValuesAsString("owner");
    }

    static List<String> bodies(String queue, int from, int to) {
        return IntStream.range(from, to).mapToObj(i -> queue + " " + i).toList();
    }

    void send(String queue, int count) {
        String messages = bodies(queue, 0, count).stream()
                .map(body -> "{'body':'" + body + "'}")
                .collect(Collectors.joining(","));
        call("POST", "/queues/" + queue + "/enqueue", "{'messages':[" + messages + "]}");
    }

    /** Makes dead letters of a queue. */
    void kill(String queue, int count, String deadLetterQueue) throws Exception {
        call("PUT", "/queues/" + deadLetterQueue, "{}");
        long before = ready(deadLetterQueue);
        call("PUT", "/queues/" + queue, "{'dead_letter':'" + deadLetterQueue + "'}");
        send(queue, count);
        List<String> receipts = new ArrayList<>();
        call("POST", "/queues/" + queue + "/dequeue", "{'max':" + count + "}")
                .path("messages")
                .forEach(message -> receipts.add(message.path("receipt").toString()));
        call(
                "POST",
                "/queues/" + queue + "/nack",
                "{'receipts':" + receipts + ",'dead_letter':true,'reason':'card declined'}");
        awaitReady(deadLetterQueue, before + count);
    }

    long ready(String queue) {
        return call("GET", "/queues/" + queue).path("ready").asLong();
    }

    void awaitReady(String queue, long count) throws Exception {
        Browser.await(count + " ready messages in " + queue, () -> ready(queue) == count);
    }

    JsonNode call(String method, String path) {
        return succeeded(api.call(method, path));
    }

    JsonNode call(String method, String path, String body) {
        return succeeded(api.call(method, path, body));
    }

    private static JsonNode succeeded(ApiCaller.Answer answer) {
        assertTrue(answer.isSuccess(), answer.body()::toString);
        return answer.body();
    }
}
