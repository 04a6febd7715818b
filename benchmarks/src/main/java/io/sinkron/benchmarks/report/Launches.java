package io.sinkron.benchmarks.report;

import io.sinkron.benchmarks.report.Mark.Figure;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Three fresh servers under the launcher, beside the same jar under plain {@code java -jar}. */
@NullMarked
final class Launches {
    static final String NAME = "launcher";
    static final String TITLE = "Three fresh servers under the launcher";

    private static final String PLAIN = "java -jar";
    private static final int IN_FLIGHT = 64;
    private static final int FIRST_RATE = 100;
    private static final long FIRST_MILLIS = 10_000;
    private static final long WINDOW_MILLIS = 1_000;
    private static final long WARM_UP_MILLIS = 60_000;

    private Launches() {}

    /** Returns the rows for the start and for the first seconds. */
    static List<Mark> measure() throws IOException, InterruptedException {
        List<String> launcher = Servers.launcher();
        prepare(launcher);
        Side ours = new Side(launcher);
        Side plain = new Side(Servers.plain(Servers.JAR));
        // This round also warms the callers up, whose own start would count against the first side.
        for (Side side : List.of(ours, plain)) {
            try (Contender locks = side.start()) {
                run(new Load(locks), FIRST_RATE, WINDOW_MILLIS);
            }
        }
        String first = "three fresh servers: p99 of the first 10 s, " + FIRST_RATE + " lock pairs a second";
        Mark latency = Mark.beside(first, firstLatency(ours), PLAIN, firstLatency(plain));
        return List.of(Mark.beside("three fresh servers: until ready", ours.ready(), PLAIN, plain.ready()), latency);
    }

    private static Figure firstLatency(Side side) throws IOException, InterruptedException {
        try (Contender locks = side.start()) {
            return Figure.time(run(new Load(locks), FIRST_RATE, FIRST_MILLIS).p99());
        }
    }

    private static void prepare(List<String> launcher) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(launcher);
        command.add("prepare");
        if (new ProcessBuilder(command).redirectError(Redirect.INHERIT).start().waitFor() != 0) {
            throw new IOException(Servers.LAUNCHER + " prepare has failed");
        }
    }

    /** Compares the first minute of fresh servers under full load with their rate when they are warm. */
    static List<Mark> cold() throws IOException, InterruptedException {
        try (Contender locks = new Requests.LockPairs(new Servers(Servers.launcher()))) {
            Load load = new Load(locks);
            Figure first = Figure.of(run(load, 0, FIRST_MILLIS).perSecond(), "a second");
            long restMillis = WARM_UP_MILLIS - FIRST_MILLIS;
            double rest = run(load, 0, restMillis).perSecond();
            Figure minute = Figure.of((first.value() * FIRST_MILLIS + rest * restMillis) / WARM_UP_MILLIS, "a second");
            Figure later = Figure.of(run(load, 0, FIRST_MILLIS).perSecond(), "a second");
            return List.of(
                    Mark.beside("lock pairs over HTTP in the first 10 s", first, "after a minute", later),
                    Mark.beside("lock pairs over HTTP in the first minute", minute, "after a minute", later));
        }
    }

    private static Window run(Load load, double rate, long millis) throws IOException, InterruptedException {
        Window window = load.run(IN_FLIGHT, rate, millis);
        if (window.failed() > 0) {
            throw new IOException(window.failed() + " lock pairs have failed");
        }
        return window;
    }

    /** A way to start servers, and how long its starts took. */
    private static final class Side {
        private final List<String> program;
        private long startingNanos;
        private int starts;

        Side(List<String> program) {
            this.program = program;
        }

        Contender start() throws IOException, InterruptedException {
            long begin = System.nanoTime();
            Servers servers = new Servers(program);
            startingNanos += System.nanoTime() - begin;
            starts++;
            return new Requests.LockPairs(servers);
        }

        /** Returns the mean time until all three servers were ready. */
        Figure ready() {
            return Figure.time(startingNanos / 1_000.0 / starts);
        }
    }
}
