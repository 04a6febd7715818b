package io.sinkron.transport.inmemory.sim.world;

import io.sinkron.NodeId;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * The bandwidth and latency of each simulated machine's link to the network. These are not faults, so healing the
 * network doesn't reset them. A message between two machines travels at the lower of their rates, and is delayed by the
 * sum of their latencies. Not thread-safe.
 */
@NullMarked
public final class AccessLinks {
    private static final long NANOS_PER_BYTE_AT_ONE_MEGABIT = 8_000;

    private final Map<NodeId, Integer> megabits = new HashMap<>();
    private final Map<NodeId, Long> distances = new HashMap<>();

    AccessLinks() {}

    /**
     * Limits a machine's link to a rate in Mbit/s. Between two machines without a limit, sending takes no time,
     * whatever the size.
     */
    public void rate(NodeId node, int megabitsPerSecond) {
        megabits.put(node, megabitsPerSecond);
    }

    /** Sets the extra latency of each message to and from a machine, as if the machine were in another zone. */
    public void distance(NodeId node, Duration oneWay) {
        distances.put(node, oneWay.toNanos());
    }

    /** Returns how long it takes to send this many bytes from one machine to another, at the slower link's rate. */
    long sendingNanos(NodeId from, NodeId to, long bytes) {
        int rate =
                Math.min(megabits.getOrDefault(from, Integer.MAX_VALUE), megabits.getOrDefault(to, Integer.MAX_VALUE));
        return rate == Integer.MAX_VALUE ? 0 : bytes * NANOS_PER_BYTE_AT_ONE_MEGABIT / rate;
    }

    /** Returns the extra one-way latency between two machines: the sum of their links' latencies. */
    long distanceNanos(NodeId from, NodeId to) {
        return distances.getOrDefault(from, 0L) + distances.getOrDefault(to, 0L);
    }
}
