package io.sinkron.examples.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.examples.testkit.DockerFiles;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** The settings of the image and of the Compose file that processes on loopback can't put to the test. */
class DockerFilesTest {
    @Test
    void everyPortIsPublishedOnLoopbackOnlyAndCanBeChanged() throws IOException {
        for (JsonNode service : DockerFiles.compose().get("services")) {
            for (JsonNode mapping : service.path("ports")) {
                assertTrue(
                        mapping.asString().matches("127\\.0\\.0\\.1:\\$\\{\\w+_PORT:-\\d+}:\\d+"), mapping::asString);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void eachMemberHasItsOwnPortsForJavaAndHttp(int number) throws IOException {
        JsonNode member = DockerFiles.compose().at("/services/n" + number);
        assertEquals(
                List.of("127.0.0.1:740" + number + ":7401", "127.0.0.1:808" + number + ":8081"),
                DockerFiles.ports(member, Map.of()));
        assertEquals(
                List.of("127.0.0.1:1:7401", "127.0.0.1:2:8081"),
                DockerFiles.ports(member, Map.of("N" + number + "_PORT", "1", "N" + number + "_HTTP_PORT", "2")));
    }

    /** A container's name may lead to its address in any of its networks, and to another one after a restart. */
    @Test
    void membersListenOnAllAddressesOfTheirContainer() throws IOException {
        JsonNode environment = DockerFiles.compose().get("x-environment");
        assertEquals("0.0.0.0:7401", environment.path("SINKRON_BIND").asString());
        assertEquals("0.0.0.0:8081", environment.path("SINKRON_HTTP").asString());
    }

    @Test
    void composeIsInsecureAndTheImageIsNot() throws IOException {
        assertEquals(
                "true",
                DockerFiles.compose().at("/x-environment/SINKRON_INSECURE").asString());
        assertFalse(DockerFiles.environment().containsKey("SINKRON_INSECURE"));
    }

    @Test
    void theLauncherIsOnThePathOfTheImage() throws IOException {
        String launcher = DockerFiles.command("ENTRYPOINT").get(0);
        assertEquals(
                launcher.replaceFirst("/sinkron$", ":\\$PATH"),
                DockerFiles.environment().get("PATH"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"server", "demo"})
    void outsideTheImageHttpListensOnLoopback(String command) {
        assertTrue(run(0, command, "--help").matches("(?s).*Default:\\s+127\\.0\\.0\\.1.*"));
    }

    @Test
    void theDemosHostHasNoPort() {
        assertTrue(run(2, "demo", "--http-host", "127.0.0.1:8081").contains("'--http-host': '127.0.0.1:8081'"));
    }

    private static String run(int status, String... arguments) {
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(printed, true, StandardCharsets.UTF_8);
        assertEquals(status, Cli.run(arguments, Map.of(), out, out));
        return printed.toString(StandardCharsets.UTF_8);
    }
}
