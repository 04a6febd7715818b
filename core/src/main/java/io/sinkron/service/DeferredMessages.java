package io.sinkron.service;

import io.sinkron.BadRequestException;
import io.sinkron.Bytes;
import io.sinkron.Codec;
import io.sinkron.common.Arguments;
import io.sinkron.common.Limits;
import io.sinkron.queue.Message;
import io.sinkron.queue.QueueSettings;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;

/**
 * Encodes and validates messages that will be sent after a transaction has committed, so that an invalid message fails
 * while the transaction can still roll back. The queue itself checks a message only when it is sent.
 */
@NullMarked
public final class DeferredMessages {
    private DeferredMessages() {}

    /**
     * Returns the message with a copy of its encoded value. Throws an {@link IllegalArgumentException} if the encoder
     * fails.
     */
    public static <T> Message<Bytes> encode(String queue, Message<T> message, Codec.Conversion<T, byte[]> encoder) {
        Bytes body;
        try {
            body = Bytes.copyOf(encoder.apply(message.value()));
        } catch (Exception failed) {
            throw new IllegalArgumentException(
                    "A " + message.value().getClass().getName() + " for the queue '" + queue + "' can't be encoded",
                    failed);
        }
        return new Message<>(
                body,
                message.headers(),
                message.priority(),
                message.delay(),
                message.timeToLive(),
                message.deduplicationId(),
                message.group());
    }

    /** Throws a {@link BadRequestException} if the message exceeds a limit that {@link Message} documents. */
    public static void check(Message<Bytes> message) {
        Arguments.range("priority", message.priority(), 0, Limits.MAX_PRIORITY);
        time("delay", message.delay());
        time("timeToLive", message.timeToLive());
        bytes("deduplicationId", message.deduplicationId(), 0, Limits.MAX_ID_BYTES);
        bytes("group", message.group(), 0, Limits.MAX_ID_BYTES);
        Arguments.range("the number of headers", message.headers().size(), 0, Limits.MAX_HEADERS);
        long bytes = message.value().size();
        for (var header : message.headers().entrySet()) {
            bytes += bytes("a header's name", header.getKey(), 1, Limits.MAX_HEADER_NAME_BYTES);
            bytes += bytes("the header " + header.getKey(), header.getValue(), 0, Limits.MAX_HEADER_VALUE_BYTES);
        }
        Arguments.range("the number of bytes", bytes, 0, Limits.MAX_SEND_BYTES);
    }

    private static void time(String name, Duration time) {
        Duration longest = Duration.ofMillis(QueueSettings.MAX_DELAY_MILLIS);
        if (time.isNegative() || time.compareTo(longest) > 0) {
            throw Arguments.bad(name, name + " is " + time + ", but must be between PT0S and " + longest);
        }
    }

    private static int bytes(String name, String text, int least, int most) {
        int bytes = Bytes.utf8(text).size();
        Arguments.range("the number of bytes of " + name, bytes, least, most);
        return bytes;
    }
}
