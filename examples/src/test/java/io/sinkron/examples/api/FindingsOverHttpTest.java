package io.sinkron.examples.api;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.examples.cli.Cli;
import io.sinkron.examples.server.ServerNode;
import io.sinkron.examples.testkit.ApiCaller;
import io.sinkron.examples.testkit.EmbeddedCluster;
import io.sinkron.examples.testkit.LocalNodes;
import io.sinkron.examples.testkit.LocalRedis;
import io.sinkron.examples.testkit.Specification;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** The route, the probes, the metrics and {@code cluster check} show the same findings. */
@Tag("slow")
@Timeout(90)
class FindingsOverHttpTest {
    private String printed;

    private int check(String url) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(bytes, true, StandardCharsets.UTF_8);
        int status = Cli.run(new String[] {"cluster", "check", "--url", url}, Map.of(), out, out);
        printed = bytes.toString(StandardCharsets.UTF_8);
        return status;
    }

    private static void await(BooleanSupplier condition) throws InterruptedException {
        while (!condition.getAsBoolean()) {
            Thread.sleep(100);
        }
    }

    private static void assertMetric(ApiCaller api, String line) {
        String metrics = api.call("GET", "/metrics").response().body();
        assertTrue(metrics.contains("\n" + line), metrics);
    }

    @Test
    void theCheckTellsWellFromWarningsFromMissingData() throws Exception {
        String url;
        try (LocalNodes nodes = LocalNodes.start(3, new Specification())) {
            url = nodes.node(0).url();
            await(() -> check(url) == 0);
            assertEquals("No findings at n1, n2, n3.", printed.strip());
            assertMetric(nodes.node(0), "sinkron_findings{code=\"member-down\",severity=\"warning\"} 0");

            nodes.closeApi(2);
            assertEquals(4, check(url));
            assertTrue(printed.startsWith("ERROR data-missing at n3: the findings of member n3 at"), printed);

            nodes.library(2).close();
            await(() -> check(url) == 3 && printed.contains("WARNING member-down at n1, n2: member n3 is not live."));
            assertTrue(printed.strip().endsWith("can reach): n3."), printed);
            assertMetric(nodes.node(0), "sinkron_findings{code=\"member-down\",severity=\"warning\"} 1");
            JsonNode all =
                    nodes.node(1).call("GET", "/findings?scope=cluster").is(200).body();
            assertEquals("[\"n1\",\"n2\"]", all.at("/findings/0/nodes").toString());
        }
        assertEquals(1, check(url));
    }

    @Test
    void aClientNamesTheMembersThatItCannotAsk() throws Exception {
        try (EmbeddedCluster embedded = new EmbeddedCluster();
                ServerNode server = embedded.startServer()) {
            await(() -> check("http://" + server.http()) == 0);
            assertTrue(printed.strip().endsWith("can reach): n1, n2, n3."), printed);
        }
    }

    @Test
    void aNodeWithoutItsRedisIsReadyForLocksAlone(@TempDir Path directory) throws Exception {
        try (LocalRedis redis = LocalRedis.start();
                ServerNode server = redis.startServer(directory)) {
            ApiCaller api = new ApiCaller(new Specification(), "http://" + server.http());
            api.call("POST", "/queues/jobs/enqueue", "{'messages':[{'body':'x'}]}")
                    .is(201);
            redis.stop();
            // Each service has its own connection, and notices the loss by itself.
            for (String service : List.of("queues", "caches")) {
                await(() -> !api.call("GET", "/health/ready?service=" + service).isSuccess());
            }
            api.call("GET", "/health/ready").is(503);
            api.call("GET", "/health/ready?service=locks").is(200);
            api.call("GET", "/health/ready?service=queues").is(503);
            api.call("GET", "/health/ready?service=caches").is(503);
            JsonNode found = api.call("GET", "/findings").is(200).body();
            assertEquals("critical", found.path("status").asString());
            assertFalse(found.at("/ready/queues").asBoolean());
            assertEquals(
                    "[\"queues\",\"caches\"]", found.at("/findings/0/services").toString());
            assertMetric(api, "sinkron_service_ready{service=\"locks\"} 1");
            assertMetric(api, "sinkron_service_ready{service=\"queues\"} 0");
            assertEquals(4, check(api.url()));
        }
    }
}
