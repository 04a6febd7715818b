package io.sinkron.transport.inmemory.pause;

import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.function.Executable;

/**
 * Two calls that compete.
 *
 * @param outcome must become true after both have returned
 */
record Race(Executable first, Executable second, BooleanSupplier outcome) {
    /** A race that only has to end, and leave no thread behind. */
    Race(Executable first, Executable second) {
        this(first, second, () -> true);
    }

    Race swapped() {
        return new Race(second, first, outcome);
    }
}
