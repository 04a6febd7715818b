package io.sinkron.machine.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.cluster.Configuration;
import io.sinkron.cluster.Role;
import io.sinkron.cluster.Server;
import io.sinkron.machine.raft.RaftMessage.Campaign;
import io.sinkron.machine.raft.RaftMessage.PreVoteRequest;
import io.sinkron.machine.raft.RaftMessage.PreVoteResponse;
import io.sinkron.machine.raft.RaftMessage.VoteRequest;
import io.sinkron.machine.raft.RaftMessage.VoteResponse;
import io.sinkron.spi.HardState;
import io.sinkron.spi.LogEntry;
import io.sinkron.spi.LogStore;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** The conditions under which empty disks may vote. A lost disk must not be taken for a new one. */
class FoundingTest {
    private static final long FOUNDERS = Configuration.founding(
                    List.of(NodeId.of("n1"), NodeId.of("n2"), NodeId.of("n3")), Map.of())
            .fingerprint();

    private static PreVoteResponse empty(PreVoteRequest asked, long identity) {
        return new PreVoteResponse(0, asked.term(), false, identity, asked.round(), true, 0, FOUNDERS, 0);
    }

    private static PreVoteResponse used(PreVoteRequest asked, long lastIndex) {
        return new PreVoteResponse(
                0, asked.term(), false, Server.FOUNDER, asked.round(), false, lastIndex, FOUNDERS, 0);
    }

    @Test
    void no_group_is_founded_while_one_founder_has_not_been_heard() {
        RaftScenario s = RaftScenario.of(3).isolate(3);
        s.run(20_000).expectTerm(1, 0).expectTerm(2, 0);
        s.heal().run(5_000);
        assertTrue(s.raft(1).term() > 0 && s.raft(1).leader().isPresent(), "all three founders have been up together");
    }

    @Test
    void once_founded_a_majority_is_enough() {
        RaftScenario s = RaftScenario.of(3)
                .elect(1)
                .run(1_000)
                .isolate(3)
                .crash(1)
                .restart(1)
                .run(5_000);
        assertTrue(s.raft(1).leader().isPresent());
    }

    @Test
    void two_empty_disks_do_not_outvote_the_disk_with_entries() {
        RaftScenario s = RaftScenario.withLogs("1 1", "", "").run(20_000);
        s.expectTerm(2, 0).expectTerm(3, 0).expectCommit(1, 0);
        assertTrue(s.raft(1).leader().isEmpty());
    }

    @Test
    void every_founder_must_answer_twice_with_the_same_disk() {
        RaftScenario s = RaftScenario.of(3).campaign(1);
        PreVoteRequest first = s.underWay(1, 2, PreVoteRequest.class).get(0);
        s.dropAll().receive(1, 2, empty(first, 1)).receive(1, 3, empty(first, 1));
        PreVoteRequest second = s.underWay(1, 2, PreVoteRequest.class).get(0);
        assertTrue(second.round() != first.round());
        s.dropAll()
                .receive(1, 2, empty(first, 1))
                .receive(1, 3, empty(first, 1))
                .expectTerm(1, 0);
        s.receive(1, 2, empty(second, 9)).receive(1, 3, empty(second, 1)).expectTerm(1, 0);
        s.receive(1, 2, empty(second, 1)).expectTerm(1, 1).expectRole(1, Role.CANDIDATE);
        assertEquals(
                new VoteRequest(1, 0, 0, Campaign.FOUNDING, 1),
                s.underWay(1, 2, VoteRequest.class).get(0));
    }

    @Test
    void an_entry_shown_in_the_second_round_ends_the_founding() {
        RaftScenario s = RaftScenario.of(3).campaign(1);
        PreVoteRequest first = s.underWay(1, 2, PreVoteRequest.class).get(0);
        s.dropAll().receive(1, 2, empty(first, 1)).receive(1, 3, empty(first, 1));
        PreVoteRequest second = s.underWay(1, 2, PreVoteRequest.class).get(0);
        s.dropAll()
                .receive(1, 2, used(second, 1))
                .receive(1, 3, empty(second, 1))
                .expectTerm(1, 0);
    }

    /** The other founders have voted already, but their election has brought no leader. */
    @Test
    void a_founder_with_rare_settings_does_not_win_a_later_election_among_empty_logs() {
        long otherSettings = FOUNDERS ^ 1L << 40;
        RaftScenario s = RaftScenario.of(3).campaign(1);
        PreVoteRequest asked = s.underWay(1, 2, PreVoteRequest.class).get(0);
        s.dropAll()
                .receive(1, 2, granted(asked, otherSettings))
                .receive(1, 3, granted(asked, otherSettings))
                .expectTerm(1, 0);
    }

    @Test
    void a_founder_with_the_settings_of_a_majority_wins_a_later_election_among_empty_logs() {
        RaftScenario s = RaftScenario.of(3).campaign(1);
        PreVoteRequest asked = s.underWay(1, 2, PreVoteRequest.class).get(0);
        s.dropAll()
                .receive(1, 2, granted(asked, FOUNDERS ^ 1L << 40))
                .receive(1, 3, granted(asked, FOUNDERS))
                .expectTerm(1, 1);
    }

    private static PreVoteResponse granted(PreVoteRequest asked, long fingerprint) {
        return new PreVoteResponse(0, asked.term(), true, Server.FOUNDER, asked.round(), false, 0, fingerprint, 0);
    }

    @Test
    void a_request_to_an_earlier_start_of_an_empty_disk_is_ignored() {
        RaftScenario s =
                RaftScenario.of(3).crash(1).restart(1).pass(3_000).tick(1).dropAll();
        s.receive(1, 2, new VoteRequest(1, 0, 0, Campaign.FOUNDING, founder(1))).expectTerm(1, 0);
        s.receive(1, 2, new VoteRequest(1, 0, 0, Campaign.REGULAR, 0)).expectTerm(1, 0);
        assertTrue(s.underWay(1, 2, VoteResponse.class).stream().noneMatch(VoteResponse::granted));
        s.dropAll()
                .receive(1, 2, new VoteRequest(1, 0, 0, Campaign.FOUNDING, founder(2)))
                .expectTerm(1, 1);
        assertTrue(s.take(1, 2, VoteResponse.class).granted());
        assertEquals(founder(2), s.raft(1).server().identity());
    }

    /** Returns the identity of node 1's disk if this start of the node founds a group. */
    private static long founder(long start) {
        return Server.founderIdentity(NodeId.of("n1"), start);
    }

    @Test
    void the_first_entry_names_the_disk_of_each_founder() {
        RaftScenario s = RaftScenario.of(3).elect(1).run(200);
        for (int node = 1; node <= 3; node++) {
            assertEquals(
                    List.of(s.raft(1).server(), s.raft(2).server(), s.raft(3).server()),
                    s.raft(node).configuration().voters());
            assertTrue(s.raft(node).server().identity() < Server.FOUNDER);
        }
        assertTrue(s.raft(1).server().identity() != s.raft(2).server().identity());
    }

    /** A founder voted before its disk was known, because its first leader crashed early. */
    @Test
    void a_founders_disk_that_was_not_known_at_the_founding_is_named_by_a_later_entry() {
        RaftScenario s = RaftScenario.of(3).campaign(1);
        while (s.raft(2).term() == 0 || s.raft(3).term() == 0) {
            s.deliverNext();
        }
        s.dropAll().crash(1).crash(3).restart(3).run(5_000);
        assertTrue(s.raft(2).leader().isPresent());
        s.restart(1).run(5_000);
        assertFalse(s.raft(2).configuration().hasUnknownFounders());
        assertTrue(s.raft(3).configuration().isVoter(s.raft(1).server()));
    }

    @Test
    void a_founder_with_another_founders_disk_is_refused() {
        RaftScenario s = RaftScenario.of(3).elect(1).run(200);
        NodeId other = NodeId.of("n3");
        LogStore.Recovered swapped = s.node(2).disk().recovered(7);
        Configuration founding = Configuration.founding(List.of(NodeId.of("n1"), NodeId.of("n2"), other), Map.of());
        String refusal = assertThrows(
                        IllegalArgumentException.class,
                        () -> new Raft(RaftOptions.DEFAULT, other, founding, swapped, new Random(1), 0))
                .getMessage();
        assertTrue(refusal.contains("this is the disk of node n2, and this node is n3"), refusal);
    }

    @Test
    void a_single_founder_whose_disk_is_empty_first_listens_for_a_cluster_that_knows_it() {
        LogStore.Recovered empty = new LogStore.Recovered(1, HardState.INITIAL, Optional.empty(), List.of());
        NodeId self = NodeId.of("n1");
        assertEquals(0, alone(empty, Map.of()).deadline(), "no node can reach it");
        assertEquals(
                Election.FOUNDING_ALONE_NANOS,
                alone(empty, Map.of(self, "10.0.0.1:7401")).deadline());
        HardState used = new HardState(1, Optional.of(self), Server.FOUNDER, 7);
        LogEntry first = new LogEntry(1, 1, 0, LogEntry.Kind.NOOP, Bytes.EMPTY);
        LogStore.Recovered again = new LogStore.Recovered(2, used, Optional.empty(), List.of(first));
        assertEquals(0, alone(again, Map.of(self, "10.0.0.1:7401")).deadline());
    }

    /** Founders learn their cluster's id with its first commit, so until then no transport refuses this disk. */
    @Test
    void a_disk_of_another_cluster_ignores_the_first_entry_of_a_founding() {
        Configuration founded = RaftScenario.of(3).elect(1).run(1_000).raft(1).configuration();
        LogEntry first = new LogEntry(1, 1, 0, LogEntry.Kind.CONFIG, ConfigurationFormat.encode(founded));
        HardState ofAnother = new HardState(5, Optional.empty(), Server.FOUNDER, founded.cluster() + 1);
        List<LogEntry> log = List.of(new LogEntry(1, 5, 0, LogEntry.Kind.NOOP, Bytes.EMPTY));
        Raft other = alone(new LogStore.Recovered(2, ofAnother, Optional.empty(), log), Map.of());
        other.effects();

        other.receive(NodeId.of("n2"), new RaftMessage.AppendEntries(9, 1, 0, 0, 0, List.of(first)), 0);

        assertEquals(5, other.term());
        assertEquals(Optional.empty(), other.effects().write());
    }

    private static Raft alone(LogStore.Recovered recovered, Map<NodeId, String> addresses) {
        NodeId self = NodeId.of("n1");
        Configuration founding = Configuration.founding(List.of(self), addresses);
        return new Raft(RaftOptions.DEFAULT, self, founding, recovered, new Random(1), 0);
    }
}
