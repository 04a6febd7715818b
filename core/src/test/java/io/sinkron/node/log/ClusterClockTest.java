package io.sinkron.node.log;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.machine.raft.TimeEstimate;
import org.junit.jupiter.api.Test;

class ClusterClockTest {
    private static final long SECOND = 1_000_000_000L;

    @Test
    void aColdStartTakesTheTimeOfTheWallClocks() {
        ClusterClock clock = new ClusterClock(5_000, 0);
        clock.leaderStarted(5_000, TimeEstimate.NONE, 102_000, 2 * SECOND);
        assertEquals(102_000, clock.estimate(2 * SECOND));
    }

    @Test
    void aWallClockThatIsBehindTheLogDoesNotTurnTheTimeBack() {
        ClusterClock clock = new ClusterClock(5_000, 0);
        clock.leaderStarted(5_000, TimeEstimate.NONE, 3_000, 2 * SECOND);
        assertEquals(7_000, clock.estimate(2 * SECOND));
    }

    @Test
    void aNodeWithALeaderIgnoresTheWallClocks() {
        ClusterClock clock = new ClusterClock(0, 0);
        clock.heard(10_000, SECOND);
        clock.leaderStarted(10_000, TimeEstimate.NONE, 3_603_000, 3 * SECOND);
        assertEquals(12_000, clock.estimate(3 * SECOND));
    }

    @Test
    void theNextLeaderSetsTheTimeIfTheFirstDiedBeforeSettingIt() {
        ClusterClock clock = new ClusterClock(0, 0);
        clock.heard(0, SECOND);
        clock.leaderStarted(0, TimeEstimate.NONE, 3_602_000, 2 * SECOND);
        assertEquals(3_602_000, clock.estimate(2 * SECOND));
    }

    @Test
    void clusterTimeNeverDecreases() {
        ClusterClock clock = new ClusterClock(0, 0);
        clock.heard(10_000, 0);
        clock.heard(4_000, SECOND);
        assertEquals(11_000, clock.estimate(SECOND));
    }

    @Test
    void aRestartedNodeReportsNoTimeBeforeItHasReceivedOne() {
        ClusterClock clock = new ClusterClock(5_000, 0);
        assertEquals(0, clock.known(SECOND).millis());
        clock.heard(6_000, SECOND);
        assertEquals(7_000, clock.known(2 * SECOND).millis());
    }

    @Test
    void aRestartedLeaderContinuesFromItsVotersTime() {
        ClusterClock restarted = new ClusterClock(5_000, 0);
        restarted.leaderStarted(5_000, new TimeEstimate(9_000, 100), 3_601_000, SECOND);
        assertEquals(10_000, restarted.estimate(2 * SECOND));
    }

    @Test
    void anEstimateThatIsALittleAheadStandsStill() {
        ClusterClock clock = new ClusterClock(10_000, 0);
        clock.answered(10_799, SECOND, SECOND);
        assertEquals(11_000, clock.estimate(SECOND + SECOND / 10));
        assertEquals(11_800, clock.estimate(2 * SECOND));
    }

    @Test
    void anEstimateThatIsFarAheadGoesBackByNoMoreThanTheRoundTripAllows() {
        ClusterClock clock = new ClusterClock(90_000, 0);
        clock.answered(10_000, SECOND, 3 * SECOND);
        assertEquals(12_001, clock.estimate(3 * SECOND));
    }

    @Test
    void anAnswerOfAnEarlierLeaderDoesNotMoveTheLeadersTime() {
        ClusterClock clock = new ClusterClock(0, 0);
        clock.leaderStarted(0, TimeEstimate.NONE, 90_000, 2 * SECOND);
        clock.answered(10_000, SECOND, 3 * SECOND);
        assertEquals(91_000, clock.estimate(3 * SECOND));
    }

    @Test
    void aVoterWhoseOnlyAnswerWasSlowDoesNotTurnTheTimeBack() {
        ClusterClock leader = new ClusterClock(0, 0);
        leader.answered(10_000, 0, 0);
        ClusterClock restarted = new ClusterClock(5_000, 0);
        restarted.answered(11_000, SECOND, 3 * SECOND);
        leader.leaderStarted(10_000, restarted.known(3 * SECOND), 0, 3 * SECOND);
        assertEquals(13_000, leader.estimate(3 * SECOND));
    }

    @Test
    void aLeaderThatNobodyFollowedDoesNotPassOnTheDriftOfItsClock() {
        ClusterClock paused = new ClusterClock(0, 0);
        paused.answered(10_000, 0, 0);
        paused.leaderStarted(10_000, TimeEstimate.NONE, 0, 11 * SECOND);
        ClusterClock next = new ClusterClock(0, 0);
        next.answered(19_000, 9 * SECOND, 9 * SECOND);
        next.leaderStarted(19_000, paused.known(11 * SECOND), 0, 10 * SECOND);
        assertEquals(20_000, next.estimate(10 * SECOND));
    }

    @Test
    void aNewLeadersTimeKeepsItsAgeUntilTheLeaderAnswersItself() {
        ClusterClock clock = new ClusterClock(0, 0);
        clock.leaderStarted(5_000, new TimeEstimate(9_000, 700), 0, SECOND);
        assertEquals(new TimeEstimate(10_000, 1_700), clock.known(2 * SECOND));
        clock.answered(10_000, 2 * SECOND, 2 * SECOND);
        assertEquals(new TimeEstimate(10_000, 0), clock.known(2 * SECOND));
    }

    @Test
    void aNewLeaderIgnoresAnEarlierLeadersAnswerThatIsFresherThanItsTime() {
        ClusterClock clock = new ClusterClock(0, 0);
        clock.leaderStarted(0, new TimeEstimate(90_000, 1_500), 0, 2 * SECOND);
        clock.answered(10_000, SECOND, 3 * SECOND);
        assertEquals(91_000, clock.estimate(3 * SECOND));
    }

    @Test
    void aTimeTakenFromTheWallClocksIsFresh() {
        ClusterClock clock = new ClusterClock(5_000, 0);
        clock.leaderStarted(5_000, TimeEstimate.NONE, 102_000, 2 * SECOND);
        assertEquals(new TimeEstimate(102_000, 0), clock.known(2 * SECOND));
    }

    @Test
    void aLeaderThatWasCutOffTakesTheTimeOfItsVoters() {
        ClusterClock clock = new ClusterClock(0, 0);
        clock.answered(10_000, 0, 0);
        clock.leaderStarted(10_000, new TimeEstimate(100_000, 500), 0, 100 * SECOND);
        assertEquals(100_000, clock.estimate(100 * SECOND));
    }
}
