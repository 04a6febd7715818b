package io.sinkron.transport.netty;

import io.sinkron.spi.Message;
import io.sinkron.wire.RepeatFilter;
import java.util.ArrayDeque;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Tracks which messages to another member are still in transit, so that a {@link RepeatFilter} can drop their
 * retransmissions. The peer answers pings in order, so each answer proves that all messages before that ping have
 * arrived. Thread-safe.
 */
@NullMarked
final class UnderWay {
    private final RepeatFilter filter = new RepeatFilter();

    /** The value of {@link #handled} at each unanswered ping. */
    private final ArrayDeque<Long> pings = new ArrayDeque<>();

    /** The number of messages that were written or dropped. */
    private long handled;

    synchronized Optional<Message> withoutRepeats(Message message) {
        return filter.withoutRepeats(message, System.nanoTime());
    }

    synchronized void queued(Message message, int bytes) {
        filter.sent(message, bytes, System.nanoTime());
    }

    synchronized void written(long messages) {
        handled += messages;
    }

    /**
     * Notes that this many messages were dropped. All earlier messages may have been lost too, so their retransmissions
     * are no longer filtered out.
     */
    synchronized void lost(long messages) {
        handled += messages;
        filter.lost(handled);
        filter.reconnected();
    }

    synchronized void pinged() {
        pings.add(handled);
    }

    synchronized void answered() {
        if (!pings.isEmpty()) {
            filter.arrived(pings.remove(), System.nanoTime());
        }
    }

    /** Forgets the unanswered pings when a new connection opens, because they will never be answered. */
    synchronized void connected() {
        pings.clear();
    }
}
