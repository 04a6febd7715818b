package io.sinkron.examples.api;

import io.sinkron.CallOptions;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;

/** The time limit of a request that makes several calls. Immutable. */
@NullMarked
final class Budget {
    private static final Duration LEAST = Duration.ofMillis(1);

    private final CallOptions options;
    private final long endNanos;

    /** Starts the time limit, which is the timeout of the given options. */
    Budget(CallOptions options) {
        this.options = options;
        this.endNanos = System.nanoTime() + options.timeout().toNanos();
    }

    /** Returns the options of the next call, with the time that is left. */
    CallOptions left() {
        Duration left = Duration.ofNanos(endNanos - System.nanoTime());
        return options.within(left.compareTo(LEAST) < 0 ? LEAST : left);
    }
}
