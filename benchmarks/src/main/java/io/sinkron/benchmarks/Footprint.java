package io.sinkron.benchmarks;

import io.sinkron.Sinkron;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/**
 * Measures what an empty node adds to its process: processor time for the start, threads, heap, and processor time
 * while it is idle. Three members and a client each run in their own JVM, and each prints one line.
 */
@NullMarked
public final class Footprint {
    private static final String CLIENT = "client";

    /** The pause after the start, in which the compilers do most of their work. */
    private static final Duration SETTLE = Duration.ofSeconds(60);

    private static final Duration WINDOW = Duration.ofSeconds(30);

    private Footprint() {}

    /** Runs one node. The arguments are its name, the list of members, and the parent of its data directory. */
    public static void main(String[] arguments) throws IOException, InterruptedException {
        String name = arguments[0];
        long heapBefore = liveHeap();
        int threadsBefore = threads();
        Duration beforeStart = processorTime();
        Sinkron node = name.equals(CLIENT)
                ? Sinkron.client().servers(arguments[1].replaceAll("n\\d=", "")).start()
                : Sinkron.builder()
                        .node(name)
                        .members(arguments[1])
                        .dataDirectory(Path.of(arguments[2], name))
                        .start();
        node.awaitReady(Duration.ofMinutes(2));
        Duration start = processorTime().minus(beforeStart);

        Thread.sleep(SETTLE.toMillis());
        Duration beforeWindow = processorTime();
        Thread.sleep(WINDOW.toMillis());
        Duration idle = processorTime().minus(beforeWindow);

        boolean leads = node.cluster().status().leader().stream()
                .anyMatch(node.cluster().self()::equals);
        System.out.printf(
                Locale.ROOT,
                "%s%s: start %d ms, %d threads, heap %.1f MiB, idle %.1f %% of a core%n",
                name,
                leads ? " (leader)" : "",
                start.toMillis(),
                threads() - threadsBefore,
                (liveHeap() - heapBefore) / (double) (1 << 20),
                100.0 * idle.toMillis() / WINDOW.toMillis());
        // The others may still be measuring. The parent closes the input when all have reported.
        System.in.readAllBytes();
        node.halt();
    }

    /** Starts the four processes, and prints their lines. */
    static void measure() throws IOException, InterruptedException {
        String members = LoopbackCluster.members(LoopbackCluster.freePorts(3));
        Path directory = Files.createTempDirectory("sinkron-footprint");
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        String classPath = System.getProperty("java.class.path");
        List<Process> processes = new ArrayList<>();
        try {
            for (String name : List.of("n1", "n2", "n3", CLIENT)) {
                processes.add(new ProcessBuilder(
                                java, "-cp", classPath, Footprint.class.getName(), name, members, directory.toString())
                        .redirectError(ProcessBuilder.Redirect.INHERIT)
                        .start());
            }
            for (Process process : processes) {
                System.out.println(process.inputReader(StandardCharsets.UTF_8)
                        .lines()
                        .filter(line -> line.endsWith("of a core"))
                        .findFirst()
                        .orElseThrow(() -> new IOException("a node has ended without a result")));
            }
        } finally {
            for (Process process : processes) {
                process.getOutputStream().close();
                process.waitFor();
            }
            LoopbackCluster.deleteTree(directory);
        }
    }

    private static Duration processorTime() {
        return ProcessHandle.current().info().totalCpuDuration().orElseThrow();
    }

    private static int threads() {
        return ManagementFactory.getThreadMXBean().getThreadCount();
    }

    private static long liveHeap() {
        ManagementFactory.getMemoryMXBean().gc();
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    }
}
