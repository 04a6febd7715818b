package io.sinkron.transport.inmemory.sim;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Codec;
import io.sinkron.FindingCode;
import io.sinkron.ServiceKind;
import io.sinkron.SinkronException;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import io.sinkron.transport.inmemory.sim.world.SimulatedNode;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** A simulated member has the store health, the findings and the clock gap of a real one. */
class RuntimeInSimulationTest {
    private static final long DAY_MILLIS = Duration.ofDays(1).toMillis();

    @Test
    void membersAreNotReadyForQueuesWhileTheirStoreFails() {
        try (SimulatedNodes three = new SimulatedNodes(Memory.REPLICATED, SimulatedNodes::withExternalQueues)) {
            SimulatedNodes.Code send =
                    () -> three.node(0).queue("q", Codec.utf8()).send("one");
            three.run(0, send);
            three.store().away(true);
            assertThrows(SinkronException.class, () -> three.run(0, send));
            assertTrue(isEverywhereReady(three, ServiceKind.LOCKS));
            assertFalse(isEverywhereReady(three, ServiceKind.QUEUES));

            three.store().away(false);
            three.run(0, send);
            assertTrue(isEverywhereReady(three, ServiceKind.QUEUES));
        }
    }

    private static boolean isEverywhereReady(SimulatedNodes three, ServiceKind service) {
        return IntStream.range(0, 3).allMatch(i -> three.node(i).cluster().isReady(service));
    }

    @Test
    void wallClocksThatWereAheadAreAFindingAndCauseNoJumpAtAColdStart() {
        try (SimulatedNodes three = new SimulatedNodes(Memory.REPLICATED)) {
            three.machines().forEach(node -> node.setWallClock(DAY_MILLIS));
            three.pass(Duration.ofSeconds(3));
            assertTrue(three.node(0).cluster().findings().stream().anyMatch(FindingCode.CLOCK_OFF::matches));
            long before = three.node(0).cluster().status().clusterTimeMillis();

            three.machines().forEach(node -> node.crash(true));
            three.pass(Duration.ofMinutes(1));
            for (SimulatedNode node : three.machines()) {
                node.wallClockOff(DAY_MILLIS);
                node.start();
            }
            three.awaitReady();
            long passed = three.node(0).cluster().status().clusterTimeMillis() - before;
            SimulatedNodes.assertBetween(Duration.ofSeconds(59), Duration.ofSeconds(70), Duration.ofMillis(passed));
        }
    }
}
