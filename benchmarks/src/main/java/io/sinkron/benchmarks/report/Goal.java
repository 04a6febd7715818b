package io.sinkron.benchmarks.report;

import java.util.Locale;

/**
 * A goal and the value that was measured for it.
 *
 * @param work the measured work, and the system that it is compared with
 * @param measured NaN if it wasn't measured
 * @param isUpperBound whether smaller is better
 */
record Goal(String work, double measured, double bound, String unit, boolean isUpperBound) {
    static Goal atLeast(double bound, String work, double ratio) {
        return new Goal(work, ratio, bound, "×", false);
    }

    static Goal atMost(double bound, String unit, String work, double measured) {
        return new Goal(work, measured, bound, unit, true);
    }

    /** Returns the row of a table with the columns work, goal, measured, and whether the goal is met. */
    String row() {
        String goal = (isUpperBound ? "≤ " : "≥ ") + Double.toString(bound).replaceAll("\\.0$", "") + " " + unit;
        if (Double.isNaN(measured)) {
            return "| " + work + " | " + goal + " | not measured | |";
        }
        boolean isMet = isUpperBound ? measured <= bound : measured >= bound;
        return String.format(
                Locale.ROOT, "| %s | %s | %.2f %s | %s |", work, goal, measured, unit, isMet ? "met" : "**missed**");
    }
}
