package io.sinkron.examples.dashboard;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.sinkron.FreePorts;
import io.sinkron.examples.testkit.Program;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/**
 * A proxy in the middle of a rolling upgrade. It fetches the dashboard's page from one release and its script from the
 * other, and then alternates. The later release is a server process in whose files a function and an element have other
 * names. Like an ingress, the proxy can serve them under a path prefix, which it strips.
 */
final class MixedReleases implements AutoCloseable {
    private static final String FOLDER = "io/sinkron/examples/dashboard";

    private final String present;
    private final String later;
    private final Program server;
    private final HttpServer proxy;
    private final AtomicInteger turn = new AtomicInteger();

    /** @param present the URL of a server of this release, which also answers all calls of the API */
    MixedReleases(String present, Path directory) throws IOException, InterruptedException {
        this.present = present;
        Path changed = Files.createDirectories(directory.resolve(FOLDER));
        try (Stream<Path> files = Files.list(Path.of("src/main/resources", FOLDER))) {
            for (Path file : files.toList()) {
                Files.writeString(
                        changed.resolve(file.getFileName()),
                        Files.readString(file).replace("shortened", "clipped").replace("banner", "ribbon"));
            }
        }
        String classes = directory + File.pathSeparator + System.getProperty("java.class.path");
        server = Program.start(
                List.of(),
                List.of("-cp", classes, "io.sinkron.examples.Main"),
                Map.of(),
                "server",
                "--id=later",
                "--peers=later=127.0.0.1:" + FreePorts.next(),
                "--http=127.0.0.1:0",
                "--data-dir=" + directory.resolve("data"));
        String ready = server.awaitLine(line -> line.startsWith("ready "), Duration.ofMinutes(2));
        later = "http://" + ready.substring(ready.lastIndexOf('=') + 1);
        proxy = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        proxy.start();
    }

    /** Starts to forward the paths with this prefix, which may be empty, and returns their URL. */
    String serve(String prefix) {
        proxy.createContext(prefix.isEmpty() ? "/" : prefix, exchange -> forward(exchange, prefix));
        return "http://127.0.0.1:" + proxy.getAddress().getPort() + prefix;
    }

    /** Chooses the release that serves the next page. */
    void beginWith(boolean isLater) {
        turn.set(isLater ? 1 : 0);
    }

    private void forward(HttpExchange exchange, String prefix) throws IOException {
        try (exchange) {
            URI target = URI.create(exchange.getRequestURI().toString().replaceFirst(prefix + "/?", "/"));
            String path = target.getPath();
            if (path.equals("/events")) {
                exchange.sendResponseHeaders(503, -1); // the stream would occupy the proxy's only thread
                return;
            }
            boolean isLater = (path.equals("/") || path.endsWith(".js")) && turn.getAndIncrement() % 2 == 1;
            HttpURLConnection call = (HttpURLConnection)
                    URI.create((isLater ? later : present) + target).toURL().openConnection(Proxy.NO_PROXY);
            int status = call.getResponseCode();
            for (String field : List.of("Content-Type", "Content-Security-Policy")) {
                if (call.getHeaderField(field) != null) {
                    exchange.getResponseHeaders().set(field, call.getHeaderField(field));
                }
            }
            exchange.getResponseHeaders().set("Cache-Control", "no-store");
            exchange.sendResponseHeaders(status, 0);
            try (InputStream in = status < 400 ? call.getInputStream() : call.getErrorStream();
                    OutputStream out = exchange.getResponseBody()) {
                in.transferTo(out);
            }
        }
    }

    @Override
    public void close() {
        proxy.stop(0);
        server.close();
    }
}
