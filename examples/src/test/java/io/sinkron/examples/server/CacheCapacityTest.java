package io.sinkron.examples.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CacheCapacityTest {
    @ParameterizedTest(name = "heap {0} MiB, budget {1} MiB, cache {2} MiB: {3} entries")
    @CsvSource({
        "358, 179, 44, 65536",
        "2048, 1024, 256, 65536",
        "3072, 1536, 256, 228356",
        "4096, 2048, 256, 524288",
        "4096, 3072, 256, 65536",
        "1024, 128, 128, 524288"
    })
    void theDefaultGrowsOnlyWhereTheHeapHasRoom(long heap, long budget, long cache, int entries) {
        assertEquals(entries, CacheCapacity.fittingEntries(heap << 20, budget << 20, cache << 20));
    }
}
