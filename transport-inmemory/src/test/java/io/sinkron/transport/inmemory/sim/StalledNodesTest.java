package io.sinkron.transport.inmemory.sim;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Effort;
import io.sinkron.cache.Durability;
import io.sinkron.transport.inmemory.sim.fault.FaultKind;
import io.sinkron.transport.inmemory.sim.fault.Faults;
import io.sinkron.transport.inmemory.sim.fault.PlannedFault;
import io.sinkron.transport.inmemory.sim.workload.CacheMix;
import io.sinkron.transport.inmemory.sim.world.DiskQuality;
import io.sinkron.transport.inmemory.sim.world.LinkQuality;
import io.sinkron.transport.inmemory.sim.world.Marks;
import io.sinkron.transport.inmemory.sim.world.NodeQuality;
import io.sinkron.transport.inmemory.sim.world.SeededRandom;
import io.sinkron.transport.inmemory.sim.world.StoreQuality;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Nodes stand still in the middle of a turn: for longer than their lease, with a clock that goes on or stands still as well, while others write what they have copies of; and for less than an election
 * timeout, with another node cut off right afterwards, whose lease a leader must not take for over too early.
 */
@Tag("slow")
class StalledNodesTest {
    private static final int SEEDS = Effort.scale(4);
    private static final int NODES = 3;
    private static final int LONG_STALLS = 3;
    private static final int SHORT_STALLS = 8;
    private static final long RECOVERY_MILLIS = 4_000;

    /** One node at a time is cut off, in one direction or both. */
    private static final Faults CUTS = new Faults(
            LinkQuality.PERFECT, DiskQuality.PERFECT, NodeQuality.PERFECT, StoreQuality.PERFECT, Map.of(), true);

    @Test
    void noCopyIsReadAndNoLeaseTakenForOverByATimeFromBeforeTheStall() {
        Marks marks = new Marks();
        SeedSweep.run(LongStream.range(0, SEEDS), seed -> {
            List<PlannedFault> stalls = stalls(new SeededRandom(seed).split("stalls"));
            SimulationReport report = Simulation.builder()
                    .seed(seed)
                    .nodes(NODES)
                    .duration(Duration.ofMillis(stalls.get(stalls.size() - 1).atMillis() + RECOVERY_MILLIS))
                    .faults(CUTS)
                    .decisions(new Decisions(NODES, Set.of(), Decisions.ALL_CLIENTS, stalls))
                    .workload(() -> new CacheMix(
                            new CacheMix.Kind("stalls", 20, 3, 200, 200, 1_000, 1_000), Durability.WRITE_THROUGH))
                    .replayCommand("StalledNodesTest, seed " + seed)
                    .build()
                    .run();
            synchronized (marks) {
                marks.addAll(report.marks());
            }
        });
        assertTrue(marks.count("pause within a turn") >= 2 * SEEDS, () -> "stalls: " + marks.counts());
        assertTrue(marks.count("lease lost") >= SEEDS, () -> "leases: " + marks.counts());
    }

    private static List<PlannedFault> stalls(SeededRandom random) {
        List<PlannedFault> stalls = new ArrayList<>();
        long at = 5_000;
        for (int i = 0; i < LONG_STALLS; i++) {
            long lasts = 3_000 + random.nextLong(2_000);
            stalls.add(fault(i % 2 == 0 ? FaultKind.SUSPEND : FaultKind.PAUSE, random, at, lasts));
            at += lasts + RECOVERY_MILLIS;
        }
        for (int i = 0; i < SHORT_STALLS; i++) {
            long lasts = 400 + random.nextLong(400);
            stalls.add(fault(FaultKind.STALL, random, at, lasts));
            long cut = at + lasts + random.nextLong(100);
            stalls.add(new PlannedFault(FaultKind.PARTITION, 0, cut, 2_500, random.nextInt(1_000_000)));
            at = cut + 2_500 + RECOVERY_MILLIS;
        }
        return stalls;
    }

    private static PlannedFault fault(FaultKind kind, SeededRandom random, long at, long lasts) {
        return new PlannedFault(kind, 1 + random.nextInt(NODES), at, lasts, random.nextInt(1_000_000));
    }
}
