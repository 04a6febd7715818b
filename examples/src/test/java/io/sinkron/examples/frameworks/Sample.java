package io.sinkron.examples.frameworks;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Manual;
import io.sinkron.examples.testkit.Program;
import io.sinkron.examples.testkit.Tools;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A copy of a project in {@code src/it/frameworks}, which a test completes with text from the manual. It is built
 * against this build's poms and jars, in a Maven repository below {@code target}.
 */
final class Sample {
    static final String PAGE = "docs/frameworks.md";
    static final Duration PATIENCE = Duration.ofMinutes(3);

    static final String BOOT = element("examples/spring-boot/pom.xml", "boot.version");
    static final String VERSION = element("pom.xml", "version");

    private static final Duration BUILD_PATIENCE = Duration.ofMinutes(15);
    private static final String QUICK_JVM = "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC";
    private static final Path SOURCES = Manual.ROOT.resolve("examples/src/it/frameworks");

    /** The test classes may run side by side in several JVMs, so each JVM has a repository of its own. */
    private static final Path WORK = Manual.ROOT.resolve(
            "examples/target/frameworks/" + ProcessHandle.current().pid());

    private static final Path REPOSITORY = WORK.resolve("repository");
    private static final Path SETTINGS = WORK.resolve("settings.xml");
    private static final Map<String, String> LIBRARIES = Map.of(
            "core", "sinkron-core",
            "transport-netty", "sinkron-transport-netty",
            "redis-store", "sinkron-redis-store",
            "examples/micrometer", "sinkron-micrometer",
            "examples/bucket4j", "sinkron-bucket4j",
            "examples/outbox", "sinkron-outbox",
            "examples/spring-boot", "sinkron-spring-boot-starter");

    private final Path folder;

    Sample(String name) throws IOException {
        install();
        folder = Files.createTempDirectory(WORK, name + "-");
        Path source = SOURCES.resolve(name);
        try (Stream<Path> files = Files.walk(source)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                write(source.relativize(file).toString(), Files.readString(file));
            }
        }
    }

    static String element(String pom, String name) {
        return Pattern.compile("<" + name + ">([^<]+)")
                .matcher(Manual.file(pom))
                .results()
                .findFirst()
                .orElseThrow()
                .group(1);
    }

    private static void install() throws IOException {
        install(Manual.ROOT.resolve("pom.xml"), "sinkron", ".pom");
        install(Manual.ROOT.resolve("core/bom/pom.xml"), "sinkron-bom", ".pom");
        for (var library : LIBRARIES.entrySet()) {
            Path module = Manual.ROOT.resolve(library.getKey());
            String artifact = library.getValue();
            install(module.resolve("pom.xml"), artifact, ".pom");
            install(module.resolve("target/" + artifact + "-" + VERSION + ".jar"), artifact, ".jar");
            if (Files.exists(module.resolve("src/main/gradle"))) {
                install(module.resolve("target/module.json"), artifact, ".module");
            }
        }
        Path usual =
                Path.of(System.getProperty("localRepository", System.getProperty("user.home") + "/.m2/repository"));
        Files.writeString(
                SETTINGS,
                Manual.file("examples/src/it/settings.xml")
                        .replace("@localRepositoryUrl@", usual.toUri().toString()));
    }

    private static void install(Path file, String artifact, String extension) throws IOException {
        assertTrue(Files.exists(file), () -> file + " is missing; see docs/internals/tests.md for the command");
        Path folder = Files.createDirectories(REPOSITORY.resolve("io/sinkron/" + artifact + "/" + VERSION));
        Files.copy(file, folder.resolve(artifact + "-" + VERSION + extension), REPLACE_EXISTING);
    }

    Path path(String file) {
        return folder.resolve(file);
    }

    Sample write(String file, String text) throws IOException {
        Files.createDirectories(path(file).getParent());
        Files.writeString(path(file), text);
        return this;
    }

    /** Replaces a text, which the file must contain. */
    Sample replace(String file, String text, String replacement) throws IOException {
        String content = Files.readString(path(file));
        assertTrue(content.contains(text), () -> file + " lacks " + text);
        return write(file, content.replace(text, replacement));
    }

    /** Adds the manual's class of this name to the package {@code shop}. */
    Sample addFromManual(String name) throws IOException {
        return write("src/main/java/shop/" + name + ".java", "package shop;\n" + Manual.block(PAGE, "class " + name));
    }

    /** Adds a class that several projects share. */
    Sample addCommon(String name) throws IOException {
        String file = name + ".java";
        return write("src/main/java/shop/" + file, Files.readString(SOURCES.resolve("common/" + file)));
    }

    Sample maven(String... arguments) throws IOException, InterruptedException {
        // Without this folder, Maven would use the options in Sinkron's own .mvn.
        Files.createDirectories(path(".mvn"));
        List<String> maven = List.of(
                Tools.required("mvn"),
                "--batch-mode",
                "--quiet",
                "--file",
                path("pom.xml").toString(),
                "--global-settings=" + SETTINGS,
                "-Dsinkron.version=" + VERSION);
        return build(maven, arguments);
    }

    Sample gradle(String... arguments) throws IOException, InterruptedException {
        List<String> gradle = List.of(
                Tools.required("gradle"),
                "--no-daemon",
                "--quiet",
                "--project-dir=" + folder,
                "-Dorg.gradle.jvmargs=-Xmx512m " + QUICK_JVM);
        return build(gradle, arguments);
    }

    private Sample build(List<String> tool, String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(tool);
        command.add("-Dmaven.repo.local=" + REPOSITORY);
        command.addAll(List.of(arguments));
        Map<String, String> environment = Map.of("JAVA_HOME", System.getProperty("java.home"), "MAVEN_OPTS", QUICK_JVM);
        try (Program program = Program.startCommand(command, environment)) {
            assertEquals(0, program.await(BUILD_PATIENCE), () -> output(program));
        }
        return this;
    }

    /** Returns the arguments of {@code java} that run a main class with a folder of classes and a folder of jars. */
    List<String> main(String name, String classes, String jars) {
        return List.of("-cp", path(classes) + File.pathSeparator + path(jars) + File.separator + "*", name);
    }

    /** Returns the arguments of {@code java} that run an executable jar. */
    List<String> jar(String file) {
        return List.of("-jar", path(file).toString());
    }

    static Program start(List<String> options, List<String> code) throws IOException {
        return Program.start(
                List.of(), Stream.concat(options.stream(), code.stream()).toList(), Map.of());
    }

    /** Runs a JVM to its end, which must be a success, and returns all that it has printed. */
    static String run(List<String> options, List<String> code) throws IOException, InterruptedException {
        try (Program program = start(options, code)) {
            assertEquals(0, program.await(PATIENCE), () -> output(program));
            return output(program);
        }
    }

    static String output(Program program) {
        return String.join("\n", program.out()) + "\n" + String.join("\n", program.err());
    }

    static void assertPrinted(String text, String output) {
        assertTrue(output.contains(text), () -> "'" + text + "' is not in:\n" + output);
    }
}
