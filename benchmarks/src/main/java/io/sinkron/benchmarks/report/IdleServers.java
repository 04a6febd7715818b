package io.sinkron.benchmarks.report;

import io.sinkron.benchmarks.report.Mark.Figure;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * Counts how often the threads of three idle servers wake up, the JVM's own included: their voluntary context switches,
 * as Linux shows them. A figure is the mean of the three.
 */
@NullMarked
final class IdleServers {
    static final String NAME = "rest";
    static final String TITLE = "wake-ups of an idle server, started by the launcher";

    private static final String SWITCHES = "voluntary_ctxt_switches:";

    /** The pause after the start, in which the compilers finish. For ten seconds they cause most wake-ups. */
    private static final long SETTLE_MILLIS = 14_000;

    private IdleServers() {}

    /** Returns the row for servers that the launcher has started, beside those of a plain {@code java -jar}. */
    static List<Mark> measure(long windowMillis) throws IOException, InterruptedException {
        try (Servers plain = new Servers(Servers.plain(Servers.JAR));
                Servers launched = new Servers(Servers.launcher())) {
            List<Figure> figures = wakeUps(List.of(launched, plain), windowMillis);
            return List.of(Mark.beside(TITLE, figures.get(0), "java -jar", figures.get(1)));
        }
    }

    /** Returns a figure for each cluster, from the same window. */
    private static List<Figure> wakeUps(List<Servers> clusters, long windowMillis)
            throws IOException, InterruptedException {
        Thread.sleep(SETTLE_MILLIS);
        Map<Path, Long> before = new HashMap<>();
        long begin = System.nanoTime();
        for (Servers servers : clusters) {
            before.putAll(switches(servers));
        }
        Thread.sleep(windowMillis);
        double seconds = (System.nanoTime() - begin) / 1e9;
        Figure[] figures = new Figure[clusters.size()];
        for (int i = 0; i < figures.length; i++) {
            long count = switches(clusters.get(i)).entrySet().stream()
                    .mapToLong(thread -> thread.getValue() - before.getOrDefault(thread.getKey(), 0L))
                    .sum();
            figures[i] = Figure.of(count / seconds / Servers.NODES, "a second");
        }
        return List.of(figures);
    }

    /** Returns the count of each thread, so that a thread that ends takes nothing from the sum. */
    private static Map<Path, Long> switches(Servers servers) throws IOException {
        Map<Path, Long> counts = new HashMap<>();
        for (int node = 0; node < Servers.NODES; node++) {
            Path tasks = Path.of("/proc", Long.toString(servers.process(node).pid()), "task");
            try (DirectoryStream<Path> threads = Files.newDirectoryStream(tasks)) {
                for (Path thread : threads) {
                    status(thread).stream()
                            .filter(line -> line.startsWith(SWITCHES))
                            .forEach(line -> counts.put(
                                    thread,
                                    Long.valueOf(
                                            line.substring(SWITCHES.length()).strip())));
                }
            }
        }
        return counts;
    }

    private static List<String> status(Path thread) throws IOException {
        try {
            return Files.readAllLines(thread.resolve("status"));
        } catch (IOException e) {
            if (Files.exists(thread)) {
                throw e;
            }
            return List.of();
        }
    }
}
