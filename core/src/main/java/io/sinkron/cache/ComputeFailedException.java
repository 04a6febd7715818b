package io.sinkron.cache;

import io.sinkron.Refusal;
import io.sinkron.SinkronException;
import org.jspecify.annotations.Nullable;

/** The function of a computed update failed; its exception is the cause. Nothing was written. */
@SuppressWarnings("exports") // the annotations are for compilers, which ignore a missing one
public final class ComputeFailedException extends SinkronException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception of a refusal, whose text becomes the message.
     *
     * @param refusal the reason and its details
     * @param cause the exception that caused it; null for none
     */
    public ComputeFailedException(Refusal refusal, @Nullable Throwable cause) {
        super(refusal);
        initCause(cause);
    }
}
