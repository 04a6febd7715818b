package io.sinkron.machine.client;

import org.jspecify.annotations.NullMarked;

/**
 * The limits and timeouts of the client protocol, which clients and members share. A request or command is
 * <em>open</em> until it has been answered.
 */
@NullMarked
public final class ClientLimits {
    /**
     * The limit on a client's open requests, not counting queue receives. Keepalives, {@link #LOCK_READS} and
     * {@link #SETTLEMENTS} may exceed it. The same number separately limits the client's open commands.
     */
    public static final int OPEN_CALLS = 8_192;

    /** The most queue subscriptions of a client. */
    public static final int SUBSCRIPTIONS = 8_192;

    /** The most open receives of a client: one for each subscription, and some that the application makes itself. */
    public static final int OPEN_RECEIVES = SUBSCRIPTIONS + 1_024;

    /**
     * How many reads of a single lock may be open beyond the limit on open calls, so that a flood of sends can't block
     * them.
     */
    public static final int LOCK_READS = 64;

    /**
     * How many settlements (requests that end or extend deliveries, such as acknowledgements) may be open beyond the
     * limit on open calls. {@link #SETTLEMENT_BYTES} is the corresponding allowance in bytes.
     */
    public static final int SETTLEMENTS = 4_096;

    public static final int SETTLEMENT_BYTES = 4 << 20;

    /**
     * Once a client's open requests at its member have this many bytes, further requests wait at the client.
     * Keepalives, reads of a single lock, and a limited amount of settlements are still sent.
     */
    public static final int OPEN_BYTES = 16 << 20;

    /** The most open {@linkplain ClientRequest#isListing listings} of a client; further ones wait at the client. */
    public static final int OPEN_LISTINGS = 16;

    /**
     * Once a client has this many bytes of long answers that it has not confirmed, its member sends
     * {@link ClientMessage.Returned} instead of further long answers.
     */
    public static final int UNCONFIRMED_BYTES = 16 << 20;

    /** The size from which an answer counts towards {@link #UNCONFIRMED_BYTES}. */
    public static final int LONG_ANSWER_BYTES = 1_024;

    /** The largest difference between the sequence numbers of a client's oldest open command and a new one. */
    public static final int WINDOW = 32_768;

    /** The longest timeout that a member accepts for a request. A client shortens longer timeouts to this. */
    public static final long MAX_REQUEST_MILLIS = 3_600_000;

    /** The interval at which a client pings its member. It pings sooner if a message goes unanswered. */
    public static final long PING_NANOS = 2_000_000_000L;

    /**
     * The longest time for which a client that switches to another member waits for its open requests at the old one.
     */
    public static final long DRAIN_NANOS = 1_000_000_000L;

    /** How long a member may take to catch up with the log before it answers a {@link ClientMessage.Hello}. */
    public static final long GREETING_NANOS = 2_000_000_000L;

    private ClientLimits() {}
}
