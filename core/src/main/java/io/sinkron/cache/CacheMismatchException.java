package io.sinkron.cache;

import io.sinkron.Refusal;
import io.sinkron.SinkronException;

/** A cache is used with other codecs or options than here: nothing was read or written. The message names both. */
public final class CacheMismatchException extends SinkronException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception of a refusal, whose text becomes the message.
     *
     * @param refusal the reason and its details
     */
    public CacheMismatchException(Refusal refusal) {
        super(refusal);
    }
}
