package io.sinkron.node;

import io.sinkron.cluster.Setting;
import io.sinkron.spi.MemoryOp;
import io.sinkron.spi.MemoryUpkeep;
import io.sinkron.spi.QueueOp;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * A request to the queue store or to the cache's shared store (<em>main memory</em>), whether that is kept in the log
 * or in an external store. It is answered with the type that each record names, with a {@link StoreAnswer.Failed} if it
 * may be retried, or with a {@link io.sinkron.Refusal} if a retry would be useless. Immutable.
 */
@NullMarked
public sealed interface StoreRequest {
    /** Returns the setting that says whether this request's store is external or kept in the log. */
    default Setting place() {
        return this instanceof Memory || this instanceof MemoryKeys || this instanceof Upkeep
                ? Setting.EXTERNAL_MEMORY
                : Setting.EXTERNAL_QUEUES;
    }

    /**
     * Performs operations on one queue. Answered with {@link io.sinkron.machine.queue.QueueReply.Executed}.
     *
     * @param level the cluster's feature level
     */
    record Queue(String queue, long epoch, List<QueueOp> operations, int level) implements StoreRequest {}

    /** Lists the names of all queues of the external store. Answered with {@link StoreAnswer.Names}. */
    record QueueNames() implements StoreRequest {}

    /** Lists queues with their sizes. Answered with {@link io.sinkron.machine.queue.QueueReply.QueueList}. */
    record QueueSizes(String after, int limit, long deadlineNanos) implements StoreRequest {}

    /**
     * Performs operations on main memory; either all are reads, or none is. Answered with
     * {@link io.sinkron.machine.cache.MemoryTable.MemoryCommand.Executed}.
     *
     * @param clusterMillis the cluster's time, for an external store; 0 if it isn't known
     * @param isUrgent whether a change of the serving members is waiting for these operations, so that even a full
     *     store should accept them: see {@link io.sinkron.spi.MemoryStore#save}
     */
    record Memory(List<MemoryOp> operations, long clusterMillis, boolean isUrgent) implements StoreRequest {
        /** Creates a request that a full store may refuse. */
        public Memory(List<MemoryOp> operations, long clusterMillis) {
            this(operations, clusterMillis, false);
        }

        /** Creates a request for which the cluster's time is unknown or not needed. */
        public Memory(List<MemoryOp> operations) {
            this(operations, 0);
        }
    }

    /** Lists a page of main memory's keys. Answered with {@link io.sinkron.machine.cache.CacheAnswer.Listed}. */
    record MemoryKeys(String cursor, int limit) implements StoreRequest {}

    /**
     * Performs a maintenance step on main memory, and reads its usage. Answered with
     * {@link io.sinkron.spi.MemoryUsage}.
     */
    record Upkeep(MemoryUpkeep step) implements StoreRequest {}
}
