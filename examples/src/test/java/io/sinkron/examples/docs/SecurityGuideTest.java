package io.sinkron.examples.docs;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Manual;
import io.sinkron.examples.Main;
import io.sinkron.examples.testkit.LocalNodes;
import io.sinkron.examples.testkit.Program;
import io.sinkron.examples.testkit.Tools;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.jar.Attributes;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the worked example of the security guide as it is written, in a shell. Only the two ports are replaced. */
@Tag("slow")
class SecurityGuideTest {
    private static final String PAGE = "docs/security.md";
    private static final Duration PATIENCE = Duration.ofMinutes(3);
    private static final String SINKRON = "exec java -jar sinkron.jar ";
    private static final String AT_SERVER = " --url https://127.0.0.1:8081 --tls-ca ca.crt --token-file ";
    private static final Map<String, String> ENVIRONMENT = Map.of(
            "PATH",
            Path.of(Tools.JAVA).getParent() + File.pathSeparator + System.getenv("PATH"),
            "JDK_JAVA_OPTIONS",
            "-Xmx256m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC");

    @TempDir
    static Path directory;

    private static List<Integer> ports;
    private static Program server;

    @BeforeAll
    static void startTheServer() throws Exception {
        ports = LocalNodes.freePorts(2);
        writeJar();
        run(Manual.block(PAGE, "openssl genpkey"));
        run(Manual.block(PAGE, "openssl rand"));
        server = Program.startCommand(shell("exec " + Manual.block(PAGE, "sinkron.jar server")), ENVIRONMENT);
        server.awaitLine(line -> line.startsWith("ready"), PATIENCE);
    }

    @AfterAll
    static void stop() {
        if (server != null) {
            server.close();
        }
    }

    /** The tests run before the server's jar is packed, so this one refers to the compiled classes. */
    private static void writeJar() throws IOException {
        Manifest manifest = new Manifest();
        Attributes main = manifest.getMainAttributes();
        main.put(Attributes.Name.MANIFEST_VERSION, "1.0");
        main.put(Attributes.Name.MAIN_CLASS, Main.class.getName());
        main.put(
                Attributes.Name.CLASS_PATH,
                Stream.of(System.getProperty("java.class.path").split(File.pathSeparator, -1))
                        .map(entry -> Path.of(entry).toUri().toString())
                        .collect(Collectors.joining(" ")));
        new JarOutputStream(Files.newOutputStream(directory.resolve("sinkron.jar")), manifest).close();
    }

    private static List<String> shell(String script) {
        String withPorts = script.replace(":7401", ":" + ports.get(0)).replace(":8081", ":" + ports.get(1));
        return List.of("sh", "-ec", "cd \"$0\"\n" + withPorts, directory.toString());
    }

    private static String run(String script) throws Exception {
        return String.join("\n", Tools.run(ENVIRONMENT, shell(script)));
    }

    private static void assertFails(String script, String reason) throws Exception {
        try (Program program = Program.startCommand(shell(script), ENVIRONMENT)) {
            assertEquals(1, program.await(PATIENCE));
            assertTrue(program.err().toString().contains(reason), program.err()::toString);
        }
    }

    @Test
    void theClientAndTheTokenReachOnlyTheirOwnNames() throws Exception {
        Files.writeString(directory.resolve("Billing.java"), Manual.block(PAGE, "class Billing"));
        String printed = run(Manual.block(PAGE, "sinkron.jar Billing.java"));

        String refusal = Manual.block(PAGE, "has no right").strip().replace('\n', ' ');
        assertTrue(printed.contains(refusal), printed);
        String orders = run(SINKRON + "queue peek orders" + AT_SERVER + "admin.token");
        assertTrue(orders.contains("order 1") && orders.contains("order 2"), orders);
        assertTrue(run(SINKRON + "cache show billing:prices tea" + AT_SERVER + "billing.token")
                .contains("3.50"));
        assertFails(SINKRON + "queue purge orders" + AT_SERVER + "billing.token", "needs the right use/orders");
    }

    @Test
    void aLimitedTokenRunsACommandUnderItsLock() throws Exception {
        assertEquals("done", run(SINKRON + "lock run" + AT_SERVER + "billing.token billing:nightly -- echo done"));
    }

    @Test
    void aServerThatRunsAsAClientNeedsAnUnlimitedCertificate() throws Exception {
        String command = SINKRON + "server --servers 127.0.0.1:7401 --http 127.0.0.1:0 --tls-ca ca.crt";
        assertFails(
                command + " --tls-cert billing.crt --tls-key billing.key",
                "limited to the rights [send/orders, service/billing]");
        try (Program unlimited =
                Program.startCommand(shell(command + " --tls-cert client.crt --tls-key client.key"), ENVIRONMENT)) {
            unlimited.awaitLine(line -> line.startsWith("ready"), PATIENCE);
        }
    }
}
