package io.sinkron.simulation;

import java.time.Duration;
import java.util.Locale;

/**
 * The statistics of a simulation's runs. Look at {@code steps} and {@code refused}: a simulation whose clients get nothing
 * done proves nothing. Immutable.
 *
 * @param runs how many runs, one for each seed
 * @param virtualTime how much time passed in all of them together
 * @param steps how many steps the clients began
 * @param refused how many of these ended with an ordinary exception, such as one of a node without a leader
 * @param faults how many things broke
 */
public record SimulationReport(int runs, Duration virtualTime, long steps, long refused, long faults) {
    static final SimulationReport NONE = new SimulationReport(0, Duration.ZERO, 0, 0, 0);

    SimulationReport plus(SimulationReport other) {
        return new SimulationReport(
                runs + other.runs,
                virtualTime.plus(other.virtualTime),
                steps + other.steps,
                refused + other.refused,
                faults + other.faults);
    }

    /** {@return the numbers in a sentence} */
    @Override
    public String toString() {
        return String.format(
                Locale.ROOT,
                "%,d runs, %.1f virtual hours, %,d steps of clients, %,d of them refused, %,d faults",
                runs,
                virtualTime.toMillis() / 3.6e6,
                steps,
                refused,
                faults);
    }
}
