package io.sinkron.lock;

import io.sinkron.Refusal;
import io.sinkron.SinkronException;
import org.jspecify.annotations.NullMarked;

/** The cluster knows no job of that name. The code is {@code no-such-job}. */
@NullMarked
public final class NoSuchJobException extends SinkronException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates an exception whose message is the text of the given refusal.
     *
     * @param refusal the reason and its details
     */
    public NoSuchJobException(Refusal refusal) {
        super(refusal);
    }
}
