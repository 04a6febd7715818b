package io.sinkron.machine.raft;

import static io.sinkron.machine.raft.RaftScenario.id;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.sinkron.cluster.Configuration;
import io.sinkron.cluster.MembershipChange;
import io.sinkron.cluster.Role;
import io.sinkron.machine.raft.RaftMessage.AppendEntries;
import io.sinkron.machine.raft.RaftMessage.CommitNotice;
import io.sinkron.machine.raft.RaftMessage.ReadRequest;
import io.sinkron.machine.raft.RaftMessage.ReadResponse;
import io.sinkron.machine.raft.RaftMessage.TimeoutNow;
import io.sinkron.spi.LogEntry;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A leader leads until its removal is committed, so its followers hear it though their membership lacks it. */
class RemovedLeaderTest {
    private final RaftScenario s = RaftScenario.of(3).elect(1).run(100);
    private final Raft follower = s.raft(2);

    /** Gives node 2 an uncommitted membership without its leader. */
    private void appendRemoval() {
        Configuration before = follower.configuration();
        Configuration without = new Configuration(
                before.voters().subList(1, 3),
                List.of(),
                List.of(),
                List.of(),
                before.addresses(),
                before.cluster(),
                before.settings(),
                before.timeouts());
        long last = follower.lastIndex();
        LogEntry entry = new LogEntry(last + 1, 1, 0, LogEntry.Kind.CONFIG, ConfigurationFormat.encode(without));
        s.receive(2, 1, new AppendEntries(1, s.now(1), last, 1, last, List.of(entry)))
                .dropAll();
        assertFalse(follower.configuration().contains(id(1)));
    }

    @Test
    void the_successor_of_a_removed_leader_waits_for_no_election_timeout() {
        s.reconfigure(1, MembershipChange.remove(id(1)));
        s.run(50).expectRole(1, Role.FOLLOWER).expectRole(2, Role.LEADER);
    }

    @Test
    void its_notice_of_a_commit_counts() {
        appendRemoval();
        s.receive(2, 1, new CommitNotice(1, follower.lastIndex()));
        assertEquals(follower.lastIndex(), follower.commitIndex());
    }

    @Test
    void its_answer_to_a_read_counts() {
        appendRemoval();
        long read = follower.read(s.now(2));
        ReadRequest asked = (ReadRequest) follower.effects().messages().get(0).message();
        follower.receive(id(1), new ReadResponse(1, asked.asker(), asked.id(), 1), s.now(2));
        assertEquals(
                List.of(new RaftEffects.ReadDone(read, 1)), follower.effects().reads());
    }

    @Test
    void a_stranger_that_does_not_lead_is_ignored() {
        follower.receive(id(9), new TimeoutNow(7), s.now(2));
        s.expectRole(2, Role.FOLLOWER).expectTerm(2, 1);
    }
}
