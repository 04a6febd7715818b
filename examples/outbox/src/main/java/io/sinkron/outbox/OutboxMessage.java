package io.sinkron.outbox;

import io.sinkron.BadRequestException;
import io.sinkron.Bytes;
import io.sinkron.common.Arguments;
import io.sinkron.common.Limits;
import io.sinkron.queue.Message;
import io.sinkron.service.DeferredMessages;
import org.jspecify.annotations.NullMarked;

/**
 * An encoded message and its queue, checked against the limits. Use it to collect messages during a transaction, and
 * to insert them together with {@link Outbox#addAll}. Immutable.
 *
 * @param queue the queue's name
 * @param message the body and its options
 */
@NullMarked
public record OutboxMessage(String queue, Message<Bytes> message) {
    private static final String LONGEST_ID = "x".repeat(Limits.MAX_ID_BYTES);

    /**
     * Checks the message. The two headers that the outbox adds count towards the message's limits, so the message can
     * have at most 30 other headers.
     *
     * @param queue the queue's name
     * @param message the body and its options
     * @throws BadRequestException if the name or the message exceeds a limit, or if the name, the group or the
     *     deduplication id contains the character U+0000, which PostgreSQL can't store
     */
    public OutboxMessage {
        Arguments.queueName("queue", queue);
        Message<Bytes> stamped = Headers.stamp(message, LONGEST_ID, LONGEST_ID);
        Arguments.size(
                "headers",
                stamped.headers().size(),
                "entries, including the two that the outbox adds",
                0,
                Limits.MAX_HEADERS);
        DeferredMessages.check(stamped);
        message.headers().forEach((name, value) -> {
            Arguments.text("a header's name", name);
            Arguments.text("the header " + name, value);
        });
        requireStorable("queue", queue);
        requireStorable("group", message.group());
        requireStorable("deduplicationId", message.deduplicationId());
    }

    private static void requireStorable(String field, String text) {
        Arguments.text(field, text);
        if (text.indexOf(0) >= 0) {
            throw Arguments.bad(field, field + " has the character U+0000, which the outbox can't store");
        }
    }
}
