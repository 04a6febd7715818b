package io.sinkron.runtime;

import org.jspecify.annotations.NullMarked;

/**
 * Decides when an adapter gives up a connection to its store, and when it makes the next one.
 *
 * <p>When a store gets another primary, connections to the old one may stay open. They refuse every write, or never answer; only a new connection, by the
 * store's name, finds the new primary. So one sign is enough to give a connection up: calls that are under way on it still get their answers, and the next
 * connection costs milliseconds.
 *
 * <p>Pure: the simulator's store uses it as the real ones do. Times are nanoseconds of a monotonic clock. Not thread-safe.
 */
@NullMarked
public final class Reconnection {
    /** The second pause between two attempts; the first attempt comes at once, and the pauses double. */
    public static final long FIRST_PAUSE_NANOS = 10_000_000;

    /** The longest pause between two attempts. */
    public static final long MAX_PAUSE_NANOS = 1_000_000_000;

    /** A connection that has lasted this long counts as good, and resets the pauses between attempts. */
    public static final long STEADY_NANOS = 5_000_000_000L;

    private static final int MAX_DOUBLINGS = 7;

    /** The outcome of a call on a connection, or of a look at it. */
    public enum Sign {
        /** The server has done the call, or has refused it for its content. */
        SERVES,
        /** The server accepts no writes: it is a replica, is starting, or has lost its own replicas. */
        REFUSES,
        /** A call had no answer in its time. */
        SILENT,
        /** The connection has ended. */
        LOST,
        /** The store's name leads to another server now. */
        MOVED
    }

    private boolean isConnected;
    private long connectedAt;
    private int attempts;

    /** No connection yet. */
    public Reconnection() {}

    /**
     * Records a new connection, to a server that accepts writes.
     *
     * @param now the time in nanoseconds of a monotonic clock
     */
    public void connected(long now) {
        isConnected = true;
        connectedAt = now;
    }

    /**
     * Records an observation of the connection.
     *
     * @param sign what was seen
     * @param now the time in nanoseconds of a monotonic clock
     * @return whether it is to be given up: then the next attempt to connect comes after {@link #nextPause}
     */
    public boolean givesUp(Sign sign, long now) {
        // planted: store-01
        if (!isConnected || sign == Sign.SERVES) {
            return false;
        }
        isConnected = false;
        if (now - connectedAt >= STEADY_NANOS) {
            attempts = 0;
        }
        return true;
    }

    /**
     * Returns how long to wait before the next attempt to connect. Call it once for each attempt: the pauses
     * grow.
     *
     * @return nanoseconds, from 0 to {@link #MAX_PAUSE_NANOS}
     */
    public long nextPause() {
        long pause = attempts == 0 ? 0 : Math.min(MAX_PAUSE_NANOS, FIRST_PAUSE_NANOS << (attempts - 1));
        attempts = Math.min(attempts + 1, MAX_DOUBLINGS + 1);
        return pause;
    }
}
