package io.sinkron.node.client;

import io.sinkron.machine.client.ClientLimits;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;

/**
 * Decides when a client pings its member, and when the member has been silent for too long. A network failure may leave
 * the connection open, and then only a timeout can detect it. That timeout, counted from an unanswered ping, is called
 * the <em>patience</em>. Uses no threads, clocks or I/O.
 */
@NullMarked
final class Liveness {
    private static final long PATIENCE_NANOS = Duration.ofSeconds(2).toNanos();
    private static final long LEAST_PATIENCE_NANOS = Duration.ofMillis(150).toNanos();

    /**
     * The longest time that the client waits after a request before it pings the member. Any reply from the member,
     * even to another request, cancels this early ping.
     */
    private static final long QUIET_NANOS = Duration.ofMillis(250).toNanos();

    private long pingAtNanos;
    private long pingedNanos;

    /** Whether the member has not replied since the last ping. */
    private boolean isPinged;

    private long hurriedNanos = PATIENCE_NANOS;
    private long hurriedUntilNanos;

    /** Resets the timers for a new connection. */
    void connected(long now) {
        pingedNanos = now;
        replied();
    }

    /** Returns how long the member may take to reply to a ping before the client disconnects from it. */
    long patience(long now) {
        return hurriedNanos < PATIENCE_NANOS && now - hurriedUntilNanos < 0 ? hurriedNanos : PATIENCE_NANOS;
    }

    /**
     * Temporarily shortens the patience, if necessary, for a session keepalive that must be answered within
     * {@code nanos}. If the member is dead, enough time is then left to send the keepalive to another one.
     */
    void keepAliveWithin(long nanos, long now) {
        long wanted = Math.max(LEAST_PATIENCE_NANOS, nanos / 2);
        if (wanted <= patience(now) + LEAST_PATIENCE_NANOS) {
            hurriedNanos = wanted;
            hurriedUntilNanos = now + 2 * nanos;
        }
    }

    /**
     * Called when the client sends a message that expects an answer. Brings the next ping forward, so that a dead
     * member is detected sooner.
     */
    void asked(long now) {
        long soon = now + Math.min(QUIET_NANOS, patience(now) / 2);
        if (!isPinged && soon - pingAtNanos < 0) {
            pingAtNanos = soon;
        }
    }

    /** Called when a reply arrives, which proves that the member receives this client's messages. */
    void replied() {
        isPinged = false;
        pingAtNanos = pingedNanos + ClientLimits.PING_NANOS;
    }

    /** Returns whether a ping is due. If so, the caller must send it, because it is recorded as sent. */
    boolean takePing(long now) {
        if (isPinged || now - pingAtNanos < 0) {
            return false;
        }
        isPinged = true;
        pingedNanos = now;
        return true;
    }

    boolean isSilent(long heardUntil, long now) {
        return isPinged && heardUntil - pingedNanos >= patience(now);
    }

    /** Returns when {@link #takePing} or {@link #isSilent} is next needed. */
    long deadline(long now) {
        return isPinged ? pingedNanos + patience(now) : pingAtNanos;
    }

    /** Returns the latest time at which the client would detect the failure if its member fell silent {@code now}. */
    static long noticedBy(long now) {
        return now + ClientLimits.PING_NANOS + PATIENCE_NANOS;
    }
}
