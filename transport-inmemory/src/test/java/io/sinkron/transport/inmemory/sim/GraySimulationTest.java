package io.sinkron.transport.inmemory.sim;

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
import java.util.Map;
import java.util.function.LongConsumer;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks all invariants in runs with many gray faults, and that the runs reach the rules against them. */
@Tag("slow")
class GraySimulationTest {
    private static final long SECOND = 1_000_000_000;
    private static final int MOST_SEEDS = 60;

    /** Messages also come twice, and again after minutes, when their senders may have restarted. */
    private static final LinkQuality REPEATING = new LinkQuality(200_000, 1_000_000, 0, 0, 0.005, 0.05, 0.05);

    @Test
    void slowMembers() {
        run(Map.of(FaultKind.SLOW_MEMBER, 15 * SECOND), "slow leader handed over", "slow member excluded");
    }

    @Test
    void lossyMembers() {
        run(Map.of(FaultKind.LOSSY_MEMBER, 15 * SECOND), "lossy member", "left outside: limping");
    }

    @Test
    void brokenLinks() {
        run(
                Map.of(FaultKind.BROKEN_LINK, 15 * SECOND, FaultKind.CRASH, 20 * SECOND),
                "detour passed on",
                "left broken: a link");
    }

    @Test
    void slowDisks() {
        run(Map.of(FaultKind.SLOW_DISK, 10 * SECOND, FaultKind.CRASH, 10 * SECOND), "elected after a longer wait");
    }

    /** Runs some seeds, and further ones until all situations were reached. */
    private static void run(Map<FaultKind, Long> means, String... situations) {
        Marks marks = new Marks();
        LongConsumer check = seed -> {
            // With one failure at a time, the cache's workload has the default durability.
            Faults faults = new Faults(
                    REPEATING, DiskQuality.PERFECT, NodeQuality.PERFECT, StoreQuality.PERFECT, means, seed % 3 == 0);
            SimulationReport report = Simulation.builder()
                    .seed(seed)
                    .nodes(seed % 4 == 0 ? 5 : 3)
                    .duration(Duration.ofSeconds(40))
                    .faults(faults)
                    .replayCommand(
                            "mvn -B -pl transport-inmemory -am test -Dtest=GraySimulationTest \"-Dsinkron.first.seed="
                                    + seed + "\"")
                    .build()
                    .run();
            synchronized (marks) {
                marks.addAll(report.marks());
            }
        };
        long end = Effort.firstSeed() + Effort.scale(3);
        SeedSweep.run(LongStream.range(Effort.firstSeed(), end), check);
        for (long seed = end; Stream.of(situations).anyMatch(each -> marks.count(each) == 0); seed++) {
            assertTrue(seed < end + MOST_SEEDS, () -> "only these were reached: " + marks.counts());
            check.accept(seed);
        }
    }
}
