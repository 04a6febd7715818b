package io.sinkron.wire;

import java.time.Duration;
import java.util.ArrayDeque;
import org.jspecify.annotations.NullMarked;

/**
 * Bounds the bytes that one end of a connection has sent and the other has not acknowledged. Sockets and proxies buffer
 * megabytes, and no message can overtake those. So the window follows the link: it has what the link delivers in one and
 * a half round trips and {@link #DELAY_NANOS}. The idea is that of LEDBAT (RFC 6817). Pure.
 */
@NullMarked
final class SendWindow {
    /** A link of 1 Mbit/s carries this in 130 ms. */
    static final int MIN_BYTES = 16 << 10;

    private static final int FIRST_BYTES = 2 * MIN_BYTES;
    private static final int MAX_BYTES = 8 << 20;

    /** How long bytes may wait in the buffers of the network. */
    private static final long DELAY_NANOS = Duration.ofMillis(100).toNanos();

    /** The longest round trip that is accepted because the other direction is full, too. */
    private static final long MAX_SHARED_NANOS = 4 * DELAY_NANOS;

    /** After this pause the link is measured anew. */
    private static final long IDLE_NANOS = Duration.ofSeconds(1).toNanos();

    /** The most that counts as a longer route. */
    private static final long MAX_DETOUR_NANOS = Duration.ofMillis(200).toNanos();

    private final ArrayDeque<Burst> bursts = new ArrayDeque<>(1);
    private long sent;
    private long acknowledged;
    private long bytes = FIRST_BYTES;
    private long roundTripNanos = Long.MAX_VALUE;

    /** The least time that an acknowledgement takes, plus the difference between the two clocks. */
    private long returnNanos;

    private long activeNanos;

    /** The bytes up to {@code end} that were sent at one time. */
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
     * Takes the number of bytes that have arrived so far; returns false if it is impossible.
     *
     * @param theirNanos the other end's clock at that time
     * @param isLimiting whether messages wait for room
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
            // At most twice as much in each round trip: a shaper lets a first burst pass at any speed.
            bytes = Math.max(bytes, Math.min(MAX_BYTES, Math.min(fitting, bytes + total - acknowledged)));
        }
        acknowledged = total;
        activeNanos = now;
        return true;
    }

    /**
     * Returns how long an acknowledgement has waited behind the other direction's bytes, which is no reason to send
     * less. The clocks may drift, so the result is kept within the delay of the whole round trip.
     */
    private long waitedNanos(long backNanos, long tookNanos) {
        long waited =
                acknowledged == 0 ? 0 : Math.max(0, Math.min(tookNanos - roundTripNanos, backNanos - returnNanos));
        returnNanos = backNanos - waited;
        return waited;
    }
}
