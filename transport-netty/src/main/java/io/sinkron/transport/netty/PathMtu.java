package io.sinkron.transport.netty;

import io.sinkron.NodeId;
import io.sinkron.spi.Message.Lane;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * Decides whether the connections to one peer use small TCP segments. A network with a wrong MTU drops large packets
 * without an error (a black hole, RFC 2923). Heartbeats still pass, so no election or exclusion would end that outage.
 *
 * <p>The path is suspected if a connection stalls while the control connection answers. Loss or congestion can look the
 * same, and a path can be repaired, so the suspicion ends after {@link #SUSPICION}. Thread-safe.
 */
@NullMarked
final class PathMtu {
    static final Duration SUSPICION = Duration.ofHours(6);

    private final NodeId peer;
    private final long idleNanos;
    private final boolean canLimitSegments;
    private final LongSupplier nanos;
    private final Consumer<String> warning;
    private long answeredAtNanos;
    private long resumedAtNanos;
    private long suspectedUntilNanos;
    private boolean isControlSmall;

    /** @param idle how long a connection is silent before it counts as stalled */
    PathMtu(NodeId peer, Duration idle, boolean canLimitSegments, LongSupplier nanos, Consumer<String> warning) {
        this.peer = peer;
        this.idleNanos = idle.toNanos();
        this.canLimitSegments = canLimitSegments;
        this.nanos = nanos;
        this.warning = warning;
        suspectedUntilNanos = nanos.getAsLong();
        answeredAtNanos = suspectedUntilNanos - idleNanos;
    }

    /** Notes that the peer has answered on the control connection. */
    synchronized void controlAnswered() {
        long now = nanos.getAsLong();
        if (now - answeredAtNanos > idleNanos / 4 * 3) {
            resumedAtNanos = now;
        }
        answeredAtNanos = now;
    }

    /** Notes that a connection, or its TLS handshake, is given up because it is silent. */
    synchronized void stalled(Lane lane) {
        long now = nanos.getAsLong();
        if (lane == Lane.CONTROL) {
            // The peer may just be down, but certificates need large packets too. This lane carries so little that its
            // attempts can take turns with both sizes.
            isControlSmall = !isControlSmall;
        } else if (!isSuspected() && isControlSteady(now)) {
            suspectedUntilNanos = now + SUSPICION.toNanos();
            warning.accept("node " + peer + " answers heartbeats, but the " + lane + " connection to it is silent."
                    + " Check the network's MTU, because large packets may be dropped; heavy loss or congestion can look the same. "
                    + (canLimitSegments
                            ? "This node sends it small TCP segments for the next " + SUSPICION.toHours() + " hours"
                            : "This node can't switch to small TCP segments, because it doesn't use epoll"));
        }
    }

    synchronized boolean needsSmallSegments(Lane lane) {
        return canLimitSegments && (isSuspected() || (lane == Lane.CONTROL && isControlSmall));
    }

    /** After a freeze of all connections, the control connection may simply be the first one that answers again. */
    private boolean isControlSteady(long now) {
        return now - answeredAtNanos < idleNanos / 2 && now - resumedAtNanos >= idleNanos / 2;
    }

    private boolean isSuspected() {
        return nanos.getAsLong() - suspectedUntilNanos < 0;
    }
}
