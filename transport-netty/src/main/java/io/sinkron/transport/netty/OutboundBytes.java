package io.sinkron.transport.netty;

import io.sinkron.spi.Message.Lane;

/**
 * How much may wait for one peer, lane by lane, before messages in that lane are dropped; a full lane takes no room from another one. Immutable.
 *
 * @param control bytes of small, urgent messages; default 16 MiB, which is a frame: more of them than that are stale
 * @param data bytes of the daily work; default 64 MiB. It also bounds a connection between a client and a member, at four
 *     frames or more; all of a member's clients together may hold twice as much
 * @param bulk bytes of snapshots under way; default 32 MiB
 */
public record OutboundBytes(long control, long data, long bulk) {
    private static final long MIB = 1024 * 1024;

    /** The defaults above. */
    public static final OutboundBytes DEFAULT = new OutboundBytes(16 * MIB, 64 * MIB, 32 * MIB);

    /**
     * Checks the bounds.
     *
     * @param control bytes of small, urgent messages
     * @param data bytes of the daily work
     * @param bulk bytes of snapshots under way
     * @throws IllegalArgumentException if one isn't positive
     */
    public OutboundBytes {
        if (Math.min(control, Math.min(data, bulk)) <= 0) {
            throw new IllegalArgumentException(
                    "outboundBytes are " + control + ", " + data + " and " + bulk + ", each must be more than 0");
        }
    }

    /**
     * Returns the same bound for each lane.
     *
     * @param bytes how much may wait for a peer in one lane, more than 0
     * @return the bounds
     */
    public static OutboundBytes each(long bytes) {
        return new OutboundBytes(bytes, bytes, bytes);
    }

    /**
     * Returns the bound of a lane.
     *
     * @param lane the lane
     * @return how many bytes may wait for a peer in it
     */
    public long of(Lane lane) {
        return switch (lane) {
            case CONTROL -> control;
            case DATA -> data;
            case BULK -> bulk;
        };
    }
}
