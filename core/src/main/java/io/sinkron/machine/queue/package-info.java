/**
 * The message queue. {@link io.sinkron.machine.queue.QueueTable} defines a queue's behaviour, and
 * {@link io.sinkron.machine.queue.QueueTables} keeps queues in the replicated state.
 * {@link io.sinkron.machine.queue.QueueBroker} runs on each node: it takes calls and routes them to the owner of the
 * queue. As an owner, it batches them into the store and parks consumers that wait.
 *
 * <p>Inputs are calls ({@link io.sinkron.machine.queue.QueueRequest}), messages
 * ({@link io.sinkron.machine.queue.QueueMessage}), the store's answers, views and the lease; outputs are
 * {@link io.sinkron.machine.queue.QueueEffect}s. Of {@code cluster} it uses only the view and the ring.
 *
 * <p>Invariants: an acknowledged enqueue is in the store; every call gets one answer by its deadline; a receipt affects
 * only its own delivery; a queue is accessed only under its latest claim; every buffer has a named limit.
 */
package io.sinkron.machine.queue;
