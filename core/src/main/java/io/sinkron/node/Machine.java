package io.sinkron.node;

import io.sinkron.Refusal;
import io.sinkron.cluster.NodeStatus;
import io.sinkron.machine.cache.LineTable;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * A member or a client as one pure machine. Its driver passes it inputs, a {@link Input.Tick} if the deadline has come,
 * and then takes the effects of that turn. Not thread-safe, except {@link #status},
 * {@link #refusal} and {@link #lines}.
 */
@NullMarked
public interface Machine {
    /**
     * Takes an input.
     *
     * @param now read after the input was taken
     */
    void step(Input input, long now);

    /** Returns when an {@link Input.Tick} is next needed. */
    long deadline();

    /**
     * Returns the effects of this turn, in order.
     *
     * @param now read after the last input was taken, and after the last tick
     */
    List<NodeEffect> effects(long now);

    /** Returns why a new call needn't even be passed in, as of the last turn. */
    default Optional<Refusal.Overloaded> refusal(Call call, long now) {
        return Optional.empty();
    }

    /** Returns the status as of the last turn. */
    NodeStatus status();

    /** Returns the cache lines, for reads that need no turn. */
    LineTable lines();
}
