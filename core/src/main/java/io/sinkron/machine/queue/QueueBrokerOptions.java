package io.sinkron.machine.queue;

import static io.sinkron.common.Arguments.range;

/**
 * The limits of a {@link QueueBroker}. A request that exceeds one is refused with
 * {@link io.sinkron.Refusal.Overloaded}, which names the limit. Immutable.
 *
 * @param maxCalls the most calls of this node's clients that may be open; 65 536, about a second of a busy node
 * @param maxPending the most requests of one queue that may wait for the store; 16 384
 * @param maxParked the most consumers that may wait at this node, over all its queues; 100 000
 * @param maxQueues the most queues whose state the owner keeps in memory; idle ones make room; 65 536
 * @param maxStoreCalls the most calls to the store that may be under way; 1 024
 * @param maxBatchOperations the most operations in one call to the store, because a call blocks a Redis server while it
 *     runs; 128
 * @param maxBatchBytes the most bytes of messages in one call to the store or in one message to a node, unless one
 *     alone is longer; 1 MiB
 */
public record QueueBrokerOptions(
        int maxCalls,
        int maxPending,
        int maxParked,
        int maxQueues,
        int maxStoreCalls,
        int maxBatchOperations,
        int maxBatchBytes) {

    /** The defaults in the description of the parameters. */
    public static final QueueBrokerOptions DEFAULT =
            new QueueBrokerOptions(65_536, 16_384, 100_000, 65_536, 1_024, 128, 1 << 20);

    /**
     * @throws IllegalArgumentException for a value below 1, or a batch of fewer than 4 operations, naming it
     */
    public QueueBrokerOptions {
        range("maxCalls", maxCalls, 1, Integer.MAX_VALUE);
        range("maxPending", maxPending, 1, Integer.MAX_VALUE);
        range("maxParked", maxParked, 1, Integer.MAX_VALUE);
        range("maxQueues", maxQueues, 1, Integer.MAX_VALUE);
        range("maxStoreCalls", maxStoreCalls, 1, Integer.MAX_VALUE);
        range("maxBatchBytes", maxBatchBytes, 1, Integer.MAX_VALUE);
        range("maxBatchOperations", maxBatchOperations, 4, Integer.MAX_VALUE);
    }
}
