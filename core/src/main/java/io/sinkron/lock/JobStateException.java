package io.sinkron.lock;

import io.sinkron.Refusal;
import io.sinkron.SinkronException;
import org.jspecify.annotations.NullMarked;

/** The job's state doesn't allow the action, such as a rerun of a paused job. The code is {@code job-state}. */
@NullMarked
public final class JobStateException extends SinkronException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates an exception whose message is the text of the given refusal.
     *
     * @param refusal the reason and its details
     */
    public JobStateException(Refusal refusal) {
        super(refusal);
    }
}
