package io.sinkron.lock;

import io.sinkron.Refusal;
import io.sinkron.SinkronException;

/** The session is unknown or over: all its locks are released. Open a new one and start over. */
public final class SessionExpiredException extends SinkronException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception of a refusal, whose text becomes the message.
     *
     * @param refusal the reason and its details
     */
    public SessionExpiredException(Refusal refusal) {
        super(refusal);
    }
}
