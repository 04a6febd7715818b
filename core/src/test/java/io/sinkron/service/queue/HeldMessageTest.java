package io.sinkron.service.queue;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.Codec;
import io.sinkron.spi.QueueAnswer;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The times of a message that a consumer holds. */
class HeldMessageTest {
    private static final long SECOND = 1_000_000_000;
    private static final long ASKED = 500 * SECOND;

    /** A message that the queue has delivered at its time 1,000 s. */
    private static HeldMessage<String> held(int deliveries, int failures, long expiresAtMillis) {
        QueueAnswer.Delivery delivery = new QueueAnswer.Delivery(
                "id",
                "receipt",
                Bytes.EMPTY,
                Map.of(),
                4,
                Optional.empty(),
                deliveries,
                failures,
                0,
                1_060_000,
                false,
                expiresAtMillis);
        return new HeldMessage<>(
                new ReceivedMessage<>("q", Codec.utf8(), null, delivery, Duration.ZERO), ASKED, ASKED + 3 * SECOND);
    }

    @ParameterizedTest
    @CsvSource({"0, 54", "1007000, 7", "1900000, 54"})
    void theDeliveryAndTheTimeToLiveCountFromTheRequest(long expiresAtMillis, long seconds) {
        HeldMessage<String> message = held(1, 0, expiresAtMillis);
        assertFalse(message.mayHaveExpired(ASKED + seconds * SECOND - 1));
        assertTrue(message.mayHaveExpired(ASKED + seconds * SECOND));
    }

    @ParameterizedTest
    @CsvSource({
        "2, 0, false, 3",
        "5, 3, false, 3",
        "3, 0, true, 9",
        "6, 2, true, 27",
        "9, 0, true, 6561",
        "99, 0, true, 6561"
    })
    void lostDeliveriesMakeASuspectThatRunsAloneEverLonger(
            int deliveries, int failures, boolean isSuspect, long aloneSeconds) {
        assertEquals(isSuspect, held(deliveries, failures, 0).isSuspect());
        assertEquals(aloneSeconds * SECOND, held(deliveries, failures, 0).aloneNanos());
    }

    @Test
    void anEmptyMessageStillCountsTowardsThePrefetchedBytes() {
        assertTrue(held(1, 0, 0).sizeBytes() > 0);
    }
}
