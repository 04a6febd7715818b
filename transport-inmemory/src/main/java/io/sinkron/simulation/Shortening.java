package io.sinkron.simulation;

import io.sinkron.simulation.Run.Failure;
import io.sinkron.transport.inmemory.sim.fault.DeltaDebugging;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Looks for the shortest run that still breaks the same invariant. It tries the last seconds before the failure alone,
 * then without whole clients and kinds of faults, and then by delta debugging without
 * single steps and faults.
 *
 * <p>A failure may need a fault within a few milliseconds of a step, and with less going on all messages have other
 * delays. So each attempt is made in several variants of these.
 */
final class Shortening {
    /** The first event comes so early: the cluster has formed by then. */
    private static final long FORMED_MILLIS = 4_000;

    private static final List<Long> WINDOWS_MILLIS = List.of(5_000L, 10_000L, 20_000L, 40_000L, 80_000L);
    private static final int VARIANTS = 3;

    private final Function<Choices, Optional<Failure>> trial;
    private Consumer<Failure> watcher = best -> {};
    private Failure best;
    private long nanosLeft;
    private int runs;

    /**
     * @param failure what to make short
     * @param trial runs with other choices
     * @param budgetNanos how much virtual time all trials together may take
     */
    Shortening(Failure failure, Function<Choices, Optional<Failure>> trial, long budgetNanos) {
        this.best = failure.cut();
        this.trial = trial;
        this.nanosLeft = budgetNanos;
    }

    /**
     * Returns the shortest failure found.
     *
     * @param watcher gets the shortest failure so far, before each run
     */
    Failure shorten(Consumer<Failure> watcher) {
        this.watcher = watcher;
        long end = best.choices().untilNanos() / 1_000_000;
        for (long window : WINDOWS_MILLIS) {
            if (end - window > FORMED_MILLIS && attempt(best.choices().from(end - window, FORMED_MILLIS))) {
                break;
            }
        }
        wholeGroups();
        for (String quality : Choices.QUALITIES) {
            attempt(best.choices().leavingOut(quality));
        }
        DeltaDebugging.minimize(
                () -> best.choices().events(), rest -> attempt(best.choices().with(rest)));
        attempt(best.choices().from(0, FORMED_MILLIS));
        return best;
    }

    /** How many runs were tried. */
    int runs() {
        return runs;
    }

    /** Whether a run with these choices breaks the same invariant; if so, it is the best from now on. */
    private boolean attempt(Choices fewer) {
        if (nanosLeft <= 0 || fewer.equals(best.choices())) {
            return false;
        }
        for (int i = 0; i < VARIANTS; i++) {
            watcher.accept(best);
            runs++;
            Optional<Failure> failure =
                    trial.apply(fewer.inVariant(best.choices().variant() + i));
            nanosLeft -= failure.map(Failure::atNanos).orElse(fewer.untilNanos());
            if (failure.isPresent() && failure.get().invariant().equals(best.invariant())) {
                best = failure.get().cut();
                return true;
            }
        }
        return false;
    }

    private void wholeGroups() {
        Set<String> groups = new LinkedHashSet<>();
        best.choices().events().forEach(event -> groups.add(event.group()));
        for (String group : groups) {
            attempt(best.choices()
                    .with(best.choices().events().stream()
                            .filter(event -> !event.group().equals(group))
                            .toList()));
        }
    }
}
