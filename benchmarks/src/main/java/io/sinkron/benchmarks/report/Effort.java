package io.sinkron.benchmarks.report;

import org.jspecify.annotations.NullMarked;

/**
 * How much time the report spends.
 *
 * @param windowMillis the length of a measured window
 * @param rounds the number of windows of which a figure is the median
 * @param warmUpMillis the longest warm-up of a JVM for one contest
 * @param patienceMillis how long a contender may take to start, or overrun a window
 * @param totalMillis the time that the warm-ups may fill
 */
@NullMarked
record Effort(long windowMillis, int rounds, long warmUpMillis, long patienceMillis, long totalMillis) {
    /** The usual number of rounds. The windows of one system differ twofold on a shared machine. */
    static final int ROUNDS = 15;

    static final Effort SHORT = new Effort(400, ROUNDS, 60_000, 90_000, 3_260_000);
    static final Effort LONG = new Effort(1_000, ROUNDS, 60_000, 600_000, 86_400_000);

    Effort withWindow(long millis) {
        return new Effort(millis, rounds, warmUpMillis, patienceMillis, totalMillis);
    }

    Effort withRounds(long count) {
        return new Effort(windowMillis, Math.toIntExact(count), warmUpMillis, patienceMillis, totalMillis);
    }

    Effort within(long seconds) {
        return new Effort(windowMillis, rounds, warmUpMillis, patienceMillis, seconds * 1_000);
    }
}
