package io.sinkron;

import java.util.List;

/** It is unknown whether the call had its effect: its answer didn't come in time. Find out by reading, or repeat the call with the same idempotency key. */
public final class IndeterminateException extends SinkronException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception of a refusal, whose text becomes the message.
     *
     * @param refusal the reason and its details
     */
    public IndeterminateException(Refusal refusal) {
        super(refusal);
    }

    /**
     * Creates the exception of a refusal at a node that is in trouble. The message has the refusal's text, and then the
     * codes and messages of the findings.
     *
     * @param refusal the reason and its details
     * @param causes the node's findings that may have caused the refusal
     */
    public IndeterminateException(Refusal refusal, List<Finding> causes) {
        super(refusal, causes);
    }

    /**
     * Creates the exception of a refusal with a message that says more, such as the name of the queue.
     *
     * @param refusal the reason and its details
     * @param message replaces the refusal's text
     * @param causes the node's findings that may have caused the refusal, which are added to the message
     */
    public IndeterminateException(Refusal refusal, String message, List<Finding> causes) {
        super(refusal, message, causes);
    }
}
