package io.sinkron;

import io.sinkron.queue.QueueFullException;

/**
 * The cluster's replicated state has reached its budget. Requests that would add to it are refused; reads, acknowledgements, releases and deletes go on. Nothing was done; try again when
 * consumers have caught up or something was deleted. Messages that don't fit are refused with {@link QueueFullException}.
 *
 * @see Sinkron.Builder#stateBudget
 */
public final class StateFullException extends UnavailableException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception of a refusal, whose text becomes the message.
     *
     * @param refusal the reason and its details
     */
    public StateFullException(Refusal refusal) {
        super(refusal);
    }
}
