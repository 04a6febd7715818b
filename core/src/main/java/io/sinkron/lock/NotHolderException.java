package io.sinkron.lock;

import io.sinkron.Refusal;
import io.sinkron.SinkronException;

/** The owner does not hold the lock, or not with that token. Nothing was changed; another owner may hold the lock. */
public final class NotHolderException extends SinkronException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception of a refusal, whose text becomes the message.
     *
     * @param refusal the reason and its details
     */
    public NotHolderException(Refusal refusal) {
        super(refusal);
    }
}
