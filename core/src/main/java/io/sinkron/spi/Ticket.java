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
 * @param step 0 in a ticket of the owner. A sender raises it to put a call behind an earlier one of its own
 */
@NullMarked
public record Ticket(long epoch, long number, long step) {
    /** The ticket of an enqueue that has drawn none. All others are higher. */
    public static final Ticket NONE = new Ticket(0, 0);

    /**
     * Checks the parts.
     *
     * @param epoch 0 or more
     * @param number 0 or more
     * @param step 0 or more
     * @throws IllegalArgumentException if a part is negative
     */
    public Ticket {
        if (epoch < 0 || number < 0 || step < 0) {
            throw new IllegalArgumentException(
                    "a ticket has the parts " + epoch + ", " + number + " and " + step + ", allowed are 0 or more");
        }
    }

    /**
     * Creates a ticket of the owner.
     *
     * @param epoch 0 or more
     * @param number 0 or more
     */
    public Ticket(long epoch, long number) {
        this(epoch, number, 0);
    }

    /**
     * Compares two tickets by their epochs, then by their numbers, and then by their steps.
     *
     * @param other a ticket of the same queue
     * @return whether this ticket is the higher one
     */
    public boolean isAbove(Ticket other) {
        if (epoch != other.epoch) {
            return epoch > other.epoch;
        }
        return number != other.number ? number > other.number : step > other.step;
    }
}
