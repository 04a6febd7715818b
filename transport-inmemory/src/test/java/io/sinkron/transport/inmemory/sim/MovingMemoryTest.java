package io.sinkron.transport.inmemory.sim;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Effort;
import io.sinkron.cache.Durability;
import io.sinkron.node.NodeOptions;
import io.sinkron.transport.inmemory.sim.fault.FaultKind;
import io.sinkron.transport.inmemory.sim.fault.Faults;
import io.sinkron.transport.inmemory.sim.workload.CacheMix;
import io.sinkron.transport.inmemory.sim.workload.MemoryMoves;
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

/**
 * The cache's memory moves to an external store and back while clients read and write, and nodes, links and the store fail: each key's history stays linearizable, and no version goes back.
 */
@Tag("slow")
class MovingMemoryTest {
    private static final int SEEDS = Effort.scale(2);
    private static final long MILLI = 1_000_000;
    private static final CacheMix.Kind KIND = new CacheMix.Kind("moving", 5, 5, 400, 60, 3, 100);

    @Test
    void noReadIsOlderThanAnEarlierOne() {
        Marks marks = new Marks();
        SeedSweep.run(LongStream.range(0, SEEDS), seed -> {
            SimulationReport report = Simulation.builder()
                    .seed(seed)
                    .nodes(3)
                    .duration(Duration.ofSeconds(40))
                    .faults(faults(seed % 3 == 0))
                    .workload(() -> new CacheMix(KIND, seed % 2 == 0 ? Durability.BACKED_UP : Durability.WRITE_THROUGH))
                    .workload(MemoryMoves::new)
                    .nodeOptions(MovingMemoryTest::withAStoreOutside)
                    .replayCommand("MovingMemoryTest, seed " + seed)
                    .build()
                    .run();
            synchronized (marks) {
                marks.addAll(report.marks());
            }
        });
        assertTrue(marks.count("memory moved to 0") >= 3 * SEEDS, () -> "moves: " + marks.counts());
        assertTrue(marks.count("memory moved to 1") >= 3 * SEEDS, () -> "moves: " + marks.counts());
        assertTrue(marks.count("written") >= 100 * SEEDS, () -> "writes: " + marks.counts());
    }

    /** One node in trouble at a time: a write that one other node holds must survive. */
    private static Faults faults(boolean isCalm) {
        return new Faults(
                isCalm ? LinkQuality.PERFECT : new LinkQuality(100_000, MILLI, 0, 0, 0.01, 0.05, 0.02),
                DiskQuality.PERFECT,
                NodeQuality.PERFECT,
                isCalm ? new StoreQuality(2 * MILLI, 0, 0, 0, 0) : new StoreQuality(5 * MILLI, 0.01, 0.01, 0.01, 0),
                isCalm
                        ? Map.of()
                        : Map.of(
                                FaultKind.PARTITION, 8_000 * MILLI,
                                FaultKind.CRASH, 12_000 * MILLI,
                                FaultKind.PAUSE, 12_000 * MILLI,
                                FaultKind.STORE_AWAY, 15_000 * MILLI),
                true);
    }

    private static NodeOptions withAStoreOutside(NodeOptions from) {
        return new NodeOptions(
                from.self(),
                from.founders(),
                from.seeds(),
                from.weight(),
                from.metadata(),
                from.externalQueues(),
                true,
                from.ringSeed(),
                from.limits(),
                from.raft(),
                from.lease(),
                from.locks(),
                from.queues(),
                from.cache().withCapacity(KIND.capacity(), 1 << 20).withFilter(KIND.filter()));
    }
}
