package io.sinkron.benchmarks.report;

import io.sinkron.Codec;
import io.sinkron.Sinkron;
import io.sinkron.benchmarks.LoopbackCluster;
import io.sinkron.benchmarks.report.Mark.Figure;
import io.sinkron.cache.CoherentCache;
import java.io.BufferedReader;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.NullMarked;
import org.slf4j.LoggerFactory;

/**
 * Measures a cache write of a key of which 0, 10 or 100 clients have a copy. After each write one of those clients reads
 * the key at once, which shows the share of stale reads. Each system runs in a JVM of its own, with three members.
 */
@NullMarked
public final class Copies {
    static final String NAME = "copies";
    static final String TITLE = "A cache write with copies at clients";

    /** The number of clients that read. */
    public static final int READERS = 100;

    private static final List<Integer> COUNTS = List.of(0, 10, READERS);
    private static final String PEER = "io.sinkron.benchmarks.peers.HazelcastCopies";
    private static final String RESULT = "copies ";
    private static final int WARM_UP_ROUNDS = 8;
    private static final long WINDOW_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private Copies() {}

    /** A running system with one client that writes, and {@link #READERS} clients that keep copies. */
    public interface Clients {
        /** Writes a key, and returns when the system says that it has. */
        void write(long key, long value);

        /** Reads a key at one of the readers, which keeps a copy. */
        long read(int reader, long key);
    }

    private record Result(double micros, double stalePercent) {}

    static List<Mark> measure(Path directory, Path log) throws IOException {
        List<Result> ours = run(OfSinkron.class.getName(), directory, log);
        List<Result> theirs = Entry.exists(PEER) ? run(PEER, directory, log) : List.of();
        List<Mark> marks = new ArrayList<>();
        for (int i = 0; i < COUNTS.size(); i++) {
            String what = "cache write with " + COUNTS.get(i) + " copies, p50";
            Figure figure = figure(ours.get(i), COUNTS.get(i));
            marks.add(
                    theirs.isEmpty()
                            ? new Mark(what, figure.text(), "", "", "", "not compared: build with -Ppeers")
                            : Mark.beside(what, figure, "Hazelcast near cache", figure(theirs.get(i), COUNTS.get(i))));
        }
        return marks;
    }

    private static Figure figure(Result result, int copies) {
        String stale = String.format(Locale.ROOT, ", %.1f %% of the next reads stale", result.stalePercent());
        return new Figure(result.micros(), Figure.time(result.micros()).text() + (copies == 0 ? "" : stale));
    }

    private static List<Result> run(String type, Path directory, Path log) throws IOException {
        List<String> command = Worker.isolatedJava(3, directory);
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), Copies.class.getName(), type));
        Process process = new ProcessBuilder(command)
                .redirectError(Redirect.appendTo(log.toFile()))
                .start();
        try (BufferedReader lines = process.inputReader(StandardCharsets.UTF_8)) {
            List<Result> results = new ArrayList<>();
            while (results.size() < COUNTS.size()) {
                String[] words = Worker.await(lines, RESULT).split(" ", -1);
                results.add(new Result(Double.parseDouble(words[1]), Double.parseDouble(words[2])));
            }
            return results;
        } finally {
            process.destroyForcibly().onExit().join();
        }
    }

    /** The system's own side. Its argument is the class of its {@link Clients}. */
    public static void main(String[] arguments) {
        try {
            Clients clients = Class.forName(arguments[0])
                    .asSubclass(Clients.class)
                    .getConstructor()
                    .newInstance();
            rounds(clients, WARM_UP_ROUNDS);
            for (Writes writes : rounds(clients, Effort.ROUNDS)) {
                double stalePercent = 100.0 * writes.stale / writes.times.getTotalCount();
                System.out.println(RESULT + writes.times.getValueAtPercentile(50) / 1_000.0 + " " + stalePercent);
            }
        } catch (ReflectiveOperationException | RuntimeException e) {
            LoggerFactory.getLogger(Copies.class).error("{} has failed", arguments[0], e);
        }
        // The system's threads would keep this process alive.
        Runtime.getRuntime().halt(0);
    }

    private static List<Writes> rounds(Clients clients, int rounds) {
        List<Writes> all = COUNTS.stream().map(Writes::new).toList();
        for (int round = 0; round < rounds; round++) {
            all.forEach(writes -> writes.runWindow(clients));
        }
        return all;
    }

    /** The writes of one key, which is the number of its copies. */
    private static final class Writes {
        private final int copies;
        private final Histogram times = new Histogram(3);
        private long stale;

        Writes(int copies) {
            this.copies = copies;
        }

        void runWindow(Clients clients) {
            long begin = System.nanoTime();
            long value = begin;
            clients.write(copies, value);
            while (System.nanoTime() - begin < WINDOW_NANOS) {
                for (int reader = 0; reader < copies; reader++) {
                    while (clients.read(reader, copies) != value) {
                        LockSupport.parkNanos(1);
                    }
                }
                long before = System.nanoTime();
                clients.write(copies, ++value);
                times.recordValue(System.nanoTime() - before);
                if (copies > 0 && clients.read((int) (times.getTotalCount() % copies), copies) != value) {
                    stale++;
                }
            }
        }
    }

    /** Sinkron's clients. */
    public static final class OfSinkron implements Clients {
        private final List<CoherentCache<Long, Long>> caches = new ArrayList<>();

        /** Starts the members and the clients. */
        public OfSinkron() throws IOException {
            for (Sinkron client : new LoopbackCluster(3, builder -> {}).clients(READERS + 1)) {
                caches.add(client.cache("work", Codec.longs(), Codec.longs()));
            }
        }

        @Override
        public void write(long key, long value) {
            caches.get(READERS).put(key, value);
        }

        @Override
        public long read(int reader, long key) {
            return caches.get(reader).get(key).orElseThrow();
        }
    }
}
