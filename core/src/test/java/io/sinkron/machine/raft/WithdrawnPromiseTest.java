package io.sinkron.machine.raft;

import static io.sinkron.machine.raft.RaftScenario.id;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.cluster.ElectionTimeouts;
import io.sinkron.cluster.MembershipChange;
import io.sinkron.cluster.Role;
import io.sinkron.machine.raft.RaftAnswers.TransferStarted;
import io.sinkron.machine.raft.RaftMessage.PreVoteResponse;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Early elections: their timing, and what a leader leaves undone while an earlier one may have a quorum. */
class WithdrawnPromiseTest {
    private static RaftScenario closed(RaftScenario s, int leader, int... voters) {
        for (int voter : voters) {
            s.raft(voter).connectionsClosed(id(leader), s.now(voter));
        }
        return s;
    }

    /** Node 2 leads, and node 1 doesn't know it. */
    private static RaftScenario overlapping() {
        RaftScenario s = RaftScenario.of(3).elect(1).run(100).isolate(1);
        closed(s, 1, 2, 3).run(20).expectRole(2, Role.LEADER);
        assertTrue(s.raft(1).hasQuorum(s.now(1)));
        return s;
    }

    @Test
    void the_only_voter_that_can_win_asks_again_if_it_was_told_first() {
        RaftScenario s = RaftScenario.of(3).elect(1).cut(1, 3);
        s.propose(1, "only at 2");
        s.run(100).crash(1);
        closed(s, 1, 2).run(20).expectTerm(2, 1);
        closed(s, 1, 3).run(60).expectRole(2, Role.LEADER);
    }

    @Test
    void two_rounds_that_cross_split_no_vote() {
        RaftScenario s = RaftScenario.of(3).elect(1).run(100).crash(1);
        closed(s, 1, 2, 3).pass(30).tickAll().expectRole(2, Role.PRE_CANDIDATE).expectRole(3, Role.PRE_CANDIDATE);
        s.stabilise().expectRole(2, Role.LEADER).expectTerm(2, 2);
    }

    @Test
    void the_leaders_next_message_renews_a_withdrawn_promise() {
        RaftScenario s = RaftScenario.of(3).elect(1).run(100);
        closed(s, 1, 2).run(200).expectRole(1, Role.LEADER).dropAll();
        s.receive(2, 3, FounderMessages.preVoteRequest(2, 9, 1));
        assertFalse(s.take(2, 3, PreVoteResponse.class).granted());
    }

    @Test
    void a_leader_after_an_election_timeout_or_a_transfer_waits_for_nothing() {
        RaftScenario s = RaftScenario.of(3).elect(1).run(100);
        s.transfer(1, Optional.of(id(2)));
        s.run(20).expectRole(2, Role.LEADER);
        assertTrue(s.raft(2).earlierQuorumEndNanos() <= s.now(2));
        s.crash(2).lapse().campaign(3).stabilise().expectRole(3, Role.LEADER);
        assertTrue(s.raft(3).earlierQuorumEndNanos() <= s.now(3));
    }

    @Test
    void a_waiting_leader_names_no_successor() {
        RaftScenario s = overlapping();
        assertInstanceOf(TransferStarted.Refused.class, s.transfer(2, Optional.of(id(3))));
        s.run(500);
        assertInstanceOf(TransferStarted.Started.class, s.transfer(2, Optional.of(id(3))));
    }

    @Test
    void a_waiting_leader_that_is_demoted_leads_until_the_wait_is_over() {
        RaftScenario s = RaftScenario.of(5).elect(1).run(100).isolate(1);
        closed(s, 1, 2, 3, 4, 5).run(20).expectRole(2, Role.LEADER);
        s.reconfigure(2, MembershipChange.addLearner(id(2), ""));
        s.run(100).expectRole(2, Role.LEADER);
        assertFalse(s.raft(2).committedConfiguration().isVoter(id(2)));
        s.run(500).expectRole(2, Role.FOLLOWER).expectTerm(3, 3);
    }

    @Test
    void a_waiting_leader_shortens_no_timeout() {
        RaftScenario s = overlapping().wantTimeout(2, 200).stabilise();
        assertEquals(ElectionTimeouts.of(500, 1_000), s.raft(3).configuration().timeouts());
        s.run(500).wantTimeout(2, 200).stabilise();
        assertEquals(ElectionTimeouts.of(200, 400), s.raft(3).configuration().timeouts());
    }
}
