package io.sinkron;

/**
 * The caller gave the call up, as by interrupting its thread. A lock, a session or messages that it would have got are
 * given back. Any other call may still take effect, as {@link #effect} tells.
 */
public final class CancelledException extends SinkronException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception of a refusal, whose text becomes the message.
     *
     * @param refusal the reason and its details
     */
    public CancelledException(Refusal refusal) {
        super(refusal);
    }
}
