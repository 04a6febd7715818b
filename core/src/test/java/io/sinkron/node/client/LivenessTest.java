package io.sinkron.node.client;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class LivenessTest {
    private static final long SECOND = 1_000_000_000;

    @Test
    void aKeepaliveShortensThePatienceOnlyForTwiceItsTime() {
        Liveness liveness = new Liveness();
        liveness.keepAliveWithin(SECOND, 10 * SECOND);
        assertEquals(SECOND / 2, liveness.patience(12 * SECOND - 1));
        assertEquals(2 * SECOND, liveness.patience(12 * SECOND));
    }
}
