package io.sinkron.cache;

import io.sinkron.Refusal;
import io.sinkron.SinkronException;
import org.jspecify.annotations.Nullable;

/** The loader of a cache failed or took too long; its exception, if there is one, is the cause. The key stays absent; the next read loads again. */
@SuppressWarnings("exports") // the annotations are for compilers, which ignore a missing one
public final class LoadFailedException extends SinkronException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception of a refusal, whose text becomes the message.
     *
     * @param refusal the reason and its details
     * @param cause the exception that caused it; null for none
     */
    public LoadFailedException(Refusal refusal, @Nullable Throwable cause) {
        super(refusal);
        initCause(cause);
    }
}
