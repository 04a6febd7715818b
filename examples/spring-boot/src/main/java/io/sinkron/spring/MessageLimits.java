package io.sinkron.spring;

import io.sinkron.Bytes;
import io.sinkron.common.Limits;
import io.sinkron.queue.Message;
import io.sinkron.queue.QueueSettings;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;

/**
 * The limits that {@link Message} documents. The queue checks them when a message is sent, which is too late to roll
 * its transaction back.
 */
@NullMarked
final class MessageLimits {

    private MessageLimits() {}

    /** @throws IllegalArgumentException if a queue would refuse the message */
    static void check(Message<Bytes> message) {
        range("priority", message.priority(), 0, Limits.MAX_PRIORITY);
        time("delay", message.delay());
        time("timeToLive", message.timeToLive());
        bytes("deduplicationId", message.deduplicationId(), 0, Limits.MAX_ID_BYTES);
        bytes("group", message.group(), 0, Limits.MAX_ID_BYTES);
        range("the number of headers", message.headers().size(), 0, Limits.MAX_HEADERS);
        long bytes = message.value().size();
        for (var header : message.headers().entrySet()) {
            bytes += bytes("a header's name", header.getKey(), 1, Limits.MAX_HEADER_NAME_BYTES);
            bytes += bytes("the header " + header.getKey(), header.getValue(), 0, Limits.MAX_HEADER_VALUE_BYTES);
        }
        range("the number of bytes", bytes, 0, Limits.MAX_SEND_BYTES);
    }

    private static void time(String name, Duration time) {
        Duration longest = Duration.ofMillis(QueueSettings.MAX_DELAY_MILLIS);
        if (time.isNegative() || time.compareTo(longest) > 0) {
            throw new IllegalArgumentException(name + " is " + time + ", allowed are PT0S to " + longest);
        }
    }

    private static int bytes(String name, String text, int least, int most) {
        int bytes = Bytes.utf8(text).size();
        range("the number of bytes of " + name, bytes, least, most);
        return bytes;
    }

    private static void range(String name, long value, long least, long most) {
        if (value < least || value > most) {
            throw new IllegalArgumentException(name + " is " + value + ", allowed are " + least + " to " + most);
        }
    }
}
