package io.sinkron.service.queue;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.sinkron.Bytes;
import io.sinkron.queue.QueueFullException;
import io.sinkron.spi.NewMessage;
import io.sinkron.spi.QueueAnswer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A full queue's refusal is retryable unless the batch could never fit. A duplicate needs no room. */
class SendsTest {
    @ParameterizedTest
    @CsvSource({
        "2, 0, 2, 0, true",
        "3, 0, 2, 0, false",
        "2, 1, 2, 0, true",
        "2, 0, 0, 1500, false",
        "1, 1, 0, 1500, true",
        "0, 1, 0, 500, false"
    })
    void onlyMessagesThatCertainlyNeedRoomMakeABatchTooLarge(
            int plain, int withIds, long maxLength, long maxBytes, boolean isRetryable) {
        List<NewMessage> batch = IntStream.range(0, plain + withIds)
                .mapToObj(i -> message(i < plain ? Optional.empty() : Optional.of("id" + i)))
                .toList();
        QueueAnswer.QueueFull full = new QueueAnswer.QueueFull(maxLength, maxBytes);
        assertEquals(
                isRetryable,
                assertThrows(QueueFullException.class, () -> Sends.stored(full, batch))
                        .isRetryable());
    }

    private static NewMessage message(Optional<String> id) {
        return new NewMessage(Bytes.utf8("x".repeat(1_000)), Map.of(), 0, 0, 0, id, Optional.empty());
    }
}
