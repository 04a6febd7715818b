package io.sinkron.benchmarks.report;

import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/**
 * The load of a window.
 *
 * @param inFlight operations at a time; the bound of an open loop
 * @param rate operations a second in an open loop; 0 for a closed one
 */
@NullMarked
record Pace(int inFlight, int rate) {
    static Pace closed(int inFlight) {
        return new Pace(inFlight, 0);
    }

    boolean isOpen() {
        return rate > 0;
    }

    String text() {
        return isOpen()
                ? String.format(Locale.ROOT, "%,d a second", rate)
                : String.format(Locale.ROOT, "%,d in flight", inFlight);
    }
}
