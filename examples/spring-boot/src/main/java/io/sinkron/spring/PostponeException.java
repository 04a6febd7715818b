package io.sinkron.spring;

import io.sinkron.queue.Delivery;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/**
 * Lets a {@link QueueListener} method postpone its message, as {@link Delivery#postpone} does. The message is delivered
 * again after the delay, and the attempt doesn't count as a failure. Like other unchecked exceptions, it rolls the
 * method's transaction back.
 *
 * <pre>
 * &#64;QueueListener("payouts")
 * public void pay(Payout payout) {
 *     if (bank.isClosed()) {
 *         throw new PostponeException(Duration.ofMinutes(10));
 *     }
 * }
 * </pre>
 */
@NullMarked
public final class PostponeException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** How long the message stays hidden. */
    private final Duration delay;

    /**
     * Creates the exception, without a stack trace.
     *
     * @param delay how long the message stays hidden, from zero to 30 days
     */
    public PostponeException(Duration delay) {
        super("The message is postponed by " + delay, null, false, false);
        this.delay = Objects.requireNonNull(delay, "delay");
    }

    /** {@return how long the message stays hidden} */
    public Duration delay() {
        return delay;
    }
}
