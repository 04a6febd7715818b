package io.sinkron.cluster;

import io.sinkron.Refusal;
import io.sinkron.SinkronException;

/** Another change of the cluster's members isn't finished yet. Nothing was done; try again when it is. */
public final class ChangeInProgressException extends SinkronException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception of a refusal, whose text becomes the message.
     *
     * @param refusal the reason and its details
     */
    public ChangeInProgressException(Refusal refusal) {
        super(refusal);
    }
}
