package io.sinkron.examples.api;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.CallOptions;
import io.sinkron.examples.testkit.ApiCaller;
import io.sinkron.examples.testkit.ApiCaller.Answer;
import io.sinkron.examples.testkit.LocalNodes;
import io.sinkron.examples.testkit.RawConnection;
import io.sinkron.examples.testkit.Specification;
import io.sinkron.machine.cluster.Ring;
import java.io.IOException;
import java.time.Duration;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** The parts of RFC 9110 that general clients and proxies rely on. */
class HttpConventionsTest {
    private static final String VALUE = "{'value':'v'}";

    private static LocalNodes nodes;
    private static ApiCaller node;

    @BeforeAll
    static void start() throws Exception {
        nodes = LocalNodes.start(2, new Specification());
        node = nodes.node(0);
    }

    @AfterAll
    static void stop() {
        nodes.close();
    }

    private static String tag(Answer answer) {
        assertEquals(Optional.of("\"" + answer.is(200).integer("version") + "\""), answer.header("ETag"));
        return answer.header("ETag").orElseThrow();
    }

    @Test
    void aPlusIsASpaceInAQueryAndAPlusInAPath() {
        String acquire =
                "{'mode':'shared','session':'" + node.call("POST", "/sessions").text("session") + "'}";
        node.call("POST", "/locks/a%20b/acquire", acquire).is(200);
        node.call("POST", "/locks/a+b/acquire", acquire).is(200);
        assertEquals(List.of("a b"), node.call("GET", "/locks?prefix=a+").body().findValuesAsString("lock"));
        assertEquals(
                List.of("a+b"), node.call("GET", "/locks?prefix=a%2B").body().findValuesAsString("lock"));
        node.call("GET", "/locks/a+b?stale=True").is(200);
    }

    @Test
    void aPlusInAPrefixIsAPlusWhereOnlyThatFindsALock() {
        String acquire =
                "{'mode':'shared','session':'" + node.call("POST", "/sessions").text("session") + "'}";
        for (String lock : List.of("c++1", "c++2", "c++3")) {
            node.call("POST", "/locks/" + lock + "/acquire", acquire).is(200);
        }
        assertEquals(List.of("c++1", "c++2", "c++3"), listed("/locks?prefix=c+", "lock"));
        assertEquals(List.of("c++2"), listed("/locks?after=c++1&limit=1", "lock"));
        assertEquals(List.of("c++3"), listed("/locks?prefix=c+&after=c++2x", "lock"), "a released lock ends a page");
        assertEquals(List.of(), listed("/locks?prefix=c%20", "lock"));
    }

    @Test
    void aPlusIsAPlusWhereOnlyThatFindsATick() {
        for (String job : List.of("t+1", "t+2")) {
            nodes.library().locks().runOnce(job, 1, lock -> {});
        }
        assertEquals(List.of("t+1", "t+2"), listed("/ticks?prefix=t+", "name"));
        assertEquals(List.of("t+2"), listed("/ticks?after=t+1", "name"));
    }

    @Test
    void aPageBeginsAfterTheNameThatExists() {
        for (String name : List.of("p%201", "p%202", "p+1", "p+2", "p+3", "p+4")) {
            node.call("PUT", "/queues/" + name).is(200);
            node.call("POST", "/cache/" + name, VALUE).is(200);
        }
        assertEquals(List.of("p 2"), listed("/queues?after=p+1&limit=1", "queue"));
        assertEquals(List.of("p+4"), listed("/queues?after=p+3&limit=1", "queue"));
        assertEquals(List.of("p 2"), listed("/cache?after=p+1&limit=1", "key"));
        assertEquals(List.of("p+4"), listed("/cache?after=p+3&limit=1", "key"));
        for (String id : List.of("s+1", "s+2")) {
            nodes.library()
                    .internals()
                    .clientSessions()
                    .openAsync(id, Duration.ofMinutes(1), "", CallOptions.DEFAULT)
                    .join();
        }
        assertEquals("s+2", listed("/sessions?after=s+1", "session").get(0));
    }

    @Test
    void theRingNamesTheOwnerOfTheNameThatExists() {
        Ring ring = nodes.library().internals().ring();
        String name = Stream.iterate("r+", text -> text + "r")
                .filter(text -> !ring.owner(text).equals(ring.owner(text.replace('+', ' '))))
                .findFirst()
                .orElseThrow();
        String ofSpace = ring.owner(name.replace('+', ' ')).value();
        for (String part : List.of("queue", "key")) {
            String path = part.equals("queue") ? "/queues/" : "/cache/";
            String body = part.equals("queue") ? "{}" : VALUE;
            String method = part.equals("queue") ? "PUT" : "POST";
            String query = "/ring?" + part + "=" + name;
            assertEquals(List.of(ofSpace), listed(query, "owner"));
            node.call(method, path + name, body).is(200);
            assertEquals(List.of(ring.owner(name).value()), listed(query, "owner"));
            node.call(method, path + name.replace("+", "%20"), body).is(200);
            assertEquals(List.of(ofSpace), listed(query, "owner"));
        }
    }

    private static List<String> listed(String target, String field) {
        return node.call("GET", target).is(200).body().findValuesAsString(field);
    }

    @Test
    void answersHaveADate() {
        String date = node.call("GET", "/absent").header("Date").orElseThrow();
        assertTrue(date.matches("\\w{3}, \\d\\d \\w{3} \\d{4} \\d\\d:\\d\\d:\\d\\d GMT"), date);
        ZonedDateTime sent = ZonedDateTime.parse(date, DateTimeFormatter.RFC_1123_DATE_TIME);
        assertTrue(
                Duration.between(sent, ZonedDateTime.now(sent.getZone())).abs().toMinutes() < 10, date);
    }

    @Test
    void headHasNoBodyAndNoFalseLength() throws IOException {
        try (RawConnection client = new RawConnection(nodes.httpPort(0))) {
            assertFalse(
                    client.send("HEAD", "/events", "").readOne(false).headers().containsKey("Content-Length"));
            client.send("HEAD /cluster HTTP/1.1\r\nHost: localhost\r\nExpect: x\r\n\r\n");
            assertEquals(417, client.readOne(false).status());
            assertTrue(client.endsInOrder());
        }
    }

    @Test
    void aCompressedBodyIsRefusedAsSuch() {
        node.call("POST", "/cache/zip", "\u001f", "Content-Encoding", "gzip").is(415, "unsupported-encoding");
        node.call("POST", "/cache/zip", VALUE, "Content-Encoding", "utf-8").is(200);
    }

    @Test
    void readsFollowTheirConditions() {
        String path = "/cache/read";
        node.call("GET", path, null, "If-Match", "*").is(404);
        String tag = tag(node.call("POST", path, VALUE));
        for (String known : List.of(tag, "*", "W/" + tag, "\"a,b\", " + tag)) {
            assertEquals(
                    Optional.of(tag),
                    node.call("GET", path, null, "If-None-Match", known).is(304).header("ETag"));
        }
        assertEquals(tag, tag(node.call("GET", path, null, "If-None-Match", "\"0\"")));
        node.call("GET", path, null, "If-Match", "\"0\"", "If-Match", tag).is(200);
        node.call("GET", path, null, "If-Match", "W/" + tag).is(412, "version-mismatch");
        assertEquals(
                "If-Match",
                node.call("GET", path, null, "If-Match", "\"open").is(400).text("field"));
    }

    @Test
    void aFailedConditionChangesNothing() {
        String path = "/cache/kept";
        for (String tags : List.of("*", "\"0\"", "\"1\"")) {
            node.call("POST", path, VALUE, "If-Match", tags).is(412, "version-mismatch");
            node.call("DELETE", path, null, "If-Match", tags).is(412, "version-mismatch");
        }
        String old = tag(node.call("POST", path, VALUE, "If-None-Match", "*"));
        String tag = tag(node.call("POST", path, VALUE, "If-Match", old));
        for (String[] failing : new String[][] {
            {"If-Match", old},
            {"If-Match", old + ", \"x\""},
            {"If-Match", "W/" + tag},
            {"If-None-Match", "*"},
            {"If-None-Match", tag},
            {"If-Match", tag, "If-None-Match", "*"}
        }) {
            for (String target : List.of(path, path + "?at=n2")) {
                node.call("POST", target, VALUE, failing).is(412, "version-mismatch");
                node.call("DELETE", target, null, failing).is(412, "version-mismatch");
            }
        }
        node.call("POST", path, "{'value':'v','if_version':0}", "If-Match", tag).is(412);
        node.call("DELETE", path + "?if_version=" + old.replace("\"", ""), null, "If-Match", "*")
                .is(412);
        assertEquals(tag, tag(node.call("GET", path + "?at=n2")));
    }

    @Test
    void aConditionThatHoldsLetsTheWriteThrough() {
        String path = "/cache/written";
        String first = tag(node.call("POST", path, VALUE, "If-None-Match", "\"7\""));
        String second = tag(node.call("POST", path, VALUE, "If-Match", "\"x\", " + first));
        String third = tag(node.call("POST", path, VALUE, "If-Match", second.replace("\"", "")));
        assertTrue(node.call("DELETE", path, null, "If-Match", third)
                .body()
                .path("deleted")
                .asBoolean());
        node.call("POST", path, VALUE).is(200);
        assertTrue(node.call("DELETE", path, null, "If-Match", "*")
                .body()
                .path("deleted")
                .asBoolean());
    }

    @Test
    void aRepeatedConditionalWriteHasTheFirstAnswer() {
        String path = "/cache/repeated";
        String first = tag(node.call("POST", path, VALUE));
        for (String tags : List.of(first, "*")) {
            String[] fields = {"If-Match", tags, "Idempotency-Key", "key" + tags};
            assertEquals(tag(node.call("POST", path, VALUE, fields)), tag(node.call("POST", path, VALUE, fields)));
        }
        node.call("POST", path, VALUE, "If-Match", "\"1\", \"2\"", "Idempotency-Key", "k")
                .is(400);
    }
}
