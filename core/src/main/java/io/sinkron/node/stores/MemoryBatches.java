package io.sinkron.node.stores;

import io.sinkron.common.CacheKeys;
import io.sinkron.machine.cache.CacheEffect;
import io.sinkron.spi.MemoryOp;
import java.util.ArrayList;
import java.util.List;

/**
 * Gathers the cache's memory operations of a turn into batches. Reads and writes
 * form separate batches, because a batch of reads needs no log entry. Where a write must precede a read, the cache
 * waits for the write's answer.
 */
final class MemoryBatches {
    private static final int MAX_OPERATIONS = 256;
    private static final long MAX_BYTES = 1 << 20;
    private static final int OPERATION_OVERHEAD_BYTES = 64;

    private final OpenBatch reads = new OpenBatch();
    private final OpenBatch writes = new OpenBatch();
    private final List<Batch> full = new ArrayList<>();
    private final long maxBytes;
    private boolean isRefusing;

    /** @param windowBytes the cache's share of the leader's uncommitted bytes; a larger batch would displace others */
    MemoryBatches(long windowBytes) {
        this.maxBytes = Math.min(MAX_BYTES, windowBytes);
    }

    /** A batch to perform, with the numbers that the cache has given its operations. */
    record Batch(long[] numbers, List<MemoryOp> operations) {}

    private static final class OpenBatch {
        private final List<Long> numbers = new ArrayList<>();
        private final List<MemoryOp> operations = new ArrayList<>();
        private long bytes;
    }

    /**
     * Sets whether the store has refused a write. A batch fails as a whole, so operations that make room then go alone,
     * and don't wait for the values that a full store refuses.
     */
    void isRefusing(boolean refuses) {
        isRefusing = refuses;
    }

    /** Whether the operation stores a value, rather than reading or removing one. */
    static boolean isGrowing(MemoryOp op) {
        return op instanceof MemoryOp.PutIfNewer put && !put.value().deleted() && !CacheKeys.isGenerationKey(op.key());
    }

    void add(CacheEffect.Memory operation) {
        MemoryOp op = operation.op();
        if (isRefusing && !(op instanceof MemoryOp.GetFenced) && !isGrowing(op)) {
            full.add(new Batch(new long[] {operation.operation()}, List.of(op)));
            return;
        }
        OpenBatch gathered = op instanceof MemoryOp.GetFenced ? reads : writes;
        long size = OPERATION_OVERHEAD_BYTES + op.key().size();
        if (op instanceof MemoryOp.PutIfNewer put) {
            size += put.value().value().size();
        }
        if (gathered.operations.size() >= MAX_OPERATIONS || gathered.bytes + size > maxBytes) {
            close(gathered);
        }
        gathered.numbers.add(operation.operation());
        gathered.operations.add(op);
        gathered.bytes += size;
    }

    /** Returns the gathered batches and begins new ones. */
    List<Batch> take() {
        close(writes);
        close(reads);
        List<Batch> taken = List.copyOf(full);
        full.clear();
        return taken;
    }

    private void close(OpenBatch gathered) {
        if (gathered.operations.isEmpty()) {
            return;
        }
        long[] numbers = gathered.numbers.stream().mapToLong(Long::longValue).toArray();
        full.add(new Batch(numbers, List.copyOf(gathered.operations)));
        gathered.numbers.clear();
        gathered.operations.clear();
        gathered.bytes = 0;
    }
}
