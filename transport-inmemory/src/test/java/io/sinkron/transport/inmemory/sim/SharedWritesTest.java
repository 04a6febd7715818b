package io.sinkron.transport.inmemory.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Codec;
import io.sinkron.cache.CoherentCache;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Counts the log entries of a cycle in which one node writes a key and the two others read it. */
class SharedWritesTest {
    private static final int CYCLES = 120;

    @Test
    void manyCyclesShareAnEntry() {
        long entries = entries();
        assertTrue(entries <= CYCLES / 4, entries + " entries");
    }

    private static long entries() {
        try (SimulatedNodes three = new SimulatedNodes(Memory.REPLICATED)) {
            cycles(three, 0);
            long before = three.node(0).cluster().status().commitIndex();
            cycles(three, 1);
            return three.node(0).cluster().status().commitIndex() - before;
        }
    }

    private static void cycles(SimulatedNodes three, int round) {
        for (long key = 0; key < CYCLES; key++) {
            // Each round has new keys, because a write that replaces a value is saved early.
            long at = key + (long) round * CYCLES;
            int writer = (int) (key + round) % 3;
            three.run(writer, () -> cache(three, writer).put(at, at + round));
            for (int reader : new int[] {(writer + 1) % 3, (writer + 2) % 3}) {
                assertEquals(
                        Optional.of(at + round),
                        three.call(reader, () -> cache(three, reader).get(at)));
            }
        }
        three.pass(Duration.ofMillis(100));
    }

    private static CoherentCache<Long, Long> cache(SimulatedNodes three, int node) {
        return three.node(node).cache("c", Codec.longs(), Codec.longs());
    }
}
