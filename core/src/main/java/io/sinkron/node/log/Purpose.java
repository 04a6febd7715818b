package io.sinkron.node.log;

import io.sinkron.node.Asker;
import org.jspecify.annotations.NullMarked;

/** The purpose of a command, which decides where its answer goes. */
@NullMarked
public sealed interface Purpose {
    /** A call of the application. If it has to wait for a lock, it waits for at most {@code waitNanos}. */
    record ClientCall(long call, long waitNanos) implements Purpose {}

    /** A request to the queues or cache entries that are stored in the log. The answer goes to the {@code asker}. */
    record StoreCall(Asker asker) implements Purpose {}

    /**
     * An internal command whose answer is not needed, such as a session expiry or the cancellation of a wait. If
     * {@code leaderOnly} is set, it is not passed on to another leader.
     */
    record Housekeeping(boolean leaderOnly) implements Purpose {}
}
