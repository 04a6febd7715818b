package io.sinkron.transport.inmemory.sim.world;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.machine.raft.RaftEffects;
import io.sinkron.spi.HardState;
import io.sinkron.spi.LogBatch;
import io.sinkron.wal.FileLogOptions;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The checks after a run expect that no node stops once the faults have ended. */
class SimulatedStorageTest {
    private static final long SECOND = 1_000_000_000;
    private static final int SEEDS = 20;

    private final List<String> failures = new ArrayList<>();
    private int durableWrites;

    @Test
    void aLossOfPowerThatWaitsStopsTheNode() throws IOException {
        for (int seed = 0; seed < SEEDS; seed++) {
            writeAcross(seed, new DiskQuality(1, SECOND, 0, 0, 1, 0, 0, 0), false);
        }
        assertTrue(failures.stream().anyMatch(failure -> failure.startsWith("late")), failures::toString);
    }

    @Test
    void faultsThatWaitDoNotStrikeADiskThatWorksAgain() throws IOException {
        for (int seed = 0; seed < SEEDS; seed++) {
            writeAcross(seed, new DiskQuality(1, SECOND, 0, 0, 1, 0, 0, 0), true);
        }
        assertEquals(
                List.of(),
                failures.stream().filter(failure -> failure.startsWith("late")).toList());
        assertEquals(SEEDS, durableWrites + failures.size());
    }

    /** Appends one write with the given quality, and forces it with a perfect one. */
    private void writeAcross(long seed, DiskQuality quality, boolean goesOn) throws IOException {
        SeededRandom random = new SeededRandom(seed);
        Scheduler scheduler = new Scheduler(random.split("ties"));
        long turnNanos = 1_000;
        SimulatedStorage storage = new SimulatedStorage(
                scheduler, random, FileLogOptions.ofSegmentBytes(1 << 16), "n1", new SimulatedStorage.Listener() {
                    @Override
                    public void durable(long sequence) {
                        durableWrites++;
                    }

                    @Override
                    public void holds(long stateBytes) {}

                    @Override
                    public void failed(IOException reason, boolean powerLost) {
                        failures.add((scheduler.nowNanos() > turnNanos ? "late: " : "early: ") + reason.getMessage());
                    }
                });
        storage.start();
        storage.quality(quality);
        LogBatch vote = new LogBatch(Optional.of(new HardState(1, Optional.empty(), 1, 1)), 0, List.of());
        storage.submit(new RaftEffects.Write(1, vote, Optional.empty(), List.of()));
        scheduler.runUntil(turnNanos);
        storage.quality(DiskQuality.PERFECT);
        if (goesOn) {
            storage.goOn();
        }
        scheduler.runUntil(60 * SECOND);
    }
}
