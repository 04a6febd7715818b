package io.sinkron.benchmarks.report;

import java.util.List;
import java.util.function.ToDoubleFunction;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;

/**
 * All windows of one contender at one load.
 *
 * @param entry the contender
 * @param windows one a round, in order
 */
record Result(Entry entry, Pace pace, long windowMillis, List<Window> windows) {
    /** Minimum, median and maximum. */
    record Spread(double min, double median, double max) {}

    Spread perSecond() {
        return spread(Window::perSecond);
    }

    double median(ToDoubleFunction<Window> value) {
        return spread(value).median();
    }

    /** Returns this rate as a multiple of another. Windows of one round are compared, which meet the same machine. */
    double rateOver(Result other) {
        return spread(IntStream.range(0, windows.size())
                        .mapToDouble(round -> windows.get(round).perSecond()
                                / other.windows.get(round).perSecond()))
                .median();
    }

    private Spread spread(ToDoubleFunction<Window> value) {
        return spread(windows.stream().mapToDouble(value));
    }

    private static Spread spread(DoubleStream values) {
        double[] sorted = values.sorted().toArray();
        int n = sorted.length;
        double median = (sorted[(n - 1) / 2] + sorted[n / 2]) / 2;
        return new Spread(sorted[0], median, sorted[n - 1]);
    }

    boolean isCompiling() {
        return Window.isBusy(median(Window::compilingMillis), windowMillis);
    }

    /** Returns what a reader of a figure must know, to be appended to it; mostly nothing. */
    String caveat() {
        return (failed() > 0 ? ", with failures" : "") + (isCompiling() ? ", still compiling" : "");
    }

    long failed() {
        return windows.stream().mapToLong(Window::failed).sum();
    }
}
