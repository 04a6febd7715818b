package io.sinkron.examples.api;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Codec;
import io.sinkron.examples.testkit.ApiCaller;
import io.sinkron.examples.testkit.ApiCaller.Answer;
import io.sinkron.examples.testkit.LocalNodes;
import java.io.OutputStream;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import tools.jackson.databind.JsonNode;

/** The cache and the view of the cluster. */
final class CacheScenarios extends ContractScenarios {
    CacheScenarios(LocalNodes nodes) {
        super(nodes);
    }

    void keysAreWrittenReadAndDeleted() {
        String path = "/cache/" + fresh("key");
        any().call("GET", path).is(404, "no-such-key");
        assertFalse(any().call("DELETE", path).is(200).body().path("deleted").asBoolean());
        any().call("DELETE", path + "?if_version=7").is(412, "version-mismatch");
        Answer written = any().call("POST", path, "{'value':'one'}").is(200);
        assertEquals("M", written.text("state"));
        Answer read = any().call("GET", path).is(200);
        assertEquals("one", read.text("value"));
        assertEquals(written.integer("version"), read.integer("version"));
        Answer bytes = any().call("POST", path, "{'value_base64':'/wA='}").is(200);
        assertEquals("/wA=", any().call("GET", path).is(200).text("value_base64"));
        assertTrue(bytes.integer("version") > written.integer("version"));
        assertTrue(any().call("DELETE", path).is(200).body().path("deleted").asBoolean());
        any().call("GET", path).is(404, "no-such-key");
        Answer reborn = any().call("POST", path, "{'value':'two'}").is(200);
        assertTrue(reborn.integer("version") > bytes.integer("version"));
    }

    void aWriteMayAskForAVersion() {
        String path = "/cache/" + fresh("key");
        Answer made = any().call("POST", path, "{'value':'one','if_version':0}").is(200);
        long version = made.integer("version");
        Answer refused =
                any().call("POST", path, "{'value':'two','if_version':0}").is(412, "version-mismatch");
        assertEquals(version, refused.integer("version"));
        any().call("POST", path, "{'value':'two','if_version':" + version + "}").is(200);
        any().call("DELETE", path + "?if_version=" + version).is(412, "version-mismatch");
    }

    void valuesCanExpire() throws Exception {
        String path = "/cache/" + fresh("key");
        any().call("POST", path, "{'value':'brief','ttl_ms':300}").is(200);
        assertEquals("brief", any().call("GET", path).is(200).text("value"));
        eventually("the value ends", () -> any().call("GET", path).status() == 404);
    }

    void anIdempotencyKeyMakesRepetitionsOne() {
        String path = "/cache/" + fresh("key");
        Answer first = any().call("POST", path, "{'value':'one'}", "Idempotency-Key", "k")
                .is(200);
        any().call("POST", path, "{'value':'two'}").is(200);
        Answer again = any().call("POST", path, "{'value':'one'}", "Idempotency-Key", "k")
                .is(200);
        assertEquals(first.integer("version"), again.integer("version"));
        assertEquals("two", any().call("GET", path).is(200).text("value"));
        any().call("POST", path, "{'value':'three'}", "Idempotency-Key", "k").is(422, "idempotency-mismatch");
        any().call("DELETE", path, null, "Idempotency-Key", "k").is(200);
    }

    void statesFollowTheAccesses() {
        String key = fresh("key");
        ApiCaller writer = nodes().node(0);
        ApiCaller reader = nodes().node(1);
        writer.call("POST", "/cache/" + key, "{'value':'v'}").is(200);
        JsonNode states =
                any().call("GET", "/cache-states/" + key).is(200).body().path("states");
        assertEquals(nodes().count(), states.size());
        assertTrue("ME".contains(states.path("n1").asString()), states.toString());
        Answer read = reader.call("GET", "/cache/" + key).is(200);
        Answer hit = reader.call("GET", "/cache/" + key).is(200);
        assertTrue(hit.body().path("hit").asBoolean());
        if (nodes().count() > 1) {
            assertFalse(read.body().path("hit").asBoolean());
            assertEquals("S", read.text("state"));
            JsonNode shared =
                    any().call("GET", "/cache-states/" + key).is(200).body().path("states");
            assertEquals("S", shared.path("n1").asString());
            assertEquals("S", shared.path("n2").asString());
            assertEquals("I", shared.path("n3").asString());
        }
        JsonNode unknown = any().call("GET", "/cache-states/" + fresh("key"))
                .is(200)
                .body()
                .path("states");
        unknown.forEach(state -> assertEquals("I", state.asString()));
    }

    void linesAreListedInPages() {
        ApiCaller node = nodes().node(0);
        for (int i = 0; i < 3; i++) {
            node.call("POST", "/cache/" + fresh("line"), "{'value':'v'}").is(200);
        }
        String named = fresh("pages");
        List<Long> numbers = List.of(0x9AL, 0x9BL, 0xFEL, 0xFFL);
        numbers.forEach(key ->
                nodes().library().cache(named, Codec.longs(), Codec.utf8()).put(key, "v"));
        Answer first = node.call("GET", "/cache?limit=2").is(200);
        assertEquals(2, first.body().path("lines").size());
        List<JsonNode> lines = new ArrayList<>();
        for (Answer page = first; ; ) {
            page.body().path("lines").forEach(lines::add);
            assertTrue(lines.size() <= first.integer("size") + 100, "the pages go round in a circle");
            if (!page.body().has("next")) {
                break;
            }
            String after = URLEncoder.encode(page.text("next"), StandardCharsets.UTF_8);
            page = node.call("GET", "/cache?limit=2&after=" + after).is(200);
        }
        List<String> keys = lines.stream()
                .map(line -> line.path("key").asString())
                .filter(key -> key.startsWith("line-"))
                .toList();
        assertEquals(3, keys.size());
        assertEquals(keys.stream().sorted().toList(), keys);
        assertEquals(
                numbers.size(),
                lines.stream()
                        .filter(line -> line.path("cache").asString().equals(named) && line.has("key_base64"))
                        .count());
        assertTrue(first.integer("size") >= 3 && first.integer("capacity") > 0);
    }

    void theClusterIsShown() {
        Answer cluster = nodes().node(0).call("GET", "/cluster").is(200);
        assertEquals("n1", cluster.text("node"));
        assertEquals(nodes().count(), cluster.body().path("members").size());
        long leaders = 0;
        for (JsonNode member : cluster.body().path("members")) {
            leaders += member.path("role").asString().equals("leader") ? 1 : 0;
            assertTrue(member.path("live").asBoolean());
        }
        assertEquals(1, leaders);
        JsonNode ring = any().call("GET", "/ring").is(200).body();
        double sum = 0;
        for (JsonNode share : ring.path("shares")) {
            sum += share.asDouble();
        }
        assertEquals(1.0, sum, 1e-9);
        String queue = fresh("queue");
        enqueue(queue, "{'body':'x'}");
        Answer place = any().call("GET", "/ring?queue=" + queue).is(200);
        assertEquals(any().call("GET", "/queues/" + queue).is(200).text("owner"), place.text("owner"));
        assertEquals(nodes().count(), place.body().path("preference").size());
        any().call("GET", "/ring?key=a%2Fb").is(200);
        any().call("GET", "/ring?key=a&queue=b").is(400, "bad-request");
        any().call("GET", "/ring?key=").is(400, "bad-request");
        any().call("GET", "/ring?queue=%7B").is(400, "bad-request");
    }

    void base64ValuesAreReturnedAsBase64() {
        String key = fresh("key");
        // A text, bytes that are none, and bytes that begin like the server's own mark.
        for (String value : List.of("aGVsbG8=", "/w==", "/2I2NHg=", "")) {
            any().call("POST", "/cache/" + key, "{'value_base64':'" + value + "','durability':'write_through'}")
                    .is(200);
            assertEquals(value, any().call("GET", "/cache/" + key).is(200).text("value_base64"));
        }
        any().call("POST", "/cache/" + key, "{'value':'hello','durability':'write_back'}")
                .is(200);
        assertEquals("hello", any().call("GET", "/cache/" + key).is(200).text("value"));
        String queue = fresh("queue");
        enqueue(queue, "{'body_base64':'aGVsbG8=','headers':{'a':'b'}}");
        JsonNode message = dequeue(queue, "").body().at("/messages/0");
        assertEquals("aGVsbG8=", message.path("body_base64").asString());
        assertEquals("{\"a\":\"b\"}", message.path("headers").toString());
    }

    void eventsOfAllNodesAreStreamed() {
        String lock = fresh("lock");
        ApiCaller reader = nodes().node(0);
        reader.awaitEvent("/events", "\"term\":", () -> {});
        String event = reader.awaitEvent(
                "/events?scope=node",
                "\"" + lock + "\"",
                () -> acquire(lock, session(), "exclusive", "").is(200));
        JsonNode data = ApiCaller.json(event.substring("data: ".length()));
        assertEquals("granted", data.path("what").asString());
        assertEquals("n1", data.path("node").asString());
        assertTrue(data.path("at_ms").asLong() > 0);
        for (int i = 1; i <= nodes().count(); i++) {
            // The first events of each node say who leads.
            reader.awaitEvent("/events?scope=cluster", "\"node\":\"n" + i + "\"", () -> {});
        }
        any().call("GET", "/events?scope=world").is(400, "bad-request");
    }

    void metricsAreSoundForPrometheus() throws Exception {
        acquire(fresh("secret-lock"), session(), "exclusive", "").is(200);
        any().call("POST", "/cache/" + fresh("secret-key"), "{'value':'x'}").is(200);
        enqueue(fresh("queue"), "{'body':'x'}");
        any().call("POST", "/locks/a/release", "{'session':'nobody','token':1}").is(410);
        StringBuilder all = new StringBuilder();
        for (int i = 0; i < nodes().count(); i++) {
            String text =
                    nodes().node(i).call("GET", "/metrics").is(200).response().body();
            assertFalse(text.contains("secret"));
            checkWithPromtool(text);
            all.append(text);
        }
        for (String part : List.of(
                "sinkron_lock_wait_seconds_bucket{le=\"0.001\"}",
                "sinkron_refusals_total{code=\"session-expired\"} ",
                "sinkron_queue_messages{queue=\"queue-",
                "sinkron_queue_enqueued_total{queue=\"queue-",
                "sinkron_queue_acked_total{queue=\"queue-",
                "sinkron_state_used_bytes ",
                "sinkron_state_kind_bytes{kind=\"deduplication_ids\"} ",
                "sinkron_state_largest_bytes{kind=\"queue\",name=\"",
                "sinkron_state_forgotten_early_total ",
                "sinkron_leader 1.0",
                "sinkron_raft_term ")) {
            assertTrue(all.indexOf(part) >= 0, part + " is missing");
        }
    }

    /** Where Prometheus's own tool is installed it has the last word. */
    private static void checkWithPromtool(String metrics) throws Exception {
        Path tool = Path.of("/usr/bin/promtool");
        if (Files.isExecutable(tool)) {
            Process check = new ProcessBuilder(tool.toString(), "check", "metrics")
                    .redirectErrorStream(true)
                    .start();
            try (OutputStream in = check.getOutputStream()) {
                in.write(metrics.getBytes(StandardCharsets.UTF_8));
            }
            assertEquals("", new String(check.getInputStream().readAllBytes(), StandardCharsets.UTF_8));
            assertEquals(0, check.waitFor());
        }
    }

    void theDashboardNeedsNoToken() {
        Answer page = any().call("GET", "/").is(200);
        assertEquals("text/html; charset=utf-8", page.header("Content-Type").orElse(""));
        assertEquals(
                page.response().body(),
                any().call("GET", "/index.html").is(200).response().body());
        for (String wrong : List.of("/index.exe", "/%2E%2E/logback.xml", "/../logback.xml", "//index.html", "/.html")) {
            any().call("GET", wrong).is(404, "no-such-route");
        }
        any().call("DELETE", "/").is(405, "method-not-allowed");
        any().call("POST", "/index.html", "{}").is(405, "method-not-allowed");
    }

    void healthAndSpecificationAreServed() {
        any().call("GET", "/health/live").is(200);
        any().call("GET", "/health/ready").is(200);
        any().call("GET", "/health/ready?service=queues").is(200);
        any().call("GET", "/health/ready?service=redis").is(400, "bad-request");
        assertTrue(
                any().call("GET", "/findings").is(200).body().at("/ready/locks").asBoolean());
        Answer yaml = any().call("GET", "/openapi.yaml").is(200);
        assertTrue(yaml.response().body().startsWith("openapi: 3.1.0"));
        Answer head = any().call("HEAD", "/openapi.yaml").is(200);
        assertEquals(yaml.header("Content-Length"), head.header("Content-Length"));
        assertEquals("", head.response().body());
    }
}
