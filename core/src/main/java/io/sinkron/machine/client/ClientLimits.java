package io.sinkron.machine.client;

import org.jspecify.annotations.NullMarked;

/**
 * The limits and timeouts of the client protocol, which clients and members share. A <em>command</em>, such as a lock
 * operation, goes into the replicated log ({@link ClientMessage.Propose}). A <em>request</em>, such as a send to a
 * queue, is a call that the member makes for the client ({@link ClientMessage.Request}). Both are <em>open</em> until
 * they have been answered.
 */
@NullMarked
public final class ClientLimits {
    /**
     * The limit on a client's open requests, not counting queue receives. Keepalives, {@linkplain #LOCK_READS reads of
     * a single lock} and {@linkplain #SETTLEMENTS settlements} may exceed it. The same number separately limits the
     * client's open commands.
     */
    public static final int OPEN_CALLS = 8_192;

    /** The maximum number of queue subscriptions per client. */
    public static final int SUBSCRIPTIONS = 8_192;

    /**
     * The maximum number of open queue receives per client: one for each subscription, and some that the application
     * makes itself.
     */
    public static final int OPEN_RECEIVES = SUBSCRIPTIONS + 1_024;

    /**
     * How far requests that read a single lock may exceed {@link #OPEN_CALLS}, so that a flood of sends to queues can't
     * block them.
     */
    public static final int LOCK_READS = 64;

    /**
     * How many settlements (requests that end or extend deliveries, such as acknowledgements) may be open beyond
     * {@link #OPEN_CALLS}. {@link #SETTLEMENT_BYTES} is the corresponding allowance in bytes.
     */
    public static final int SETTLEMENTS = 4_096;

    public static final int SETTLEMENT_BYTES = 4 << 20;

    /**
     * Once a client's open requests at its member have this many bytes, further requests wait at the client.
     * Keepalives, reads of a single lock, and a limited amount of settlements are still sent.
     */
    public static final int OPEN_BYTES = 16 << 20;

    /**
     * The maximum number of open {@linkplain ClientRequest#isListing listings} per client; further ones wait at the
     * client.
     */
    public static final int OPEN_LISTINGS = 16;

    /**
     * Limits the {@linkplain #LONG_ANSWER_BYTES long answers} that a member has sent and its client has not confirmed.
     * Once they add up to this many bytes, the member sends {@link ClientMessage.Returned} instead of further such
     * answers.
     */
    public static final int UNCONFIRMED_BYTES = 16 << 20;

    /**
     * An answer to a queue receive or peek is <em>long</em> if it takes at least this many bytes of heap. Long answers
     * count towards {@link #UNCONFIRMED_BYTES}.
     */
    public static final int LONG_ANSWER_BYTES = 1_024;

    /**
     * The largest difference between the sequence numbers of a client's oldest open command and a new one.
     * Cancellations may go beyond it.
     */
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
