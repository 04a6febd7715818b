package io.sinkron;

/** The idempotency key was used before for another request: nothing was done. */
public final class IdempotencyMismatchException extends SinkronException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception of a refusal, whose text becomes the message.
     *
     * @param refusal the reason and its details
     */
    public IdempotencyMismatchException(Refusal refusal) {
        super(refusal);
    }
}
