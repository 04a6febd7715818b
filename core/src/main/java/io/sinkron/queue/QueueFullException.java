package io.sinkron.queue;

import io.sinkron.Refusal;
import io.sinkron.SinkronException;
import java.util.List;

/**
 * The queue, or the whole cluster, has no room for the messages: none was stored. Try again when consumers have caught
 * up. If the messages alone exceed a bound of the queue, the exception isn't {@linkplain #isRetryable retryable}.
 * A batch with deduplication ids can be retryable although it will never fit, because its messages may be duplicates
 * that need no room. Split such a batch.
 */
public final class QueueFullException extends SinkronException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception of a refusal, whose text becomes the message.
     *
     * @param refusal the reason and its details
     */
    public QueueFullException(Refusal refusal) {
        super(refusal);
    }

    /**
     * Creates the exception of a refusal with a message that says more, such as the name of the queue.
     *
     * @param refusal the reason and its details
     * @param message replaces the refusal's text
     */
    public QueueFullException(Refusal refusal, String message) {
        super(refusal, message, List.of());
    }
}
