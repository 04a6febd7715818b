package io.sinkron;

import org.jspecify.annotations.Nullable;

/** A codec failed on a key or a value; its exception is the cause. Nothing was written. */
@SuppressWarnings("exports") // the annotations are for compilers, which ignore a missing one
public final class CodecException extends SinkronException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception of a refusal, whose text becomes the message.
     *
     * @param refusal the reason and its details
     * @param cause the exception that caused it; null for none
     */
    public CodecException(Refusal refusal, @Nullable Throwable cause) {
        super(refusal);
        initCause(cause);
    }
}
