package io.sinkron.machine.raft;

import static io.sinkron.machine.raft.RaftScenario.id;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.cluster.MembershipChange;
import io.sinkron.machine.raft.RaftMessage.AppendEntries;
import io.sinkron.machine.raft.RaftMessage.CommitNotice;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Notices of commits. Node 1 leads, and node 2 waits. */
class LeanEntriesTest {
    private RaftScenario group;
    private long before;

    private RaftScenario led(int nodes, RaftOptions options) {
        group = RaftScenario.used(nodes, options).elect(1).run(200);
        before = group.raft(1).commitIndex();
        return group;
    }

    private RaftScenario led(int nodes) {
        return led(nodes, RaftScenario.OPTIONS);
    }

    @Test
    void aFollowerThatDoesNotWaitLearnsTheCommitAfterTheLinger() {
        led(3).proposeLean(1, 2).stabilise().expectCommit(2, before + 1).expectCommit(3, before);
        assertEquals(group.now(1) + LeanEntries.LINGER_NANOS, group.raft(1).deadline());
        group.pass(10).tick(1);
        CommitNotice notice = group.take(1, 3, CommitNotice.class);
        assertTrue(group.receive(3, 1, notice).expectCommit(3, before + 1).isQuiet(), "a notice has no answer");
    }

    @Test
    void anOrdinaryEntryIsAnnouncedToAll() {
        led(3).proposeLean(1, 2).propose(1, "ordinary");
        group.stabilise().expectCommit(2, before + 2).expectCommit(3, before + 2);
    }

    @Test
    void aFollowerWithASlowDiskIsToldOfTheCommit() {
        led(3).holdStorage(2).proposeLean(1, 2).stabilise().expectCommit(2, before + 1);
    }

    @Test
    void aNoticeThatOvertakesItsEntryCounts() {
        AppendEntries entry = led(3).proposeLean(1, 2).take(1, 2, AppendEntries.class);
        group.stabilise().expectCommit(1, before + 1).expectCommit(2, before);
        group.receive(2, 1, entry).expectCommit(2, before + 1);
    }

    @Test
    void aLostNoticeIsMadeUpByTheHeartbeat() {
        led(3).holdStorage(1).holdStorage(3).proposeLean(1, 2).stabilise().releaseStorage(1);
        group.take(1, 2, CommitNotice.class);
        group.stabilise().expectCommit(2, before).run(100).expectCommit(2, before + 1);
    }

    @Test
    void aLearnerIsToldOfCommits() {
        group = new RaftScenario(RaftScenario.OPTIONS, List.of("@1", "@1", "@1", ""), 1).elect(1);
        group.reconfigure(1, MembershipChange.addLearner(id(4), ""));
        before = group.run(500).raft(1).commitIndex();
        group.holdStorage(2).holdStorage(3).proposeLean(1, 4).stabilise().expectCommit(4, before);
        group.releaseStorage(2).stabilise().expectCommit(4, before + 1);
    }

    @Test
    void aNoticeCommitsNoEntryOfAnEarlierLeader() {
        led(3).isolate(1).propose(1, "lost");
        group.elect(2).proposeLean(2, 1).stabilise();
        long term = group.raft(2).term();
        group.inject(2, 1, new AppendEntries(term, 0, 0, 0, 0, List.of()));
        group.inject(2, 1, new CommitNotice(term, before + 2));
        group.expectCommit(1, before);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFollowerThatReadsLearnsTheCommitAtOnce(boolean byLease) {
        led(3, RaftScenario.OPTIONS.withReads(byLease, 8)).proposeLean(1, 2).stabilise();
        long read = group.read(3);
        group.stabilise().expectCommit(3, before + 1);
        assertEquals(before + 1, group.node(3).reads.get(read));
    }
}
