package io.sinkron.node.health;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Follows a member with a slow disk. The leader's heartbeats arrive ten times a second. */
class ReplicationLagTest {
    private static final long TICK_NANOS = Duration.ofMillis(100).toNanos();

    private final ReplicationLag lag = new ReplicationLag();
    private long now;
    private long leaderIndex;
    private long ownIndex;

    /** Passes time in which the leader and the member commit the given numbers of entries in each tick. */
    private void follow(int seconds, int leaderEntries, int ownEntries) {
        for (int tick = 0; tick < seconds * 10; tick++) {
            now += TICK_NANOS;
            leaderIndex += leaderEntries;
            lag.heardLeader(leaderIndex, ownIndex, now);
            ownIndex = Math.min(leaderIndex, ownIndex + ownEntries);
            lag.judge(ownIndex, true, now);
        }
    }

    private void hearNothing(int seconds) {
        for (int tick = 0; tick < seconds * 10; tick++) {
            now += TICK_NANOS;
            lag.judge(ownIndex, true, now);
        }
    }

    @Test
    void timeWithoutALeaderIsNotLag() {
        follow(2, 1, 1);
        follow(1, 1, 0);
        hearNothing(15);
        assertFalse(lag.isLagging());
        follow(1, 1, 2);
        assertFalse(lag.isLagging());
    }

    @Test
    void repeatedGapsDoNotHideAGrowingLag() {
        follow(2, 1, 1);
        for (int gap = 0; gap < 3; gap++) {
            follow(7, 4, 1);
            hearNothing(3);
        }
        assertTrue(lag.isLagging());
    }

    @Test
    void aGapDoesNotShortenTheWaitOfAMemberThatWasLeftOut() {
        follow(2, 1, 1);
        follow(20, 4, 1);
        hearNothing(3);
        follow(25, 1, 1_000);
        assertTrue(lag.isLagging());
        follow(6, 1, 1);
        assertFalse(lag.isLagging());
    }

    @Test
    void aMemberThatReturnsFromAnAbsenceIsBackAsSoonAsItHasCaughtUp() {
        follow(2, 1, 1);
        hearNothing(60);
        follow(12, 1, 0);
        assertTrue(lag.isLagging());
        follow(1, 1, 1_000);
        assertFalse(lag.isLagging());
    }

    @Test
    void aSilenceOfTwoSecondsIsAlreadyAGap() {
        follow(9, 1, 0);
        now += Duration.ofSeconds(2).toNanos() - TICK_NANOS;
        follow(1, 1, 0);
        assertFalse(lag.isLagging());
        follow(1, 1, 0);
        assertTrue(lag.isLagging());
    }
}
