package io.sinkron.examples.release;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.BadRequestException;
import io.sinkron.Sinkron;
import io.sinkron.common.FeatureLevel;
import io.sinkron.examples.testkit.LocalNodes;
import io.sinkron.examples.testkit.Program;
import io.sinkron.examples.testkit.Release;
import io.sinkron.queue.PurgeOptions;
import java.io.File;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Clients and members of neighbouring releases work together, each as a process with its own release's code. */
@Tag("slow")
@Tag("compatibility")
class MixedClientsTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final String PRESENT_CLASSES = System.getProperty("java.class.path");

    @TempDir
    private Path folder;

    @Test
    void releasedClientsWorkWithPresentMembers() throws Exception {
        String jar = Release.LATEST.jar();
        assertEquals(
                "level " + FeatureLevel.HIGHEST + " by " + jar,
                tour(Program.PRESENT, jar + File.pathSeparator + PRESENT_CLASSES));
    }

    @Test
    void presentClientsWorkWithReleasedMembers() throws Exception {
        String result = tour(Release.LATEST.code(), PRESENT_CLASSES);
        assertTrue(result.startsWith("level " + Release.LATEST.level() + " by "), result);
    }

    @Test
    void presentClientsWorkWithMembersOfTheFormerClientVersion() throws Exception {
        String result = tour(Release.V0_4_0.code(), PRESENT_CLASSES);
        assertTrue(result.startsWith("level " + Release.V0_4_0.level() + " by "), result);
    }

    /** Returns the last line of a {@link ClientTour}, which names the cluster's level and the clients' code. */
    private String tour(List<String> member, String clientClasses) throws Exception {
        List<Integer> ports = LocalNodes.freePorts(2);
        String address = "127.0.0.1:" + ports.get(0);
        String[] options = {
            "server",
            "--id",
            "n1",
            "--peers",
            "n1=" + address,
            "--http",
            "127.0.0.1:" + ports.get(1),
            "--data-dir",
            folder.toString()
        };
        List<String> client = List.of("-cp", clientClasses, ClientTour.class.getName());
        try (Program server = Program.start(List.of(), member, Map.of(), options)) {
            server.awaitLine(line -> line.startsWith("ready "), PATIENCE);
            try (Program tour = Program.start(List.of(), client, Map.of(), address)) {
                assertEquals(0, tour.await(PATIENCE), () -> String.join("\n", tour.err()) + server.out());
                discardRedriven(address);
                return tour.out().stream()
                        .filter(line -> line.startsWith("level "))
                        .findFirst()
                        .orElseThrow();
            }
        }
    }

    /** A member that can't read the request would close the connection, so the client must refuse it by itself. */
    private static void discardRedriven(String address) throws Exception {
        PurgeOptions discard = PurgeOptions.defaults().discardRedriven(true);
        try (Sinkron client = ClientTour.connect(address)) {
            if (client.cluster().status().level() >= FeatureLevel.V5) {
                assertEquals(1, client.queues().purge("source", discard));
            } else {
                Exception refused = assertThrows(
                        BadRequestException.class, () -> client.queues().purge("large", discard));
                assertTrue(refused.getMessage().contains("discardRedriven needs version 4"), refused.getMessage());
            }
        }
    }
}
