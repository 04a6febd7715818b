package io.sinkron.node;

import io.sinkron.Refusal;
import io.sinkron.cluster.NodeStatus;
import io.sinkron.machine.cache.LineTable;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * A member or a client as a deterministic state machine without threads, clocks or I/O. A driver runs it in
 * <em>turns</em>. In each turn, the driver passes in the waiting inputs, adds an {@link Input.Tick} if the
 * {@link #deadline} has come, and then performs the resulting {@link #effects}. Not thread-safe, except for
 * {@link #status}, {@link #refusal} and {@link #lines}.
 */
@NullMarked
public interface Machine {
    /**
     * Processes an input.
     *
     * @param now the monotonic clock, read after the driver received the input
     */
    void step(Input input, long now);

    /** Returns when an {@link Input.Tick} is next needed. */
    long deadline();

    /**
     * Ends the turn, and returns its effects in the order in which they must be performed.
     *
     * @param now the monotonic clock, read after the driver received the turn's last input, and after the last tick
     */
    List<NodeEffect> effects(long now);

    /**
     * Returns the refusal that a new call would get because of overload, as of the last turn, so that the caller's
     * thread can fail the call without passing it in. Empty if the call should be passed to {@link #step}.
     */
    default Optional<Refusal.Overloaded> refusal(Call call, long now) {
        return Optional.empty();
    }

    /** Returns the status as of the last turn. */
    NodeStatus status();

    /** Returns the node's local copies of cache entries, which other threads read directly to answer cache hits. */
    LineTable lines();
}
