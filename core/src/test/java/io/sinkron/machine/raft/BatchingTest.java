package io.sinkron.machine.raft;

import static io.sinkron.machine.raft.RaftScenario.id;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.cluster.Role;
import io.sinkron.machine.raft.RaftMessage.AppendEntries;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** When a leader's new entries wait for the commit of earlier ones. Node 1 leads. */
class BatchingTest {
    private static final long QUICK = Batching.QUICK_NANOS / 4;
    private static final long SLOW = 2 * Batching.QUICK_NANOS;

    private final RaftScenario group = RaftScenario.used(3).elect(1).run(200);

    private void commitIn(long nanos) {
        group.propose(1, "timed");
        group.passNanos(nanos).stabilise();
    }

    private void propose(int commands) {
        for (int i = 0; i < commands; i++) {
            group.propose(1, "command");
        }
    }

    /** Returns the number of entries that the leader hasn't begun to write. */
    private long waiting() {
        return group.raft(1).lastIndex() - group.node(1).written.entries().size();
    }

    @Test
    void theNewEntriesOfABusyLeaderLeaveTogetherAtTheCommit() {
        commitIn(QUICK);
        propose(Batching.BUSY_ENTRIES - 1 + 5);
        assertEquals(5, waiting());

        group.stabiliseBetween(1, 2).expectCommit(1, group.raft(1).lastIndex());
        for (int alone = 1; alone < Batching.BUSY_ENTRIES; alone++) {
            assertEquals(1, group.take(1, 3, AppendEntries.class).entries().size());
        }
        assertEquals(5, group.take(1, 3, AppendEntries.class).entries().size());
    }

    @Test
    void aFewCommandsDontWaitOnceTheLoadHasEnded() {
        commitIn(QUICK);
        propose(2 * Batching.BUSY_ENTRIES);
        group.stabilise().passNanos(Batching.OVERDUE_NANOS);
        propose(Batching.BUSY_ENTRIES - 1);
        assertEquals(0, waiting());
    }

    @Test
    void nothingWaitsWhereCommitsAreSlow() {
        commitIn(SLOW);
        propose(2 * Batching.BUSY_ENTRIES);
        assertEquals(0, waiting());
    }

    @Test
    void theWaitingEndsWhenCommitsHaveBecomeSlow() {
        commitIn(QUICK);
        for (long spent = 0; spent < Batching.SLOW_NANOS; spent += 20 * SLOW) {
            commitIn(20 * SLOW);
        }
        propose(2 * Batching.BUSY_ENTRIES);
        assertEquals(0, waiting());
    }

    @Test
    void aFullBatchLeavesAtOnce() {
        commitIn(QUICK);
        propose(Batching.BUSY_ENTRIES - 1 + Batching.FULL_ENTRIES - 1);
        assertEquals(Batching.FULL_ENTRIES - 1, waiting());
        propose(1);
        assertEquals(0, waiting());
        group.propose(1, "x".repeat(Batching.FULL_BYTES));
        assertEquals(0, waiting());
    }

    @Test
    void entriesThatWaitForALostBatchLeaveWithTheNextHeartbeat() {
        commitIn(QUICK);
        propose(2 * Batching.BUSY_ENTRIES);
        group.dropAll().passNanos(group.options().heartbeatNanos()).tick(1);
        assertEquals(0, waiting());
        group.stabilise().expectCommit(2, group.raft(1).lastIndex());
    }

    @Test
    void waitingEntriesDontDelayATransferOfLeadership() {
        commitIn(QUICK);
        propose(2 * Batching.BUSY_ENTRIES);
        long last = group.raft(1).lastIndex();
        group.transfer(1, Optional.of(id(2)));
        group.stabilise().expectRole(2, Role.LEADER).expectCommit(1, last + 1);
    }
}
