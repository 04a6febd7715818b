package io.sinkron.service.queue;

import org.jspecify.annotations.NullMarked;

/**
 * How many messages a subscription may hold ahead of its handlers: as many as they begin within half of
 * {@link HeldMessage#HOLD_NANOS} at their recent speed. The other half absorbs the variation. Not thread-safe.
 */
@NullMarked
final class PrefetchWindow {
    /** The most bytes of messages that wait for busy handlers. */
    static final long MAX_BYTES = 4 << 20;

    private static final long TARGET_NANOS = HeldMessage.HOLD_NANOS / 2;

    /** A longer run counts as this, so that a single one closes the window only briefly. */
    private static final long LONGEST_SAMPLE_NANOS = 2 * HeldMessage.HOLD_NANOS;

    /** A new sample has this part of the weight in an average. */
    private static final int SAMPLE_PART = 8;

    /** By how much the window may grow with each handled message: one quick message doesn't open it wide. */
    private static final int GROWTH = 8;

    private final int prefetch;

    /** Moving averages; 0 before the first sample. */
    private long handlerNanos;

    private long messageBytes;

    /** The bound that the messages handled since the last {@link #reset} have earned. */
    private int earned;

    /** @param prefetch the upper bound */
    PrefetchWindow(int prefetch) {
        this.prefetch = prefetch;
    }

    /** Takes the size of a received message. A larger one counts at once, because the next may be as large. */
    void received(int bytes) {
        messageBytes = Math.max(bytes, average(messageBytes, bytes));
    }

    /** Takes the time that a handler took. */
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

    /** Whether handlers are known to be so quick that a round trip before each would slow them. */
    boolean isFast() {
        return handlerNanos != 0 && handlerNanos <= TARGET_NANOS;
    }

    /**
     * Whether a receive should wait until these messages have begun. A receive beside them gets half a window for its
     * round trip, and one after them a whole window. That is more per second if they take less than half a round trip.
     */
    boolean isTooEarly(int waiting, long roundTripNanos) {
        return handlerNanos != 0 && waiting * handlerNanos <= roundTripNanos / 2;
    }

    /** Returns the window's size for this many handlers that make progress. */
    int size(int handlers) {
        if (earned == 0) {
            return 0;
        }
        long byTime = handlers * TARGET_NANOS / handlerNanos;
        return (int) Math.min(earned, Math.min(byTime, MAX_BYTES / Math.max(1, messageBytes)));
    }
}
