package io.sinkron.transport.netty;

import io.sinkron.spi.Message.Lane;
import java.util.Map;
import java.util.function.ToLongFunction;

/**
 * Statistics of a transport since its start. Each number is exact, but they are not all read at the same instant. Immutable.
 *
 * @param lanes what happened in each lane; all of them are there
 * @param badInput connections closed because of invalid input
 * @param refused handshakes refused
 * @param unreadableAddresses addresses of members that could not be read
 */
public record TransportStats(Map<Lane, LaneStats> lanes, long badInput, long refused, long unreadableAddresses) {
    /**
     * Copies the map.
     *
     * @param lanes what happened in each lane
     * @param badInput connections closed because of invalid input
     * @param refused handshakes refused
     * @param unreadableAddresses addresses of members that could not be read
     */
    public TransportStats {
        lanes = Map.copyOf(lanes);
    }

    /**
     * Returns the transport's counters for one lane.
     *
     * @param lane the lane
     * @return its numbers
     */
    public LaneStats lane(Lane lane) {
        return lanes.get(lane);
    }

    /** {@return how many messages were handed to a socket, over all lanes} */
    public long sent() {
        return sum(LaneStats::sent);
    }

    /** {@return how many messages were delivered, over all lanes} */
    public long received() {
        return sum(LaneStats::received);
    }

    /**
     * {@return how many messages were not sent, over all lanes: no connection, no room, too large, or to an
     * unknown node}
     */
    public long dropped() {
        return sum(LaneStats::dropped);
    }

    /** {@return how many outgoing connections are up} */
    public int connectedOut() {
        return (int) sum(LaneStats::connectedOut);
    }

    /** {@return how many incoming connections are up} */
    public int connectedIn() {
        return (int) sum(LaneStats::connectedIn);
    }

    private long sum(ToLongFunction<LaneStats> part) {
        return lanes.values().stream().mapToLong(part).sum();
    }
}
