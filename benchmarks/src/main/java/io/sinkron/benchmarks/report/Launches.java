package io.sinkron.benchmarks.report;

import io.sinkron.benchmarks.report.Mark.Figure;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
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
    private static final int WINDOWS = 3;

    /** The optimizing compiler needs so long under full load on two processors. An earlier figure would mislead. */
    private static final int WARM_UP_SECONDS = 120;

    private Launches() {}

    /** Returns the rows for the start, for the first seconds, and in the long report for warm servers. */
    static List<Mark> measure(boolean isShort) throws IOException, InterruptedException {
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
        // The launcher's servers come first: the compilers of the others go on working after their load has ended.
        try (Contender ourLocks = ours.start()) {
            Load ourLoad = new Load(ourLocks);
            Figure ourFirst = Figure.time(run(ourLoad, FIRST_RATE, FIRST_MILLIS).p99());
            run(ourLoad, 0, 3 * WINDOW_MILLIS);
            try (Contender plainLocks = plain.start()) {
                Load plainLoad = new Load(plainLocks);
                Figure plainFirst =
                        Figure.time(run(plainLoad, FIRST_RATE, FIRST_MILLIS).p99());
                String first = "three fresh servers: p99 of the first 10 s, " + FIRST_RATE + " lock pairs a second";
                List<Mark> marks = new ArrayList<>();
                marks.add(Mark.beside("three fresh servers: until ready", ours.ready(), PLAIN, plain.ready()));
                marks.add(Mark.beside(first, ourFirst, PLAIN, plainFirst));
                if (!isShort) {
                    marks.add(warm(ourLoad, plainLoad, WARM_UP_SECONDS));
                }
                return marks;
            }
        }
    }

    private static void prepare(List<String> launcher) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(launcher);
        command.add("prepare");
        if (new ProcessBuilder(command).redirectError(Redirect.INHERIT).start().waitFor() != 0) {
            throw new IOException(Servers.LAUNCHER + " prepare has failed");
        }
    }

    /** Gives C2 time to compile, and compares the medians of interleaved windows. */
    private static Mark warm(Load ourLoad, Load plainLoad, int seconds) throws IOException, InterruptedException {
        run(plainLoad, 0, seconds * 1_000L);
        double[] ours = new double[WINDOWS];
        double[] plain = new double[WINDOWS];
        for (int i = 0; i < WINDOWS; i++) {
            ours[i] = run(ourLoad, 0, WINDOW_MILLIS).perSecond();
            plain[i] = run(plainLoad, 0, WINDOW_MILLIS).perSecond();
        }
        Figure ourRate = medianRate(ours);
        Figure plainRate = medianRate(plain);
        return new Mark(
                "warm servers: lock pairs, " + IN_FLIGHT + " in flight (C1 on up to two processors)",
                ourRate.text(),
                PLAIN + " (C2) after " + seconds + " s of load: " + plainRate.text(),
                String.format(Locale.ROOT, "%.2f ×", ourRate.value() / plainRate.value()),
                "",
                "");
    }

    private static Figure medianRate(double[] rates) {
        Arrays.sort(rates);
        return Figure.of(rates[rates.length / 2], "a second");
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
