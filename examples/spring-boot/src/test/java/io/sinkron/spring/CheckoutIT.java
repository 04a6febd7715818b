package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Codec;
import io.sinkron.FreePorts;
import io.sinkron.Manual;
import io.sinkron.Postgres;
import io.sinkron.Sinkron;
import io.sinkron.transport.netty.NettyTransport;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the application of {@code src/it/checkout}, which has JPA, the outbox and a listener, through an outage. */
@Tag("slow")
@Timeout(400)
class CheckoutIT {
    private static final HttpClient HTTP = HttpClient.newHttpClient();

    private String address;
    private int port;

    @TempDir
    private Path directory;

    @Test
    void ordersAreTakenWhileTheClusterIsDownAndArePaidAfterwards() throws Exception {
        assertTrue(Files.readString(Path.of("src/it/checkout/src/main/resources/application.yaml"))
                .contains(Manual.block("docs/outbox.md", "readiness:")));
        Postgres database = Postgres.database();
        address = "127.0.0.1:" + FreePorts.next();
        port = FreePorts.next();
        Path built = Path.of("target", "it", "checkout", "target");
        try (Sinkron server = startServer();
                Child app = Child.java(
                        "-cp",
                        built.resolve("classes")
                                + File.pathSeparator
                                + Files.readString(built.resolve("classpath.txt")),
                        "checkout.Checkout",
                        "--server.address=127.0.0.1",
                        "--server.port=" + port,
                        "--spring.datasource.url=" + database.url(),
                        "--spring.datasource.hikari.auto-commit=false",
                        "--sinkron.servers=" + address)) {
            app.await("READY");
            assertEquals(200, call("POST", "/purchases/0").statusCode(), app::toString);
            assertEquals(500, call("POST", "/purchases/0").statusCode());
            awaitPaid(database, 1);
            app.assertNoStarterWarning();

            server.halt();
            Apps.await("the relay has noticed the outage", () -> app.toString().contains(" is inactive"));
            for (int id = 1; id < 10; id++) {
                assertEquals(200, call("POST", "/purchases/" + id).statusCode(), app::toString);
            }
            assertEquals(200, call("GET", "/actuator/health/readiness").statusCode());

            try (Sinkron restarted = startServer()) {
                awaitPaid(database, 10);
                assertEquals(10, restarted.queue("placed", Codec.utf8()).stats().enqueued());
            }
            String served = call("GET", "/actuator/prometheus").body();
            Pattern.compile("sinkron_outbox_\\w+")
                    .matcher(Manual.file("docs/metrics.md") + Manual.file("examples/docker/monitoring/alerts.yml"))
                    .results()
                    .forEach(metric -> assertTrue(served.contains("\n" + metric.group() + " "), metric.group()));
        }
    }

    private Sinkron startServer() throws IOException {
        return Sinkron.builder()
                .node("n1")
                .members("n1=" + address)
                .transport(NettyTransport.create())
                .dataDirectory(directory)
                .start();
    }

    private static void awaitPaid(Postgres database, int purchases) {
        Apps.await("all are paid", () -> database.number("SELECT count(*) FROM purchase WHERE paid") == purchases);
    }

    private HttpResponse<String> call(String method, String path) throws Exception {
        return HTTP.send(
                HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
                        .method(method, HttpRequest.BodyPublishers.noBody())
                        .build(),
                HttpResponse.BodyHandlers.ofString());
    }
}
