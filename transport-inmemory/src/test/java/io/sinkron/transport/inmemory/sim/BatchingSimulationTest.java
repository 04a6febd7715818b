package io.sinkron.transport.inmemory.sim;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Effort;
import io.sinkron.NodeId;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.node.Call;
import io.sinkron.transport.inmemory.sim.fault.FaultKind;
import io.sinkron.transport.inmemory.sim.fault.Faults;
import io.sinkron.transport.inmemory.sim.workload.Environment;
import io.sinkron.transport.inmemory.sim.workload.LockWorkload;
import io.sinkron.transport.inmemory.sim.workload.Pace;
import io.sinkron.transport.inmemory.sim.workload.QueueWorkload;
import io.sinkron.transport.inmemory.sim.workload.Workload;
import io.sinkron.transport.inmemory.sim.world.DiskQuality;
import io.sinkron.transport.inmemory.sim.world.LinkQuality;
import io.sinkron.transport.inmemory.sim.world.NodeQuality;
import io.sinkron.transport.inmemory.sim.world.StoreQuality;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks all invariants where a busy leader lets entries wait. The other simulations' commits are too slow for that. */
@Tag("slow")
class BatchingSimulationTest {
    private static final long MILLI = 1_000_000;
    private static final long SECOND = 1_000 * MILLI;

    private static final Faults FAULTS = new Faults(
            new LinkQuality(50_000, 50_000, 0.002, 50 * MILLI, 0.005, 0.01, 0.01),
            new DiskQuality(20_000, 150_000, 0.002, 100 * MILLI, 0.0002, 0, 0, 0),
            new NodeQuality(500, 20_000, 100_000, 0.0001, 0),
            StoreQuality.PERFECT,
            Map.of(FaultKind.CRASH, 5 * SECOND, FaultKind.PARTITION, 8 * SECOND, FaultKind.STOP, 8 * SECOND),
            false);

    @Test
    void waitingEntriesAreSafeUnderFaults() {
        AtomicLong batches = new AtomicLong();
        SeedSweep.run(LongStream.range(0, Effort.scale(2)).map(i -> Effort.firstSeed() + i), seed -> {
            SimulationReport report = Simulation.builder()
                    .seed(seed)
                    .nodes(seed % 4 == 0 ? 5 : 3)
                    .duration(Duration.ofSeconds(20))
                    .faults(FAULTS)
                    .workload(() -> new LockWorkload(4, 3, Pace.steady(4)))
                    .workload(() -> new QueueWorkload(2, 2, 2, true, Pace.steady(4)))
                    .workload(Bursts::new)
                    .replayCommand("mvn -B -pl transport-inmemory -am test -Dtest=BatchingSimulationTest"
                            + " \"-Dsinkron.first.seed=" + seed + "\"")
                    .build()
                    .run();
            batches.addAndGet(report.marks().getOrDefault("waiting entries left together", 0L));
        });
        assertTrue(batches.get() >= 50, () -> "only " + batches + " batches have waited");
    }

    /** Keeps the leader busy, with bursts of commands that change nothing. */
    private static final class Bursts implements Workload {
        private boolean isDraining;
        private int open;

        @Override
        public String name() {
            return "bursts";
        }

        @Override
        public void start(Environment world) {
            for (int i = 0; i < 16; i++) {
                NodeId node =
                        world.nodes().get(world.random().nextInt(world.nodes().size()));
                open++;
                world.after(
                        i * 60_000L,
                        () -> world.call(
                                node,
                                2 * SECOND,
                                (id, now, deadline) ->
                                        new Call.Replicate(id, deadline, new LockCommand.CloseSession("none"), 0),
                                answer -> open--));
            }
            world.after(world.random().exponentialNanos(50 * MILLI), () -> {
                if (!isDraining) {
                    start(world);
                }
            });
        }

        @Override
        public void drain() {
            isDraining = true;
        }

        @Override
        public boolean isDone() {
            return open == 0;
        }

        @Override
        public void check() {}
    }
}
