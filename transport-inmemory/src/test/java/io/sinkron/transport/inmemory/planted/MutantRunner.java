package io.sinkron.transport.inmemory.planted;

import com.sun.management.OperatingSystemMXBean;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.jar.Attributes;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.Launcher;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.pitest.boot.HotSwapAgent;

/**
 * Runs one test after the other in a JVM of its own, with or without a mutant. That JVM swaps the mutated class in and
 * out, so it stays warm. It is replaced when a test doesn't end. Not thread-safe.
 */
public final class MutantRunner implements AutoCloseable {
    /** The module whose classes are mutated. The Bucket4j adapter depends on this module, so its own build names it. */
    static final String MODULE = System.getProperty("sinkron.mutants.module", "core");

    private static final boolean[] REACHED = new boolean[100_000];
    private static final int MAX_LEFT_THREADS = 200;

    private final Path directory;
    private Process process;

    enum Verdict {
        PASSED,
        FAILED,
        TIMED_OUT
    }

    /**
     * One run of a test.
     *
     * @param reached the numbers of the mutants whose instructions ran
     */
    record Run(Verdict verdict, long cpuMillis, long wallMillis, Set<Integer> reached) {}

    /** Takes the directory that {@link #prepare} has filled. */
    MutantRunner(Path directory) {
        this.directory = directory;
    }

    /** Writes what the JVMs start with. The classes in {@code probes} precede the real ones. */
    static void prepare(Path directory, Path probes) throws IOException {
        Manifest manifest = new Manifest();
        manifest.getMainAttributes().put(Attributes.Name.MANIFEST_VERSION, "1.0");
        manifest.getMainAttributes().putValue("Premain-Class", HotSwapAgent.class.getName());
        manifest.getMainAttributes().putValue("Can-Redefine-Classes", "true");
        Path agent = directory.resolve("agent.jar");
        new JarOutputStream(Files.newOutputStream(agent), manifest).close();
        Files.write(
                directory.resolve("jvm.args"),
                Stream.of(
                                "-ea",
                                "-Xmx1500m",
                                "--enable-native-access=ALL-UNNAMED",
                                "-Xmn300m",
                                "-XX:+UseSerialGC",
                                "-XX:TieredStopAtLevel=1",
                                "-XX:ActiveProcessorCount=2",
                                "-Xlog:disable",
                                "-Djqwik.database=",
                                "-Djava.io.tmpdir=" + Files.createDirectories(directory.resolve("tmp")),
                                "-javaagent:" + agent,
                                "-cp",
                                probes + File.pathSeparator + HuntProcess.classPath(),
                                MutantRunner.class.getName())
                        .map(argument -> '"' + argument.replace("\\", "\\\\") + '"')
                        .toList());
    }

    /**
     * Runs a test.
     *
     * @param test its unique id
     * @param mutant the name of a class and the file that replaces it, or nothing
     */
    Run run(String test, long maxCpuMillis, long maxWallMillis, List<String> mutant) throws IOException {
        if (process == null) {
            String java =
                    Path.of(System.getProperty("java.home"), "bin", "java").toString();
            process = new ProcessBuilder(java, "@" + directory.resolve("jvm.args"))
                    .directory(HuntProcess.project().resolve(MODULE).toFile())
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start();
        }
        String request = test + "\t" + maxCpuMillis + "\t" + maxWallMillis + "\t" + String.join("\t", mutant) + "\n";
        process.outputWriter(StandardCharsets.UTF_8).append(request).flush();
        String answer = process.inputReader(StandardCharsets.UTF_8)
                .lines()
                .filter(line -> line.startsWith(Hunt.MARK))
                .findFirst()
                .orElse(null);
        if (answer == null) {
            close();
            return new Run(Verdict.FAILED, 0, 0, Set.of());
        }
        List<String> words = List.of(answer.substring(Hunt.MARK.length()).split(" "));
        if (words.get(0).equals("BROKEN")) {
            throw new IllegalStateException(request + answer);
        }
        if (!Boolean.parseBoolean(words.get(3))) {
            close();
        }
        return new Run(
                Verdict.valueOf(words.get(0)),
                Long.parseLong(words.get(1)),
                Long.parseLong(words.get(2)),
                words.stream().skip(4).map(Integer::valueOf).collect(Collectors.toSet()));
    }

    /** Ends the JVM. The next run starts a new one. */
    @Override
    public void close() {
        if (process != null) {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly();
            process = null;
        }
    }

    /** Notes that the instruction of a mutant runs. */
    public static void reach(int mutant) {
        REACHED[mutant] = true;
    }

    /** Answers each line of the input with one line. */
    public static void main(String[] none) {
        PrintStream answers = System.out;
        System.setOut(System.err);
        BufferedReader requests = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        try {
            Launcher launcher = LauncherFactory.create();
            for (String line = requests.readLine(); line != null; line = requests.readLine()) {
                answers.println(Hunt.MARK + answer(launcher, line.split("\t")));
            }
        } catch (Exception | LinkageError e) {
            answers.println(Hunt.MARK + "BROKEN " + e);
        } finally {
            Runtime.getRuntime().halt(0);
        }
    }

    private static String answer(Launcher launcher, String[] request) throws Exception {
        Class<?> mutated = request.length > 3 ? Class.forName(request[3]) : null;
        if (mutated != null) {
            swap(mutated, Files.newInputStream(Path.of(request[4])));
        }
        Arrays.fill(REACHED, false);
        SummaryGeneratingListener results = new SummaryGeneratingListener();
        Thread test = new Thread(() -> launcher.execute(
                LauncherDiscoveryRequestBuilder.request()
                        .selectors(DiscoverySelectors.selectUniqueId(request[0]))
                        .build(),
                results));
        long cpuAtStart = cpuMillis();
        long start = System.nanoTime();
        long cpu;
        long wall;
        test.start();
        do {
            test.join(100);
            cpu = cpuMillis() - cpuAtStart;
            wall = (System.nanoTime() - start) / 1_000_000;
        } while (test.isAlive() && cpu < Long.parseLong(request[1]) && wall < Long.parseLong(request[2]));
        Verdict verdict = test.isAlive()
                ? Verdict.TIMED_OUT
                : results.getSummary().getTotalFailureCount() > 0 ? Verdict.FAILED : Verdict.PASSED;
        if (mutated != null) {
            swap(mutated, ClassLoader.getSystemResourceAsStream(request[3].replace('.', '/') + ".class"));
        }
        test.interrupt();
        test.join(500);
        boolean isReusable = !test.isAlive() && Thread.activeCount() < MAX_LEFT_THREADS;
        return verdict + " " + cpu + " " + wall + " " + isReusable
                + IntStream.range(0, REACHED.length)
                        .filter(mutant -> REACHED[mutant])
                        .mapToObj(mutant -> " " + mutant)
                        .collect(Collectors.joining());
    }

    private static void swap(Class<?> type, InputStream classFile) throws IOException {
        try (classFile) {
            if (!HotSwapAgent.hotSwap(type, classFile.readAllBytes())) {
                throw new IllegalStateException("cannot replace " + type);
            }
        }
    }

    private static long cpuMillis() {
        return ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getProcessCpuTime() / 1_000_000;
    }
}
