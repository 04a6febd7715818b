package io.sinkron.transport.inmemory.sim;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Effort;
import io.sinkron.node.NodeOptions;
import io.sinkron.transport.inmemory.sim.fault.FaultKind;
import io.sinkron.transport.inmemory.sim.fault.Faults;
import io.sinkron.transport.inmemory.sim.workload.ShortLivedQueues;
import io.sinkron.transport.inmemory.sim.world.DiskQuality;
import io.sinkron.transport.inmemory.sim.world.LinkQuality;
import io.sinkron.transport.inmemory.sim.world.Marks;
import io.sinkron.transport.inmemory.sim.world.NodeQuality;
import io.sinkron.transport.inmemory.sim.world.StoreQuality;
import java.time.Duration;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The queues move to an external store and back while nodes, links and the store fail: every acknowledged message is delivered. */
@Tag("slow")
class MovingQueuesTest {
    private static final int SEEDS = Effort.scale(2);
    private static final long MILLI = 1_000_000;

    @Test
    void noAcknowledgedMessageStaysBehind() {
        Marks marks = new Marks();
        SeedSweep.run(LongStream.range(0, SEEDS), seed -> {
            boolean isCalm = seed % 3 == 0;
            Faults faults = new Faults(
                    LinkQuality.PERFECT,
                    DiskQuality.PERFECT,
                    NodeQuality.PERFECT,
                    isCalm ? new StoreQuality(5 * MILLI, 0, 0, 0, 0) : new StoreQuality(5 * MILLI, 0.01, 0.01, 0.01, 0),
                    isCalm
                            ? Map.of()
                            : Map.of(
                                    FaultKind.PARTITION, 8_000 * MILLI,
                                    FaultKind.CRASH, 12_000 * MILLI,
                                    FaultKind.PAUSE, 12_000 * MILLI,
                                    FaultKind.STORE_AWAY, 15_000 * MILLI),
                    false);
            SimulationReport report = Simulation.builder()
                    .seed(seed)
                    .nodes(3)
                    .duration(Duration.ofSeconds(60))
                    .faults(faults)
                    .workload(() -> new ShortLivedQueues(2))
                    .nodeOptions(MovingQueuesTest::withAStoreOutside)
                    .replayCommand("MovingQueuesTest, seed " + seed)
                    .build()
                    .run();
            synchronized (marks) {
                marks.addAll(report.marks());
            }
        });
        assertTrue(marks.count("queues moved to 0") >= 3 * SEEDS, () -> "moves: " + marks.counts());
        assertTrue(marks.count("queues moved to 1") >= 3 * SEEDS, () -> "moves: " + marks.counts());
    }

    private static NodeOptions withAStoreOutside(NodeOptions from) {
        return new NodeOptions(
                from.self(),
                from.founders(),
                from.seeds(),
                from.weight(),
                from.metadata(),
                true,
                from.externalMemory(),
                from.ringSeed(),
                from.limits(),
                from.raft(),
                from.lease(),
                from.locks(),
                from.queues(),
                from.cache());
    }
}
