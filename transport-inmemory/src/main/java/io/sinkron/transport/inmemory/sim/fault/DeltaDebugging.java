package io.sinkron.transport.inmemory.sim.fault;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * Shrinks a failing run by removing the events that the failure doesn't depend on (Zeller and Hildebrandt, "Simplifying
 * and Isolating Failure-Inducing Input", IEEE TSE 2002).
 */
@NullMarked
public final class DeltaDebugging {
    private DeltaDebugging() {}

    /**
     * Tries removing each half of the events, then each quarter, and so on down to single events. Repeats that until no
     * further event can be removed.
     *
     * @param best returns the events of the smallest failing run so far
     * @param stillFails runs with the given events; if it returns true, {@code best} must from then on return those
     *     events, or a subset of them
     */
    public static <T> void minimize(Supplier<List<T>> best, Predicate<List<T>> stillFails) {
        boolean isSmaller = true;
        while (isSmaller) {
            isSmaller = false;
            for (int size = Math.max(1, best.get().size() / 2); size >= 1; size /= 2) {
                int from = 0;
                while (from < best.get().size()) {
                    List<T> rest = new ArrayList<>(best.get());
                    rest.subList(from, Math.min(rest.size(), from + size)).clear();
                    if (stillFails.test(rest)) {
                        isSmaller = true;
                    } else {
                        from += size;
                    }
                }
            }
        }
    }
}
