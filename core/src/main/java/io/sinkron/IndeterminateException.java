package io.sinkron;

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
}
