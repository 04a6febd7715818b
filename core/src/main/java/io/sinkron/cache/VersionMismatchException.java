package io.sinkron.cache;

import io.sinkron.Refusal;
import io.sinkron.SinkronException;

/** The key has another version than {@link PutOptions#ifVersion} asks for: nothing was written. */
public final class VersionMismatchException extends SinkronException {
    private static final long serialVersionUID = 1L;

    private final long version;

    /**
     * Creates the exception of a refusal, whose text becomes the message.
     *
     * @param refusal the reason and its details
     * @param version the version that the key has; 0 if it is absent
     */
    public VersionMismatchException(Refusal refusal, long version) {
        super(refusal);
        this.version = version;
    }

    /** {@return the version that the key has; 0 if it is absent} */
    public long version() {
        return version;
    }
}
