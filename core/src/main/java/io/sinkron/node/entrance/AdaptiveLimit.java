package io.sinkron.node.entrance;

import org.jspecify.annotations.NullMarked;

/**
 * Computes how many calls of one kind may be <em>in flight</em> (started but not yet answered), from the rate and
 * latency of their answers. {@link Entrance} makes further calls wait. A call is <em>open</em> while it is waiting or
 * in flight, and a <em>backlog</em> is a buildup of open calls. There are three states:
 *
 * <ol>
 * <li><b>Unlimited</b>, while answers are prompt or the open calls can be served well within a timeout. Cache writes
 *     have a limit even in this state, but it rises over time, so that a sudden burst is let in gradually.
 * <li><b>Limited</b> to enough calls to keep the cluster busy. The others wait at this node instead of in the cluster,
 *     which doesn't delay their completion. None is refused before its deadline, because the cluster may still catch
 *     up.
 * <li><b>Shedding</b>, once the backlog has made a call time out. A waiting call is refused if it has too little time
 *     left when it could start, so the cluster works only on calls that can finish in time.
 * </ol>
 *
 * <p>Answers are counted in <em>periods</em>. A period ends with the first answer or timeout after
 * {@link #PERIOD_NANOS}, so that it includes a whole batch of answers even on a slow disk. Uses no threads, clocks or
 * I/O.
 */
@NullMarked
final class AdaptiveLimit {
    private static final long PERIOD_NANOS = 200_000_000L;

    /**
     * The default timeout of a call. Backlogs and latencies are judged against it even for calls with a longer timeout,
     * because calls with the default one may be waiting behind those.
     */
    private static final long HORIZON_NANOS = 5_000_000_000L;

    /** The minimum number of open calls that counts as a backlog. */
    private static final int MIN_BACKLOG = 16;

    /**
     * Added to the limit in the limited and shedding states, so that it can grow from zero and competing nodes get
     * similar shares.
     */
    private static final int HEADROOM = 4;

    /**
     * How many periods' worth of calls, at the peak number of answers per period, must be in flight to keep the cluster
     * busy. It is more than one, so that the stages of a commit can work on different batches at once.
     */
    private static final int PERIODS_IN_FLIGHT = 3;

    /**
     * The factor by which {@link #recentServed} and {@link #recentNanos} fade with each period. The peak number and
     * rate of answers fade by this factor while calls are being shed, and otherwise by {@link #SLOW_DECAY}.
     */
    private static final double DECAY = 0.8;

    private static final double SLOW_DECAY = 0.98;

    /** The initial limit for cache writes, before any is answered. It grows by one each millisecond. */
    private static final int FIRST_WRITES = 256;

    private final boolean isOfAcquires;
    private final boolean isOfSends;
    private final boolean isOfWrites;
    private final long createdNanos;

    /**
     * The time that a waiting call needs to have left to avoid being shed, in multiples of {@link #peakFlightNanos}. It
     * is normally 2: one for the call and one as a reserve. For a cache read or lookup it is 4, because a load or a
     * write may follow. {@link #sheds} adds one period, caps the result, and has a separate rule for acquires.
     */
    private final int flights;

    private long periodStartNanos;
    private long lastPeriodNanos = PERIOD_NANOS;
    private int served;
    private double latencySumNanos;

    private double recentServed;
    private double recentNanos;
    private double peakServed;
    private double peakPerNano;
    private double peakFlightNanos;

    /**
     * The mean time from arrival to answer, in the last period that had answers. The current period's mean replaces it
     * as soon as that period has {@code MIN_BACKLOG / 2} answers.
     */
    private double latencyNanos;

    /**
     * The latency without overload: the lowest recent {@link #latencyNanos}. It drifts upwards, except while shedding.
     */
    private double usualNanos = HORIZON_NANOS;

    private long servedNanos;
    private long failedNanos;

    /** The longest timeout of a call that has timed out because of the backlog; 0 unless calls are being shed. */
    private long exceededNanos;

    AdaptiveLimit(CallKind kind, long now) {
        isOfAcquires = kind == CallKind.ACQUIRE;
        isOfSends = kind == CallKind.SEND;
        isOfWrites = kind == CallKind.WRITE;
        createdNanos = now;
        flights = kind == CallKind.READ || kind == CallKind.LOOKUP ? 4 : 2;
        periodStartNanos = now;
        servedNanos = now;
    }

    /** Counts a call that the cluster has answered. */
    void served(long arrivedNanos, long begunNanos, long now) {
        ended(begunNanos, now);
        served++;
        peakServed = Math.max(peakServed, served);
        latencySumNanos += (double) (now - arrivedNanos);
        servedNanos = now;
        // Update the latency before the period ends. In a surge, each batch takes many times longer than the last, so
        // waiting for the end would react too late.
        latencyNanos = served >= MIN_BACKLOG / 2 ? latencySumNanos / served : latencyNanos;
    }

    /**
     * Counts a call that has timed out, and starts shedding if a backlog is the likely cause. The backlog is blamed if
     * the answered calls are slow too, or if no call has been answered in time for a long while. Timeouts among fast
     * answers suggest instead that a part of the cluster is down, and shedding wouldn't help with that.
     *
     * @param isCrowded whether so many calls are waiting that they should be shed whatever the cause
     */
    void timedOut(long timeoutNanos, long begunNanos, int open, boolean isCrowded, long now) {
        ended(begunNanos, now);
        boolean isSilent = now - servedNanos > 2 * HORIZON_NANOS;
        // Answers are late if they take over a quarter of the call's timeout and over twice the usual latency (shedding
        // can't make them faster than usual). Over a quarter of the default timeout is always late.
        boolean isLate =
                4 * latencyNanos > Math.min((double) HORIZON_NANOS, Math.max((double) timeoutNanos, 8 * usualNanos));
        if (open >= MIN_BACKLOG && (isSilent || isCrowded || isLate)) {
            exceededNanos = Math.max(exceededNanos, timeoutNanos);
            failedNanos = now;
        }
    }

    private void ended(long begunNanos, long now) {
        long length = now - periodStartNanos;
        if (length >= PERIOD_NANOS) {
            exceededNanos = isShedding(now) ? exceededNanos : 0;
            double decay = exceededNanos > 0 ? DECAY : SLOW_DECAY;
            recentServed = DECAY * recentServed + served;
            recentNanos = DECAY * recentNanos + (double) length;
            peakPerNano = Math.max(decay * peakPerNano, recentServed / recentNanos);
            peakServed = Math.max(decay * peakServed, served);
            peakFlightNanos *= Math.sqrt(DECAY);
            if (served > 0) {
                latencyNanos = latencySumNanos / served;
                usualNanos = Math.min(latencyNanos, exceededNanos > 0 ? usualNanos : usualNanos / SLOW_DECAY + 1e6);
            }
            periodStartNanos = now;
            lastPeriodNanos = length;
            served = 0;
            latencySumNanos = 0;
        }
        peakFlightNanos = Math.max(peakFlightNanos, (double) (now - begunNanos));
    }

    /**
     * Returns the limit of calls in flight that applies to a call with this timeout.
     *
     * @param open the number of calls that are waiting or in flight
     */
    int calls(long timeoutNanos, int open, boolean hasWaiting, long now) {
        double busy = PERIODS_IN_FLIGHT * peakServed;
        if (exceededNanos > 0) {
            // Allow only as many calls as the cluster can answer in 'flight' nanoseconds. That time is generous on
            // purpose. If it were shorter than the cluster's latency, the limit and the rate of answers would keep
            // lowering each other.
            double flight = (double) Math.min(timeoutNanos, HORIZON_NANOS / 3);
            double inTime = recentServed / Math.max(1, recentNanos) * flight;
            return HEADROOM + (int) Math.min(busy, inTime);
        }
        // On a saturated link, the first late answer can take seconds, and too many sends would start meanwhile.
        boolean isOverdue = isOfSends && peakServed > 0 && now - servedNanos > 2 * PERIOD_NANOS;
        boolean isLate = isOverdue || latencyNanos > (hasWaiting ? 0 : PERIOD_NANOS);
        boolean isBacklog = open >= MIN_BACKLOG && open > peakPerNano * HORIZON_NANOS / 2;
        // Acquires stay limited as long as any are waiting. Nothing else throttles them on their way to the log, so the
        // rest of a backlog must not start all at once.
        if (isLate && (isBacklog || (hasWaiting && isOfAcquires))) {
            // Allow only as many periods' worth of calls as fit into the timeout (at least the default one). On a
            // saturated link, a higher limit makes batches and periods longer, so 'busy' calls could take longer than
            // the timeout. The bound is no tighter than this because a slow disk needs large batches: its writes take
            // equally long at any size.
            double periodsInTime = (double) Math.max(timeoutNanos, HORIZON_NANOS) / (double) lastPeriodNanos;
            return HEADROOM + (int) Math.min(busy, Math.max(1, periodsInTime) * peakServed);
        }
        // The limit for cache writes rises gradually, because each write causes several messages, and a burst of those
        // would delay the members' lease renewals.
        return isOfWrites ? (int) (busy + FIRST_WRITES + (double) (now - createdNanos) / 1e6) : Integer.MAX_VALUE;
    }

    /**
     * Returns whether a waiting call has too little time left, and should be refused instead of started. Calls are
     * refused only while shedding, and only if their timeout is at most {@link #hopelessNanos}. Each refusal prolongs
     * the shedding.
     *
     * <p>An acquire must have three quarters of its timeout left, because it may still have to wait for the lock.
     */
    boolean sheds(long timeoutNanos, long leftNanos, long now) {
        double needed = isOfAcquires
                ? 0.75 * (double) timeoutNanos
                : Math.min(0.6 * (double) timeoutNanos, flights * peakFlightNanos + PERIOD_NANOS);
        boolean isShed = timeoutNanos <= hopelessNanos() && (double) leftNanos < needed;
        failedNanos = isShed ? now : failedNanos;
        return isShed;
    }

    /**
     * Returns the longest timeout with which a call is likely to time out in the backlog; 0 unless calls are being
     * shed.
     */
    long hopelessNanos() {
        return exceededNanos + exceededNanos / 2;
    }

    boolean isShedding(long now) {
        return exceededNanos > 0 && now - failedNanos <= HORIZON_NANOS;
    }

    /** Prolongs the shedding while calls are refused on arrival, since those calls never reach {@link #sheds}. */
    void prolong(long now) {
        failedNanos = now;
    }

    /** Whether the cluster has answered none of the calls under this limit for about one default timeout. */
    boolean isStalled(long now) {
        return now - servedNanos >= HORIZON_NANOS - PERIOD_NANOS;
    }
}
