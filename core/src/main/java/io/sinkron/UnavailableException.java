package io.sinkron;

import java.util.List;

/**
 * The cluster, or the part of it that the call needs, can't be reached at present. Nothing was done. Try again after a pause, unless {@link #isRetryable} is false: then this node is closed.
 */
public sealed class UnavailableException extends SinkronException permits StateFullException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception of a refusal, whose text becomes the message.
     *
     * @param refusal the reason and its details
     */
    public UnavailableException(Refusal refusal) {
        super(refusal);
    }

    /**
     * Creates the exception of a refusal at a node that is in trouble. The message has the refusal's text, and then the
     * codes and messages of the findings.
     *
     * @param refusal the reason and its details
     * @param causes the node's findings that may have caused the refusal
     */
    public UnavailableException(Refusal refusal, List<Finding> causes) {
        super(refusal, causes);
    }

    /**
     * Creates the exception of a refusal with a message that says more, such as the name of the queue.
     *
     * @param refusal the reason and its details
     * @param message replaces the refusal's text
     * @param causes the node's findings that may have caused the refusal, which are added to the message
     */
    public UnavailableException(Refusal refusal, String message, List<Finding> causes) {
        super(refusal, message, causes);
    }
}
