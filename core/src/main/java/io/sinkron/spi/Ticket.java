package io.sinkron.spi;

import org.jspecify.annotations.NullMarked;

/**
 * The rank of a {@linkplain QueueOp.Enqueue.Kind#LATEST version} among those of its group. A store keeps the ticket with
 * the version, and only compares it.
 *
 * <p>The order of arrival can't tell which version is the latest, because the request of a call that was given up may
 * arrive after that of a later call. So a sender first draws a ticket from the queue's owner. That ticket is higher than
 * all that the queue's senders had got before it asked.
 *
 * @param epoch the epoch of the owner's claim
 * @param number grows with each ticket of that owner
 */
@NullMarked
public record Ticket(long epoch, long number) {
    /** The ticket of an enqueue that has drawn none. All others are higher. */
    public static final Ticket NONE = new Ticket(0, 0);

    /**
     * Checks the parts.
     *
     * @param epoch 0 or more
     * @param number 0 or more
     * @throws IllegalArgumentException if a part is negative
     */
    public Ticket {
        if (epoch < 0 || number < 0) {
            throw new IllegalArgumentException(
                    "a ticket has the epoch " + epoch + " and the number " + number + ", allowed are 0 or more");
        }
    }

    /**
     * Compares two tickets by their epochs, and then by their numbers.
     *
     * @param other a ticket of the same queue
     * @return whether this ticket is the higher one
     */
    public boolean isAbove(Ticket other) {
        return epoch == other.epoch ? number > other.number : epoch > other.epoch;
    }
}
