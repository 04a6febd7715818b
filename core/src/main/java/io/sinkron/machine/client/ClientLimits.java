package io.sinkron.machine.client;

import org.jspecify.annotations.NullMarked;

/** The limits and times that clients and members both know. */
@NullMarked
public final class ClientLimits {
    /** The most open requests of a client beside its receives, and its most open commands. */
    public static final int OPEN_CALLS = 8_192;

    /** The most subscriptions of a client. */
    public static final int SUBSCRIPTIONS = 8_192;

    /** The most open receives of a client: one for each subscription, and some that the application makes itself. */
    public static final int OPEN_RECEIVES = SUBSCRIPTIONS + 1_024;

    /** So many reads of single locks may be open beyond the limits of calls, which a flood of sends may reach. */
    public static final int LOCK_READS = 64;

    /** So many acknowledgements and other settlements may be open beyond those limits, with so many bytes. */
    public static final int SETTLEMENTS = 4_096;

    public static final int SETTLEMENT_BYTES = 4 << 20;

    /** The bytes of a client's requests at its member from which further ones wait at the client. */
    public static final int OPEN_BYTES = 16 << 20;

    /** The most open {@linkplain ClientRequest#isListing listings} of a client; further ones wait at the client. */
    public static final int OPEN_LISTINGS = 16;

    /** The bytes of long answers that a client has not confirmed, from which its member returns further calls instead. */
    public static final int UNCONFIRMED_BYTES = 16 << 20;

    /** The size from which an answer counts as long. */
    public static final int LONG_ANSWER_BYTES = 1_024;

    /** The most sequence numbers from a client's oldest open command to a new call's. */
    public static final int WINDOW = 32_768;

    /** The longest time that a member gives a request; more than any call has. */
    public static final long MAX_REQUEST_MILLIS = 3_600_000;

    /** The longest time between two messages of a client. */
    public static final long PING_NANOS = 2_000_000_000L;

    /** The longest time for which a client that moves waits for its open requests. */
    public static final long DRAIN_NANOS = 1_000_000_000L;

    /** The longest time that a member takes to answer a {@link ClientMessage.Hello}. */
    public static final long GREETING_NANOS = 2_000_000_000L;

    private ClientLimits() {}
}
