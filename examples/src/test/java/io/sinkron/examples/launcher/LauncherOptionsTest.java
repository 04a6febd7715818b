package io.sinkron.examples.launcher;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.examples.testkit.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The options that the launcher chooses, on a made-up machine whose {@code java} prints its arguments. */
@Tag("slow")
class LauncherOptionsTest {
    private static final String C1 = "-XX:TieredStopAtLevel=1";
    private static final String SERIAL = "-XX:+UseSerialGC";
    private static final List<String> LESS_INLINING =
            List.of(SERIAL, "-XX:FreqInlineSize=100", "-XX:InlineSmallCode=1000");

    @TempDir
    Path root;

    private final Map<String, String> environment = new HashMap<>();

    @BeforeEach
    void install() throws IOException {
        write(
                "sinkron",
                Files.readString(Path.of("src", "main", "sh", "sinkron"))
                        .replace("/sys/fs/cgroup", root + "/cgroup")
                        .replace("/proc/self/cgroup", root + "/groups"));
        write("sinkron.jar", "");
        write("groups", "1:name=systemd:/other\n0::/system.slice/sinkron.service\n");
        script("a jdk/bin/java", "printf '%s\\n' \"$@\"");
        script("bin/nproc", "echo 2");
        environment.put("JAVA_HOME", root.resolve("a jdk").toString());
        environment.put("PATH", root.resolve("bin") + ":" + System.getenv("PATH"));
        environment.put("JDK_JAVA_OPTIONS", "");
        environment.put("_JAVA_OPTIONS", "");
    }

    @ParameterizedTest
    @CsvSource({
        "2, cpu.max, max 100000, true",
        "3, cpu.max, max 100000, false",
        "64, cpu.max, 200000 100000, true",
        "64, cpu.max, 250000 100000, false",
        "64, system.slice/cpu.max, 50000 100000, true",
        "64, system.slice/sinkron.service/cpu.max, 50000 100000, true",
        "64, other/cpu.max, 50000 100000, false",
        "64, cpu/cpu.cfs_quota_us, 150000, true",
        "64, cpu/cpu.cfs_quota_us, -1, false",
    })
    void twoProcessorsOrFewerAreASmallMachine(int processors, String file, String limit, boolean isSmall)
            throws Exception {
        script("bin/nproc", "echo " + processors);
        write("cgroup/cpu/cpu.cfs_period_us", "100000\n");
        write("cgroup/" + file, limit + "\n");
        assertEquals(isSmall ? List.of(SERIAL, C1) : List.of(), options());
    }

    @ParameterizedTest
    @CsvSource({"1, max, false", "2, max, true", "64, 100000, false", "64, 150000, true", "64, 200000, true"})
    void aServerWithTwoProcessorsHasTheOptimizingCompiler(int processors, String quota, boolean optimizes)
            throws Exception {
        script("bin/nproc", "echo " + processors);
        write("cgroup/cpu.max", quota + " 100000\n");
        assertEquals(optimizes ? LESS_INLINING : List.of(SERIAL, C1), options("server"));
        assertEquals(optimizes, !options("-Xmx1g", "server").contains(C1));
        assertEquals(List.of(SERIAL, C1), options("lock", "show", "server"));
    }

    @Test
    void aLargerServerKeepsTheDefaultInlining() throws Exception {
        script("bin/nproc", "echo 3");
        assertEquals(List.of(), options("server"));
    }

    @ParameterizedTest
    @CsvSource({"-XX:+Inline", "-XX:FreqInlineSize=200", "-zero"})
    void theUsersInliningOrJvmIsLeftAlone(String option) throws Exception {
        environment.put("JDK_JAVA_OPTIONS", option);
        assertEquals(List.of(SERIAL), options("server"));
    }

    @Test
    void aServerStartsOnAJvmWithoutTheOptimizingCompiler() throws Exception {
        script("a jdk/bin/java", "case $* in *Inline*) echo Unrecognized >&2; exit 1 ;; esac; printf '%s\\n' \"$@\"");
        assertEquals(List.of(SERIAL), options("server"));
    }

    @ParameterizedTest
    @CsvSource({
        "-XX:+UseG1GC, " + C1,
        "-Xmx8g, " + C1,
        "-XX:MaxRAMPercentage=70, " + C1,
        "-XX:TieredStopAtLevel=4, " + SERIAL,
        "-XX:-TieredCompilation, " + SERIAL,
        "@options,"
    })
    void theUsersChoiceReplacesTheLaunchers(String option, String left) throws Exception {
        List<String> expected = new ArrayList<>(Stream.ofNullable(left).toList());
        for (String variable : List.of("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS")) {
            environment.put(variable, "-Da=b " + option);
            assertEquals(expected, options(), variable);
            environment.put(variable, "");
        }
        environment.put("SINKRON_JAVA_OPTS", option);
        expected.add(option);
        assertEquals(expected, options());
    }

    @Test
    void argumentsArriveUnchanged() throws Exception {
        environment.put("SINKRON_JAVA_OPTS", " -Xss2m  * ");
        String jar = root.toRealPath().resolve("sinkron.jar").toString();
        assertEquals(
                List.of(SERIAL, C1, "-Xss1m", "-Xss2m", "*", "-jar", jar, "cache", "", "a  b", "*", "-Xmx1g", "$HOME"),
                run(0, "-Xss1m", "cache", "", "a  b", "*", "-Xmx1g", "$HOME").out());
    }

    @ParameterizedTest
    @CsvSource({"1.8.0_452, 1", "17.0.15, 1", "24, 1", "25.0.1, 0", "26, 0"})
    void anOlderJavaIsRefused(String version, int status) throws Exception {
        String refusal = "is older than Java 25; install Java 25";
        Path release = write("a jdk/release", "JAVA_VERSION=\"" + version + "\"\n");
        assertEquals(status == 1, run(status, "server").err().toString().contains(refusal));

        Files.delete(release);
        script("a jdk/bin/java", "echo 'openjdk version \"" + version + "\" 2025-04-15' >&2");
        assertEquals(status == 1, run(status, "server").err().toString().contains(refusal));
    }

    @Test
    void theCacheIsUsedOnlyWithItsJarAndWithoutTheUsersOwn() throws Exception {
        script(
                "a jdk/bin/java",
                "for word; do echo \"$word\"; case $word in -XX:AOTCacheOutput=*) : >\"${word#*=}\" ;; esac; done");
        write("sinkron.jar", "first");
        run(0, "prepare");
        String cache = "-XX:AOTCache=" + root.toRealPath().resolve("sinkron.aot");
        assertTrue(options().contains(cache));
        assertTrue(options("queue").contains(cache.replace("sinkron.aot", "sinkron-commands.aot")));
        assertFalse(options("-Xshare:off", "demo").contains(cache));
        write("sinkron.jar", "other");
        assertFalse(options().contains(cache));
    }

    @Test
    void aFailedPreparationKeepsTheCacheAndLeavesNothing() throws Exception {
        write("sinkron.aot", "earlier");
        script("a jdk/bin/java", "echo no room; exit 1");
        assertEquals("no room", run(1, "prepare").err().get(0));
        assertEquals("earlier", Files.readString(root.resolve("sinkron.aot")));
        try (Stream<Path> files = Files.list(root)) {
            assertFalse(files.anyMatch(file -> file.getFileName().toString().startsWith("prepare")));
        }
    }

    @Test
    void aWrongInstallationIsExplained() throws Exception {
        assertTrue(run(2, "prepare", "--help").err().get(0).contains("takes no arguments"));
        script("bin/mktemp", "exit 1");
        assertTrue(run(1, "prepare").err().get(0).contains("cannot write to"));
        environment.put("JAVA_HOME", root.toString());
        assertTrue(run(1, "server").err().get(0).contains("set JAVA_HOME"));
        Files.delete(root.resolve("sinkron.jar"));
        assertTrue(run(1, "server").err().get(0).contains("sinkron.jar"));
    }

    private List<String> options() throws Exception {
        return options("demo");
    }

    private List<String> options(String... arguments) throws Exception {
        Program program = run(0, arguments);
        assertEquals(List.of(), program.err());
        return program.out().subList(0, program.out().indexOf("-jar"));
    }

    private Program run(int status, String... arguments) throws Exception {
        List<String> command =
                new ArrayList<>(List.of("sh", root.resolve("sinkron").toString()));
        command.addAll(List.of(arguments));
        try (Program program = Program.startCommand(command, environment)) {
            assertEquals(
                    status,
                    program.await(Duration.ofMinutes(1)),
                    () -> program.err().toString());
            return program;
        }
    }

    private Path write(String name, String text) throws IOException {
        Files.createDirectories(root.resolve(name).getParent());
        return Files.writeString(root.resolve(name), text);
    }

    private void script(String name, String line) throws IOException {
        assertTrue(write(name, "#!/bin/sh\n" + line + "\n").toFile().setExecutable(true));
    }
}
