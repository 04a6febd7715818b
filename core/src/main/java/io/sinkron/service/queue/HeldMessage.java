package io.sinkron.service.queue;

import io.sinkron.spi.QueueAnswer;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * A message that a subscription has received, with its deadlines on this node's clock. Its visibility timeout and its
 * remaining time to live are measured from when the receive request was sent, so they expire here before they expire in
 * the queue's store. An extension restarts the visibility timeout from when that request was sent. Thread-safe.
 *
 * <p>A <em>suspect</em> is a message that may have crashed an earlier consumer. A <em>lost</em> delivery is one that
 * ended without an ack or a reported failure.
 */
@NullMarked
final class HeldMessage<T> {
    /**
     * How long a message stays invisible to other consumers after it was received or last extended. With default
     * settings, a dead node's session expires sooner, which also returns the message.
     */
    static final Duration VISIBILITY = Duration.ofSeconds(60);

    /** How long a received message may wait for a free handler before it is returned to the queue. */
    static final long HOLD_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /**
     * The part of {@link #VISIBILITY} on which the consumer relies. The last tenth is a margin for clock drift, and for
     * an interrupted handler to stop.
     */
    private static final long SAFE_NANOS = VISIBILITY.toNanos() / 10 * 9;

    private static final long FIRST_ALONE_NANOS = TimeUnit.SECONDS.toNanos(3);
    private static final int MOST_TRIPLINGS = 7;

    private final ReceivedMessage<T> message;
    private final QueueAnswer.Delivery delivery;
    private final long askedNanos;
    private final long arrivedNanos;
    private volatile long untilNanos;

    /**
     * @param askedNanos when the receive was sent
     * @param arrivedNanos when its answer came
     */
    HeldMessage(ReceivedMessage<T> message, long askedNanos, long arrivedNanos) {
        this.message = message;
        this.delivery = message.received();
        this.askedNanos = askedNanos;
        this.arrivedNanos = arrivedNanos;
        this.untilNanos = askedNanos + SAFE_NANOS;
    }

    ReceivedMessage<T> message() {
        return message;
    }

    String receipt() {
        return delivery.receipt();
    }

    int sizeBytes() {
        return delivery.sizeBytes();
    }

    long arrivedNanos() {
        return arrivedNanos;
    }

    /** Returns the time until which no other consumer can get the message, unless the session ends. */
    long untilNanos() {
        return untilNanos;
    }

    /** Restarts the visibility timeout after a successful extension, whose request was sent at {@code sentNanos}. */
    void extendedFrom(long sentNanos) {
        untilNanos = sentNanos + SAFE_NANOS;
    }

    /** Whether the delivery's visibility timeout or the message's time to live may have expired. */
    boolean mayHaveExpired(long nowNanos) {
        long deliveredMillis = delivery.visibleUntilMillis() - VISIBILITY.toMillis();
        long lifeNanos = TimeUnit.MILLISECONDS.toNanos(delivery.expiresAtMillis() - deliveredMillis);
        return nowNanos - untilNanos >= 0 || (delivery.expiresAtMillis() != 0 && nowNanos - askedNanos >= lifeNanos);
    }

    /**
     * Whether the message may have crashed a consumer. The queue's store normally marks such a message. Some stores
     * don't, so a message with two or more lost deliveries is a suspect too.
     */
    boolean isSuspect() {
        return delivery.isSuspect() || lostDeliveries() >= 2;
    }

    /**
     * Returns the longest time for which the consumer receives no other messages while it handles this suspect, so that
     * a crash can be attributed to it. The time is short at first, because most suspects are harmless. It triples with
     * each lost delivery after the first, up to a limit, so that it eventually covers a crash that happens late in the
     * handler.
     */
    long aloneNanos() {
        long nanos = FIRST_ALONE_NANOS;
        for (int i = 1; i < lostDeliveries() && i <= MOST_TRIPLINGS; i++) {
            nanos *= 3;
        }
        return nanos;
    }

    private int lostDeliveries() {
        return delivery.deliveries() - 1 - delivery.failures();
    }

    @Override
    public String toString() {
        return message.toString();
    }
}
