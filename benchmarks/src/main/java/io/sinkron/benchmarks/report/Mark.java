package io.sinkron.benchmarks.report;

import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/**
 * A row of the table of marks: a measured figure beside what the project asks of it. The components are its cells.
 *
 * @param beside the system that Sinkron is compared with, and its figure
 */
@NullMarked
record Mark(String what, String figure, String beside, String ratio, String mark, String verdict) {
    static final String HEAD = "| work | Sinkron | beside | ratio | mark | |\n|---|---|---|---|---|---|";

    /** A figure and its text, with the unit. */
    record Figure(double value, String text) {
        static Figure of(double value, String unit) {
            return new Figure(value, String.format(Locale.ROOT, value < 10 ? "%.1f %s" : "%,.0f %s", value, unit));
        }

        static Figure time(double micros) {
            Figure shown = micros < 1_000 ? of(micros, "µs") : of(micros / 1_000, "ms");
            return new Figure(micros, shown.text());
        }
    }

    /** Returns the mark for a figure that may be at most this multiple of another one. */
    static Mark atMost(double limit, String what, Figure ours, String other, Figure theirs) {
        return beside(what, ours, other, theirs).marked("≤ " + limit, ours.value() <= limit * theirs.value());
    }

    /** Returns the mark for a figure that must be at least this multiple of another one. */
    static Mark atLeast(double limit, String what, Figure ours, String other, Figure theirs) {
        return beside(what, ours, other, theirs).marked("≥ " + limit, ours.value() >= limit * theirs.value());
    }

    /** Returns the mark for a figure with a limit of its own. */
    static Mark within(Figure limit, String what, Figure ours) {
        return new Mark(what, ours.text(), "", "", "≤ " + limit.text(), verdict(ours.value() <= limit.value()));
    }

    /** Returns the row of a figure that is compared with another one, and has no mark. */
    static Mark beside(String what, Figure ours, String other, Figure theirs) {
        return beside(what, ours, other, theirs, ours.value() / theirs.value());
    }

    /** Returns such a row with a ratio that was measured more exactly than the two figures. */
    static Mark beside(String what, Figure ours, String other, Figure theirs, double ratio) {
        String times = String.format(Locale.ROOT, "%.2f ×", ratio);
        return new Mark(what, ours.text(), other + ": " + theirs.text(), times, "", "");
    }

    /** Returns the row of a mark that has no figure. */
    static Mark missing(String what, String why) {
        return new Mark(what, "", "", "", "", "not measured: " + why.replaceAll("[\\s|]+", " "));
    }

    /** Returns this row with a limit for its ratio. */
    Mark marked(String limit, boolean isMet) {
        return new Mark(what, figure, beside, ratio, limit + " ×", verdict(isMet));
    }

    static String verdict(boolean isMet) {
        return isMet ? "met" : "**missed**";
    }

    String row() {
        return "| " + String.join(" | ", what, figure, beside, ratio, mark, verdict) + " |";
    }
}
