package io.sinkron.wire;

import java.time.Duration;
import java.util.ArrayDeque;
import org.jspecify.annotations.NullMarked;

/**
 * Limits the bytes that one end of a connection has sent and the other has not yet acknowledged. Sockets and proxies
 * can buffer megabytes, and an urgent message can't overtake buffered data. The window therefore adapts to the link: it
 * aims at the bytes that the link delivers in the <em>allowed round trip</em>, which is normally one and a half times
 * the shortest round trip plus {@link #DELAY_NANOS}. The idea is that of LEDBAT (RFC 6817). Not thread-safe.
 */
@NullMarked
final class SendWindow {
    /** The smallest window. A link of 1 Mbit/s carries this much in 130 ms. */
    static final int MIN_BYTES = 16 << 10;

    private static final int FIRST_BYTES = 2 * MIN_BYTES;
    private static final int MAX_BYTES = 8 << 20;

    /** The queueing delay in the network's buffers that the allowed round trip includes. */
    private static final long DELAY_NANOS = Duration.ofMillis(100).toNanos();

    /**
     * The limit up to which the allowed round trip is extended when acknowledgements queue behind traffic in the other
     * direction.
     */
    private static final long MAX_SHARED_NANOS = 4 * DELAY_NANOS;

    /**
     * After the connection has been idle this long, a grown window returns to its initial size, because the link may
     * have changed.
     */
    private static final long IDLE_NANOS = Duration.ofSeconds(1).toNanos();

    /**
     * The limit up to which the estimate of the shortest round trip may be raised. It is raised when round trips are
     * too slow even with the smallest window, which suggests that the route has become longer.
     */
    private static final long MAX_DETOUR_NANOS = Duration.ofMillis(200).toNanos();

    private final ArrayDeque<Burst> bursts = new ArrayDeque<>(1);
    private long sent;
    private long acknowledged;
    private long bytes = FIRST_BYTES;
    private long roundTripNanos = Long.MAX_VALUE;

    /**
     * The estimated one-way time of an acknowledgement that doesn't queue, plus the offset between the two ends'
     * clocks.
     */
    private long returnNanos;

    private long activeNanos;

    /**
     * A group of frames that were all sent at the time {@code nanos}. {@code end} is the total number of bytes sent on
     * the connection, up to and including this group.
     */
    private static final class Burst {
        final long nanos;
        final long acknowledgedBefore;
        long end;

        Burst(long nanos, long acknowledgedBefore) {
            this.nanos = nanos;
            this.acknowledgedBefore = acknowledgedBefore;
        }
    }

    /** Returns the size of the window. */
    long bytes() {
        return bytes;
    }

    /** Returns the bytes that were sent and not acknowledged. */
    long inFlight() {
        return sent - acknowledged;
    }

    /** Returns how many more bytes may be sent; 0 or less if none. */
    long room(long now) {
        if (now - activeNanos > IDLE_NANOS && inFlight() < MIN_BYTES) {
            bytes = Math.min(bytes, FIRST_BYTES);
        }
        return bytes - inFlight();
    }

    void sent(int size, long now) {
        if (bursts.isEmpty() || bursts.getLast().nanos != now) {
            bursts.add(new Burst(now, acknowledged));
        }
        sent += size;
        bursts.getLast().end = sent;
        activeNanos = now;
    }

    /**
     * Handles an acknowledgement, and adjusts the window. Returns false if {@code total} is invalid, because it has not
     * grown or exceeds the bytes sent.
     *
     * @param total the number of bytes that the other end has received so far
     * @param theirNanos the other end's clock when it sent the acknowledgement
     * @param isLimiting whether messages are waiting for room in the window
     */
    boolean acknowledged(long total, long theirNanos, boolean isLimiting, long now) {
        if (total <= acknowledged || total > sent) {
            return false;
        }
        while (bursts.getFirst().end < total) {
            bursts.remove();
        }
        Burst burst = bursts.getFirst();
        long tookNanos = Math.max(1, now - burst.nanos);
        roundTripNanos = Math.min(roundTripNanos, tookNanos);
        long aloneNanos = roundTripNanos + roundTripNanos / 2 + DELAY_NANOS;
        long sharedNanos = Math.min(MAX_SHARED_NANOS, aloneNanos + waitedNanos(now - theirNanos, tookNanos));
        long allowedNanos = Math.max(aloneNanos, sharedNanos);
        long fitting = (long) ((double) (total - burst.acknowledgedBefore) * allowedNanos / tookNanos);
        if (tookNanos > allowedNanos && bytes == MIN_BYTES) {
            roundTripNanos = Math.max(roundTripNanos, Math.min(tookNanos / 2, MAX_DETOUR_NANOS));
        } else if (tookNanos > allowedNanos) {
            bytes = Math.max(MIN_BYTES, Math.min(bytes, fitting));
        } else if (isLimiting) {
            // The window at most doubles in each round trip, because a traffic shaper lets an initial burst through at
            // full speed, which makes the link seem faster than it is.
            bytes = Math.max(bytes, Math.min(MAX_BYTES, Math.min(fitting, bytes + total - acknowledged)));
        }
        acknowledged = total;
        activeNanos = now;
        return true;
    }

    /**
     * Estimates how long an acknowledgement has queued behind traffic in the other direction, because that delay is no
     * reason to shrink this end's window. The clocks may drift, so the result is capped at the time by which this round
     * trip exceeded {@link #roundTripNanos}.
     */
    private long waitedNanos(long backNanos, long tookNanos) {
        long waited =
                acknowledged == 0 ? 0 : Math.max(0, Math.min(tookNanos - roundTripNanos, backNanos - returnNanos));
        returnNanos = backNanos - waited;
        return waited;
    }
}
