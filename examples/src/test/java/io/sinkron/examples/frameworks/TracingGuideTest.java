package io.sinkron.examples.frameworks;

import static io.sinkron.examples.frameworks.Sample.PAGE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import io.sinkron.Manual;
import io.sinkron.Postgres;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the manual's setups under OpenTelemetry's agent, which exports only to its log and to this test. */
@Tag("long")
@Tag("compatibility")
class TracingGuideTest {
    private static final String AGENT = "-Dagent.version=2.34.0";
    private static final List<String> TO_THE_LOG =
            List.of("-Dotel.traces.exporter=console", "-Dotel.metrics.exporter=none", "-Dotel.logs.exporter=none");
    private static final Pattern LOGGED_SPAN = Pattern.compile("'([^'\n]*)' : (\\p{XDigit}{32}) (.*)");

    private record Span(String name, String trace, String details) {}

    @Test
    void aListenerContinuesTheSendersTrace() throws Exception {
        String dependencies = Manual.block(PAGE, "micrometer-tracing-bridge-otel");
        Sample shop = new Sample("spring-tracing")
                .replace("pom.xml", "BOOT_VERSION", Sample.BOOT)
                .replace("pom.xml", "<!-- DEPENDENCIES -->", dependencies)
                .addFromManual("AgentTracing")
                .maven("package", AGENT);
        assertTracesContinue(run(shop, shop.jar("target/shop-1.jar"), "spring.datasource.url", TO_THE_LOG));
    }

    @Test
    void aPlainHandlerContinuesTheTraceAndTheSamplerSilencesTheRelay() throws Exception {
        Sample shop = new Sample("plain-tracing").addFromManual("QueueTracing").maven("package", AGENT);
        List<String> code = shop.main("shop.Shop", "target/classes", "target/dependency");
        List<Span> all = run(shop, code, "database.url", TO_THE_LOG);
        assertTracesContinue(all);
        assertFalse(ofTheRelay(all).isEmpty());

        Queue<String> exports = new ConcurrentLinkedQueue<>();
        HttpServer collector = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        collector.createContext("/", exchange -> {
            exports.add(new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.ISO_8859_1));
            exchange.sendResponseHeaders(200, -1);
            exchange.close();
        });
        collector.start();
        try {
            String endpoint = "http://127.0.0.1:" + collector.getAddress().getPort() + "/v1/traces";
            shop.write("agent.yaml", Manual.block(PAGE, "file_format") + "    - simple: {exporter: {console: {}}}\n")
                    .replace("agent.yaml", "${OTEL_EXPORTER_OTLP_TRACES_ENDPOINT}", endpoint);
            List<Span> sampled =
                    run(shop, code, "database.url", List.of("-Dotel.config.file=" + shop.path("agent.yaml")));
            assertTracesContinue(sampled);
            assertEquals(List.of(), ofTheRelay(sampled));
            assertTrue(exports.stream().anyMatch(export -> export.contains("orders process")));
        } finally {
            collector.stop(0);
        }
    }

    private static List<Span> run(Sample shop, List<String> code, String urlProperty, List<String> exporters)
            throws Exception {
        try (Member member = Member.start()) {
            List<String> options = new ArrayList<>(exporters);
            options.add("-javaagent:" + shop.path("target/opentelemetry-javaagent.jar"));
            options.add("-D" + urlProperty + "=" + Postgres.database().url());
            options.add(member.option());
            return LOGGED_SPAN
                    .matcher(Sample.run(options, code))
                    .results()
                    .map(span -> new Span(span.group(1), span.group(2), span.group(3)))
                    .toList();
        }
    }

    /** The mail is sent directly, and the order through the outbox. */
    private static void assertTracesContinue(List<Span> spans) {
        assertEquals(trace(spans, "mails request"), trace(spans, "mails process"));
        String order = trace(spans, "orders request");
        assertEquals(order, trace(spans, "orders process"));
        assertTrue(
                spans.stream()
                        .anyMatch(span ->
                                span.trace().equals(order) && span.details().contains("INSERT INTO sinkron_outbox")),
                spans::toString);
    }

    /** Returns the spans that belong to none of the application's own traces. */
    private static List<Span> ofTheRelay(List<Span> spans) {
        List<String> own =
                List.of(trace(spans, "migration"), trace(spans, "mails request"), trace(spans, "orders request"));
        return spans.stream().filter(span -> !own.contains(span.trace())).toList();
    }

    private static String trace(List<Span> spans, String name) {
        List<Span> named =
                spans.stream().filter(span -> span.name().equals(name)).toList();
        assertEquals(1, named.size(), () -> "spans named '" + name + "' in " + spans);
        return named.get(0).trace();
    }
}
