package io.sinkron.service.queue;

import io.sinkron.common.Limits;
import io.sinkron.spi.QueueOp;
import org.jspecify.annotations.NullMarked;

/**
 * Computes a subscription's <em>window</em>, the number of messages that it may prefetch. A prefetched message goes
 * back to the queue if it waits for a handler longer than {@link HeldMessage#HOLD_NANOS}. The window therefore holds at
 * most as many messages as the handlers start in half of that time, at their recent speed. The other half is a margin
 * for changes in speed. Not thread-safe.
 */
@NullMarked
final class PrefetchWindow {
    /** The maximum total size of the prefetched messages. */
    static final long MAX_BYTES = Limits.MAX_PREFETCH_BYTES;

    private static final long TARGET_NANOS = HeldMessage.HOLD_NANOS / 2;

    /** Handler times are capped at this value, so that a single slow run shrinks the window only briefly. */
    private static final long LONGEST_SAMPLE_NANOS = 2 * HeldMessage.HOLD_NANOS;

    /** A new sample has a weight of 1/8 in a moving average. */
    private static final int SAMPLE_PART = 8;

    /** How much {@link #earned} grows per handled message, so that one fast run doesn't open the window fully. */
    private static final int GROWTH = 8;

    private final int prefetch;

    /** The moving average of the time that a handler takes per message; 0 before the first sample. */
    private long handlerNanos;

    private long messageBytes;

    /** The most bytes that the next receive may ask for. */
    private long answerBytes = QueueOp.PAGE_BYTES;

    /** An upper bound on the window, which grows with each message handled since the last {@link #reset}. */
    private int earned;

    /** @param prefetch the consumer's configured maximum of prefetched messages */
    PrefetchWindow(int prefetch) {
        this.prefetch = prefetch;
    }

    /**
     * Adds a received message's size to the moving average. After a larger message, the average jumps to that size,
     * because the next message may be just as large.
     */
    void received(int bytes) {
        messageBytes = Math.max(bytes, average(messageBytes, bytes));
    }

    /**
     * Records the size and duration of a receive. The next one asks for more than a page only as far as that would
     * arrive in {@link HeldMessage#HOLD_NANOS}, so that consumers on slow links don't fill their member's buffers.
     */
    void answered(long bytes, long nanos) {
        answerBytes = Math.clamp(bytes * HeldMessage.HOLD_NANOS / Math.max(1, nanos), QueueOp.PAGE_BYTES, MAX_BYTES);
    }

    /** Returns how many messages of the recent size fit into one answer. */
    int answerSize() {
        return (int) Math.max(1, answerBytes / Math.max(1, messageBytes));
    }

    /** Records how long a handler took for one message. */
    void handled(long nanos) {
        handlerNanos = Math.max(1, average(handlerNanos, Math.min(nanos, LONGEST_SAMPLE_NANOS)));
        earned = Math.min(prefetch, earned + GROWTH);
    }

    private static long average(long before, long sample) {
        return before == 0 ? sample : before + (sample - before) / SAMPLE_PART;
    }

    /** Closes the window, because messages have waited too long. It grows again as handlers finish. */
    void reset() {
        earned = 0;
    }

    /** Whether the handlers are known to be so fast that a round trip before each message would slow them down. */
    boolean isFast() {
        return handlerNanos != 0 && handlerNanos <= TARGET_NANOS;
    }

    /**
     * Whether to postpone the next receive until handlers have taken the {@code waiting} prefetched messages. A
     * subscription normally refills its window as soon as it is half empty. If handling the remaining messages takes at
     * most half a round trip, it is faster to let the window drain, and then refill all of it with one receive.
     */
    boolean isTooEarly(int waiting, long roundTripNanos) {
        return handlerNanos != 0 && waiting * handlerNanos <= roundTripNanos / 2;
    }

    /** Returns how many messages may be prefetched, given the number of handlers that aren't stuck in a slow run. */
    int size(int handlers) {
        if (earned == 0) {
            return 0;
        }
        long byTime = handlers * TARGET_NANOS / handlerNanos;
        return (int) Math.min(earned, Math.min(byTime, MAX_BYTES / Math.max(1, messageBytes)));
    }
}
