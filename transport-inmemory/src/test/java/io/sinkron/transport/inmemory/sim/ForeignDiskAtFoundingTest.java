package io.sinkron.transport.inmemory.sim;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Effort;
import io.sinkron.transport.inmemory.sim.fault.FaultKind;
import io.sinkron.transport.inmemory.sim.fault.Faults;
import io.sinkron.transport.inmemory.sim.world.DiskQuality;
import io.sinkron.transport.inmemory.sim.world.LinkQuality;
import io.sinkron.transport.inmemory.sim.world.NodeQuality;
import io.sinkron.transport.inmemory.sim.world.StoreQuality;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Founders learn their cluster's id with its first commit, so until then no transport refuses another cluster's disk.
 * That disk wins no election among them, because its log names other disks as the voters.
 */
@Tag("slow")
class ForeignDiskAtFoundingTest {
    /** Slow and lost messages make the founding last long enough to be struck. */
    private static final LinkQuality POOR = new LinkQuality(200_000, 20_000_000, 0.1, 1_000_000_000, 0.1, 0, 0);

    private static final Faults FOREIGN_DISKS = new Faults(
            POOR,
            DiskQuality.PERFECT,
            NodeQuality.PERFECT,
            StoreQuality.PERFECT,
            Map.of(FaultKind.FOREIGN_DISK, Duration.ofSeconds(1).toNanos()),
            false);

    @Test
    void foundersDoNotFollowADiskOfAnotherCluster() {
        LongAdder mounted = new LongAdder();
        SeedSweep.run(
                LongStream.range(0, Effort.scale(10)),
                seed -> mounted.add(run(seed).marks().getOrDefault("started on a disk of another cluster", 0L)));

        assertTrue(mounted.sum() > 0);
    }

    /** No node stays broken after the faults: a founder that has missed the first election counts as failed already. */
    private static SimulationReport run(long seed) {
        return Simulation.builder()
                .seed(seed)
                .nodes(seed % 2 == 0 ? 3 : 5)
                .duration(Duration.ofSeconds(6))
                .recovery(Duration.ofMinutes(2))
                .withoutOutsiders()
                .faults(FOREIGN_DISKS)
                .replayCommand("ForeignDiskAtFoundingTest, seed " + seed)
                .build()
                .run();
    }
}
