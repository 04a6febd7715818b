package io.sinkron.transport.inmemory.sim.world;

/**
 * How a process behaves.
 *
 * @param maxRatePpm the most that its clock is fast or slow, in millionths; drawn at each start
 * @param maxTurnDelayNanos how long a turn of its loop begins at most after the first input; what comes meanwhile is in the same turn
 * @param maxTimerDelayNanos how late its timers fire at most
 * @param crashInTurnProbability for each turn: that the process dies between two effects
 * @param functionTroubleProbability for each function of the application: that it is refused, takes seconds, or never ends
 */
public record NodeQuality(
        int maxRatePpm,
        long maxTurnDelayNanos,
        long maxTimerDelayNanos,
        double crashInTurnProbability,
        double functionTroubleProbability) {
    /** Two clocks that are this fast and this slow drift apart by the 10 % of the failure model. */
    public static final int MOST_RATE_PPM = 50_000;

    /** A quick machine with an exact clock. */
    public static final NodeQuality PERFECT = new NodeQuality(0, 20_000, 100_000, 0, 0);

    /** The same with another limit for the rate of its clock. */
    public NodeQuality withMaxRatePpm(int ppm) {
        return new NodeQuality(
                ppm, maxTurnDelayNanos, maxTimerDelayNanos, crashInTurnProbability, functionTroubleProbability);
    }

    /** The same with slower or quicker turns. */
    public NodeQuality withMaxTurnDelayNanos(long nanos) {
        return new NodeQuality(
                maxRatePpm, nanos, maxTimerDelayNanos, crashInTurnProbability, functionTroubleProbability);
    }
}
