package io.sinkron.benchmarks.report;

import io.sinkron.benchmarks.report.Mark.Figure;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * A mark between two entries of a contest. Each is taken at its best load up to the goal's, so that none is judged
 * where it collapses.
 *
 * @param inFlight the most operations at a time
 * @param limit in multiples of the other entry's figure; 0 to show the ratio without a mark
 */
@NullMarked
record Goal(String what, Entry ours, Entry other, int inFlight, Kind kind, double limit) {
    /** What is compared. A rate must be at least the limit, a time at most. */
    enum Kind {
        RATE,
        /** Of a single caller. */
        MEAN_TIME
    }

    Mark judge(Outcome outcome) {
        Optional<Result> result = outcome.best(ours, inFlight);
        Optional<Result> theirs = outcome.best(other, inFlight);
        if (result.isEmpty() || theirs.isEmpty()) {
            Entry absent = result.isEmpty() ? ours : other;
            return Mark.missing(what, absent.name() + ", " + outcome.failures().get(absent));
        }
        double rate = result.get().rateOver(theirs.get());
        double ratio = kind == Kind.RATE ? rate : 1 / rate;
        Mark row = Mark.beside(what, figure(result.get()), other.name(), figure(theirs.get()), ratio);
        if (limit == 0) {
            return row;
        }
        return kind == Kind.RATE ? row.marked("≥ " + limit, ratio >= limit) : row.marked("≤ " + limit, ratio <= limit);
    }

    private Figure figure(Result result) {
        double rate = result.perSecond().median();
        int width = result.pace().inFlight();
        Figure figure = switch (kind) {
            case RATE -> Figure.of(rate, width == inFlight ? "a second" : "a second at " + width);
            case MEAN_TIME -> Figure.time(1e6 / rate);
        };
        return new Figure(figure.value(), figure.text() + result.caveat());
    }
}
