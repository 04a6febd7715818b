package io.sinkron.transport.netty;

import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * Limits the bytes that connections buffer: messages that wait to be written, and partly received frames.
 *
 * <p>A connection that exceeds the limit for one connection is closed. If all connections together exceed twice that
 * limit, the one with the highest product of buffered bytes and waiting time is closed. This tends to close a stalled
 * connection, rather than the healthy one whose bytes happen to push the total over its limit. Thread-safe.
 */
@NullMarked
final class Backlog {
    private final long maxBytes;
    private final LongSupplier nanos;
    private final Map<Holder, Held> holders = new HashMap<>();
    private long totalBytes;

    /** A connection whose buffered bytes are counted. */
    interface Holder {
        /** Closes the connection soon, without blocking. Its bytes have already been removed from the total. */
        void drop(String reason);
    }

    /** @param maxBytes the most bytes that one connection may buffer */
    Backlog(long maxBytes, LongSupplier nanos) {
        this.maxBytes = maxBytes;
        this.nanos = nanos;
    }

    /** Starts counting a connection's bytes. Returns false if there are already {@code maxHolders} connections. */
    synchronized boolean open(Holder holder, int maxHolders) {
        if (holders.size() >= maxHolders) {
            return false;
        }
        holders.put(holder, new Held());
        return true;
    }

    /** Subtracts a connection's bytes from the total, and stops tracking the connection. Idempotent. */
    synchronized void close(Holder holder) {
        Held held = holders.remove(holder);
        if (held != null) {
            totalBytes -= held.bytes;
        }
    }

    /**
     * Adds to a connection's count, or subtracts if {@code bytes} is negative, and then closes connections until both
     * limits are met.
     *
     * @return false if this connection has been closed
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
        /** Since when the connection has had bytes buffered without interruption. */
        private long sinceNanos;
    }
}
