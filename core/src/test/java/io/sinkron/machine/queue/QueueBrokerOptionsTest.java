package io.sinkron.machine.queue;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import org.junit.jupiter.api.Test;

class QueueBrokerOptionsTest {
    @Test
    void anInvalidValueIsRefusedWithItsNameAndRange() {
        assertEquals("maxCalls is 0, but must be between 1 and 2147483647", refusalOf(0, 1, 4));
        assertEquals("maxQueues is -5, but must be between 1 and 2147483647", refusalOf(1, -5, 4));
        assertEquals("maxBatchOperations is 3, but must be between 4 and 2147483647", refusalOf(1, 1, 3));
    }

    private static String refusalOf(int maxCalls, int maxQueues, int maxBatchOperations) {
        return assertThrows(
                        IllegalArgumentException.class,
                        () -> new QueueBrokerOptions(maxCalls, 1, 1, maxQueues, 1, maxBatchOperations, 1))
                .getMessage();
    }
}
