package io.sinkron.transport.inmemory.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import io.sinkron.transport.inmemory.sim.world.SimulatedNode;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class MovedMembersTest {
    @Test
    void aMovedMemberLearnsFromAnotherOneWhereTheMovedLeaderIs() {
        try (SimulatedNodes cluster = new SimulatedNodes(Memory.REPLICATED)) {
            SimulatedNode leader = cluster.machine(0);
            SimulatedNode late = cluster.machine(2);
            late.crash(false);
            leader.crash(false);
            leader.moveTo("first");
            leader.start();
            cluster.pass(Duration.ofSeconds(15));
            cluster.call(
                    1,
                    () -> cluster.node(1)
                            .cluster()
                            .transferLeadership(leader.id().value()));

            late.moveTo("second");
            late.start();
            cluster.pass(Duration.ofSeconds(10));
            assertFalse(cluster.network().haveLostEachOther(late.id(), leader.id()));
            assertEquals(0, cluster.leader());
            cluster.awaitReady();
        }
    }
}
