package io.sinkron.machine.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.cluster.Role;
import io.sinkron.cluster.Server;
import io.sinkron.machine.raft.RaftMessage.VoteResponse;
import org.junit.jupiter.api.Test;

/** Voters tell the candidate the cluster's time, so that it isn't lost with the old leader. */
class VotersTimeTest {
    private static VoteResponse vote(RaftScenario s, boolean granted, long millis) {
        return new VoteResponse(s.raft(1).term(), granted, Server.FOUNDER, millis);
    }

    @Test
    void a_candidate_takes_the_latest_time_of_its_voters() {
        RaftScenario s = RaftScenario.used(5).campaign(1).run(0);
        s.receive(1, 2, FounderMessages.preVoteResponse(1, 2, true))
                .receive(1, 3, FounderMessages.preVoteResponse(1, 2, true));
        s.expectRole(1, Role.CANDIDATE).dropAll();
        s.receive(1, 2, vote(s, true, 7_000));
        s.receive(1, 3, vote(s, false, 9_000));
        assertEquals(9_000, s.raft(1).votersTime(s.now(1)).millis());
    }

    @Test
    void a_time_that_was_confirmed_later_wins_over_a_greater_one() {
        RaftScenario s = RaftScenario.used(5).campaign(1).run(0);
        s.receive(1, 2, FounderMessages.preVoteResponse(1, 2, true))
                .receive(1, 3, FounderMessages.preVoteResponse(1, 2, true));
        s.receive(1, 2, new VoteResponse(2, false, Server.FOUNDER, 9_000, 0, 60_000));
        s.receive(1, 3, new VoteResponse(2, true, Server.FOUNDER, 7_000, 0, 200));
        s.receive(1, 4, vote(s, false, 8_000));
        assertEquals(new TimeEstimate(7_050, 250), s.raft(1).votersTime(s.now(1) + 50_000_000));
    }

    @Test
    void a_late_vote_loses_to_an_estimate_that_is_a_little_older() {
        RaftScenario s = RaftScenario.used(3).campaign(1).run(0);
        s.receive(1, 2, FounderMessages.preVoteResponse(1, 2, true)).expectRole(1, Role.CANDIDATE);
        s.dropAll().pass(1_400);
        s.receive(1, 2, new VoteResponse(2, true, Server.FOUNDER, 7_000, 0, 900));
        TimeEstimate voters = s.raft(1).votersTime(s.now(1));
        assertEquals(8_400, new TimeEstimate(8_400, 2_500).orFresher(voters).millis());
        assertEquals(7_000, new TimeEstimate(14_000, 60_000).orFresher(voters).millis());
    }

    @Test
    void a_new_campaign_asks_all_voters_again() {
        RaftScenario s = RaftScenario.used(3).campaign(1);
        s.receive(1, 2, FounderMessages.preVoteResponse(1, 2, true)).expectRole(1, Role.CANDIDATE);
        s.receive(1, 2, vote(s, false, 7_000));
        s.dropAll()
                .campaign(1)
                .receive(1, 3, FounderMessages.preVoteResponse(2, 3, true))
                .expectTerm(1, 3);
        assertEquals(0, s.raft(1).votersTime(s.now(1)).millis());
    }

    @Test
    void a_voter_reports_the_latest_time_that_it_has_heard() {
        RaftScenario s = RaftScenario.used(3);
        s.raft(2).clusterTimeIs(new TimeEstimate(5_000, 0));
        s.elect(1);
        assertEquals(5_000, s.raft(1).votersTime(s.now(1)).millis());
    }

    @Test
    void a_vote_that_waited_for_the_disk_reports_the_time_at_which_it_is_sent() {
        RaftScenario s = RaftScenario.used(3).lapse().holdStorage(2);
        s.raft(2).clusterTimeIs(new TimeEstimate(5_000, 100));
        s.receive(2, 1, FounderMessages.voteRequest(2, 9, 1));
        s.raft(2).clusterTimeIs(new TimeEstimate(5_900, 1_000));
        s.releaseStorage(2);
        assertEquals(new VoteResponse(2, true, Server.FOUNDER, 5_900, 0, 1_000), s.take(2, 1, VoteResponse.class));
    }
}
