package io.sinkron.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

/** The steps of a change of the election timeouts. */
class ElectionTimeoutsTest {
    private static final ElectionTimeouts SHORT = ElectionTimeouts.of(500, 1_000);
    private static final ElectionTimeouts LONG = ElectionTimeouts.of(2_000, 4_000);

    @Test
    void leadersUseALongerTimeoutOnceAllVotersPromiseIt() {
        ElectionTimeouts between = SHORT.towards(2_000, 4_000, true);
        assertEquals(new ElectionTimeouts(2_000, 500, 4_000), between);
        assertEquals(between, between.towards(2_000, 4_000, false));
        assertEquals(LONG, between.towards(2_000, 4_000, true));
    }

    @Test
    void aShorterTimeoutIsCountedFirstAndPromisedNext() {
        ElectionTimeouts between = LONG.towards(500, 1_000, false);
        assertEquals(new ElectionTimeouts(2_000, 500, 2_500), between);
        assertEquals(SHORT, between.towards(500, 1_000, false));
    }

    @Test
    void aChangeThatIsTakenBackOnTheWayEndsWhereItBegan() {
        ElectionTimeouts between = SHORT.towards(2_000, 4_000, true);
        assertEquals(SHORT, between.towards(500, 1_000, false));
        assertEquals(LONG, LONG.towards(500, 1_000, true).towards(2_000, 4_000, true));
    }

    /** For any next timeouts, a leader counts on no more than the voters promise: those with the committed timeouts, and, if not all have them, those with the ones before. */
    @Test
    void noStepCountsOnMoreThanIsPromisedBeforeOrAfterIt() {
        long[] millis = {1, 2, 5};
        for (long promised : millis) {
            for (long counted : millis) {
                for (long wanted : millis) {
                    if (counted <= promised) {
                        ElectionTimeouts now = new ElectionTimeouts(promised, counted, promised + 1);
                        assertTrue(now.towards(wanted, wanted + 1, true).countedMillis() <= promised);
                        assertTrue(now.towards(wanted, wanted + 1, false).countedMillis() <= counted);
                        assertTrue(now.towards(wanted, wanted + 1, true).promisedMillis() >= counted);
                    }
                }
            }
        }
    }

    @Test
    void timeoutsThatNoLeaderCouldRelyOnAreRefused() {
        assertThrows(IllegalArgumentException.class, () -> new ElectionTimeouts(500, 501, 1_000));
        assertThrows(IllegalArgumentException.class, () -> new ElectionTimeouts(500, 500, 500));
        assertThrows(IllegalArgumentException.class, () -> new ElectionTimeouts(500, 0, 1_000));
    }
}
