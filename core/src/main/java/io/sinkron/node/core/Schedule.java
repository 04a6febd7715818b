package io.sinkron.node.core;

import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.NullMarked;

/**
 * The parts of a node that act when time passes. Each is listed once, with its tick and its deadline together, so no
 * part can have one without the other by mistake. Pure.
 */
@NullMarked
final class Schedule {
    private final List<LongConsumer> ticks = new ArrayList<>();
    private final List<LongUnaryOperator> deadlines = new ArrayList<>();

    /**
     * Adds a part. Parts tick in the order in which they were added.
     *
     * @param tick gets the time up to which all received messages have been processed
     * @param deadline gets a far time, and returns when the tick is next needed
     */
    void add(LongConsumer tick, LongUnaryOperator deadline) {
        ticks.add(tick);
        deadlines.add(deadline);
    }

    /** Adds a part that acts at the end of each turn, and needs a turn at its deadline. */
    void addDeadline(LongUnaryOperator deadline) {
        deadlines.add(deadline);
    }

    /** Adds a part for which the ticks that other parts cause are frequent enough. */
    void addTick(LongConsumer tick) {
        ticks.add(tick);
    }

    void tick(long heardUntil) {
        for (int i = 0; i < ticks.size(); i++) {
            ticks.get(i).accept(heardUntil);
        }
    }

    /** Returns the earliest deadline of all parts, or {@code far} if that is earlier. */
    long deadline(long far) {
        long first = far;
        for (int i = 0; i < deadlines.size(); i++) {
            long next = deadlines.get(i).applyAsLong(far);
            first = next - first < 0 ? next : first;
        }
        return first;
    }
}
