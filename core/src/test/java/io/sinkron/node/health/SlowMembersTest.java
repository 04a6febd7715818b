package io.sinkron.node.health;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.NodeId;
import io.sinkron.cluster.Role;
import io.sinkron.machine.cluster.LeaseHolder;
import io.sinkron.machine.raft.Raft;
import io.sinkron.machine.raft.RaftMessage;
import io.sinkron.node.NodeOptions;
import io.sinkron.spi.HardState;
import io.sinkron.spi.LogStore;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** When a leader keeps a member out of the view because its answers come too late for a lease. */
class SlowMembersTest {
    private static final NodeId LEADER = NodeId.of("n1");
    private static final NodeId LEARNER = NodeId.of("n2");
    private static final long MILLI = 1_000_000;

    private long now = 100_000 * MILLI;
    private final NodeOptions options = NodeOptions.of(LEADER, List.of(LEADER));
    private final LogStore.Recovered blank = new LogStore.Recovered(1, HardState.INITIAL, Optional.empty(), List.of());
    private final Raft raft = new Raft(options.raft(), LEADER, options.founding(), blank, new Random(1), now);
    private final LeaseHolder lease = new LeaseHolder(options.lease(), now);
    private final SlowMembers members = new SlowMembers(LEADER, raft, lease);

    @BeforeEach
    void lead() {
        for (int i = 0; i < 10; i++) {
            now += 500 * MILLI;
            raft.tick(now);
            raft.effects().write().ifPresent(write -> raft.persisted(write.sequence(), now));
        }
        assertEquals(Role.LEADER, raft.role());
    }

    /** Passes time in which the learner answers every 100 ms, with the given round trip. */
    private void answer(long millis, long roundTripNanos) {
        for (long passed = 0; passed < millis; passed += 100) {
            now += 100 * MILLI;
            members.answered(LEARNER, new RaftMessage.AppendAccepted(raft.term(), now - roundTripNanos, 0, 0, 1), now);
        }
    }

    private boolean isExcluded() {
        return members.isTooSlow(LEARNER, true, now);
    }

    @Test
    void aMemberThatAnswersJustInTimeIsNeverExcluded() {
        for (int i = 0; i < 100; i++) {
            answer(100, lease.allowedRoundTripNanos());
            assertFalse(isExcluded());
        }
    }

    @Test
    void aMemberIsExcludedAfterEightLateSecondsAndReturnsAfterTwoTimelyOnes() {
        answer(8_000, lease.allowedRoundTripNanos() + 1);
        assertFalse(isExcluded());
        answer(500, lease.allowedRoundTripNanos() + 1);
        assertTrue(isExcluded());

        answer(1_500, MILLI);
        assertTrue(isExcluded());
        answer(500, MILLI);
        assertFalse(isExcluded());
    }
}
