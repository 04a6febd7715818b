package io.sinkron.machine.lock;

import io.sinkron.NodeId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.PriorityQueue;

/**
 * The leader's timer for sessions. It knows when each session expires without a keepalive, and names those for which to
 * propose {@link LockCommand.ExpireSession}. Keepalives are not replicated. So a new leader, which can't know the last
 * ones, gives a session its full time to live again unless the log shows that it was silent. A session never ends
 * before its TTL since its last answered keepalive.
 *
 * <p>The driver calls {@link #keepAlive} and {@link #expired} only while a majority confirms its leadership, and calls
 * {@link #leaderStopped} when it no longer leads. The term in the command makes sure that a deposed leader's expiry has
 * no effect.
 *
 * <p>A keepalive takes constant time: it changes the lease's deadline but not the heap. An entry that surfaces too
 * early is put back. Pure: time is an argument, monotonic nanoseconds of any origin. Not thread-safe.
 */
public final class SessionKeeper {
    /**
     * How long a proposed expiry may take to be applied before it is proposed again. It may have been dropped under
     * load.
     */
    public static final long DEFAULT_REPROPOSE_NANOS = 2_000_000_000L;

    /**
     * The most sessions that are proposed at once; the rest follows in the next call. This keeps a mass expiry from
     * flooding the log.
     */
    public static final int MAX_EXPIRED_AT_ONCE = 512;

    private static final long NANOS_PER_MILLI = 1_000_000;
    private static final long FAR = Long.MAX_VALUE / 2;
    private static final int STALE_ENTRIES_TOLERATED = 1_024;

    private final long reproposeNanos;
    private final HashMap<String, Lease> leases = new HashMap<>();
    private final PriorityQueue<Entry> heap = new PriorityQueue<>();
    private boolean leading;
    private long lastNow;

    /**
     * The timing of an open session. Immutable.
     *
     * @param session its id
     * @param ttlMillis its time to live without a keepalive
     * @param node the node where it was opened
     */
    public record TimedSession(String session, long ttlMillis, NodeId node) {}

    /** Creates a keeper with the default timeout for proposals. */
    public SessionKeeper() {
        this(DEFAULT_REPROPOSE_NANOS);
    }

    /** @param reproposeNanos after what time a session is proposed again if it hasn't ended, at least 1 */
    public SessionKeeper(long reproposeNanos) {
        if (reproposeNanos < 1) {
            throw new IllegalArgumentException(
                    "internal error: reproposeNanos is " + reproposeNanos + ", must be at least 1");
        }
        this.reproposeNanos = reproposeNanos;
    }

    /** Begins a leadership with these open sessions. Each gets its full time to live. */
    public void leaderStarted(List<TimedSession> sessions, long now) {
        leaderStopped();
        lastNow = now;
        leading = true;
        for (TimedSession session : sessions) {
            opened(session.session(), session.ttlMillis(), now);
        }
    }

    /** Ends the leadership: no session is timed and no keepalive answered any more. */
    public void leaderStopped() {
        leading = false;
        leases.clear();
        heap.clear();
    }

    /** Adds a session that was opened. Ignored while this node doesn't lead. */
    public void opened(String session, long ttlMillis, long now) {
        if (leading && !leases.containsKey(session)) {
            Lease lease = new Lease(session, ttlMillis, now + ttlMillis * NANOS_PER_MILLI);
            leases.put(session, lease);
            heap.add(new Entry(lease.deadline, lease));
        }
    }

    /** Removes a session that has ended. */
    public void ended(String session) {
        Lease lease = leases.remove(session);
        if (lease != null) {
            lease.ended = true;
            dropStaleEntries();
        }
    }

    /**
     * Extends a session to its full time to live from now.
     *
     * @return the time to live in milliseconds; 0 if there is no such session, or if its expiry is already proposed,
     *     which can't be undone; -1 if this node doesn't lead
     */
    public long keepAlive(String session, long now) {
        if (!leading) {
            return -1;
        }
        Lease lease = leases.get(session);
        if (lease == null || lease.proposed) {
            return 0;
        }
        long deadline = now + lease.ttlMillis * NANOS_PER_MILLI;
        if (deadline - lease.deadline > 0) {
            lease.deadline = deadline;
        }
        return lease.ttlMillis;
    }

    /**
     * Returns the sessions whose time to live is over, in order of their deadlines, at most
     * {@link #MAX_EXPIRED_AT_ONCE}. Each is returned once, and again if it hasn't {@link #ended} within the timeout for
     * proposals.
     */
    public List<String> expired(long now) {
        lastNow = now;
        List<String> due = new ArrayList<>();
        for (Entry top = heap.peek(); top != null && top.deadline - now <= 0; top = heap.peek()) {
            if (due.size() == MAX_EXPIRED_AT_ONCE) {
                break;
            }
            heap.poll();
            Lease lease = top.lease;
            if (lease.ended) {
                continue;
            }
            if (lease.deadline - now <= 0) {
                due.add(lease.session);
                lease.proposed = true;
                lease.deadline = now + reproposeNanos;
            }
            heap.add(new Entry(lease.deadline, lease));
        }
        return due;
    }

    /**
     * Returns when to call {@link #expired} next: no later than the next deadline, far in the future if there is none.
     */
    public long deadline() {
        Entry top = heap.peek();
        return top == null ? lastNow + FAR : top.deadline;
    }

    /** Returns the number of timed sessions. */
    public int size() {
        return leases.size();
    }

    /** Returns the number of entries in the heap, for tests: never many more than sessions. */
    int entries() {
        return heap.size();
    }

    /** Removes the entries of sessions that ended early, once they are more than half of the heap. */
    private void dropStaleEntries() {
        if (heap.size() > 2 * leases.size() + STALE_ENTRIES_TOLERATED) {
            heap.removeIf(entry -> entry.lease.ended);
        }
    }

    private static final class Lease {
        final String session;
        final long ttlMillis;
        long deadline;
        boolean proposed;
        boolean ended;

        Lease(String session, long ttlMillis, long deadline) {
            this.session = session;
            this.ttlMillis = ttlMillis;
            this.deadline = deadline;
        }
    }

    /** A lease and one of its deadlines; it may have been extended since. */
    private record Entry(long deadline, Lease lease) implements Comparable<Entry> {
        @Override
        public int compareTo(Entry other) {
            long difference = deadline - other.deadline;
            return difference != 0 ? Long.signum(difference) : lease.session.compareTo(other.lease.session);
        }
    }
}
