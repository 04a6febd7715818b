package io.sinkron.examples.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;

/** Finds the programs that {@code .ci/install-tools} installs, and the jars that the second tier copies for its tests. */
public final class Tools {
    /** The {@code java} that runs the tests. */
    public static final String JAVA =
            Path.of(System.getProperty("java.home"), "bin", "java").toString();

    private Tools() {}

    /** Returns all programs of this name on the path. */
    public static List<String> onPath(String name) {
        return Stream.of(System.getenv("PATH").split(File.pathSeparator))
                .map(folder -> Path.of(folder, name))
                .filter(Files::isExecutable)
                .map(Path::toString)
                .toList();
    }

    /** Returns the first program of this name on the path, or skips the test. */
    public static String required(String name) {
        return onPath(name).stream()
                .findFirst()
                .orElseGet(() -> Assumptions.abort(name + " is not on the path; see .ci/install-tools"));
    }

    /** Returns the class path of one set of jars that the pom copies to {@code target/test-jars}. */
    public static String jars(String set) throws IOException {
        try (Stream<Path> files = Files.list(Path.of("target", "test-jars", set))) {
            return files.map(jar -> jar.toAbsolutePath().toString()).collect(Collectors.joining(File.pathSeparator));
        }
    }

    /** Runs a command to its end, which must be a success, and returns the lines of its output. */
    public static List<String> run(Map<String, String> environment, List<String> command)
            throws IOException, InterruptedException {
        try (Program program = Program.startCommand(command, environment)) {
            assertEquals(
                    0,
                    program.await(Duration.ofMinutes(3)),
                    () -> String.join("\n", program.out()) + "\n" + String.join("\n", program.err()));
            return program.out();
        }
    }
}
