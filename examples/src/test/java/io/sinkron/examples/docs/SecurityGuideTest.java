package io.sinkron.examples.docs;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Manual;
import io.sinkron.examples.testkit.DockerFiles;
import io.sinkron.examples.testkit.LocalNodes;
import io.sinkron.examples.testkit.Program;
import io.sinkron.examples.testkit.Tools;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the commands of the security guide in a shell. The three machines become ports of loopback. */
@Tag("slow")
class SecurityGuideTest {
    private static final String PAGE = "docs/security.md";
    private static final Duration PATIENCE = Duration.ofMinutes(3);
    private static final Pattern ADDRESS = Pattern.compile("10\\.0\\.0\\.([123]):(7401|8081)");
    private static final String AT_SERVER = " --url https://10.0.0.1:8081 --tls-ca secrets/ca.crt --token-file ";
    private static final Map<String, String> ENVIRONMENT =
            Map.of("JDK_JAVA_OPTIONS", "-Xmx256m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC");
    private static final List<Program> SERVERS = new ArrayList<>();

    @TempDir
    static Path directory;

    private static List<Integer> ports;
    private static String printed;

    @BeforeAll
    static void startTheServers() throws Exception {
        ports = LocalNodes.freePorts(6);
        printed = run(Manual.block(PAGE, "secrets --hosts"));
        run(Manual.block(PAGE, "--service billing"));
        Files.writeString(directory.resolve("billing.token"), "billing-token");
        Files.writeString(
                directory.resolve("secrets/tokens"),
                "billing-token write service/billing send/orders\n",
                StandardOpenOption.APPEND);
        for (int i = 1; i <= 3; i++) {
            SERVERS.add(start(Manual.block(PAGE, "sinkron server")
                    .replace("--id n1", "--id n" + i)
                    .replace("--data-dir data", "--data-dir data" + i)
                    .replace("0.0.0.0:8081", "0.0.0.0:" + ports.get(2 + i))));
        }
        for (Program server : SERVERS) {
            server.awaitLine(line -> line.startsWith("ready"), PATIENCE);
        }
    }

    @AfterAll
    static void stop() throws InterruptedException {
        for (Program server : SERVERS) {
            server.kill();
        }
    }

    private static List<String> shell(String script) {
        String local = ADDRESS.matcher(script).replaceAll(found -> {
            int index = Integer.parseInt(found.group(1)) + (found.group(2).equals("7401") ? -1 : 2);
            return "127.0.0.1:" + ports.get(index);
        });
        return List.of("sh", "-ec", Program.SHELL_FUNCTION + "cd \"$0\"\n" + local, directory.toString());
    }

    private static String run(String script) throws Exception {
        return String.join("\n", Tools.run(ENVIRONMENT, shell(script)));
    }

    /** Starts one command in place of its shell, so that closing the program ends the command. */
    private static Program start(String command) throws Exception {
        return Program.startCommand(
                shell("exec " + Program.SHELL_COMMAND + command.substring("sinkron".length())), ENVIRONMENT);
    }

    private static void assertFails(String command, String reason) throws Exception {
        try (Program program = start(command)) {
            assertEquals(1, program.await(PATIENCE));
            assertTrue(program.err().toString().contains(reason), program.err()::toString);
        }
    }

    @Test
    void theGuideUsesThePrintedOptions() {
        String server = printed.lines()
                .filter(line -> line.contains("--tls-cert"))
                .findFirst()
                .orElseThrow();
        assertTrue(Manual.block(PAGE, "sinkron server").contains(server), printed);
        List<String> properties = Pattern.compile("--sinkron\\.tls\\.(\\w+)=(\\S+)")
                .matcher(printed)
                .results()
                .map(found -> found.group(1) + ": " + found.group(2))
                .toList();
        assertTrue(Manual.block(PAGE, "tls: {").contains("{" + String.join(", ", properties) + "}"), printed);
    }

    @Test
    void theServersCheckEachOtherAndAdmitNoCallerWithoutAToken() throws Exception {
        // The members may still be catching up when they have printed "ready".
        run("until " + Manual.block(PAGE, "sinkron cluster check") + "do sleep 1; done");
        assertFails("sinkron cluster status --url https://10.0.0.2:8081 --tls-ca secrets/ca.crt", "token");
    }

    @Test
    void theImagesHealthCheckPassesWithTls() throws Exception {
        Tools.required("curl");
        Map<String, String> container = Map.of("SINKRON_TLS_CERT", "member.crt");
        assertEquals(
                0,
                DockerFiles.startHealthCheck("127.0.0.1", ports.get(3).toString(), container)
                        .waitFor());
    }

    @Test
    void theClientAndTheTokenReachOnlyTheirOwnNames() throws Exception {
        Files.writeString(directory.resolve("Billing.java"), Manual.block(PAGE, "class Billing"));
        String output = run("'%s' -cp '%s' Billing.java 10.0.0.1:7401"
                .formatted(Tools.JAVA, System.getProperty("java.class.path")));
        run("sinkron queue send orders 'order 2'" + AT_SERVER + "billing.token");

        String refusal = Manual.block(PAGE, "has no right").strip().replace('\n', ' ');
        assertTrue(output.contains(refusal), output);
        String orders = run("sinkron queue peek orders" + AT_SERVER + "secrets/admin.token");
        assertTrue(orders.contains("order 1") && orders.contains("order 2"), orders);
        assertTrue(run("sinkron cache show billing:prices tea" + AT_SERVER + "billing.token")
                .contains("3.50"));
        assertFails("sinkron queue purge orders" + AT_SERVER + "billing.token", "needs the right use/orders");
    }

    @Test
    void aLimitedTokenRunsACommandUnderItsLock() throws Exception {
        assertEquals("done", run("sinkron lock run" + AT_SERVER + "billing.token billing:nightly -- echo done"));
    }

    @Test
    void aServerThatRunsAsAClientNeedsAnUnlimitedCertificate() throws Exception {
        String command = "sinkron server --servers 10.0.0.1:7401 --http 127.0.0.1:0 --tls-ca secrets/ca.crt";
        assertFails(
                command + " --tls-cert secrets/billing.crt --tls-key secrets/billing.key",
                "limited to the rights [send/orders, service/billing]");
        try (Program unlimited = start(command + " --tls-cert secrets/client.crt --tls-key secrets/client.key")) {
            unlimited.awaitLine(line -> line.startsWith("ready"), PATIENCE);
        }
    }
}
