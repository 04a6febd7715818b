package io.sinkron.transport.inmemory.promise;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Codec;
import io.sinkron.StateFullException;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cluster.NodeEvent;
import io.sinkron.cluster.NodeStatus.StateUse;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.QueueFullException;
import io.sinkron.queue.QueueSettings;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import io.sinkron.transport.inmemory.sim.world.SimulatedNode;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The promises of a cluster whose budget or disks are full. */
class FullPromisesTest {
    private static final Duration LONG = Duration.ofSeconds(30);
    private static final String BODY = "x".repeat(20_000);

    private final SimulatedNodes three = new SimulatedNodes(Memory.REPLICATED);

    @AfterEach
    void stop() {
        three.close();
    }

    private MessageQueue<String> queue(int node) {
        return three.node(node).queue("q", Codec.utf8());
    }

    private CoherentCache<String, String> cache(int node) {
        return three.node(node).cache("c", Codec.utf8(), Codec.utf8());
    }

    private StateUse state(int node) {
        return three.node(node).cluster().status().state();
    }

    private int fill() {
        int sent = three.fillWithMessages("q");
        // The state shrinks when it forgets the answers of these sends.
        three.pass(Duration.ofSeconds(2));
        three.fillBudget();
        return sent;
    }

    private void acknowledge(int node, int messages) {
        three.run(node, () -> {
            for (int left = messages; left > 0; left -= 1_000) {
                List<Delivery<String>> deliveries = queue(node).receive(Math.min(left, 1_000), Duration.ZERO);
                assertEquals(Math.min(left, 1_000), deliveries.size());
                for (var acked : deliveries.stream().map(Delivery::ackAsync).toList()) {
                    assertTrue(acked.get());
                }
            }
        });
    }

    @Test
    void eachNodeWarnsAtEightyPercentAndAtTheLimit() {
        fill();
        three.pass(Duration.ofSeconds(1));
        for (int node = 0; node < 3; node++) {
            List<StateUse> warnings = three.node(node).internals().recentEvents().stream()
                    .flatMap(past -> past.event() instanceof NodeEvent.StateFilling filling
                            ? Stream.of(filling.use())
                            : Stream.empty())
                    .toList();
            assertEquals(
                    List.of(false, true),
                    warnings.stream().map(StateUse::isFull).toList());
            assertEquals(80, warnings.get(0).percent(), 3);
        }
    }

    @Test
    void aFullClusterRefusesWhatAddsAndContinuesWithTheRest() {
        three.run(
                0,
                () -> cache(0).putAll(new TreeMap<>(Map.of("kept", "v", "removed", "v")))
                        .orThrow());
        int sent = fill();
        three.pass(Duration.ofSeconds(1));
        for (int i = 0; i < 3; i++) {
            int node = i;
            assertThrows(
                    QueueFullException.class,
                    () -> three.run(node, () -> queue(node).send("m")));
            assertThrows(
                    StateFullException.class,
                    () -> three.run(
                            node,
                            () -> three.node(node).queue("new", Codec.utf8()).configure(QueueSettings.defaults())));
            assertThrows(
                    StateFullException.class,
                    () -> three.run(node, () -> cache(node).put("kept", BODY)));
            assertEquals(Optional.of("v"), three.call(node, () -> cache(node).get("kept")));
        }
        assertEquals("loaded", three.call(1, () -> cache(1).get("absent", key -> "loaded")));
        assertEquals(Optional.empty(), three.call(2, () -> cache(2).get("absent")));
        assertTrue(three.call(1, () -> cache(1).remove("removed")));
        three.run(2, () -> three.node(2).locks().lock("in the reserve", LONG).close());
        assertEquals(100 * 15 / 16.0, state(0).percent(), 3);

        acknowledge(1, sent);
        three.run(1, () -> queue(1).send(BODY));
    }

    @Test
    void theBudgetOfAMemberThatIsDownCountsUntilItIsRemoved() {
        long small = SimulatedNodes.BUDGET_BYTES / 2;
        restartWithBudget(2, small);
        three.until(() -> state(0).budgetBytes() == small);
        three.machine(2).crash(true);
        three.pass(LONG);
        assertEquals(small, state(0).budgetBytes());
        three.run(0, () -> three.node(0).cluster().remove("n3"));
        assertEquals(SimulatedNodes.BUDGET_BYTES, state(0).budgetBytes());
    }

    private void restartWithBudget(int index, long bytes) {
        SimulatedNode node = three.machine(index);
        node.crash(true);
        node.start(node.options().withLimits(node.options().limits().withStateBudgetBytes(bytes)));
    }

    @Test
    void aNodeThatIsTooSmallForTheStateStopsAndTheOthersContinue() {
        int sent = fill();
        restartWithBudget(2, SimulatedNodes.BUDGET_BYTES / 4);
        three.until(() -> !three.machine(2).isUp());
        three.pass(Duration.ofSeconds(3));
        assertEquals(SimulatedNodes.BUDGET_BYTES, state(0).budgetBytes());
        acknowledge(0, sent);
    }

    @Test
    void aDiskThatOthersFillStopsMessagesFirstAndLosesNothing() {
        for (int i = 0; i < 5; i++) {
            three.run(0, () -> queue(0).send(BODY));
        }
        three.machines().forEach(node -> node.disk().fill(0, Duration.ofHours(1).toNanos()));
        three.pass(Duration.ofSeconds(10));
        assertThrows(QueueFullException.class, () -> three.run(0, () -> queue(0).send(BODY)));
        assertThrows(StateFullException.class, () -> three.run(0, () -> cache(0).put("k", BODY)));
        acknowledge(1, 2);

        three.machine(2).crash(true);
        three.machine(2).start();
        three.awaitReady();
        acknowledge(2, 3);

        three.machines().forEach(node -> node.disk().goOn());
        three.pass(Duration.ofSeconds(10));
        three.run(0, () -> queue(0).send(BODY));
    }

    @Test
    void aNewDiskWithTooLittleHeapJoinsOnceItsOperatorGivesItMore() {
        fill();
        SimulatedNode node = three.machine(2);
        node.crash(true);
        node.disk().wipe();
        node.reconfigure(node.options()
                .withLimits(node.options().limits().withStateBudgetBytes(SimulatedNodes.BUDGET_BYTES / 4)));
        node.start();
        three.until(() -> !node.isUp());
        three.awaitReady();
    }
}
