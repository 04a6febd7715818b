package io.sinkron.lock;

import io.sinkron.SinkronException;
import java.util.concurrent.CompletableFuture;

/**
 * A session beside the node's own. Open one for another time to live, or to release many locks at once. This node keeps
 * it alive until it is closed;
 * then, or when the node could not extend it in time, all its locks are released. Thread-safe.
 */
public interface LockSession extends LockOperations, AutoCloseable {
    /** {@return the session's id} Keep it secret: it is enough to use the session's locks. */
    String id();

    /**
     * {@return whether the session is surely alive, by this node's own clock} Never true again once it was
     * false.
     */
    boolean isValid();

    /**
     * Tells when the session is over. This node reports a loss by its own clock, before another owner can have the
     * session's locks.
     *
     * @return completes normally when the session is closed, and with a {@link SinkronException} when it is
     *     lost
     */
    CompletableFuture<Void> whenOver();

    /**
     * Ends the session and its candidates, and releases its locks. Open handles and leaders are told of their loss first;
     * their actions and tasks have a second to return. Returns, throws and repeats as {@link LockHandle#close}.
     */
    @Override
    void close();
}
