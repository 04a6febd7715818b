package io.sinkron.node.health;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.machine.raft.RaftMessage.AppendAccepted;
import org.junit.jupiter.api.Test;

class RoundTripsTest {
    private static final long MILLI = 1_000_000;

    private final RoundTrips trips = new RoundTrips();
    private long now = 60_000 * MILLI;

    private void answer(long roundTripMillis, long durableIndex) {
        trips.answered(new AppendAccepted(1, now - roundTripMillis * MILLI, 0, durableIndex, 1), now);
    }

    /** Passes intervals of half a second, each with two answers. */
    private void intervals(int count, long firstMillis, long secondMillis) {
        for (int i = 0; i < count; i++) {
            now += 250 * MILLI;
            answer(firstMillis, 0);
            now += 250 * MILLI;
            answer(secondMillis, 0);
        }
    }

    @Test
    void aDelayCountsWhileFiveOfTheLastSixteenIntervalsHadIt() {
        intervals(16, 10, 10);
        intervals(4, 200, 10);
        assertEquals(10 * MILLI, trips.oftenNanos());
        intervals(1, 10, 200);
        assertEquals(200 * MILLI, trips.oftenNanos());
        intervals(11, 10, 10);
        assertEquals(200 * MILLI, trips.oftenNanos());
        intervals(1, 10, 10);
        assertEquals(10 * MILLI, trips.oftenNanos());
    }

    @Test
    void aMemberIsTimelyAfterTwoSecondsOfTimelyAnswers() {
        intervals(3, 10, 20);
        assertFalse(trips.areWithin(20 * MILLI));
        intervals(1, 10, 20);
        assertTrue(trips.areWithin(20 * MILLI));
        assertFalse(trips.areWithin(19 * MILLI));
    }

    @Test
    void lateCopiesAndAnswersThatWaitedForTheDiskAreIgnored() {
        intervals(4, 10, 10);
        now += 1_000 * MILLI;
        answer(1_010, 0);
        answer(900, 1);
        assertTrue(trips.areWithin(10 * MILLI));
        answer(900, 1);
        assertFalse(trips.areWithin(10 * MILLI));
    }

    @Test
    void aBusyLeaderCountsOnlyTheShortestRoundTripForEightSeconds() {
        trips.leaderIsBusy();
        intervals(15, 200, 30);
        assertEquals(30 * MILLI, trips.unexplainedNanos());
        intervals(1, 200, 30);
        assertEquals(200 * MILLI, trips.unexplainedNanos());
    }

    @Test
    void aMemberStaysAboveALimitOnlyAfterEightSeconds() {
        intervals(15, 800, 800);
        assertFalse(trips.stayAbove(700 * MILLI));
        intervals(1, 800, 800);
        assertTrue(trips.stayAbove(700 * MILLI));
        assertFalse(trips.stayAbove(800 * MILLI));
    }

    @Test
    void theMeanCapsASpike() {
        intervals(3, 20, 20);
        intervals(1, 20, 240);
        assertEquals(40 * MILLI, trips.meanNanos(100 * MILLI));
    }
}
