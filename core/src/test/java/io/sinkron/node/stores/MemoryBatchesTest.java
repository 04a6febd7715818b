package io.sinkron.node.stores;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.Bytes;
import io.sinkron.machine.cache.CacheEffect;
import io.sinkron.spi.MemoryOp;
import io.sinkron.spi.MemoryValue;
import java.util.List;
import org.junit.jupiter.api.Test;

class MemoryBatchesTest {
    private static final MemoryOp VALUE = write("a", false);
    private static final MemoryOp REMOVAL = write("b", true);
    private static final MemoryOp READ = new MemoryOp.GetFenced(Bytes.utf8("c"), 1);

    private MemoryBatches batches = new MemoryBatches(4 << 20);

    @Test
    void removalsGoAloneOnlyWhileTheStoreRefusesValues() {
        assertEquals(List.of(List.of(VALUE, REMOVAL, VALUE), List.of(READ)), batchesOf(VALUE, REMOVAL, READ, VALUE));
        batches.isRefusing(true);
        assertEquals(
                List.of(List.of(REMOVAL), List.of(VALUE, VALUE), List.of(READ)),
                batchesOf(VALUE, REMOVAL, READ, VALUE));
    }

    @Test
    void aBatchStaysWithinASmallWindowUnlessOneValueExceedsIt() {
        batches = new MemoryBatches(25_000);
        MemoryOp medium = valueOf(10_000);
        MemoryOp large = valueOf(30_000);
        assertEquals(
                List.of(List.of(large), List.of(medium, medium), List.of(medium)),
                batchesOf(large, medium, medium, medium));
    }

    private static MemoryOp valueOf(int bytes) {
        return new MemoryOp.PutIfNewer(
                Bytes.utf8("a"), 1, new MemoryValue(1, false, Bytes.wrap(new byte[bytes]), 0, List.of()));
    }

    private List<List<MemoryOp>> batchesOf(MemoryOp... operations) {
        for (int i = 0; i < operations.length; i++) {
            batches.add(new CacheEffect.Memory(i, operations[i], false));
        }
        return batches.take().stream().map(MemoryBatches.Batch::operations).toList();
    }

    private static MemoryOp write(String key, boolean isRemoval) {
        return new MemoryOp.PutIfNewer(Bytes.utf8(key), 1, new MemoryValue(1, isRemoval, Bytes.EMPTY, 0, List.of()));
    }
}
