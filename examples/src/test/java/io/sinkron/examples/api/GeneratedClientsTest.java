package io.sinkron.examples.api;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.examples.testkit.ApiCaller;
import io.sinkron.examples.testkit.LocalNodes;
import io.sinkron.examples.testkit.Program;
import io.sinkron.examples.testkit.Specification;
import io.sinkron.examples.testkit.Tools;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Generates clients from the specification with the defaults of openapi-generator, as a user does. Each of them runs
 * its program in {@code src/test/clients} against a server.
 */
@Tag("slow")
class GeneratedClientsTest {
    private static final Path TOURS = Path.of("src", "test", "clients").toAbsolutePath();
    private static final String QUICK_START = "-XX:TieredStopAtLevel=1";

    @TempDir
    private static Path generated;

    private static LocalNodes nodes;

    @BeforeAll
    static void generate() throws Exception {
        nodes = LocalNodes.start(1, new Specification());
        Path specification = Files.write(generated.resolve("openapi.yaml"), Api.specification());
        List<String> command = new ArrayList<>(List.of(
                Tools.JAVA, QUICK_START, "-jar", Tools.jars("generator"), "batch", "--fail-fast", "--threads=1"));
        for (String generator : List.of("java", "python", "typescript-fetch")) {
            String settings = "generatorName: " + generator + "\ninputSpec: '" + specification + "'\noutputDir: '"
                    + generated.resolve(generator) + "'\n";
            command.add(Files.writeString(generated.resolve(generator + ".yaml"), settings)
                    .toString());
        }
        Tools.run(Map.of(), command);
    }

    @AfterAll
    static void stop() {
        nodes.close();
    }

    @Test
    void theJavaClientWorks() throws Exception {
        String libraries = Tools.jars("java-client");
        String classes = generated.resolve("classes").toString();
        List<String> javac =
                new ArrayList<>(List.of(Tools.JAVA, QUICK_START, "-m", "jdk.compiler/com.sun.tools.javac.Main"));
        javac.addAll(List.of("-encoding", "UTF-8", "-proc:none", "-cp", libraries, "-d", classes));
        javac.add(TOURS.resolve("Tour.java").toString());
        try (Stream<Path> files = Files.walk(generated.resolve("java/src/main/java"))) {
            files.map(Path::toString).filter(file -> file.endsWith(".java")).forEach(javac::add);
        }
        Tools.run(Map.of(), javac);
        assertTour("java", Map.of(), Tools.JAVA, QUICK_START, "-cp", classes + File.pathSeparator + libraries, "Tour");
    }

    @Test
    void thePythonClientWorks() throws Exception {
        assertTour(
                "python",
                Map.of("PYTHONPATH", generated.resolve("python").toString()),
                pythonWithLibraries(),
                TOURS.resolve("tour.py").toString());
    }

    /** The Python of the system usually lacks them, and Debian 12 has only pydantic 1. */
    private static String pythonWithLibraries() throws Exception {
        String check = "import dateutil, pydantic, urllib3;"
                + " assert [int(n) for n in pydantic.VERSION.split('.')[:2]] >= [2, 11] and urllib3.__version__ >= '2'";
        for (String python : Tools.onPath("python3")) {
            try (Program program = Program.startCommand(List.of(python, "-c", check), Map.of())) {
                if (program.await(Duration.ofMinutes(1)) == 0) {
                    return python;
                }
            }
        }
        return Assumptions.abort("no python3 on the path has pydantic 2.11 and urllib3 2; see .ci/install-tools");
    }

    @Test
    void theTypeScriptClientWorks() throws Exception {
        Path tour = Files.copy(TOURS.resolve("tour.ts"), generated.resolve("typescript-fetch/tour.ts"));
        Tools.run(
                Map.of(),
                List.of(
                        Tools.required("tsc"),
                        "--strict",
                        "--skipLibCheck",
                        "--target",
                        "es2020",
                        "--module",
                        "commonjs",
                        tour.toString()));
        assertTour(
                "typescript",
                Map.of(),
                Tools.required("node"),
                tour.resolveSibling("tour.js").toString());
    }

    private static void assertTour(String language, Map<String, String> environment, String... program)
            throws Exception {
        ApiCaller server = nodes.node(0);
        List<String> printed = Tools.run(
                environment,
                Stream.concat(Stream.of(program), Stream.of(server.url())).toList());
        String name = language + "%2Ftour";
        String token = server.call("GET", "/locks/" + name)
                .is(200)
                .body()
                .at("/holders/0/token")
                .asString();
        assertEquals(
                List.of(
                        "token " + token,
                        "refused lock-timeout by " + token,
                        "received true true",
                        "acked 1",
                        "refused version-mismatch",
                        "read two "
                                + server.call("GET", "/cache/" + name).is(200).integer("version"),
                        "leader n1"),
                printed);
    }
}
