package io.sinkron.node.entrance;

import org.jspecify.annotations.NullMarked;

/**
 * Derives from the answers to one kind of calls how many of them should be in flight. It has three states:
 *
 * <ol>
 * <li><b>Unlimited</b>, while answers are prompt or the open calls can be served well within a timeout. A stall brings
 *     no answers, and so changes nothing. Only a sudden burst of cache writes starts slowly.
 * <li><b>Limited</b> to enough calls to keep the cluster busy. The others wait here instead of in the cluster, and
 *     finish no later for it. None is refused, because the cluster may yet catch up.
 * <li><b>Shedding</b>, once the backlog has made a call time out. A call that has too little time left when its turn
 *     comes is refused, so the cluster works only for callers that will get their answers.
 * </ol>
 *
 * <p>Answers are counted in periods. A period ends with the first answer after {@link #PERIOD_NANOS}, so it contains a
 * whole batch of a slow disk. Pure.
 */
@NullMarked
final class AdaptiveLimit {
    private static final long PERIOD_NANOS = 200_000_000L;

    /** The default timeout. A longer one counts as this, because other callers wait behind the calls in flight. */
    private static final long HORIZON_NANOS = 5_000_000_000L;

    /** Fewer open calls are no backlog. */
    private static final int MIN_BACKLOG = 16;

    /** Added to every limit. It lets a limit grow from nothing, and evens out the shares of competing nodes. */
    private static final int HEADROOM = 4;

    /** How many periods' answers may be in flight. A commit has up to three stages, each with a batch of its own. */
    private static final int PERIODS_IN_FLIGHT = 3;

    /** The weight that a period loses with each later one. Peaks last longer until a call has failed. */
    private static final double DECAY = 0.8;

    private static final double SLOW_DECAY = 0.98;

    /** The cache writes that may be in flight before any is answered. One more may follow each millisecond. */
    private static final int FIRST_WRITES = 256;

    private final boolean isOfAcquires;
    private final boolean isOfWrites;
    private final long createdNanos;

    /** For how many flights a call must have time: one to spare, and two for a load or write that follows. */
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

    /** The mean time from arrival to answer, in the last period that had answers. */
    private double latencyNanos;

    /** The lowest such mean of the last seconds without shedding. */
    private double usualNanos = HORIZON_NANOS;

    private long servedNanos;
    private long failedNanos;

    /** The longest timeout that the backlog has exceeded; 0 unless calls are being shed. */
    private long exceededNanos;

    AdaptiveLimit(CallKind kind, long now) {
        isOfAcquires = kind == CallKind.ACQUIRE;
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
        // In a surge each batch takes many times longer than the last, so the period's end would come too late.
        latencyNanos = served >= MIN_BACKLOG / 2 ? latencySumNanos / served : latencyNanos;
    }

    /**
     * Counts a call that has timed out. The backlog is to blame if the answered calls are late too; otherwise a part of
     * the cluster is down. A long silence counts as well, because every answer may be coming just too late.
     *
     * @param isCrowded whether so many calls wait that they are a burden, whatever holds them up
     */
    void timedOut(long timeoutNanos, long begunNanos, int open, boolean isCrowded, long now) {
        ended(begunNanos, now);
        boolean isSilent = now - servedNanos > 2 * HORIZON_NANOS;
        // With a tight timeout, the usual latency must not count as late, because no refusal can lower it.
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
     * Returns how many calls may be in flight when one with this timeout begins.
     *
     * @param open the calls that wait or are in flight
     */
    int calls(long timeoutNanos, int open, boolean hasWaiting, long now) {
        double busy = PERIODS_IN_FLIGHT * peakServed;
        if (exceededNanos > 0) {
            // A flight below the cluster's latency would lower the rate, and with it the next limit.
            double flight = (double) Math.min(timeoutNanos, HORIZON_NANOS / 3);
            double inTime = recentServed / Math.max(1, recentNanos) * flight;
            return HEADROOM + (int) Math.min(busy, inTime);
        }
        boolean isLate = latencyNanos > (hasWaiting ? 0 : PERIOD_NANOS);
        boolean isBacklog = open >= MIN_BACKLOG && open > peakPerNano * HORIZON_NANOS / 2;
        // Nothing else paces acquires on their way to the log, so the rest of a backlog must not leave all at once.
        if (isLate && (isBacklog || (hasWaiting && isOfAcquires))) {
            // On a saturated link the batches grow with the limit, until three of them take longer than the timeout.
            // A tighter bound would starve a slow disk, whose batches take equally long at any size.
            double periodsInTime = (double) Math.max(timeoutNanos, HORIZON_NANOS) / (double) lastPeriodNanos;
            return HEADROOM + (int) Math.min(busy, Math.max(1, periodsInTime) * peakServed);
        }
        // Writes start slowly, because each causes several messages, behind which the members' leases would wait.
        return isOfWrites ? (int) (busy + FIRST_WRITES + (double) (now - createdNanos) / 1e6) : Integer.MAX_VALUE;
    }

    /**
     * Decides whether to refuse a call whose turn has come. Each refusal prolongs the shedding. Acquires are refused
     * after a quarter of their time, because most of it is meant for the lock, and a timeout costs a cancellation.
     * Calls that are more patient than those that have timed out are never refused.
     */
    boolean sheds(long timeoutNanos, long leftNanos, long now) {
        double needed = isOfAcquires
                ? 0.75 * (double) timeoutNanos
                : Math.min(0.6 * (double) timeoutNanos, flights * peakFlightNanos + PERIOD_NANOS);
        boolean isShed = timeoutNanos <= hopelessNanos() && (double) leftNanos < needed;
        failedNanos = isShed ? now : failedNanos;
        return isShed;
    }

    /** Returns the longest timeout that the backlog is likely to exceed; 0 unless calls are being shed. */
    long hopelessNanos() {
        return exceededNanos + exceededNanos / 2;
    }

    boolean isShedding(long now) {
        return exceededNanos > 0 && now - failedNanos <= HORIZON_NANOS;
    }

    /** Keeps shedding, because calls are being refused on arrival. */
    void prolong(long now) {
        failedNanos = now;
    }

    /** Whether the cluster has answered no call for a whole default timeout. */
    boolean isStalled(long now) {
        return now - servedNanos >= HORIZON_NANOS - PERIOD_NANOS;
    }
}
