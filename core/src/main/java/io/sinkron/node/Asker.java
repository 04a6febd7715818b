package io.sinkron.node;

import io.sinkron.Answer;
import org.jspecify.annotations.NullMarked;

/**
 * A callback for the answer to a request that a component has made to the log or to a store. The callback is attached
 * to the request, so the answer needs no routing. It is called on the thread that runs the node's state machine.
 */
@NullMarked
@FunctionalInterface
public interface Asker {
    /** Receives the answer. Called at most once. */
    void answered(Answer answer, long now);
}
