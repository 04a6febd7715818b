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
 * @param series a random number of that owner. A cluster that takes over a store, or is restored from a backup, can
 *     reach the same epoch again, and counts anew
 * @param number grows with each ticket of that owner
 * @param step 0 in a ticket of the owner. A sender raises it to put a call behind an earlier one of its own
 */
@NullMarked
public record VersionTicket(long epoch, long series, long number, long step) {
    /** The ticket of an enqueue that has drawn none. All others are higher. */
    public static final VersionTicket NONE = new VersionTicket(0, 0, 0, 0);

    /**
     * Checks the parts.
     *
     * @param epoch 0 or more
     * @param series any number
     * @param number 0 or more
     * @param step 0 or more
     * @throws IllegalArgumentException if the epoch, the number or the step is negative
     */
    public VersionTicket {
        if (epoch < 0 || number < 0 || step < 0) {
            throw new IllegalArgumentException("a VersionTicket has the epoch " + epoch + ", the number " + number
                    + " and the step " + step + ", but none of them may be negative");
        }
    }

    /**
     * Compares two tickets by their epochs, then by their numbers, and then by their steps. Of two series in one epoch
     * neither is higher, so the version that arrives later stays.
     *
     * @param other a ticket of the same queue
     * @return whether this ticket is the higher one
     */
    public boolean isAbove(VersionTicket other) {
        if (epoch != other.epoch) {
            return epoch > other.epoch;
        }
        return series == other.series && (number != other.number ? number > other.number : step > other.step);
    }
}
