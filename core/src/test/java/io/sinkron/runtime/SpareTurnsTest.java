package io.sinkron.runtime;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** One share occupies both places. */
class SpareTurnsTest {
    private static final long SECOND = 1_000_000_000L;

    private final SpareTurns turns = new SpareTurns(2, SECOND, 0);

    @BeforeEach
    void occupy() {
        turns.add("busy", 0);
        turns.add("busy", 0);
    }

    @Test
    void itQueuesMoreOnlyWhileNoOtherWaits() {
        assertTrue(turns.hasTurn("busy", 0));
        assertFalse(turns.hasTurn("other", 0));
        assertFalse(turns.hasTurn("busy", 1));
        assertTrue(turns.hasTurn("busy", SECOND / 2));
        turns.remove("busy", SECOND / 2);
        assertTrue(turns.hasTurn("other", SECOND / 2));
    }

    @Test
    void whileItHangsNoOtherWaitsForIt() {
        turns.add("busy", SECOND);
        assertTrue(turns.hasTurn("other", SECOND));
        turns.remove("busy", SECOND);
        assertFalse(turns.hasTurn("other", SECOND));
    }
}
