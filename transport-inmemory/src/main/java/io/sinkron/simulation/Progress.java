package io.sinkron.simulation;

import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * Prints progress lines, so that someone who waits for a test can see that the simulation is still running. A short
 * simulation prints nothing. Thread-safe.
 */
@NullMarked
final class Progress {
    private static final long QUIET_NANOS = Duration.ofSeconds(5).toNanos();

    private final LongSupplier clock;
    private final Consumer<String> out;
    private final long beganNanos;
    private long lastNanos;

    /** @param clock real time, in nanoseconds */
    Progress(LongSupplier clock, Consumer<String> out) {
        this.clock = clock;
        this.out = out;
        this.beganNanos = clock.getAsLong();
        this.lastNanos = beganNanos;
    }

    /** Prints a line if five seconds have passed since the last one or, for the first line, since construction. */
    synchronized void tell(Supplier<String> state) {
        long now = clock.getAsLong();
        if (now - lastNanos >= QUIET_NANOS) {
            lastNanos = now;
            out.accept("Simulation, after " + Duration.ofNanos(now - beganNanos).toSeconds() + " s: " + state.get());
        }
    }
}
