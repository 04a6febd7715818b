package io.sinkron.examples.launcher;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.examples.Main;
import io.sinkron.examples.cli.Cli;
import io.sinkron.examples.testkit.LocalNodes;
import io.sinkron.examples.testkit.Program;
import java.io.File;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.jar.Attributes;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The launcher with a real JVM, called through a link whose name has a space. */
@Tag("slow")
class LauncherTest {
    private static final Duration PATIENCE = Duration.ofMinutes(4);

    @TempDir
    Path root;

    /** One test, because the preparation takes most of the time. */
    @Test
    void aPreparedServerUsesItsCacheAndABadCacheIsIgnored() throws Exception {
        Path home = Files.createDirectory(root.resolve("home"));
        Path jar = home.resolve("sinkron.jar");
        Path cache = home.resolve("sinkron-commands.aot");
        writeJar(jar);
        Files.copy(
                Path.of("src", "main", "sh", "sinkron"), home.resolve("sinkron"), StandardCopyOption.COPY_ATTRIBUTES);
        Files.createSymbolicLink(root.resolve("a link"), Path.of("home", "sinkron"));
        assertRunsQuietly();

        assertEquals(List.of(), run(0, "prepare"));
        List<String> loaded = classesOfAServer();
        long missed =
                loaded.stream().filter(line -> line.contains("source: file:")).count();
        assertTrue(20 * missed < loaded.size(), missed + " of " + loaded.size() + " classes came from the jar");
        assertEquals(List.of(), profilesOfAServer());

        byte[] whole = Files.readAllBytes(cache);
        Files.write(cache, Arrays.copyOf(whole, whole.length / 2));
        assertRunsQuietly();
        Files.write(cache, Arrays.copyOf(Arrays.copyOf(whole, whole.length / 4), whole.length));
        assertRunsQuietly();
        Files.write(cache, whole);
        assertTrue(usesCache());
        assertRunsQuietly("-XX:+UseZGC");
        try (FileSystem entries = FileSystems.newFileSystem(jar)) {
            Files.writeString(entries.getPath("upgrade.txt"), "another release");
        }
        assertRunsQuietly();
        assertFalse(usesCache());

        Files.move(home, root.resolve("new home"));
        Files.delete(root.resolve("a link"));
        Files.createSymbolicLink(root.resolve("a link"), Path.of("new home", "sinkron"));
        assertRunsQuietly();
    }

    /** Runs a server until it has answered, ends it with SIGTERM, and returns the JVM's lines on loading our classes. */
    private List<String> classesOfAServer() throws Exception {
        Path log = root.resolve("classes");
        String peers = "--peers=n1=127.0.0.1:" + LocalNodes.freePorts(1).get(0);
        String data = "--data-dir=" + root.resolve("my data");
        try (Program server =
                start("-Xlog:class+load:file=" + log, "server", "--id=n1", peers, "--http=127.0.0.1:0", data)) {
            String ready = server.awaitLine(line -> line.startsWith("ready "), PATIENCE);
            run(0, "load", "--rate=3", "--seconds=1", "--connections=1", "--url", ready.replaceFirst(".*http=", ""));
            server.terminate();
            assertEquals(0, server.await(PATIENCE));
        }
        return Files.readAllLines(log).stream()
                .filter(line -> line.contains("] io.sinkron."))
                .toList();
    }

    /** With the profiles of the training run, the JVM would leave a busy server's code to its quick compiler. */
    private List<String> profilesOfAServer() throws Exception {
        return run(0, "-XX:+UnlockDiagnosticVMOptions", "-XX:+AOTPrintTrainingInfo", "server", "--help").stream()
                .filter(line -> line.contains("io/sinkron/") || line.contains("io.sinkron."))
                .limit(3)
                .toList();
    }

    private boolean usesCache() throws Exception {
        return run(0, "-Xlog:class+load", "--version").stream()
                .anyMatch(line -> line.contains(Cli.class.getName() + " source: shared objects file"));
    }

    private void assertRunsQuietly(String... options) throws Exception {
        List<String> said =
                run(0, Stream.concat(Stream.of(options), Stream.of("--version")).toArray(String[]::new));
        assertTrue(said.size() == 1 && said.get(0).startsWith("sinkron "), said.toString());
    }

    private List<String> run(int status, String... arguments) throws Exception {
        try (Program program = start(arguments)) {
            assertEquals(status, program.await(PATIENCE), () -> program.out() + " " + program.err());
            return program.out();
        }
    }

    private Program start(String... arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of(root.resolve("a link").toString()));
        command.addAll(List.of(arguments));
        return Program.startCommand(command, Map.of("JAVA_HOME", System.getProperty("java.home")));
    }

    /** The runnable jar is built after the tests. The JVM archives no classes from directories or from jars that a manifest names by URL. */
    private static void writeJar(Path jar) throws IOException {
        Map<String, byte[]> files = new TreeMap<>();
        List<String> libraries = new ArrayList<>();
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            Path path = Path.of(entry);
            if (path.endsWith("classes")) {
                collect(path, files);
            } else if (path.getFileName().toString().matches("sinkron-.*(?<!-tests)\\.jar")) {
                try (FileSystem module = FileSystems.newFileSystem(path)) {
                    collect(module.getPath("/"), files);
                }
            } else if (Files.isRegularFile(path)) {
                libraries.add(path.toUri().toString());
            }
        }
        files.remove(JarFile.MANIFEST_NAME);
        Manifest manifest = new Manifest();
        manifest.getMainAttributes().put(Attributes.Name.MANIFEST_VERSION, "1.0");
        manifest.getMainAttributes().put(Attributes.Name.MAIN_CLASS, Main.class.getName());
        manifest.getMainAttributes().put(Attributes.Name.CLASS_PATH, String.join(" ", libraries));
        try (JarOutputStream out = new JarOutputStream(Files.newOutputStream(jar), manifest)) {
            for (Map.Entry<String, byte[]> file : files.entrySet()) {
                out.putNextEntry(new JarEntry(file.getKey()));
                out.write(file.getValue());
            }
        }
    }

    private static void collect(Path folder, Map<String, byte[]> files) throws IOException {
        try (Stream<Path> all = Files.walk(folder)) {
            for (Path file : all.filter(Files::isRegularFile).toList()) {
                files.put(folder.relativize(file).toString(), Files.readAllBytes(file));
            }
        }
    }
}
