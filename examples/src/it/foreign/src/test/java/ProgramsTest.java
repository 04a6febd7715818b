import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs each program in a JVM of its own, with the library on the class path and on the module path. A program throws if something it says isn't so. */
class ProgramsTest {
    private static final String CLUSTER = "ThreeNodes";
    private static final Path PROGRAMS = Path.of("target", "classes").toAbsolutePath();
    /** Without JSpecify, which only compilers need. */
    private static final String LIBRARIES = Arrays.stream(
                    System.getProperty("java.class.path").split(File.pathSeparator))
            .filter(Predicate.not(
                    place -> place.contains("junit") || place.contains("jspecify") || place.endsWith("classes")))
            .collect(Collectors.joining(File.pathSeparator));

    @TempDir
    private Path directory;

    @Test
    void everyProgramEndsWellOnTheModulePath() throws Exception {
        runAll(true);
    }

    /** All other tests of the project use the class path already. */
    @Test
    @Tag("long")
    void everyProgramEndsWellOnTheClassPath() throws Exception {
        runAll(false);
    }

    private void runAll(boolean areModules) throws Exception {
        try (ServerSocket reservation = reservePorts()) {
            String members = IntStream.rangeClosed(1, 3)
                    .mapToObj(node -> "n" + node + "=127.0.0.1:" + (reservation.getLocalPort() + node))
                    .collect(Collectors.joining(","));
            runAll(areModules, members);
        }
    }

    private void runAll(boolean areModules, String members) throws Exception {
        Map<Path, Process> processes = new LinkedHashMap<>();
        for (String program : programs()) {
            if (!program.equals(CLUSTER)) {
                Path output = directory.resolve(program);
                processes.put(output, start(areModules, output, program));
            }
        }
        assertFalse(processes.isEmpty());
        for (String node : List.of("n1", "n2", "n3")) {
            Path output = directory.resolve(CLUSTER + "-" + node);
            String data = directory.resolve(node).toString();
            processes.put(output, start(areModules, output, CLUSTER, node, members, data));
        }
        for (var program : processes.entrySet()) {
            assertTrue(program.getValue().waitFor(2, TimeUnit.MINUTES), () -> "still runs: " + said(program.getKey()));
            assertEquals(0, program.getValue().exitValue(), () -> said(program.getKey()));
        }
    }

    private static String said(Path output) {
        try {
            return output.getFileName() + ": " + Files.readString(output);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static List<String> programs() throws IOException {
        try (Stream<Path> classes = Files.list(PROGRAMS)) {
            return classes.map(file -> file.getFileName().toString())
                    .filter(name -> name.endsWith(".class") && !name.contains("$"))
                    .map(name -> name.substring(0, name.length() - ".class".length()))
                    .filter(ProgramsTest::hasMain)
                    .sorted()
                    .toList();
        }
    }

    /** A recipe has none. It is compiled here, and runs in a test of its own. */
    private static boolean hasMain(String name) {
        try {
            return Arrays.stream(Class.forName(name).getMethods())
                    .anyMatch(method -> method.getName().equals("main"));
        } catch (ClassNotFoundException e) {
            throw new AssertionError(e);
        }
    }

    private static Process start(boolean areModules, Path output, String program, String... arguments)
            throws IOException {
        List<String> command = new ArrayList<>(
                List.of(Path.of(System.getProperty("java.home"), "bin", "java").toString(), "-XX:TieredStopAtLevel=1"));
        command.addAll(
                areModules
                        ? List.of(
                                "--module-path",
                                LIBRARIES,
                                "--add-modules",
                                "io.sinkron.transport.netty,io.sinkron.transport.inmemory,io.sinkron.redis",
                                "-cp",
                                PROGRAMS.toString())
                        : List.of("-cp", PROGRAMS + File.pathSeparator + LIBRARIES));
        command.add(program);
        command.addAll(List.of(arguments));
        return new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
    }

    /**
     * Returns an open socket whose next three ports are free. It keeps other runs away from them, and the system never
     * assigns them to a connection, because they are below its ephemeral range.
     */
    private static ServerSocket reservePorts() throws IOException {
        for (int first = 18_400; first < 19_000; first += 4) {
            ServerSocket guard = null;
            try {
                guard = new ServerSocket(first, 1, InetAddress.getLoopbackAddress());
                for (int port = first + 1; port <= first + 3; port++) {
                    new ServerSocket(port, 1, guard.getInetAddress()).close();
                }
                return guard;
            } catch (IOException inUse) {
                if (guard != null) {
                    guard.close();
                }
            }
        }
        throw new IOException("no free ports between 18400 and 19000");
    }
}
