package io.sinkron.examples.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.sinkron.examples.http.Download;
import io.sinkron.examples.http.HttpLimits;
import io.sinkron.examples.http.HttpServer;
import io.sinkron.examples.http.Pending;
import io.sinkron.examples.testkit.ApiCaller;
import io.sinkron.examples.testkit.LocalNodes;
import io.sinkron.examples.testkit.Program;
import io.sinkron.examples.testkit.RawConnection;
import io.sinkron.examples.testkit.Specification;
import java.io.ByteArrayInputStream;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A real nginx with {@code examples/nginx/sinkron.conf}, as it is written and without its lines for TLS. */
@Tag("slow")
@Timeout(180)
class NginxTest {
    private static final Path RECIPE = Path.of("nginx/sinkron.conf");

    @TempDir
    private Path directory;

    private Process start(int port, int nodePort) throws IOException {
        String plain = Files.readString(RECIPE)
                .replaceAll("(?m)^ *(proxy_)?ssl_.*", "")
                .replace(" ssl;", ";")
                .replace("proxy_pass https:", "proxy_pass http:");
        return start(plain, port, nodePort);
    }

    private Process start(String text, int port, int nodePort) throws IOException {
        Optional<Path> program = Arrays.stream(
                        (System.getenv("PATH") + File.pathSeparator + "/usr/sbin").split(File.pathSeparator))
                .map(folder -> Path.of(folder, "nginx"))
                .filter(Files::isExecutable)
                .findFirst();
        assumeTrue(program.isPresent(), "nginx is not installed");
        String recipe = text.replaceAll("10\\.0\\.0\\.\\d:8081", "127.0.0.1:" + nodePort)
                .replace("listen 443", "listen 127.0.0.1:" + port);
        Path config = Files.writeString(directory.resolve("nginx.conf"), """
                daemon off; master_process off; pid nginx.pid; events {}
                http {
                  access_log off; client_body_temp_path body; proxy_temp_path proxy;
                  fastcgi_temp_path fastcgi; uwsgi_temp_path uwsgi; scgi_temp_path scgi;
                """ + recipe + "}");
        return new ProcessBuilder(
                        program.orElseThrow().toString(),
                        "-p",
                        directory + "/",
                        "-c",
                        config.toString(),
                        "-e",
                        "stderr")
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("log").toFile())
                .start();
    }

    private void awaitPort(Process nginx, int port) throws Exception {
        while (true) {
            assertTrue(nginx.isAlive(), Files.readString(directory.resolve("log")));
            try {
                new RawConnection(port).close();
                return;
            } catch (ConnectException notYet) {
                Thread.sleep(20);
            }
        }
    }

    @Test
    void aSecuredServerAnswersBehindTheProxy() throws Exception {
        Path secrets = directory.resolve("secrets");
        try (Program credentials = Program.start("credentials", secrets.toString(), "--hosts", "locks.example")) {
            assertEquals(0, credentials.await(Duration.ofMinutes(2)), credentials.err()::toString);
        }
        List<Integer> ports = LocalNodes.freePorts(3);
        String recipe = Files.readString(RECIPE)
                .replace("/etc/nginx", secrets.toString())
                .replace("/site.", "/member.");
        Process nginx = start(recipe, ports.get(0), ports.get(1));
        try (Program server = Program.start(
                "server",
                "--id=n1",
                "--peers=n1=127.0.0.1:" + ports.get(2),
                "--http=127.0.0.1:" + ports.get(1),
                "--data-dir=" + directory.resolve("data"),
                "--tls-cert=" + secrets.resolve("member.crt"),
                "--tls-key=" + secrets.resolve("member.key"),
                "--tls-ca=" + secrets.resolve("ca.crt"),
                "--token-file=" + secrets.resolve("tokens"))) {
            server.awaitLine(line -> line.startsWith("ready"), Duration.ofMinutes(2));
            awaitPort(nginx, ports.get(0));
            for (List<String> command : List.of(
                    List.of("cache", "put", "orders/42", "v"),
                    List.of("cluster", "backup", directory.resolve("backup").toString()))) {
                List<String> arguments = new ArrayList<>(command);
                arguments.add("--url=https://127.0.0.1:" + ports.get(0) + "/sinkron");
                arguments.add("--tls-ca=" + secrets.resolve("ca.crt"));
                arguments.add("--token-file=" + secrets.resolve("admin.token"));
                try (Program call = Program.start(arguments.toArray(String[]::new))) {
                    assertEquals(0, call.await(Duration.ofMinutes(2)), call.err()::toString);
                }
            }
            server.kill();
        } finally {
            nginx.destroy();
            nginx.waitFor();
        }
    }

    @Test
    void aCutBackupIsAnErrorBehindTheProxy() throws Exception {
        int port = LocalNodes.freePorts(1).get(0);
        InputStream broken = InputStream.nullInputStream();
        broken.close();
        InputStream cut = new SequenceInputStream(new ByteArrayInputStream(new byte[1 << 20]), broken);
        try (HttpServer server = HttpServer.start(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                HttpLimits.DEFAULT,
                request -> Pending.of(Download.of(cut)),
                Map::of)) {
            Process nginx = start(port, server.port());
            try {
                awaitPort(nginx, port);
                URI backup = URI.create("http://127.0.0.1:" + port + "/sinkron/cluster/backup?timeout_ms=9000");
                try (InputStream download = backup.toURL().openStream()) {
                    assertThrows(IOException.class, download::readAllBytes);
                }
            } finally {
                nginx.destroy();
                nginx.waitFor();
            }
        }
    }

    @Test
    void namesQueriesEventsAndTheDashboardWorkUnderASubPath() throws Exception {
        Specification specification = new Specification();
        int port = LocalNodes.freePorts(1).get(0);
        try (LocalNodes nodes = LocalNodes.start(1, specification)) {
            Process nginx = start(port, nodes.httpPort(0));
            try {
                awaitPort(nginx, port);
                ApiCaller proxy = new ApiCaller(specification, "http://127.0.0.1:" + port + "/sinkron");
                String session = proxy.call("POST", "/sessions").is(201).text("session");
                String acquire = "{'session':'" + session + "','mode':'exclusive'}";
                for (String name : List.of("orders/42", "/a//b/", "x/../y", "100% +?#ü", "%2F")) {
                    String part = URLEncoder.encode(name, UTF_8).replace("+", "%20");
                    proxy.call("POST", "/cache/" + part, "{'value':'v'}").is(200);
                    assertEquals(
                            name,
                            nodes.node(0).call("GET", "/cache/" + part).is(200).text("key"));
                    proxy.call("POST", "/locks/" + part + "/acquire", acquire).is(200);
                    ApiCaller.Answer listed = proxy.call("GET", "/locks?prefix=" + URLEncoder.encode(name, UTF_8));
                    assertEquals(name, listed.is(200).body().at("/locks/0/lock").asString());
                }
                proxy.awaitEvent("/events", "late/one", () -> proxy.call("POST", "/locks/late%2Fone/acquire", acquire));
                assertTrue(proxy.call("GET", "/").is(200).response().body().contains("<html"));
                try (RawConnection browser = new RawConnection(port)) {
                    assertEquals(301, browser.send("GET", "/sinkron", "").read().status());
                }
            } finally {
                nginx.destroy();
                nginx.waitFor();
            }
        }
    }
}
