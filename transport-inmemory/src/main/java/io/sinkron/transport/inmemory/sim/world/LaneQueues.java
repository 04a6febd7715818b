package io.sinkron.transport.inmemory.sim.world;

import io.sinkron.spi.Message;
import io.sinkron.spi.Message.Lane;
import io.sinkron.wire.RepeatFilter;
import java.util.ArrayDeque;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * The messages that wait to be sent over a rate-limited link, in one direction between two members. Each {@link Lane}
 * (a class of traffic) is modelled as a TCP connection with a bounded buffer, and the lanes that have something to send
 * share the link equally. All lanes but the control lane use a {@link RepeatFilter} to drop retransmissions of data
 * that is still in transit. Not thread-safe.
 */
@NullMarked
final class LaneQueues {
    private static final long MAX_BYTES = 64 << 20;

    /** The longest time that one lane sends before another may: the duration of one packet at 1 Mbit/s. */
    private static final long TURN_NANOS = 12_000_000;

    private final Scheduler scheduler;
    private final Map<Lane, Queue> lanes = new EnumMap<>(Lane.class);
    private boolean isSending;

    /**
     * Keeps a lane that was idle from monopolizing the link. The lane that has had the least sending time sends next,
     * and this field holds that time as of the latest choice. When an idle lane gets a message, its sending time is
     * raised to at least this value.
     */
    private long servedNanos;

    private record Waiting(int bytes, long nanos, Runnable sent) {}

    private static final class Queue {
        final ArrayDeque<Waiting> messages = new ArrayDeque<>();
        final RepeatFilter repeats = new RepeatFilter();
        long bytes;
        long servedNanos;

        /** How much sending time the first message has had so far. */
        long doneNanos;
    }

    LaneQueues(Scheduler scheduler) {
        this.scheduler = scheduler;
    }

    /** Returns a message without the parts that are already in transit; empty if nothing remains. */
    Optional<Message> withoutRepeats(Message message) {
        Queue queue = lanes.get(message.lane());
        return queue == null ? Optional.of(message) : queue.repeats.withoutRepeats(message, scheduler.nowNanos());
    }

    /**
     * Queues a message; returns false if its lane is full.
     *
     * @param nanos how long the message occupies the link
     * @param roundTripNanos how long after sending the sender can learn that the message has arrived
     * @param sent runs when its last byte has left
     */
    boolean add(Message message, int bytes, long nanos, long roundTripNanos, Runnable sent) {
        Queue queue = lanes.computeIfAbsent(message.lane(), first -> new Queue());
        if (queue.bytes + bytes > MAX_BYTES) {
            return false;
        }
        queue.servedNanos = Math.max(queue.servedNanos, servedNanos);
        queue.bytes += bytes;
        long number = message.lane() == Lane.CONTROL ? 0 : queue.repeats.sent(message, bytes, scheduler.nowNanos());
        queue.messages.add(new Waiting(bytes, nanos, () -> {
            sent.run();
            if (number != 0) {
                scheduler.after(
                        RepeatFilter.ASK_NANOS + roundTripNanos,
                        () -> queue.repeats.arrived(number, scheduler.nowNanos()));
            }
        }));
        if (!isSending) {
            turn();
        }
        return true;
    }

    private void turn() {
        Queue next = null;
        for (Queue queue : lanes.values()) {
            if (!queue.messages.isEmpty() && (next == null || queue.servedNanos < next.servedNanos)) {
                next = queue;
            }
        }
        isSending = next != null;
        if (next != null) {
            send(next);
        }
    }

    private void send(Queue queue) {
        Waiting first = queue.messages.getFirst();
        long nanos = Math.min(TURN_NANOS, first.nanos - queue.doneNanos);
        servedNanos = queue.servedNanos;
        queue.servedNanos += nanos;
        queue.doneNanos += nanos;
        scheduler.after(nanos, () -> {
            if (queue.doneNanos == first.nanos) {
                queue.doneNanos = 0;
                queue.bytes -= queue.messages.remove().bytes;
                first.sent.run();
            }
            turn();
        });
    }
}
