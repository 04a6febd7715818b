package io.sinkron.examples.process;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Manual;
import io.sinkron.examples.testkit.ApiCaller;
import io.sinkron.examples.testkit.DockerFiles;
import io.sinkron.examples.testkit.Specification;
import io.sinkron.examples.testkit.Tools;
import java.io.BufferedReader;
import java.io.File;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Plays the Docker commands of {@code docs/deployment.md} as they are written, with the first client of the manual. */
@Tag("slow")
@Timeout(600)
@EnabledOnOs(OS.LINUX)
class DockerRecipesTest {
    private static final String PAGE = "docs/deployment.md";
    private static final String START = "docs/getting-started.md";

    @TempDir
    private Path folder;

    private Docker docker;

    @BeforeEach
    void install() throws Exception {
        docker = new Docker(folder);
    }

    @AfterEach
    void stop() {
        docker.close();
    }

    @Test
    void aClientOnTheHostUsesTheSingleNode() throws Exception {
        docker.play(Manual.block(PAGE, "server --id n1"));
        docker.awaitHealthy(Docker.SINGLE);
        assertEquals("this is visit 1", visit("127.0.0.1:7401"));
        api("127.0.0.1:8081").call("GET", "/").is(200);
    }

    @Test
    void theDemosDashboardCanBeReachedFromOutside() throws Exception {
        docker.play(Manual.block(PAGE, " demo\n"));
        docker.published("127.0.0.1:8081-8083");
        String line = docker.container(Docker.SINGLE).awaitLine(it -> it.startsWith("Open "), Duration.ofMinutes(3));
        String url = line.split(" ", -1)[1];
        assertTrue(url.startsWith("http://" + Docker.OUTSIDE + ":"), line);
        new ApiCaller(new Specification(), url).call("GET", "/").is(200);
    }

    @Test
    void composeServesAClientOnTheHostAndIsRestoredFromItsBackup() throws Exception {
        String servers = Manual.block(START, "mainClass=Client").split("exec\\.args=|\"\\s*$", -1)[1];
        docker.play(Manual.block(PAGE, "up --build"));
        assertTrue(docker.output().contains("n3"), docker.output());
        assertEquals("this is visit 1", visit(servers));
        send("early");
        docker.play(Manual.block(PAGE, "cluster backup"));

        send("after the backup");
        long token = lock();
        docker.play(Manual.block(PAGE, "cluster restore"));

        assertEquals("this is visit 2", visit(servers));
        assertTrue(lock() > token);
        ApiCaller third = api("127.0.0.1:8083");
        assertEquals(
                List.of("early"),
                third.call("POST", "/queues/jobs/dequeue", "{'max':10}")
                        .is(200)
                        .body()
                        .findValuesAsString("body"));
        while (third.call("GET", "/cluster").is(200).integer("tolerable_failures") != 1) {
            Thread.sleep(50);
        }
    }

    /** Docker kills only the process that it started. Its children would pass to Java, which never reaps them. */
    @ParameterizedTest
    @CsvSource({"200 OK,0", "503 Service Unavailable,1"})
    void theHealthCheckOfAStalledNodeStartsNoOtherProcess(String answer, int status) throws Exception {
        try (ServerSocket stalled = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            Process check = DockerFiles.startHealthCheck("127.0.0.1", Integer.toString(stalled.getLocalPort()));
            try (Socket socket = stalled.accept()) {
                BufferedReader request = new BufferedReader(new InputStreamReader(socket.getInputStream(), US_ASCII));
                assertEquals("GET /health/ready?service=locks HTTP/1.1", request.readLine());
                assertTrue(request.lines().anyMatch(String::isEmpty));
                check.waitFor(500, TimeUnit.MILLISECONDS);
                assertEquals(List.of(), check.descendants().toList());
                socket.getOutputStream().write(("HTTP/1.1 " + answer + "\r\n\r\n").getBytes(US_ASCII));
                assertEquals(status, check.waitFor());
            }
        }
    }

    /** Runs the client in a JVM that, like the host, doesn't know the containers' names. Returns its last line. */
    private String visit(String servers) throws Exception {
        Path source = Files.writeString(folder.resolve("Client.java"), Manual.block(START, "class Client"));
        Path hosts = Files.writeString(folder.resolve("hosts-of-the-host"), "127.0.0.1 localhost\n");
        String libraries = Stream.of(System.getProperty("java.class.path").split(File.pathSeparator, -1))
                .filter(entry -> !entry.contains("jspecify") && !entry.contains("logback"))
                .collect(Collectors.joining(File.pathSeparator));
        List<String> lines = Tools.run(
                Map.of(),
                List.of(
                        Tools.JAVA,
                        "-XX:TieredStopAtLevel=1",
                        "-Djdk.net.hosts.file=" + hosts,
                        "-cp",
                        libraries,
                        source.toString(),
                        Stream.of(servers.split(",", -1)).map(docker::published).collect(Collectors.joining(","))));
        return lines.get(lines.size() - 1);
    }

    private ApiCaller api(String address) {
        return new ApiCaller(new Specification(), "http://" + docker.published(address));
    }

    private void send(String message) {
        api("127.0.0.1:8082")
                .call("POST", "/queues/jobs/enqueue", "{'messages':[{'body':'" + message + "'}]}")
                .is(201);
    }

    private long lock() {
        ApiCaller api = api("127.0.0.1:8081");
        String session = api.call("POST", "/sessions", "{}").is(201).text("session");
        return api.call("POST", "/locks/held/acquire", "{'session':'" + session + "','owner':'a','mode':'exclusive'}")
                .is(200)
                .integer("token");
    }
}
