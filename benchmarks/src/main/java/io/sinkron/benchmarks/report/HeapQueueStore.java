package io.sinkron.benchmarks.report;

import io.sinkron.machine.queue.QueueTables;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueInfo;
import io.sinkron.spi.QueueOp;
import io.sinkron.spi.QueueStore;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * A store that answers at once, from the heap of one node. With it, a contest shows what the nodes cost by themselves:
 * no real store can be faster. Thread-safe.
 */
final class HeapQueueStore implements QueueStore {
    private final QueueTables tables = new QueueTables();

    @Override
    public synchronized CompletionStage<List<QueueAnswer>> execute(String queue, long epoch, List<QueueOp> operations) {
        return CompletableFuture.completedFuture(tables.execute(queue, epoch, operations, System.currentTimeMillis()));
    }

    @Override
    public synchronized CompletionStage<List<String>> queues() {
        return CompletableFuture.completedFuture(tables.names());
    }

    @Override
    public synchronized CompletionStage<List<QueueInfo>> list(String after, int limit) {
        return CompletableFuture.completedFuture(tables.list(after, limit, System.currentTimeMillis()));
    }

    @Override
    public void close() {}
}
