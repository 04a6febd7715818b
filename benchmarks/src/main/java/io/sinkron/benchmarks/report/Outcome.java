package io.sinkron.benchmarks.report;

import java.util.List;
import java.util.function.ToDoubleFunction;

/**
 * The measurements of one contest.
 *
 * @param limits the machine's own speed right before the windows
 * @param first the very first operation of the first contender, in a cold JVM
 * @param results one for each contender and load
 */
record Outcome(Limits limits, Window first, List<Result> results) {
    /** Returns the median of a closed loop's windows; NaN if it wasn't measured, or if operations failed. */
    double median(Entry entry, int inFlight, ToDoubleFunction<Window> value) {
        return results.stream()
                .filter(result -> result.entry().equals(entry) && result.inFlight() == inFlight && result.rate() == 0)
                .filter(result -> result.failed() == 0)
                .mapToDouble(result -> result.median(value))
                .findFirst()
                .orElse(Double.NaN);
    }

    /** Returns operations a second, as {@link #median}. */
    double speed(Entry entry, int inFlight) {
        return median(entry, inFlight, Window::perSecond);
    }
}
