package io.sinkron.service;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.BadRequestException;
import io.sinkron.Bytes;
import io.sinkron.common.Limits;
import io.sinkron.queue.Message;
import io.sinkron.queue.QueueSettings;
import java.time.Duration;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Test;

class DeferredMessagesTest {
    private static final Message<Bytes> EMPTY = Message.of(Bytes.EMPTY);

    private static void assertLimit(String name, long limit, LongFunction<Message<Bytes>> message) {
        DeferredMessages.check(message.apply(limit));
        Message<Bytes> beyond = message.apply(limit + 1);
        String refusal = assertThrows(BadRequestException.class, () -> DeferredMessages.check(beyond))
                .getMessage();
        assertTrue(refusal.contains(name), refusal);
    }

    private static String text(long length) {
        return "x".repeat((int) length);
    }

    private static Message<Bytes> withHeaders(long count) {
        return count == 0 ? EMPTY : withHeaders(count - 1).header("h" + count, "");
    }

    @Test
    void eachOptionMayReachItsLimitButNotExceedIt() {
        assertLimit("priority", Limits.MAX_PRIORITY, n -> EMPTY.priority((int) n));
        assertLimit("delay", QueueSettings.MAX_DELAY_MILLIS, n -> EMPTY.delay(Duration.ofMillis(n)));
        assertLimit("timeToLive", QueueSettings.MAX_DELAY_MILLIS, n -> EMPTY.timeToLive(Duration.ofMillis(n)));
        assertLimit("deduplicationId", Limits.MAX_ID_BYTES, n -> EMPTY.deduplicationId(text(n)));
        assertLimit("group", Limits.MAX_ID_BYTES, n -> EMPTY.group(text(n)));
    }

    @Test
    void headersHaveTheirOwnLimitsAndCountTowardsTheSize() {
        assertLimit("headers", Limits.MAX_HEADERS, DeferredMessagesTest::withHeaders);
        assertLimit("a header's name", Limits.MAX_HEADER_NAME_BYTES, n -> EMPTY.header(text(n), ""));
        assertLimit("the header h", Limits.MAX_HEADER_VALUE_BYTES, n -> EMPTY.header("h", text(n)));
        assertLimit(
                "bytes",
                Limits.MAX_SEND_BYTES - 2,
                n -> Message.of(Bytes.utf8(text(n))).header("h", "v"));
    }
}
