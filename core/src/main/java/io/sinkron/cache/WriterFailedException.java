package io.sinkron.cache;

import io.sinkron.Refusal;
import io.sinkron.SinkronException;
import org.jspecify.annotations.Nullable;

/**
 * The writer of a cache failed or took too long; its exception, if there is one, is the cause. It is unknown whether
 * the application's store has the write. The cache doesn't get the value.
 */
@SuppressWarnings("exports") // the annotations are for compilers, which ignore a missing one
public final class WriterFailedException extends SinkronException {
    private static final long serialVersionUID = 1L;

    private final boolean isWithdrawn;

    /**
     * Creates the exception of a refusal, whose text becomes the message.
     *
     * @param refusal the reason and its details
     * @param isWithdrawn whether the cache surely doesn't have the value any more
     * @param cause the exception that caused it; null for none
     */
    public WriterFailedException(Refusal refusal, boolean isWithdrawn, @Nullable Throwable cause) {
        super(refusal);
        this.isWithdrawn = isWithdrawn;
        initCause(cause);
    }

    /** {@return whether the cache was left without the value} That is true of every failure that a cache reports. */
    public boolean isWithdrawn() {
        return isWithdrawn;
    }
}
