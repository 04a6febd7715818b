package io.sinkron.transport.netty;

import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * Bounds the bytes that connections hold: messages that wait to be written, and frames that have arrived in part.
 *
 * <p>A connection that passes its own bound is dropped. If all together pass twice that bound, the connection is
 * dropped that has held the most for the longest time. So stalled connections can't fill the room and make a healthy
 * one pay for it. Thread-safe.
 */
@NullMarked
final class Backlog {
    private final long maxBytes;
    private final LongSupplier nanos;
    private final Map<Holder, Held> holders = new HashMap<>();
    private long totalBytes;

    /** A connection. */
    interface Holder {
        /** Ends the connection soon, without blocking. Its bytes have ceased to count. */
        void drop(String reason);
    }

    /** @param maxBytes the bound of one connection */
    Backlog(long maxBytes, LongSupplier nanos) {
        this.maxBytes = maxBytes;
        this.nanos = nanos;
    }

    /** Begins to count for a connection; returns false if there are that many already. */
    synchronized boolean open(Holder holder, int maxHolders) {
        if (holders.size() >= maxHolders) {
            return false;
        }
        holders.put(holder, new Held());
        return true;
    }

    /** Frees all bytes of a connection, and ignores it from then on. Idempotent. */
    synchronized void close(Holder holder) {
        Held held = holders.remove(holder);
        if (held != null) {
            totalBytes -= held.bytes;
        }
    }

    /**
     * Counts more bytes, or fewer if negative, and drops connections until the bounds hold.
     *
     * @return false if this connection has ended
     */
    synchronized boolean add(Holder holder, long bytes) {
        Held held = holders.get(holder);
        if (held == null) {
            return false;
        }
        if (held.bytes == 0) {
            held.sinceNanos = nanos.getAsLong();
        }
        held.bytes += bytes;
        totalBytes += bytes;
        if (held.bytes > maxBytes) {
            drop(
                    holder,
                    "the other end is too slow: " + held.bytes + " bytes are waiting to be sent, and the limit is "
                            + maxBytes);
        }
        while (totalBytes > 2 * maxBytes) {
            drop(
                    slowest(),
                    "the other end is the slowest of all connections, which together have " + totalBytes
                            + " bytes waiting to be sent; the limit is " + 2 * maxBytes);
        }
        return holders.containsKey(holder);
    }

    private Holder slowest() {
        long now = nanos.getAsLong();
        return holders.entrySet().stream()
                .max(Map.Entry.comparingByValue(
                        Comparator.comparingDouble(held -> held.bytes * (now - held.sinceNanos + 1.0))))
                .orElseThrow()
                .getKey();
    }

    private void drop(Holder holder, String reason) {
        close(holder);
        holder.drop(reason);
    }

    private static final class Held {
        private long bytes;
        /** When the connection last held nothing. */
        private long sinceNanos;
    }
}
