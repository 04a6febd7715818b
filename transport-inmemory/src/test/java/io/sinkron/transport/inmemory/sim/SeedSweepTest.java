package io.sinkron.transport.inmemory.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class SeedSweepTest {
    private final AtomicInteger runs = new AtomicInteger();

    @Test
    void aSweepContinuesAfterAFailureAndListsEveryFailedSeed() {
        AssertionError failure = assertThrows(AssertionError.class, this::sweep);

        String report = failure.getMessage();
        assertEquals(100, runs.get());
        assertEquals(2, failure.getSuppressed().length);
        assertTrue(report.startsWith("These seeds failed: [3, 70]"), report);
        assertTrue(report.contains("\"-Dtest=SeedSweepTest#sweep\" \"-Dsinkron.sweep.seed=3\""), report);
        assertTrue(report.endsWith("\"-Dsinkron.sweep.seed=70\""), report);
    }

    private void sweep() {
        SeedSweep.run(LongStream.range(0, 100), seed -> {
            runs.incrementAndGet();
            assertNotEquals(3, seed);
            if (seed == 70) {
                throw new IllegalStateException("broken");
            }
        });
    }
}
