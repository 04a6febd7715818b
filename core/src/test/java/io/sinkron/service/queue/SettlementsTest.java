package io.sinkron.service.queue;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.Codec;
import io.sinkron.queue.ConsumerOptions;
import io.sinkron.spi.QueueAnswer;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class SettlementsTest {
    private final Settlements settlements = new Settlements(null, null, "q", ConsumerOptions.defaults(), () -> {});

    private void handle(int bytes) {
        QueueAnswer.Delivery delivery = new QueueAnswer.Delivery(
                "id", "receipt", Bytes.wrap(new byte[bytes]), Map.of(), 4, Optional.empty(), 1, 0, 0, 0, false, 0);
        settlements.handled(
                new HeldMessage<>(new ReceivedMessage<>("q", Codec.utf8(), null, delivery, Duration.ZERO), 0, 0));
    }

    /** A handled message stays on the heap until the queue has confirmed its acknowledgement. */
    @Test
    void unacknowledgedMessagesOfMoreThanEightMebibytesStopTheReceives() {
        handle(3 << 20);
        handle(3 << 20);
        assertFalse(settlements.isBehind());
        handle(3 << 20);
        assertTrue(settlements.isBehind());
    }
}
