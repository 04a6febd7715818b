package io.sinkron.machine.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.machine.raft.RaftMessage.VoteRequest;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** How long a candidate waits for the result of its election. */
class ElectionBackoffTest {
    private final RaftScenario s = RaftScenario.used(3).lapse();

    /** Lets the first node win the pre-vote, and loses its requests for votes. */
    private void failElection() {
        s.campaign(1);
        while (!s.isNext(1, 2, VoteRequest.class)) {
            s.deliverNext();
        }
        s.dropAll();
    }

    private void assertWaits(long leastMillis, long mostMillis) {
        long millis = (s.raft(1).timerDeadline() - s.now(1)) / 1_000_000;
        assertTrue(millis >= leastMillis && millis <= mostMillis, millis + " ms");
    }

    @Test
    void theWaitDoublesUpToALimit() {
        for (long least : new long[] {500, 1_000, 2_000, 4_000, 4_000}) {
            failElection();
            assertWaits(least, 2 * least);
        }
    }

    @Test
    void aSplitVoteThatIsAnsweredInTimeCausesNoBackoff() {
        s.isolate(3);
        for (int round = 0; round < 3; round++) {
            long term = s.raft(1).term();
            s.campaign(1).campaign(2).stabilise();
            assertEquals(term + 1, s.raft(1).term());
            assertEquals(Optional.empty(), s.raft(1).leader());
            assertWaits(500, 999);
        }
    }

    @Test
    void aLongPartitionEndsTheBackoff() {
        failElection();
        failElection();
        for (int round = 0; round < 20; round++) {
            s.campaign(1).dropAll();
            assertWaits(500, 1_000);
        }
        failElection();
        assertWaits(500, 1_000);
    }

    @Test
    void aLeaderEndsTheBackoff() {
        failElection();
        failElection();
        s.elect(1).transfer(1, Optional.empty());
        s.dropAll().lapse();
        failElection();
        assertWaits(500, 1_000);
    }

    @Test
    void theWaitGrowsWithTheCandidatesOwnSync() {
        s.holdStorage(1).campaign(1).stabilise().pass(1_100).releaseStorage(1);
        assertWaits(3_300, 3_300);
    }
}
