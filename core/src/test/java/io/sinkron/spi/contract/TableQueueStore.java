package io.sinkron.spi.contract;

import io.sinkron.common.FeatureLevel;
import io.sinkron.machine.queue.QueueTables;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueInfo;
import io.sinkron.spi.QueueOp;
import io.sinkron.spi.QueueStore;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** {@link QueueTables} as a store with a clock of its own, that stands still until it is moved. Not thread-safe. */
public final class TableQueueStore implements QueueStore {
    private final QueueTables tables = new QueueTables();
    private long nowMillis = 1_000_000;

    /** Moves the clock on. */
    public void advance(long millis) {
        nowMillis += millis;
    }

    /** Returns the heap that the store occupies. */
    public long bytes() {
        return tables.bytes();
    }

    @Override
    public CompletionStage<Void> belongsTo(long clusterId) {
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public int highestLevel() {
        return FeatureLevel.HIGHEST;
    }

    @Override
    public void featureLevel(int level) {
        tables.raiseLevel(level);
    }

    @Override
    public CompletionStage<List<QueueAnswer>> execute(String queue, long epoch, List<QueueOp> operations) {
        return CompletableFuture.completedFuture(tables.execute(queue, epoch, operations, nowMillis));
    }

    @Override
    public CompletionStage<List<String>> queues() {
        return CompletableFuture.completedFuture(tables.names());
    }

    @Override
    public CompletionStage<List<QueueInfo>> list(String after, int limit) {
        return CompletableFuture.completedFuture(tables.list(after, limit, nowMillis));
    }

    @Override
    public void close() {
        // nothing to free
    }
}
