package io.sinkron.spi;

import io.sinkron.Bytes;
import io.sinkron.common.Arguments;
import io.sinkron.common.MessageBytes;
import io.sinkron.queue.QueueSettings;
import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;

/**
 * A message to be put into a queue.
 *
 * @param body the content
 * @param headers names and texts, kept in the order of the names
 * @param priority 0 to 9, 9 is delivered first
 * @param delayMillis how long it stays hidden at first
 * @param ttlMillis how long it lives at most, 0 for no bound of its own
 * @param dedupId a second message of the same id within the queue's deduplication window is not stored
 * @param group messages of one group are delivered one at a time, in order
 */
public record NewMessage(
        Bytes body,
        Map<String, String> headers,
        int priority,
        long delayMillis,
        long ttlMillis,
        Optional<String> dedupId,
        Optional<String> group) {
    /** The priority of a message that names none. */
    public static final int DEFAULT_PRIORITY = 4;

    private static final int OVERHEAD_BYTES = 64;

    /**
     * Makes a sorted copy of the headers.
     *
     * @param body the content
     * @param headers names and texts, kept in the order of the names
     * @param priority 0 to 9, 9 is delivered first
     * @param delayMillis how long it stays hidden at first
     * @param ttlMillis how long it lives at most, 0 for no bound of its own
     * @param dedupId a second message of the same id within the queue's deduplication window is not stored
     * @param group messages of one group are delivered one at a time, in order
     * @throws IllegalArgumentException if the priority or a time is out of its range; the message names it
     */
    public NewMessage {
        Objects.requireNonNull(body, "body");
        Objects.requireNonNull(dedupId, "dedupId");
        Objects.requireNonNull(group, "group");
        headers = headers.isEmpty() ? Map.of() : Collections.unmodifiableMap(new TreeMap<>(headers));
        Arguments.range("priority", priority, 0, 9);
        Arguments.range("delayMillis", delayMillis, 0, QueueSettings.MAX_DELAY_MILLIS);
        Arguments.range("ttlMillis", ttlMillis, 0, QueueSettings.MAX_DELAY_MILLIS);
    }

    /** {@return about how many bytes the message takes} The limits of requests count these. */
    public int sizeBytes() {
        return OVERHEAD_BYTES + body.size() + sizeBytes(headers);
    }

    /** {@return how much the message counts towards {@link QueueSettings#maxBytes}} */
    public long countedBytes() {
        return MessageBytes.of(body, headers, group);
    }

    static int sizeBytes(Map<String, String> headers) {
        int size = 0;
        for (Map.Entry<String, String> header : headers.entrySet()) {
            size += header.getKey().length() + header.getValue().length();
        }
        return size;
    }

    /**
     * Returns a message with a body and every default.
     *
     * @param body the content
     * @return the message
     */
    public static NewMessage of(Bytes body) {
        return new NewMessage(body, Map.of(), DEFAULT_PRIORITY, 0, 0, Optional.empty(), Optional.empty());
    }
}
