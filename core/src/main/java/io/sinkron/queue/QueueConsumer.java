package io.sinkron.queue;

/** A running subscription of a {@link MessageQueue}. Receives messages until it is closed, over failures of nodes and connections. Thread-safe. */
public interface QueueConsumer extends AutoCloseable {
    /**
     * Stops receiving, gives back the messages that no handler has begun with, and waits for running handlers and their acknowledgements. Handlers that take longer than
     * {@link ConsumerOptions#closeTimeout} are interrupted, and get one more second to return. Idempotent. Closing the node does this for all of its consumers.
     *
     * <p>A handler may call this. The call then waits for the other handlers, except those that wait for the caller in a
     * {@code close} of their own. So several handlers can close their consumer, each other's, or the node at once.
     */
    @Override
    void close();
}
