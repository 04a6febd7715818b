package io.sinkron.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.runtime.Reconnection.Sign;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class ReconnectionTest {
    private static final long MILLI = 1_000_000;

    private final Reconnection reconnection = new Reconnection();

    private List<Long> pauses(int number) {
        return Stream.generate(() -> reconnection.nextPause() / MILLI)
                .limit(number)
                .toList();
    }

    @ParameterizedTest
    @EnumSource(Sign.class)
    void oneSignIsEnoughToGiveAConnectionUp(Sign sign) {
        reconnection.connected(-7);
        assertFalse(reconnection.givesUp(Sign.SERVES, 1));
        assertEquals(sign != Sign.SERVES, reconnection.givesUp(sign, 2));
        assertFalse(reconnection.givesUp(sign, 3), "it is given up once");
    }

    @Test
    void theFirstReconnectIsImmediateAndPausesAreBounded() {
        assertEquals(List.of(0L, 10L, 20L, 40L, 80L, 160L, 320L, 640L, 1_000L, 1_000L), pauses(10));
    }

    @Test
    void aShortConnectionDoesNotResetThePauses() {
        pauses(3);
        reconnection.connected(0);
        assertTrue(reconnection.givesUp(Sign.REFUSES, Reconnection.STEADY_NANOS - 1));
        assertEquals(List.of(40L), pauses(1));
        reconnection.connected(0);
        assertTrue(reconnection.givesUp(Sign.REFUSES, Reconnection.STEADY_NANOS));
        assertEquals(List.of(0L, 10L), pauses(2));
    }
}
