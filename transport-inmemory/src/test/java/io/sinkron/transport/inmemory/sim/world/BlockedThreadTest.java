package io.sinkron.transport.inmemory.sim.world;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.NodeId;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The simulator reports a thread that blocks in real time, but not a pause of the whole JVM. */
@Timeout(30)
class BlockedThreadTest {
    @Test
    void aLongGarbageCollectionIsNotBlamedOnAThread() {
        assertDoesNotThrow(() -> block(4, Duration.ofSeconds(70)));
    }

    @Test
    void aThreadThatStaysBlockedIsNamed() {
        Violation found = assertThrows(Violation.class, () -> block(1_000, Duration.ofMillis(50)));
        assertTrue(found.getMessage().contains("the thread worker has blocked for "), found::getMessage);
    }

    /** Blocks a thread for a number of the simulator's checks, which are this far apart in real time. */
    private static void block(int checks, Duration apart) {
        Semaphore gate = new Semaphore(0);
        AtomicLong seen = new AtomicLong();
        LongSupplier clock = () -> {
            if (gate.hasQueuedThreads() && seen.get() < checks && seen.incrementAndGet() == checks) {
                gate.release();
            }
            return seen.get() * apart.toNanos();
        };
        try (SteppedThreads threads = new SteppedThreads(new Scheduler(new SeededRandom(1)), clock)) {
            try {
                threads.create("worker", gate::acquireUninterruptibly, new Immediate())
                        .start();
            } finally {
                gate.release();
            }
        }
    }

    private static final class Immediate implements SteppedThreads.Process {
        @Override
        public NodeId node() {
            return NodeId.of("n1");
        }

        @Override
        public void soon(Runnable step) {
            step.run();
        }

        @Override
        public Runnable after(long nanos, Runnable step) {
            throw new UnsupportedOperationException();
        }
    }
}
