package io.sinkron.cache;

import io.sinkron.Refusal;
import io.sinkron.Sinkron;
import io.sinkron.SinkronException;

/** The cache was closed at this node: nothing was done. Open it again with {@link Sinkron#cache(CacheConfig)}. */
public final class CacheClosedException extends SinkronException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception of a refusal, whose text becomes the message.
     *
     * @param refusal the reason and its details
     */
    public CacheClosedException(Refusal refusal) {
        super(refusal);
    }
}
