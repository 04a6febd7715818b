package io.sinkron.transport.inmemory.sim;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Effort;
import io.sinkron.transport.inmemory.sim.fault.FaultKind;
import io.sinkron.transport.inmemory.sim.fault.Faults;
import io.sinkron.transport.inmemory.sim.world.DiskQuality;
import io.sinkron.transport.inmemory.sim.world.LinkQuality;
import io.sinkron.transport.inmemory.sim.world.Marks;
import io.sinkron.transport.inmemory.sim.world.NodeQuality;
import io.sinkron.transport.inmemory.sim.world.StoreQuality;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Nodes start with other options, on another node's or cluster's disk, at other addresses and with wrong wall clocks, every few seconds; nothing else breaks. Few seeds find
 * what ordinary runs, in which these mistakes are rare, need dozens for.
 */
@Tag("slow")
class WrongStartsTest {
    private static final int SEEDS = Effort.scale(4);
    private static final long MEAN_NANOS = Duration.ofSeconds(8).toNanos();

    private static final Faults MISTAKES = new Faults(
            LinkQuality.PERFECT,
            DiskQuality.PERFECT,
            NodeQuality.PERFECT,
            StoreQuality.PERFECT,
            Map.of(
                    FaultKind.OPTIONS, MEAN_NANOS,
                    FaultKind.FOREIGN_DISK, MEAN_NANOS,
                    FaultKind.ADDRESS, MEAN_NANOS,
                    FaultKind.CLOCK, 2 * MEAN_NANOS),
            false);

    @Test
    void noMistakeAtAStartDividesAClusterOrLosesWhatWasAcknowledged() {
        Marks marks = new Marks();
        SeedSweep.run(LongStream.range(0, SEEDS), seed -> {
            SimulationReport report = Simulation.builder()
                    .seed(seed)
                    .nodes(seed % 2 == 0 ? 3 : 5)
                    .duration(Duration.ofSeconds(60))
                    .faults(MISTAKES)
                    .replayCommand("WrongStartsTest, seed " + seed)
                    .build()
                    .run();
            synchronized (marks) {
                marks.addAll(report.marks());
            }
        });
        assertAll(List.of(
                        "started with other options",
                        "disk of another node refused",
                        "started on a disk of another cluster",
                        "node of another cluster refused",
                        "back at another address",
                        "all back at other addresses",
                        "cold start with wrong clocks")
                .stream()
                .map(situation -> () -> assertTrue(marks.count(situation) > 0, "never reached: " + situation)));
    }
}
