package io.sinkron.outbox;

import io.sinkron.Bytes;
import io.sinkron.queue.Message;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.HexFormat;
import org.jspecify.annotations.NullMarked;

/**
 * A row of the outbox table, including its content. The conversion of a row to a message is part of the stored format:
 * during an upgrade, relays of two releases must give the same row the same deduplication id.
 *
 * @param stored the body and the options, without headers
 * @param age the time since the insert, by the database's clock
 * @param insertedNanos the time of the insert by {@link System#nanoTime}, or slightly earlier
 */
@NullMarked
record Row(RowRef ref, Message<Bytes> stored, String headers, Duration age, long insertedNanos) {
    private static final int HASH_BYTES = 16;

    boolean hasExpired() {
        return !stored.timeToLive().isZero() && remaining(stored.timeToLive()).isZero();
    }

    /** Returns the message to send. Throws an {@link IllegalArgumentException} if the headers are malformed. */
    Message<Bytes> toMessage() {
        String sendId = sendId();
        Message<Bytes> message = new Message<>(
                stored.value(),
                Headers.decode(headers),
                stored.priority(),
                remaining(stored.delay()),
                remaining(stored.timeToLive()),
                sendId,
                stored.group());
        return Headers.stamp(message, ref.key(), sendId);
    }

    private Duration remaining(Duration time) {
        return time.compareTo(age) > 0 ? time.minus(age) : Duration.ZERO;
    }

    String sendId() {
        String id = stored.deduplicationId().isEmpty() ? ref.key() : stored.deduplicationId();
        if (ref.resendToken().isEmpty()) {
            return id;
        }
        try {
            byte[] text = (ref.resendToken() + "/" + id).getBytes(StandardCharsets.UTF_8);
            return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(text), 0, HASH_BYTES);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("This Java runtime lacks SHA-256, which the outbox needs", e);
        }
    }
}
