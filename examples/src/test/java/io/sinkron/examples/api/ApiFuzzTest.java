package io.sinkron.examples.api;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Sinkron;
import io.sinkron.examples.http.Request;
import io.sinkron.examples.http.Response;
import io.sinkron.examples.testkit.ApiCaller;
import io.sinkron.examples.testkit.Specification;
import io.sinkron.formats.Fuzzer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.node.MissingNode;

/** Requests that are nearly right get an answer that the specification allows, and never the one for a bug. */
@Tag("slow")
@Tag("seeds")
class ApiFuzzTest {
    private static final ObjectMapper MAPPER = new ObjectMapper();

    private final Specification specification = new Specification();
    private final Set<String> checked = new HashSet<>();

    @Test
    void requests() throws Exception {
        try (Sinkron node = Sinkron.inMemory()) {
            Api api = new Api(node);
            String session = ApiCaller.json(text(ask(api, "POST", "/sessions", "")))
                    .path("session")
                    .asString();
            List<byte[]> samples = Stream.of(
                            "POST /sessions {'ttl_ms':5000,'label':'l'}",
                            "POST /sessions/%s/keepalive {}",
                            "GET /sessions?after=a&limit=3 ",
                            "POST /locks/a/acquire {'session':'%s','owner':'o','mode':'exclusive','label':'l','on_deadlock':'wait'}",
                            "POST /locks/acquire-all {'session':'%s','locks':[{'name':'b','mode':'shared'},{'name':'c','mode':'exclusive'}]}",
                            "POST /locks/a/upgrade {'session':'%s','token':1}",
                            "POST /locks/a/release {'session':'%s','owner':'o','token':1}",
                            "GET /locks?prefix=a&after=b&limit=5 ",
                            "GET /locks/a?stale=true ",
                            "GET /locks-graph ",
                            "DELETE /locks/a ",
                            "PUT /queues/q {'visibility_timeout_ms':1000,'max_deliveries':2,'dead_letter':'d','max_length':9,'retention_ms':5}",
                            "POST /queues/q/enqueue {'messages':[{'body':'b','delay_ms':1,'priority':9,'dedup_id':'i','group':'g','ttl_ms':99,'headers':{'h':'v'}},{'body_base64':'eA=='}]}",
                            "POST /queues/q/dequeue {'max':2,'visibility_timeout_ms':1000,'session':'%s'}",
                            "POST /queues/q/ack {'receipts':['r']}",
                            "POST /queues/q/nack {'receipts':['r'],'delay_ms':5,'dead_letter':true,'reason':'x'}",
                            "POST /queues/q/postpone {'receipts':['r'],'delay_ms':5}",
                            "POST /queues/q/extend {'receipts':['r'],'visibility_timeout_ms':1000}",
                            "POST /queues/q/redrive {'to':'r','max':5}",
                            "POST /queues/q/pause ",
                            "GET /queues/q/messages?state=ready&limit=5 ",
                            "GET /queues?after=a&limit=5 ",
                            "DELETE /queues/q/messages ",
                            "POST /cache/k {'value':'v','if_version':0,'ttl_ms':50,'durability':'write_back'}",
                            "DELETE /cache/k?if_version=3 ",
                            "GET /cache/k ",
                            "GET /cache?after=a&limit=5 ",
                            "GET /cache-states/k ",
                            "GET /ring?queue=q ",
                            "GET /cluster?at=n2 ")
                    .map(sample ->
                            sample.replace('\'', '"').replace("%s", session).getBytes(StandardCharsets.ISO_8859_1))
                    .toList();
            new Fuzzer("requests", samples)
                    .words(
                            "%2F",
                            "%C3%A4",
                            "%ff",
                            "/",
                            "?",
                            "&",
                            "\"",
                            "{",
                            "}",
                            "null",
                            "-1",
                            "9007199254740992",
                            "true",
                            "1.5")
                    .allocating(1 << 20, 1_000)
                    .run(input -> answer(api, new String(input, StandardCharsets.ISO_8859_1)));
        }
    }

    private String answer(Api api, String input) throws IOException {
        String[] words = input.split(" ", 3);
        String target = words.length > 1 ? words[1].replace('#', '_') : "/";
        int query = target.indexOf('?');
        String path = query < 0 ? target : target.substring(0, query);
        // Nothing waits for long.
        String bounded = path + "?timeout_ms=5" + (query < 0 ? "" : "&" + target.substring(query + 1));
        Response answer = ask(api, words[0], bounded, words.length > 2 ? words[2] : "");
        assertTrue(answer.status() != 500, () -> text(answer));
        JsonNode body =
                answer.mediaType().endsWith("json") ? MAPPER.readTree(answer.body()) : MissingNode.getInstance();
        String kind = answer.status()
                + body.path("code").asString()
                + body.path("field").asString();
        Optional<String> operation = specification.operation(words[0], path);
        if (operation.isPresent() && checked.add(operation.get() + kind) && !body.isMissingNode()) {
            // On another thread: what the check allocates isn't the answer's.
            List<String> errors = CompletableFuture.supplyAsync(() ->
                            specification.answerErrors(operation.get(), answer.status(), answer.mediaType(), body))
                    .join();
            assertEquals(List.of(), errors, () -> text(answer));
        }
        return operation.orElse("") + kind;
    }

    private static Response ask(Api api, String method, String target, String body) {
        return api.handle(Request.of(method, target, name -> null, body.getBytes(StandardCharsets.ISO_8859_1)))
                .join();
    }

    private static String text(Response answer) {
        return new String(answer.body(), StandardCharsets.UTF_8);
    }
}
