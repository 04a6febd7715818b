package io.sinkron.examples.release;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.FreePorts;
import io.sinkron.Sinkron;
import io.sinkron.SinkronException;
import io.sinkron.common.FeatureLevel;
import io.sinkron.examples.api.RedriveScenarios;
import io.sinkron.examples.testkit.Program;
import io.sinkron.examples.testkit.Release;
import io.sinkron.queue.PurgeOptions;
import java.io.File;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Clients and members of different releases work together, each as a process with its own release's code. */
@Tag("slow")
@Tag("compatibility")
class MixedClientsTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final String PRESENT_CLASSES = System.getProperty("java.class.path");
    private static final List<String> PRESENT_CLIENT = List.of("-cp", PRESENT_CLASSES, ClientTour.class.getName());

    @TempDir
    private Path folder;

    @TempDir
    private Path releasedTour;

    @Tag("long")
    @ParameterizedTest
    @MethodSource(Release.OLDER)
    void olderClientsWorkWithPresentMembers(Release release) throws Exception {
        releasedClientsWorkWithPresentMembers(release);
    }

    @ParameterizedTest
    @MethodSource(Release.RECENT)
    void releasedClientsWorkWithPresentMembers(Release release) throws Exception {
        String jar = release.jar();
        assertEquals(
                "level " + FeatureLevel.HIGHEST + " by " + jar,
                tour(Program.PRESENT, withItsOwnTour(release), release.level()));
    }

    @Test
    void presentClientsWorkWithReleasedMembers() throws Exception {
        String result = tour(Release.LATEST.code(), PRESENT_CLIENT, Release.LATEST.level());
        assertTrue(result.startsWith("level " + Release.LATEST.level() + " by "), result);
    }

    @Test
    @Tag("long")
    void membersBeforeThePreviousReleaseRefuseAPresentClient() throws Exception {
        String address = "127.0.0.1:" + FreePorts.next();
        try (Program _ = serve(Release.V1_1_0.code(), address);
                Sinkron client = Sinkron.client().servers(address).start()) {
            String said = assertThrows(SinkronException.class, () -> client.awaitReady(Duration.ofSeconds(5)))
                    .getMessage();
            assertTrue(said.contains("incompatible releases"), said);
        }
    }

    /** Returns a command for Java 17 with a release's library and the tour of its commit, which calls its internals. */
    private List<String> withItsOwnTour(Release release) throws Exception {
        String classPath = String.join(File.pathSeparator, release.jar(), releasedTour.toString(), PRESENT_CLASSES);
        List<String> javac =
                new ArrayList<>(List.of("-proc:none", "--release=17", "-cp", classPath, "-d", releasedTour.toString()));
        for (String name : List.of("ClientTour.java", "Contents.java")) {
            String source = release.commit() + ":examples/src/test/java/io/sinkron/examples/release/" + name;
            Process git = new ProcessBuilder("git", "show", source).start();
            String code = new String(git.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            boolean isOlder = release.compareTo(Release.V2_0_0) < 0;
            Files.writeString(releasedTour.resolve(name), isOlder ? expectingDefaultDeadLetterQueues(code) : code);
            assertEquals(0, git.waitFor(), () -> "git can't show " + source);
            javac.add(releasedTour.resolve(name).toString());
        }
        assertEquals(0, ToolProvider.getSystemJavaCompiler().run(null, null, null, javac.toArray(String[]::new)));
        return List.of(Release.java17(), "-cp", classPath, ClientTour.class.getName());
    }

    /** The tours before 2.0.0 expect that a queue which names no dead-letter queue reports none. */
    private static String expectingDefaultDeadLetterQueues(String code) {
        String named = ".deadLetterQueue(\"sinkron:dead:\" + prefix + \"%s\"), ";
        return code.replace("assertEquals(WINDOW, ", "assertEquals(WINDOW" + named.formatted("window"))
                .replace(", waiting.stats().settings()", named.formatted("waiting") + "waiting.stats().settings()");
    }

    /** Starts a cluster of one member with this code, and waits until it serves. */
    private Program serve(List<String> member, String address) throws Exception {
        String http = "127.0.0.1:" + FreePorts.next();
        String[] options = {"server", "--id=n1", "--peers=n1=" + address, "--http=" + http, "--data-dir=" + folder};
        Program server = Program.start(List.of(), member, Map.of(), options);
        try {
            server.awaitLine(line -> line.startsWith("ready "), PATIENCE);
            return server;
        } catch (Throwable failed) {
            server.close();
            throw failed;
        }
    }

    /** Returns the last line of a {@link ClientTour}, which names the cluster's level and the clients' code. */
    private String tour(List<String> member, List<String> client, int level) throws Exception {
        String address = "127.0.0.1:" + FreePorts.next();
        try (Program server = serve(member, address)) {
            try (Program tour = Program.start(List.of(), client, Map.of(), address, String.valueOf(level))) {
                assertEquals(0, tour.await(PATIENCE), () -> String.join("\n", tour.err()) + server.out());
                try (Sinkron present = ClientTour.connect(address)) {
                    assertEquals(
                            1,
                            present.queues()
                                    .purge("source", PurgeOptions.defaults().discardRedriven(true)));
                    new RedriveScenarios(present).runAll();
                }
                return tour.out().stream()
                        .filter(line -> line.startsWith("level "))
                        .findFirst()
                        .orElseThrow();
            }
        }
    }
}
