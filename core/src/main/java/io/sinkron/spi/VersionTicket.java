package io.sinkron.spi;

import org.jspecify.annotations.NullMarked;

/**
 * Orders the {@linkplain QueueOp.Enqueue.Kind#LATEST versions} of a message group, which are the messages sent with
 * {@code sendLatest}. A store keeps the ticket with the message, and only ever compares it with other tickets.
 *
 * <p>The order of arrival can't tell which version is the latest, because the request of a call that timed out may
 * arrive after that of a later call. A sender therefore first gets a ticket from the queue's <em>owner</em>, the member
 * that serves the queue. That ticket is higher than every ticket issued for the queue before the sender asked.
 *
 * @param epoch the epoch with which the owner claimed the queue in the store; a later owner has a higher one
 * @param series a random number that the owner has chosen. It is needed because a cluster that takes over a store, or
 *     is restored from a backup, can reach the same epoch again and restart its numbering
 * @param number increases with each ticket that the owner issues
 * @param step 0 in a ticket as the owner issues it. A sender increases it to order a call after an earlier call of its
 *     own
 */
@NullMarked
public record VersionTicket(long epoch, long series, long number, long step) {
    /** The placeholder for an enqueue without a ticket. Every real ticket is higher. */
    public static final VersionTicket NONE = new VersionTicket(0, 0, 0, 0);

    /**
     * Creates a ticket, and validates its components.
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
     * Compares two tickets by epoch, then by number, and then by step. If they have the same epoch but different
     * series, neither is higher, so the store keeps the version that arrives later.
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
