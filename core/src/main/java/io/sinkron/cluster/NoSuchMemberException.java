package io.sinkron.cluster;

import io.sinkron.Refusal;
import io.sinkron.SinkronException;

/** A node that the call names doesn't belong to the cluster. Nothing was done. */
public final class NoSuchMemberException extends SinkronException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception of a refusal, whose text becomes the message.
     *
     * @param refusal the reason and its details
     */
    public NoSuchMemberException(Refusal refusal) {
        super(refusal);
    }
}
