package io.sinkron.node.core;

import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.NullMarked;

/**
 * The list of a node's components that have time-driven work. A component provides a <em>tick</em> function, which does
 * the work that is due, and a <em>deadline</em> function, which says when the next tick is needed. A component that
 * needs both registers them in one call, so that neither can be forgotten. Uses no threads, clocks or I/O.
 */
@NullMarked
final class Schedule {
    private final List<LongConsumer> ticks = new ArrayList<>();
    private final List<LongUnaryOperator> deadlines = new ArrayList<>();

    /**
     * Adds a component. Components tick in the order in which they were added.
     *
     * @param tick is called with the time up to which all received messages have been processed
     * @param deadline is called with a time far in the future, and returns when the next tick is needed, or its
     *     argument if no tick is needed
     */
    void add(LongConsumer tick, LongUnaryOperator deadline) {
        ticks.add(tick);
        deadlines.add(deadline);
    }

    /**
     * Adds a component that the event loop calls directly in every iteration. It needs no tick function, but the loop
     * must wake up at its deadline.
     */
    void addDeadline(LongUnaryOperator deadline) {
        deadlines.add(deadline);
    }

    /** Adds a component without a deadline, because the other components cause ticks often enough for it. */
    void addTick(LongConsumer tick) {
        ticks.add(tick);
    }

    void tick(long heardUntil) {
        for (int i = 0; i < ticks.size(); i++) {
            ticks.get(i).accept(heardUntil);
        }
    }

    /** Returns the earliest deadline of all components, or {@code far} if that is earlier. */
    long deadline(long far) {
        long first = far;
        for (int i = 0; i < deadlines.size(); i++) {
            long next = deadlines.get(i).applyAsLong(far);
            first = next - first < 0 ? next : first;
        }
        return first;
    }
}
