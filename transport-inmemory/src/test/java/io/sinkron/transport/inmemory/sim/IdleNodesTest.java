package io.sinkron.transport.inmemory.sim;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.NodeId;
import io.sinkron.node.core.Node;
import io.sinkron.spi.Message;
import io.sinkron.transport.inmemory.sim.world.WorldObserver;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class IdleNodesTest {
    private static final int SECONDS = 10;

    // Turns a second. Each node looks at its disk. The leader also sends heartbeats, and judges its own lease at once.
    private static final int OF_FOLLOWER = 1;
    private static final int OF_LEADER = 1 + 10 + 5;

    /** Counts the turns of each node that no message has caused. */
    private static final class TimerTurns implements WorldObserver {
        final Map<NodeId, Integer> counts = new HashMap<>();
        private final Set<NodeId> hasReceived = new HashSet<>();

        @Override
        public void received(NodeId node, NodeId from, Message message) {
            hasReceived.add(node);
        }

        @Override
        public void turned(NodeId node, Node machine) {
            counts.merge(node, hasReceived.remove(node) ? 0 : 1, Integer::sum);
        }
    }

    @Test
    void leasesRideOnTheHeartbeatAndNeedNoTimerOfTheirOwn() {
        TimerTurns turns = new TimerTurns();
        try (SimulatedNodes three = new SimulatedNodes(turns)) {
            three.pass(Duration.ofSeconds(3));
            turns.counts.clear();
            three.pass(Duration.ofSeconds(SECONDS));
            for (int node = 0; node < 3; node++) {
                int most = 1 + SECONDS * (node == three.leader() ? OF_LEADER : OF_FOLLOWER);
                assertTrue(turns.counts.get(three.machine(node).id()) <= most, turns.counts::toString);
                assertTrue(three.node(node).cluster().isReady());
            }
        }
    }
}
