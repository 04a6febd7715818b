package io.sinkron.node.group;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.node.state.ReplicatedState;
import io.sinkron.spi.MemoryOp;
import io.sinkron.spi.MemoryValue;
import java.util.List;
import org.junit.jupiter.api.Test;

/** When a leader lets main memory forget removed keys. */
class DeadKeysTest {
    private static final long SECOND = 1_000_000_000L;
    private static final long FAR = 10_000 * SECOND;

    private final ReplicatedState state = new ReplicatedState();
    private final DeadKeys deadKeys = new DeadKeys();

    /** The key may be forgotten a minute later. */
    private void removeAKeyAt(long second) {
        state.memory().at(second * 1_000);
        state.memory().apply(new MemoryOp.PutIfNewer(Bytes.utf8("k" + second), 1, MemoryValue.absent(1)));
    }

    private boolean areDueAt(long second) {
        return deadKeys.areDue(state, second * 1_000, second * SECOND);
    }

    @Test
    void aLeaderRestsForAMinuteEachTimeThatItGainsItsMajority() {
        removeAKeyAt(1);
        for (long began : List.of(100L, 200L)) {
            deadKeys.observe(false, began * SECOND);
            assertFalse(areDueAt(began));
            deadKeys.observe(true, began * SECOND);
            deadKeys.observe(true, (began + 59) * SECOND);
            assertFalse(areDueAt(began + 59));
            assertTrue(areDueAt(began + 60));
            state.memory().passed(began * 1_000);
            removeAKeyAt(2);
        }
    }

    @Test
    void theDeadlineIsASecondAfterTheFirstEnd() {
        deadKeys.observe(true, 0);
        assertEquals(FAR, deadKeys.deadline(state, 10_000, 10 * SECOND, FAR));
        removeAKeyAt(10);
        assertEquals(71 * SECOND, deadKeys.deadline(state, 10_000, 10 * SECOND, FAR));
        assertEquals(20 * SECOND, deadKeys.deadline(state, 10_000, 10 * SECOND, 20 * SECOND));
    }

    @Test
    void aCommandIsRepeatedAfterASecondOrAsSoonAsItHasHadAnEffect() {
        deadKeys.observe(true, 0);
        removeAKeyAt(1);
        removeAKeyAt(2);
        assertTrue(areDueAt(100));
        assertFalse(areDueAt(100));
        assertTrue(areDueAt(101));
        state.memory().passed(61_000);
        assertTrue(areDueAt(101));
    }
}
