package io.sinkron.transport.inmemory.sim.world;

import io.sinkron.NodeId;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * The rate and the distance of each machine's link to the network. They are no faults, so healing leaves them. Between
 * two machines the lower rate counts, in each direction, and both distances. Not thread-safe.
 */
@NullMarked
public final class AccessLinks {
    private static final long NANOS_PER_BYTE_AT_ONE_MEGABIT = 8_000;

    private final Map<NodeId, Integer> megabits = new HashMap<>();
    private final Map<NodeId, Long> distances = new HashMap<>();

    AccessLinks() {}

    /** Gives a machine's link a rate in Mbit/s. Without one, any size arrives at once. */
    public void rate(NodeId node, int megabitsPerSecond) {
        megabits.put(node, megabitsPerSecond);
    }

    /** Makes each message to and from a machine take longer, as for one in another zone. */
    public void distance(NodeId node, Duration oneWay) {
        distances.put(node, oneWay.toNanos());
    }

    /** Returns for how long so many bytes occupy the link between two machines. */
    long sendingNanos(NodeId from, NodeId to, long bytes) {
        int rate =
                Math.min(megabits.getOrDefault(from, Integer.MAX_VALUE), megabits.getOrDefault(to, Integer.MAX_VALUE));
        return rate == Integer.MAX_VALUE ? 0 : bytes * NANOS_PER_BYTE_AT_ONE_MEGABIT / rate;
    }

    /** Returns how long a byte travels between two machines. */
    long distanceNanos(NodeId from, NodeId to) {
        return distances.getOrDefault(from, 0L) + distances.getOrDefault(to, 0L);
    }
}
