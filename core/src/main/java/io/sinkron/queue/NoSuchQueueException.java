package io.sinkron.queue;

import io.sinkron.Refusal;
import io.sinkron.SinkronException;

/** There is no queue of that name. */
public final class NoSuchQueueException extends SinkronException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception of a refusal, whose text becomes the message.
     *
     * @param refusal the reason and its details
     */
    public NoSuchQueueException(Refusal refusal) {
        super(refusal);
    }
}
