package io.sinkron.benchmarks.report;

import java.util.Locale;

/**
 * The measurements of one contender in one window of time.
 *
 * @param perSecond operations a second
 * @param p50 median time of an operation in microseconds
 * @param p99 99th percentile
 * @param p999 99.9th percentile
 * @param callerBytes bytes that a blocking caller's thread allocated for an operation; 0 for other callers
 * @param compilingMillis how long the compilers of the JVM have worked meanwhile
 * @param failed operations that failed
 * @param processors how many processors the callers' JVM kept busy, on average
 */
record Window(
        double perSecond,
        double p50,
        double p99,
        double p999,
        double callerBytes,
        long compilingMillis,
        long failed,
        double processors) {
    static final String WORD = "window";

    /** Returns whether the compilers are still at work: their threads together for half of the time or more. */
    static boolean isBusy(double compilingMillis, long millis) {
        return compilingMillis >= millis / 2.0;
    }

    /** Returns the line that a worker prints. */
    String toLine() {
        return String.format(
                Locale.ROOT,
                "%s %.3f %.3f %.3f %.3f %.3f %d %d %.3f",
                WORD,
                perSecond,
                p50,
                p99,
                p999,
                callerBytes,
                compilingMillis,
                failed,
                processors);
    }

    static Window parse(String line) {
        String[] parts = line.split(" ");
        return new Window(
                Double.parseDouble(parts[1]),
                Double.parseDouble(parts[2]),
                Double.parseDouble(parts[3]),
                Double.parseDouble(parts[4]),
                Double.parseDouble(parts[5]),
                Long.parseLong(parts[6]),
                Long.parseLong(parts[7]),
                Double.parseDouble(parts[8]));
    }
}
