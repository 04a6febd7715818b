package io.sinkron.transport.inmemory.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockRequest;
import io.sinkron.queue.Message;
import io.sinkron.transport.inmemory.sim.fault.FaultKind;
import io.sinkron.transport.inmemory.sim.fault.Faults;
import io.sinkron.transport.inmemory.sim.workload.ApplicationWorkload;
import io.sinkron.transport.inmemory.sim.workload.Environment;
import io.sinkron.transport.inmemory.sim.workload.ServicesWorkload;
import io.sinkron.transport.inmemory.sim.world.DiskQuality;
import io.sinkron.transport.inmemory.sim.world.LinkQuality;
import io.sinkron.transport.inmemory.sim.world.NodeQuality;
import io.sinkron.transport.inmemory.sim.world.SimulatedProcess;
import io.sinkron.transport.inmemory.sim.world.StoreQuality;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Applications in simulated processes: the public services over virtual time, blocking forms included. */
@Tag("slow")
class ServicesInSimulationTest {
    private static final Faults CRASHES = new Faults(
            LinkQuality.PERFECT,
            DiskQuality.PERFECT,
            NodeQuality.PERFECT,
            StoreQuality.PERFECT,
            Map.of(FaultKind.CRASH, Duration.ofSeconds(3).toNanos()),
            true);

    private static Simulation.Builder builder(long seed, ApplicationWorkload application) {
        return Simulation.builder().seed(seed).duration(Duration.ofSeconds(20)).workload(() -> application);
    }

    /**
     * In seed 19 a consumer's session ends while another node has the queue: it once could not encode the answer. In seed 147
     * a closing node cancels the wait of {@code Lock.lock()}, which once took that for an interrupt.
     */
    @ParameterizedTest
    @ValueSource(longs = {19, 23, 35, 147})
    void servicesKeepTheirPromisesToApplicationsUnderFaults(long seed) {
        SimulationReport report = builder(seed, new ServicesWorkload(Duration.ofMillis(300)))
                .build()
                .run();
        for (String situation : new String[] {"held 1", "handled", "counted", "read", "led"}) {
            assertTrue(report.marks().containsKey(situation), () -> "never " + situation + ": " + report.marks());
        }
    }

    @Test
    void aSeedIsTheSameRunAgain() {
        long hash = builder(38, new ServicesWorkload(Duration.ofMillis(300)))
                .build()
                .run()
                .eventHash();
        assertEquals(
                hash,
                builder(38, new ServicesWorkload(Duration.ofMillis(300)))
                        .build()
                        .run()
                        .eventHash());
    }

    /** A process of a crashed node is dead: no {@code finally} block runs in it, and the next one begins anew. */
    @Test
    void aKilledProcessNeverRunsAgain() {
        int[] starts = new int[1];
        int[] ends = new int[1];
        int[] endsInTheRun = new int[1];
        Only sleeper = new Only() {
            @Override
            public void run(SimulatedProcess process) {
                starts[0]++;
                try {
                    sleep(process, Duration.ofDays(1));
                } finally {
                    ends[0]++;
                }
            }

            @Override
            public void check() {
                endsInTheRun[0] = ends[0];
            }
        };
        builder(1, sleeper).faults(CRASHES).build().run();
        assertTrue(starts[0] > 3, () -> starts[0] + " starts");
        assertEquals(0, endsInTheRun[0]);
    }

    @Test
    void aThreadMayWaitForSeveralFutures() {
        int[] rounds = new int[1];
        Only waiting = new Only() {
            @Override
            public void run(SimulatedProcess process) {
                process.sinkron().awaitReady(Duration.ofMinutes(1));
                CompletableFuture<LockHandle> lock =
                        process.sinkron().locks().lockAsync(LockRequest.exclusive("of " + process.id()));
                CompletableFuture<String> message =
                        process.sinkron().queue("q", Codec.utf8()).sendAsync(Message.of("m"), CallOptions.DEFAULT);
                CompletableFuture.allOf(lock, message).join();
                assertTrue(lock.join().isValid());
                rounds[0]++;
            }
        };
        builder(2, waiting).faults(Faults.NONE).build().run();
        assertEquals(3, rounds[0]);
    }

    @Test
    void aThreadThatBlocksOutsideOfTheSimulationIsReportedWithItsPlace() {
        Only blocked = new Only() {
            @Override
            public void run(SimulatedProcess process) {
                try {
                    Thread.sleep(60_000);
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                }
            }
        };
        SimulationFailure failure = assertThrows(
                SimulationFailure.class, () -> builder(3, blocked).build().run());
        assertTrue(failure.getMessage().contains("ServicesInSimulationTest"), failure::getMessage);
    }

    @Test
    void anExceptionOfAnApplicationFailsTheRun() {
        Only failing = new Only() {
            @Override
            public void run(SimulatedProcess process) {
                throw new IllegalStateException("a mistake");
            }
        };
        SimulationFailure failure = assertThrows(
                SimulationFailure.class, () -> builder(4, failing).build().run());
        assertTrue(failure.getMessage().contains("a mistake"), failure::getMessage);
    }

    private static void sleep(SimulatedProcess process, Duration time) {
        try {
            process.sleep(time);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** An application that has nothing to end. */
    private abstract static class Only implements ApplicationWorkload {
        @Override
        public String name() {
            return "application";
        }

        @Override
        public void start(Environment environment) {
            // It needs nothing from outside of its processes.
        }

        @Override
        public void drain() {
            // It ends with its processes.
        }

        @Override
        public boolean isDone() {
            return true;
        }

        @Override
        public void check() {
            // The test does the checks.
        }
    }
}
