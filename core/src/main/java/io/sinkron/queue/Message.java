package io.sinkron.queue;

import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * A message to be sent to a {@link MessageQueue}, with its options. Immutable; each method with an argument returns a changed copy.
 *
 * <pre>{@code
 * orders.send(Message.of(order).deduplicationId(order.id()).delay(Duration.ofMinutes(5)));
 * }</pre>
 *
 * @param <T> the type of the content
 * @param value the content
 * @param headers names and texts for the consumer: at most 32, names up to 128 bytes, texts up to 1 024
 * @param priority 0 to 9; 9 is delivered first; default 4
 * @param delay how long the message stays hidden at first, up to 30 days; default zero
 * @param timeToLive how long the message lives at most, up to 30 days; zero, the default, for the queue's own retention
 * @param deduplicationId a second message with the same id within the queue's window is not stored; up to 128 bytes; empty, the default, for none
 * @param group messages of one group are delivered one at a time, in the order they were sent; up to 128 bytes; empty, the default, for none
 */
public record Message<T>(
        T value,
        Map<String, String> headers,
        int priority,
        Duration delay,
        Duration timeToLive,
        String deduplicationId,
        String group) {
    private static final int DEFAULT_PRIORITY = 4;

    /**
     * Rejects missing parts; ranges are checked when the message is sent.
     *
     * @param value the content
     * @param headers names and texts for the consumer: at most 32, names up to 128 bytes, texts up to 1 024
     * @param priority 0 to 9
     * @param delay zero to 30 days
     * @param timeToLive 1 ms to 30 days; zero for ever
     * @param deduplicationId a second message with the same id within the queue's window is not stored
     * @param group messages of one group are delivered one at a time, in the order they were sent
     */
    public Message {
        Objects.requireNonNull(value, "value");
        Objects.requireNonNull(delay, "delay");
        Objects.requireNonNull(timeToLive, "timeToLive");
        Objects.requireNonNull(deduplicationId, "deduplicationId");
        Objects.requireNonNull(group, "group");
        headers = Collections.unmodifiableMap(new TreeMap<>(headers));
    }

    /**
     * Makes a message with every default.
     *
     * @param <T> the type of the content
     * @param value the content
     * @return the changed copy
     */
    public static <T> Message<T> of(T value) {
        return new Message<>(value, Map.of(), DEFAULT_PRIORITY, Duration.ZERO, Duration.ZERO, "", "");
    }

    /**
     * Adds a header.
     *
     * @param name 1 to 128 bytes of UTF-8
     * @param text up to 1 024 bytes of UTF-8
     * @return the changed copy
     */
    public Message<T> header(String name, String text) {
        Map<String, String> more = new TreeMap<>(headers);
        more.put(Objects.requireNonNull(name, "name"), Objects.requireNonNull(text, "text"));
        return new Message<>(value, more, priority, delay, timeToLive, deduplicationId, group);
    }

    /**
     * Sets the priority. It doesn't let a message overtake in its {@linkplain #group(String) group}: a group has the
     * priority of its first message.
     *
     * @param newPriority 0 to 9; 9 is delivered first
     * @return the changed copy
     */
    public Message<T> priority(int newPriority) {
        return new Message<>(value, headers, newPriority, delay, timeToLive, deduplicationId, group);
    }

    /**
     * Hides the message for a while.
     *
     * @param newDelay zero to 30 days
     * @return the changed copy
     */
    public Message<T> delay(Duration newDelay) {
        return new Message<>(value, headers, priority, newDelay, timeToLive, deduplicationId, group);
    }

    /**
     * Bounds the message's life in the queue that it is sent to. A dead letter or a redriven message loses this limit. If
     * a late message would do harm, also send its deadline in a header, and check it in the handler.
     *
     * @param newTimeToLive 1 ms to 30 days
     * @return the changed copy
     */
    public Message<T> timeToLive(Duration newTimeToLive) {
        return new Message<>(value, headers, priority, delay, newTimeToLive, deduplicationId, group);
    }

    /**
     * Stores the message once, however often it is sent within the queue's
     * {@linkplain QueueSettings#deduplicationWindow window}, 24 hours by default. The id stays used even if the
     * message has been handled, cancelled or purged, or has expired.
     *
     * @param id 1 to 128 bytes of UTF-8
     * @return the changed copy
     */
    public Message<T> deduplicationId(String id) {
        return new Message<>(value, headers, priority, delay, timeToLive, id, group);
    }

    /**
     * Puts the message into a group.
     *
     * @param newGroup 1 to 128 bytes of UTF-8
     * @return the changed copy
     */
    public Message<T> group(String newGroup) {
        return new Message<>(value, headers, priority, delay, timeToLive, deduplicationId, newGroup);
    }
}
