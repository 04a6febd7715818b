package io.sinkron.service;

import io.sinkron.common.Command.CommandBody;
import io.sinkron.node.Call;
import org.jspecify.annotations.NullMarked;

/** A step of an {@link Operation}: a call to the node that has no id and no deadline yet. */
@NullMarked
@FunctionalInterface
public interface Request {
    /** Creates the call with the given id and deadline. */
    Call toCall(long id, long deadlineNanos);

    /**
     * Returns the request that submits a command to the log. If the command acquires a lock, it doesn't wait for a lock
     * that is held.
     */
    static Request replicate(CommandBody command) {
        return (id, deadline) -> new Call.Replicate(id, deadline, command, 0);
    }
}
