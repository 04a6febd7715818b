package io.sinkron.examples.docs;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.sinkron.Bytes;
import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.Sinkron;
import io.sinkron.examples.api.Api;
import io.sinkron.examples.http.Request;
import io.sinkron.lock.Schedule;
import io.sinkron.queue.Message;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The alerts and the dashboard beside the compose file ask for metrics that there are. */
class MonitoringFilesTest {
    private static final Path FOLDER = Path.of("docker", "monitoring");
    private static final Path PROMTOOL = Path.of("/usr/bin/promtool");

    /** Only applications have the outbox's metrics; the starter's CheckoutIT checks those. */
    private static final Pattern METRIC = Pattern.compile("\\b(?:sinkron|jvm)_(?!outbox)[a-z_]+");

    @Test
    void everyMetricThatIsAskedForIsServed() throws IOException {
        String served;
        try (Sinkron node = Sinkron.inMemory()) {
            Message<Bytes> message = Message.of(Bytes.utf8("hello"));
            node.internals()
                    .clientQueues()
                    .enqueueAsync("mails", List.of(message), CallOptions.DEFAULT)
                    .toCompletableFuture()
                    .join();
            node.internals().clientSessions().releaseAsync("nobody", "nobody", "a", 1, CallOptions.DEFAULT);
            node.cache("prices", Codec.utf8(), Codec.utf8()).put("apple", "3");
            node.locks().scheduleUntilDone("billing", Schedule.every(Duration.ofMillis(100)), (due, lock) -> {
                node.locks().jobs().pause("billing");
                throw new IllegalStateException("on purpose");
            });
            served = metrics(node);
            while (!Stream.of("sinkron_refusals_total", "sinkron_cache_stored_entries", "sinkron_job_failing")
                    .allMatch(served::contains)) {
                served = metrics(node);
            }
        }
        served += "sinkron_certificate_expiry_timestamp_seconds"; // only with TLS; SecurityTest reads it
        served += "\nsinkron_job_overdue"; // only after a minute; TaggedMetersTest reads it
        TreeSet<String> missing = new TreeSet<>();
        for (Path file : List.of(
                FOLDER.resolve("alerts.yml"), FOLDER.resolve("dashboard.json"), Path.of("..", "docs", "metrics.md"))) {
            Matcher metric = METRIC.matcher(Files.readString(file));
            while (metric.find()) {
                if (!metric.group().endsWith("_") && !served.contains("\n" + metric.group())) {
                    missing.add(file.getFileName() + ": " + metric.group());
                }
            }
        }
        assertEquals(new TreeSet<>(), missing);
    }

    private static String metrics(Sinkron node) {
        Request request = Request.of("GET", "/metrics", name -> null, new byte[0]);
        return new String(new Api(node).handle(request).join().body(), StandardCharsets.UTF_8);
    }

    @Tag("slow")
    @Test
    void prometheusAcceptsItsFilesAndAlertsOnBadDays() throws Exception {
        assumeTrue(Files.isExecutable(PROMTOOL), "no promtool: apt-get install prometheus");
        promtool(
                "check",
                "config",
                "--syntax-only",
                FOLDER.resolve("prometheus.yml").toString());
        promtool("check", "rules", FOLDER.resolve("alerts.yml").toString());
        promtool("test", "rules", "src/test/resources/alerts-test.yml");
    }

    private static void promtool(String... arguments) throws Exception {
        ProcessBuilder command = new ProcessBuilder(PROMTOOL.toString()).redirectErrorStream(true);
        command.command().addAll(List.of(arguments));
        Process process = command.start();
        String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, process.waitFor(), said);
    }
}
